"""The pages that deploy/reference writes are up to date, and have all that the program has."""
import pathlib
import re
import shutil
import subprocess

import interface
from local import TREE
from process import OwnNode

PAGES = pathlib.Path(TREE, "docs", "reference")
UNLISTED = ("-h", "--help", "--user-id")  # the man page gives only the first name of an option


def check(*options):
    return subprocess.run([pathlib.Path(TREE, "deploy", "reference"), "--check", *options], text=True, capture_output=True, check=False)


def sections(page):
    """Heading -> its text."""
    return dict(re.findall(r"^#+ ([^\n]*)\n(.*?)(?=^#|\Z)", (PAGES / page).read_text(), re.MULTILINE | re.DOTALL))


def test_the_pages_are_up_to_date():
    done = check()
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_page_that_lacks_a_line_is_out_of_date(tmp_path):
    pages = shutil.copytree(PAGES, tmp_path / "pages")
    for page, line in (("commands.md", "`--mirror`"), ("settings.md", "`memory_cap`"), ("metrics.md", "`covey_healthy`"),
                       ("admin-api.md", "`GET /v1/jobs`")):
        (pages / page).write_text(re.sub(rf"^\| {line} .*\n", "", (pages / page).read_text(), flags=re.MULTILINE))
    done = check("--dir", pages)
    assert done.returncode == 1 and "run deploy/reference" in done.stdout
    assert all(f"\n+| `{name}` |" in done.stdout for name in ("--mirror", "memory_cap", "covey_healthy", "GET /v1/jobs"))


def test_every_option_of_the_help_is_on_the_page():
    told = sections("commands.md")
    lines = [line.split() for line in interface.commands()]
    groups = {" ".join(words[1:-1]) for words in lines if words[0] == "command"}
    options = [(" ".join(words[1:-1]), words[-1]) for words in lines if words[0] == "option"]
    assert len(options) > 300
    assert not [(command, option) for command, option in options if command not in groups and
                (command not in told or option not in UNLISTED and not re.search(rf"\| `(-[-\w]+, )*{option}", told[command]))]


def test_every_setting_is_on_the_page(tmp_path):
    interface.check_all_known(tmp_path)
    assert set(re.findall(r"^\| `(\w+)` \|", (PAGES / "settings.md").read_text(), re.MULTILINE)) == set(interface.VALUES)


def test_every_metric_is_on_the_page_with_its_help_and_its_labels(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start().client(node.new_key("alice")).create_bucket(Bucket="photos")
        text = node.get("/metrics")[2]
    page = (PAGES / "metrics.md").read_text()
    helps = re.findall(r"^# HELP (\w+) (.*)$", text, re.MULTILINE)
    assert len(helps) > 70
    for name, said in helps:
        said = re.sub(r"Deprecated: use (\w+)\.", r"`\1`", said)
        assert f"| `{name}` | {said} |" in page
    # The lists of releases add the metrics that only a node with a target, a link or an import shows.
    listed = "".join(one.read_text() for one in pathlib.Path(__file__).parent.glob("releases/*.txt"))
    told = sections("metrics.md")
    for name, labels in re.findall(r"^metric (\w+)\{(.*)\}$", "\n".join([*interface.metrics(text), listed]), re.MULTILINE):
        name = re.sub(r"(?<=_seconds)_(bucket|sum|count)$", "", name)
        headings = [heading for heading, body in told.items() if f"\n| `{name}` |" in body]
        assert len(headings) == 1, name
        if headings != ["Old names"]:
            assert all(f"`{label}`" in told[headings[0]] for label in labels.split(",") if label), f"METRIC_GROUPS lacks a label of {name}: {labels}"
