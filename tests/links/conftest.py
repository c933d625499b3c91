"""Two sites for all tests of a worker, and lines between them."""
import pytest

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
