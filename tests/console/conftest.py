"""One browser for all tests, one cluster of three for each file, a fresh tab for each test."""
import pytest
from browsing import Bucket, Tab, User, launch
from local import LocalCluster, running
from playwright.sync_api import sync_playwright


@pytest.fixture(scope="session")
def browser():
    with sync_playwright() as playwright:
        yield launch(playwright)


@pytest.fixture(scope="module")
def cluster(request):
    yield from running(request, LocalCluster("console"))


@pytest.fixture(scope="module")
def carol(cluster):
    return User(cluster, "covey-admin", "carol")


@pytest.fixture
def bucket(carol):
    return Bucket(carol)


@pytest.fixture
def new_tab(browser, request):
    tabs = []

    def make(port=None, **options):
        tabs.append(Tab(browser, port or request.getfixturevalue("cluster").port(1, "console"), **options))
        return tabs[-1]

    yield make
    for one in tabs:
        print(one.page.locator("body").inner_text()[:3000])  # pytest shows it after a failure
        one.context.close()
    faults = [fault for one in tabs for fault in one.faults]
    assert not faults, "\n".join(faults)


@pytest.fixture
def tab(new_tab, carol):
    return new_tab().sign_in(carol.key)
