"""pytest loads this module through the wheel's entry point."""
from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Iterator

import pytest

from covey_store import Store


@pytest.fixture
def covey(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Iterator[Store]:
    """A new Covey store with an empty bucket. The AWS_* variables point to it during the test."""
    with Store(tmp_path_factory.mktemp("covey")) as store:
        endpoints = [name for name in os.environ if name.startswith("AWS_ENDPOINT_URL_")]
        for name in (*endpoints, "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"):
            monkeypatch.delenv(name, raising=False)
        for name, value in store.environ.items():
            monkeypatch.setenv(name, value)
        monkeypatch.setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false")
        exempt = os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or "localhost"
        for name in ("no_proxy", "NO_PROXY"):
            monkeypatch.setenv(name, exempt if exempt == "*" else f"{exempt},127.0.0.1")
        # boto3.client() would reuse the credentials of an earlier test.
        with contextlib.suppress(ImportError):
            monkeypatch.setattr("boto3.DEFAULT_SESSION", None)
        yield store
    # pytest keeps the directories of three runs, and each store takes 35 MB.
    shutil.rmtree(store.data)
