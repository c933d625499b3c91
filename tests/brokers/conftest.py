import os
import sys

import pytest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "cluster")]


def pytest_configure(config):
    config.addinivalue_line("filterwarnings", "ignore:BlockingConnection is deprecated")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    made = getattr(item.module, "running_cluster", None)
    if report.failed and made:
        report.sections.append(("the ends of the nodes' logs", made.log_tail()))
