"""Lays out the page's export: with fixed names for programs, or in the page's words for people.

Figures are rounded as in pages/statistics/metrics.js.
"""

from collections.abc import Iterator, Mapping

from zmqchat.features.statistics.csv_format import CsvFormat, escape_for_spreadsheet
from zmqchat.features.statistics.export import ExportedRow, PageFigures
from zmqchat.features.statistics.overview import Summary
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.protocol.delivery import EMAIL_CHANNEL

_RATINGS_FOR_PERCENTAGE = 10
_BOT_COLUMNS = ("bot_solved", "bot_unconfirmed", "bot_handed_over")
_ROW_TITLES = {
    "total": ["figures.total"],
    "previous": ["figures.previous"],
    "agent": ["trend.agent"],
    "bot": ["table.bot"],
    "label": ["trend.label"],
    "team": ["trend.team"],
    "site": ["details.site"],
    "channel": ["filter.channel"],
    "week": ["figures.week"],
    "day": ["figures.day"],
    "previous_week": ["figures.previous", "figures.week"],
    "previous_day": ["figures.previous", "figures.day"],
    "hour": ["busy.title"],
}
_GROUP_TITLES = {
    ("agent", ""): "table.no_agent",
    ("label", ""): "table.no_label",
    ("team", ""): "table.no_team",
    ("site", ""): "table.no_site",
    ("channel", ""): "route.chat",
    ("channel", EMAIL_CHANNEL): "route.email",
}


class _PageTranslator(StaffTranslator):
    """Also returns the page's own texts, so that the file cannot name a figure differently."""

    def __init__(self, language: str) -> None:
        super().__init__(language)
        for catalogue in ("desk", "staff"):
            self._phrases.update(read_catalogue(self.language, catalogue))


class ExportTable:
    """Turns figures into cells. ``language`` is "" for the fixed names."""

    def __init__(
        self,
        variant: CsvFormat,
        language: str,
        team_names: Mapping[str, str],
        channel_titles: Mapping[str, str],
    ) -> None:
        self._variant = variant
        self._is_translated = language != ""
        self._t = _PageTranslator(language)
        self._names = {"team": team_names, "channel": channel_titles if language else {"": "chat"}}

    def rows(self, figures: PageFigures) -> Iterator[list[object]]:
        headings = self._headings(has_hours=figures.overview.has_hours)
        if figures.has_bots:
            headings |= {column: self._t(f"metric.{column}") for column in _BOT_COLUMNS}
        yield list(headings.values() if self._is_translated else headings)
        for record in self._records(figures):
            yield [record.get(column) for column in headings]
        if count := figures.overview.omitted_junk:
            cells = [self._t("trend.junk", count=count)] if self._is_translated else ["junk", count]
            yield [*cells, *[None] * (len(headings) - len(cells))]

    def _headings(self, *, has_hours: bool) -> dict[str, str]:
        t = self._t
        wait = t("metric.usual_wait_open" if has_hours else "metric.usual_wait")
        return {
            "by": t("table.group_by"),
            "name": t("customer.name"),
            "answered_conversations": t("metric.conversations"),
            "closed_without_answer": t("metric.unanswered"),
            "usual_wait_s": f"{wait} ({t('figures.seconds')})",
            "usual_wait": wait,
            "within_target_percent": t("metric.within_target") + " (%)",
            "within_target": t("figures.within_target"),
            "answers": t("figures.answers"),
            "happy_percent": t("metric.happy") + " (%)",
            "good": t("figures.good"),
            "bad": t("figures.bad"),
            "solved_by_article": t("metric.helped"),
            "conversations_with_question": t("busy.about"),
            "incoming_conversations": t("metric.incoming"),
            "missed_target": t("figures.missed_target"),
            "topics_closed": t("metric.topics"),
            "usual_time_to_done_s": f"{t('metric.time_to_done')} ({t('figures.seconds')})",
            "usual_time_to_done": t("metric.time_to_done"),
        }

    def _records(self, figures: PageFigures) -> Iterator[dict[str, object]]:
        for row in figures.rows:
            yield {"by": self._title(row.by), "name": self._name(row), **self._cells(row.summary)}
        for weekday, hours in enumerate(figures.overview.busy_hours):
            for hour, cell in enumerate(hours):
                if cell.conversations:
                    yield {
                        "by": self._title("hour"),
                        "name": f"{self._t.format_weekday(weekday)} {hour:02}:00",
                        "conversations_with_question": cell.conversations,
                    }

    def _title(self, by: str) -> str:
        return " · ".join(map(self._t, _ROW_TITLES[by])) if self._is_translated else by

    def _name(self, row: ExportedRow) -> str:
        if row.by.endswith(("day", "week")):
            return row.name  # a spreadsheet should read it as a date
        if self._is_translated and (row.by, row.name) in _GROUP_TITLES:
            return self._t(_GROUP_TITLES[row.by, row.name])
        return escape_for_spreadsheet(self._names.get(row.by, {}).get(row.name, row.name))

    def _cells(self, summary: Summary) -> dict[str, object]:
        cells: dict[str, object] = {
            "answered_conversations": summary.conversations,
            "closed_without_answer": summary.unanswered,
            "within_target": summary.within_target,
            "answers": summary.answers,
            "good": summary.good,
            "bad": summary.bad,
            "solved_by_article": summary.helped,
            "incoming_conversations": summary.incoming,
            "missed_target": summary.missed_target,
            "topics_closed": summary.topics_closed,
            **{column: getattr(summary, column) for column in _BOT_COLUMNS},
        }
        medians = {
            "usual_wait": summary.usual_wait_ms,
            "usual_time_to_done": summary.usual_time_to_done_ms,
        }
        for column, ms in medians.items():
            if ms is not None:
                cells[f"{column}_s"] = self._variant.format_seconds(ms / 1000)
                cells[column] = self._duration(_divide(ms, 1000))
        if judged := summary.within_target + summary.missed_target:
            cells["within_target_percent"] = 100 * summary.within_target // judged
        ratings = summary.good + summary.bad
        if ratings >= _RATINGS_FOR_PERCENTAGE:
            cells["happy_percent"] = _divide(100 * summary.good, ratings)
        elif self._is_translated:
            cells["happy_percent"] = self._t("metric.too_few" if ratings else "metric.no_ratings")
        return cells

    def _duration(self, seconds: int) -> str:
        if seconds < 2 * 60:
            return self._t("metric.seconds", count=seconds)
        if seconds < 2 * 3600:
            return self._t("ago.minutes", count=_divide(seconds, 60))
        if seconds < 4 * 86_400:
            return self._t("ago.hours", count=_divide(seconds, 3600))
        return self._t("ago.days", count=_divide(seconds, 86_400))


def _divide(dividend: int, divisor: int) -> int:
    """Round halves up, as browsers do.

    >>> _divide(150, 60), _divide(149, 60)
    (3, 2)
    """
    return (2 * dividend + divisor) // (2 * divisor)
