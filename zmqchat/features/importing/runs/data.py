"""Erases and purges the error of the latest run, which may quote a record."""

from zmqchat.store.db.bulk import RowChange
from zmqchat.store.declarations import FeatureData, PersonalData, PurgeRule
from zmqchat.store.models.imports import ImportRunTable

_HAS_ERROR = ImportRunTable.details.is_null(False)
_NO_ERROR = {"details": None}

DATA = FeatureData(
    personal_data=[
        PersonalData(
            "import error",
            export=lambda *_: (),
            # It uses the names of the other system, so every erasure removes it.
            rows=lambda *_: [RowChange(ImportRunTable, _HAS_ERROR, _NO_ERROR, is_counted=False)],
        )
    ],
    purge_rules=[
        PurgeRule(
            "import errors",
            ImportRunTable,
            lambda cutoff_ms: _HAS_ERROR & (ImportRunTable.renewed_at < cutoff_ms),
            values=_NO_ERROR,
            is_in_summary=False,
        )
    ],
)
