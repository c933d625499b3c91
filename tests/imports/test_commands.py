"""What an operator sees of an import: the questions at a terminal, the problems and the metrics."""
import contextlib
import json
import os
import pty
import select
import signal
import subprocess

import pytest
from importer import Importer

from local import SETTLES_WITHIN_S, wait_until
from process import BINARY


class Typist:
    def __init__(self, terminal, process):
        self.terminal, self.process, self.seen = terminal, process, ""

    def read_until(self, text):
        while text not in self.seen:
            assert select.select([self.terminal], [], [], SETTLES_WITHIN_S)[0], self.seen
            self.seen += os.read(self.terminal, 4096).decode()

    def answer(self, question, line):
        self.read_until(question)
        os.write(self.terminal, f"{line}\n".encode())


@contextlib.contextmanager
def at_terminal(cluster, *args):
    ours, theirs = pty.openpty()
    # A test run in the background of a shell has SIGINT ignored, and the command would inherit that.
    with subprocess.Popen(["env", "--default-signal=INT", BINARY, "--config", os.path.join(cluster.dir, "node1", "covey.toml"), "import", *args],
                          stdin=theirs, stdout=theirs, stderr=theirs) as process:
        try:
            yield Typist(ours, process)
        finally:
            process.kill()
            os.close(ours)
            os.close(theirs)


def kinds(cluster):
    return {problem["kind"] for problem in cluster.status(1).get("problems", [])}


def test_a_move_at_a_terminal(single, minio):
    bucket = minio.bucket(versions=True)
    minio.s3.put_object(Bucket=bucket, Key="cat", Body=bytes(100_000))
    alice = minio.user("alice", "readwrite")
    with at_terminal(single, "minio", minio.url, "--key", minio.key["access_key"]) as typist:
        typist.answer("secret key: ", minio.key["secret_key"])
        typist.answer("Go on? [y/N]", "y")
        typist.read_until("The import has begun")
        assert "1 user, 0 service accounts" in typist.seen
        assert minio.key["secret_key"] not in typist.seen
    assert "Next: covey import switch" in single.imports("status", "--wait")

    with at_terminal(single, "switch") as typist:
        typist.read_until("Press Enter")
        assert single.progress()["wish"] == "prepare"
        typist.process.send_signal(signal.SIGINT)
        typist.read_until("The switch has not happened")
        assert typist.process.wait() == 1
    assert single.progress()["wish"] == "copy"
    with at_terminal(single, "switch") as typist:
        typist.answer("Press Enter", "")
        typist.read_until("The buckets are open")
    assert single.s3_of(alice).get_object(Bucket=bucket, Key="cat")["Body"].read() == bytes(100_000)

    assert "all bodies are here" in single.imports("status", "--wait")
    wait_until("the metrics tell", lambda: single.metrics(1).get('import_phase{phase="open"}'))
    assert single.metrics(1)["import_bytes"] == 100_000
    with at_terminal(single, "finish") as typist:
        typist.answer("Go on? [y/N]", "y")
        typist.read_until("The import is finished")
    assert single.metrics(1)["import_running"] == 0


@pytest.fixture
def small():
    made = Importer("import", nodes=1, capacity="128MiB")
    try:
        yield made.up()
    finally:
        made.down()


@pytest.mark.long
def test_too_little_room_and_an_old_store_that_is_down_are_problems(small, minio):
    bucket = minio.bucket()
    for n in range(5):
        minio.s3.put_object(Bucket=bucket, Key=str(n), Body=bytes(32 << 20))
    assert not json.loads(small.begin(minio, "--dry-run", "--json"))["fits"]
    assert "! This does not fit" in small.begin(minio, "--bandwidth", "64kbit")
    wait_until("there is too little room", lambda: "import-no-room" in kinds(small))
    small.switch()
    assert "it is too early" in small.refusal_of("finish")
    small.imports("pause")
    assert "Next: covey import resume" in small.refusal_of("status", "--wait")
    minio.kill()
    small.imports("set", "--bandwidth", "unlimited")
    small.imports("resume")
    wait_until("the import fails", lambda: "import-failing" in kinds(small), seconds=60 + SETTLES_WITHIN_S)
    assert small.metrics(1)["import_failing_seconds"] > 60
    assert "it does not go on" in small.covey(1, "status").stdout
