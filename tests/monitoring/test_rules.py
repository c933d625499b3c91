"""The files of deploy/monitoring, as far as they can be judged without a cluster."""
import os
import re

from local import TREE
from prometheus import RULES, promtool, read

FOLDER = os.path.dirname(RULES)


def alerts():
    """Each alert's text, by its name."""
    found = re.split(r"- alert: (\w+)", read(RULES))[1:]
    return dict(zip(found[::2], found[1::2]))


def kinds(text):
    """Of problems, that an alert tells; not those that silence it."""
    told = text.partition(" unless ")[0]
    return {kind for names in re.findall(r'kind(?:=|=~|!~)"([^"]*)"', told) for kind in names.split("|")}


def test_promtool():
    for command in (("check", "rules", "covey.rules.yml"), ("check", "config", "prometheus.yml"),
                    ("test", "rules", "covey.rules.test.yml")):
        said, good = promtool(*command[:-1], os.path.join(FOLDER, command[-1]))
        assert good, said


def test_each_alert_has_an_example():
    tried = set(re.findall(r"alertname: (\w+)", read(os.path.join(FOLDER, "covey.rules.test.yml"))))
    assert tried == set(alerts())


def test_each_kind_of_problem_has_one_alert():
    page = read(os.path.join(TREE, "docs", "reference", "problems.md"))
    rows = re.findall(r"^\| (`[a-z-]+`(?:, `[a-z-]+`)*) \| (\w+)(.*?)\|", page, re.MULTILINE)
    known = {kind: severity for names, severity, _ in rows for kind in re.findall(r"[a-z-]+", names)}
    assert len(known) > 20
    text = alerts()
    others = kinds(text.pop("CoveyProblem"))  # has all that no other alert has
    named = [kind for alert in text.values() for kind in kinds(alert)]
    assert len(named) == len(set(named)), "two alerts tell the same"
    assert set(named) <= set(known), "docs/reference/problems.md does not know these"
    notes = {"copies-owed", "blocks-to-repair", "rows-wait"}  # no problem unless they last
    assert others == set(named) - notes
    for alert in text.values():
        severity = re.search(r"severity: (critical|warning)}", alert)  # else as the problem's
        for kind in kinds(alert) - notes if severity else ():
            assert known[kind] == {"critical": "broken"}.get(severity[1], severity[1]), kind
