"""A pytest plugin that reports each failure at once, because a long suite prints its summary only after many minutes."""
import os

LINES = 12


def pytest_runtest_logreport(report):
    if report.failed and "PYTEST_XDIST_WORKER" not in os.environ:
        errors = [line for line in report.longreprtext.splitlines() if line.startswith("E ")]
        print(f"\nFAILED {report.nodeid}", *errors[:LINES], sep="\n", flush=True)
