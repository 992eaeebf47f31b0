"""A short run of ``scripts/faults --browsers``, and proof that it finds defects in the pages."""

import re
from typing import NamedTuple

import pytest

from tests.tools.faults.browsers.run import BrowserPlan, run_browsers
from zmqchat.web.assets import bundle

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

SEED = 7
PAGE_SCRIPT = re.compile(r"/page-(customer|desk|framed)\.js")
SLOW_LISTS = """{
  const realFetch = fetch;
  window.fetch = async (url, options) => {
    const isList = String(url).includes("/api/conversations?");
    if (isList) await new Promise((resolve) => setTimeout(resolve, 2000));
    return realFetch(url, options);
  };
}"""


def delay_lists(context):
    """A desk that starts sends several requests for rows. Random faults rarely delay them all."""
    context.add_init_script(SLOW_LISTS)


class Defect(NamedTuple):
    """A change to the scripts' source, a run that provokes it, and a pattern of its findings."""

    correct: str
    broken: str
    plan: BrowserPlan
    finding: str


# By the violation that each must cause.
DEFECTS = {
    "duplicated": Defect(  # a request with an unknown outcome is repeated as a new one
        "this.#sendOnce({ ...request,",
        "this.#sendOnce({...request,"
        "...request.body.clientId&&{body:{...request.body,clientId:crypto.randomUUID()}},",
        BrowserPlan(SEED, 0, ["lose-response"], ["note"], rounds=16),
        r"(Anna|Ben)'s note mk\d+x",
    ),
    "vanished": Defect(  # drafts are not stored
        "draft.text && JSON.stringify(draft)",
        '""',
        BrowserPlan(SEED, 0, ["reload"], ["draft"], rounds=2),
        r"\w+'s message mk\d+x",
    ),
    "false empty": Defect(  # lists are counted while they load
        'source.isLoaded ? formatTotal(total) : ""',
        "formatCount(known.length)",
        BrowserPlan(SEED, 0, ["reload"], ["note"], rounds=2, prepare=delay_lists),
        r"(Anna|Ben) was shown (Waiting|All) 0",
    ),
    "read unseen": Defect(  # a hidden tab sends read marks
        "!isPageVisible() || !this.#isAtEnd()",
        "!this.#isAtEnd()",
        BrowserPlan(SEED, 0, [], ["look-away", "answer"], rounds=10),
        r"(Carla|David)'s page marked mk\d+x as read",
    ),
    "wrong mail": Defect(  # a letter gets a blind copy that is not on screen
        "body: { ...options, version, replaces, content,",
        'body:{...options,version,replaces,content:{...content,bcc:["boss@mill.example"]},',
        BrowserPlan(SEED, 0, [], ["send-letter"]),
        r"Letter\(.*envelope='boss@mill.example .*\) left, but the screen had \[Letter.*",
    ),
    "left after undo": Defect(  # Undo returns the draft without asking the node
        "return this.#undo(change, isExpired)",
        'return{...change,version:change.sentAs,state:"draft"}',
        BrowserPlan(SEED, 0, [], ["undo-letter"], rounds=2),
        r"(mk\d+x ?)+",
    ),
    "left late": Defect(  # a Send does not ask the node to check its author's other answers
        "{ ...options.seen, own }",
        "{...options.seen,own:null}",
        BrowserPlan(SEED, 0, [], ["switch-device"]),
        r"mk\d+x, although mk\d+x had replaced it",
    ),
    "interrupted": Defect(  # the desk moves on although the agent is typing
        "chat.name === conversation && !isBusy",
        "chat.name===conversation",
        BrowserPlan(SEED, 0, [], ["type-during-send"], rounds=2),
        r"(Anna|Ben)'s mk\d+x mk\d+x went to (Eva|Finn) and \w*",
    ),
}


def test_the_pages_tell_the_truth_whatever_breaks(browser, tmp_path):
    outcome = run_browsers(BrowserPlan(SEED, 30), browser, tmp_path)
    assert not outcome.violations, outcome.report


def build_script(page, defect):
    """Bundle a page with a defect. It goes into the source, since the minifier changes names."""
    read = bundle._read_module
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            bundle, "_read_module", lambda name: read(name).replace(defect.correct, defect.broken)
        )
        return bundle.page_script.__wrapped__(page, "")


@pytest.mark.parametrize("violation", DEFECTS)
def test_each_defect_can_still_be_planted(violation):
    assert build_script("desk", DEFECTS[violation]) != bundle.page_script("desk", "")


@pytest.mark.large
@pytest.mark.parametrize("violation", DEFECTS)
def test_a_planted_defect_is_found(browser, tmp_path, violation):
    defect = DEFECTS[violation]
    scripts = {page: build_script(page, defect) for page in ("customer", "desk", "framed")}
    changed = []

    def plant(route):
        page = PAGE_SCRIPT.search(route.request.url)[1]
        response = route.fetch()
        changed.append(response.body() != scripts[page])
        route.fulfill(response=response, body=scripts[page])

    def prepare(context):
        context.route(PAGE_SCRIPT, plant)
        defect.plan.prepare(context)

    outcome = run_browsers(defect.plan._replace(prepare=prepare), browser, tmp_path)
    assert any(changed), f"no script contains {defect.correct}"
    assert {one.kind for one in outcome.violations} == {violation}, outcome.report
    for one in outcome.violations:
        assert re.fullmatch(defect.finding, one.description), outcome.report
