"""Two sites for all tests of a worker, lines between them, and the ends of the logs with every failure."""
import os
import sys

import pytest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, *(os.path.join(os.path.dirname(HERE), folder) for folder in ("cluster", "imports"))]
pytest.register_assert_rewrite("sites")
from line import Line  # noqa: E402
from sites import Site  # noqa: E402


def site(name, nodes):
    made = Site(name, nodes=nodes)
    try:
        yield made.up()
    finally:
        made.down()


def for_one_test(made):
    made.heal()
    yield made
    made.heal()
    made.remove_links()


@pytest.fixture(scope="session")
def first_site():
    yield from site("edge", 3)


@pytest.fixture(scope="session")
def second_site():
    yield from site("core", 3)


@pytest.fixture
def edge(first_site):
    yield from for_one_test(first_site)


@pytest.fixture
def core(second_site):
    yield from for_one_test(second_site)


@pytest.fixture
def third():
    yield from site("third", 1)


@pytest.fixture
def line_to():
    """Makes a Line to a site or a store."""
    lines = []

    def make(there, **options):
        lines.append(Line(there.s3_ports, **options))
        return lines[-1]

    yield make
    for line in lines:
        line.close()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if report.failed:
        for name, made in getattr(item, "funcargs", {}).items():
            if name in ("edge", "core", "third"):
                report.sections.append((f"the ends of the logs of {name}", made.log_tail()))
