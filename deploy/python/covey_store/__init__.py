"""Runs the Covey S3 server from Python."""
from __future__ import annotations

import os
import secrets
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

PROGRAM = str(Path(__file__).resolve().parent / "bundle" / "covey")
_PORT_ATTEMPTS = 5


class StoreError(RuntimeError):
    """The server or one of its commands failed. The message contains its output."""


def _free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def _clean_environment() -> dict[str, str]:
    """Variables that are meant for a real cluster must not configure this store."""
    return {name: value for name, value in os.environ.items() if not name.startswith(("COVEY_", "MINIO_"))}


class Store:
    """One node on a free loopback port, with one bucket. Its data and its log stay in `directory`."""

    def __init__(self, directory: str | Path, bucket: str = "test", timeout: float = 120) -> None:
        self.bucket = bucket
        self.region = "us-east-1"
        self.access_key = "covey"
        self.secret_key = secrets.token_hex(20)
        self.log = Path(directory).absolute() / "covey.log"
        self.data = self.log.with_name("covey-data")
        self._timeout = timeout
        self._port = 0
        self._process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Store:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def endpoint_url(self) -> str:
        return f"http://127.0.0.1:{self._port}"

    @property
    def environ(self) -> dict[str, str]:
        """The variables that direct AWS SDKs to this store."""
        return {"AWS_ENDPOINT_URL": self.endpoint_url, "AWS_ENDPOINT_URL_S3": self.endpoint_url,
                "AWS_ACCESS_KEY_ID": self.access_key, "AWS_SECRET_ACCESS_KEY": self.secret_key,
                "AWS_REGION": self.region, "AWS_DEFAULT_REGION": self.region}

    def client(self, service: str = "s3", **options: Any) -> Any:
        """A boto3 client with the root key. Install boto3 separately."""
        import boto3
        from botocore.config import Config

        options.setdefault("config", Config(proxies={}))
        session = boto3.Session(self.access_key, self.secret_key, region_name=self.region)
        return session.client(service, endpoint_url=self.endpoint_url, **options)

    def run(self, *arguments: str) -> str:
        """Runs a `covey` command against this store and returns its output."""
        done = subprocess.run([PROGRAM, "--config", self.data, *arguments], env=_clean_environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, encoding="utf-8", check=False)
        if done.returncode != 0:
            raise StoreError(f"covey exited with status {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def start(self) -> None:
        """Returns when the bucket is ready. A restart keeps the port, so existing clients continue to work."""
        if self._process:
            raise StoreError("the store is already started; call stop() first")
        self.log.parent.mkdir(parents=True, exist_ok=True)
        # Another process may take a free port before the server binds it.
        for _ in range(1 if self._port else _PORT_ATTEMPTS):
            port = self._port or _free_port()
            try:
                self._serve(port)
            except BaseException as error:
                self.stop()
                if "already in use" not in str(error).lower():
                    raise
                failure = error
            else:
                self._port = port
                return
        raise failure

    def stop(self) -> None:
        process, self._process = self._process, None
        if process:
            process.terminate()
            try:
                process.wait(self._timeout)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def _serve(self, port: int) -> None:
        command = [PROGRAM, "serve", str(self.data), f"--address=127.0.0.1:{port}", "--console-address=off", f"--bucket={self.bucket}"]
        environment = {**_clean_environment(), "COVEY_ACCESS_KEY": self.access_key, "COVEY_SECRET_KEY": self.secret_key}
        deadline, printed = time.monotonic() + self._timeout, ""
        with self.log.open("a") as log, self.log.open(encoding="utf-8", errors="replace") as reader:
            reader.seek(0, os.SEEK_END)
            self._process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            # An open port would not show that this process is the one that listens.
            while f"endpoint    http://127.0.0.1:{port}\n" not in printed:
                time.sleep(0.01)
                status = self._process.poll()
                printed += reader.read()
                if status is not None:
                    raise StoreError(f"covey exited with status {status}:\n{printed}")
                if time.monotonic() > deadline:
                    raise StoreError(f"covey was not ready after {self._timeout} s:\n{printed}")


def main() -> None:
    """The `covey` command."""
    # Python ignores this signal, and exec would pass that on.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execv(PROGRAM, ["covey", *sys.argv[1:]])
