"""What an operator sees of an import: the questions at a terminal, the problems and the metrics."""
import contextlib
import json
import os
import pty
import select
import signal
import subprocess
import types

import pytest
from importer import Importer

from local import SETTLES_WITHIN_S, unwrapped, wait_until
from process import BINARY, OwnNode
from release import built, named
from saved import FORMS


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
        typist.answer("Continue? [y/N]", "y")
        typist.read_until("Import started")
        assert "1 user, 0 service accounts" in typist.seen
        assert minio.key["secret_key"] not in typist.seen
    assert "Next: covey import switch" in single.imports("status", "--wait")

    with at_terminal(single, "switch") as typist:
        typist.read_until("press Enter")
        assert single.progress()["wish"] == "prepare"
        typist.process.send_signal(signal.SIGINT)
        typist.read_until("The switch did not take place")
        assert typist.process.wait() == 1
    assert single.progress()["wish"] == "copy"
    with at_terminal(single, "switch") as typist:
        typist.answer("press Enter", "")
        typist.read_until("The buckets are now accepting requests")
    assert single.s3_of(alice).get_object(Bucket=bucket, Key="cat")["Body"].read() == bytes(100_000)

    assert "all data has been copied" in single.imports("status", "--wait")
    wait_until("the metrics tell", lambda: single.metrics(1).get('import_phase{phase="open"}'))
    assert single.metrics(1)["import_bytes"] == 100_000
    with at_terminal(single, "finish") as typist:
        typist.answer("Continue? [y/N]", "y")
        assert "Only keys, sizes and ETags will be compared" in typist.seen
        typist.read_until("Import finished after comparing keys, sizes and ETags")
    assert single.metrics(1)["import_running"] == 0


def survey_with(cluster, old, secret, program=BINARY, stdin=False):
    path = os.path.join(old.dir, "secret")
    with open(path, "wb") as f:
        f.write(secret)
    return subprocess.run([program, "--config", os.path.join(cluster.dir, "node1", "covey.toml"), "import", "s3", old.url, "--key",
                           old.key["access_key"], "--dry-run", *([] if stdin else ["--secret-file", path])],
                          input=secret, capture_output=True, timeout=SETTLES_WITHIN_S)


def test_the_secret_may_be_saved_in_any_way(single, minio):
    minio.bucket()
    for name, form in FORMS.items():
        for stdin in (False, True):
            done = survey_with(single, minio, form(minio.key["secret_key"]), stdin=stdin)
            assert (done.returncode, done.stderr) == (0, b""), name
    assert b"SignatureDoesNotMatch" in survey_with(single, minio, FORMS["spaces"]("another secret")).stderr
    single.begin(minio, kind="s3")
    done = single.try_import("set", "--key", minio.key["access_key"], stdin=f" {minio.key['secret_key']} \n")
    assert done.returncode == 0, done.stderr
    assert "no differences" in single.imports("status", "--wait") + single.imports("check")


@pytest.mark.parametrize("release", [None, pytest.param("0a131fa", marks=pytest.mark.long)])
def test_a_password_may_begin_with_a_blank(single, tmp_path, release):
    program = built(named(release)["commit"]) if release else BINARY
    with OwnNode(tmp_path / "old") as node:
        node.start().covey("key", "import", "--access-key", "OLD", "--name", "old", "--secret-key-stdin", stdin=" pass wörd")
        node.client(("OLD", " pass wörd")).create_bucket(Bucket="files")
        old = types.SimpleNamespace(dir=tmp_path, url=f"http://127.0.0.1:{node.port('s3')}", key={"access_key": "OLD"})
        for secret, stdin in ((" pass wörd \r\n", False), (" pass wörd\r\n", True)):
            done = survey_with(single, old, secret.encode(), program, stdin)
            assert done.returncode == 0, done.stderr
        single.s3.create_bucket(Bucket="files")
        assert b"already exists in this cluster" in survey_with(single, old, " pass wörd".encode(), program).stderr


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
    assert "! Not enough free space" in small.begin(minio, "--bandwidth", "64kbit")
    wait_until("there is too little room", lambda: "import-no-room" in kinds(small))
    small.switch()
    assert "cannot finish the import yet" in small.refusal_of("finish")
    small.imports("pause")
    assert "Next: covey import resume" in small.refusal_of("status", "--wait")
    minio.kill()
    small.imports("set", "--bandwidth", "unlimited")
    small.imports("resume")
    wait_until("the import fails", lambda: "import-failing" in kinds(small), seconds=60 + SETTLES_WITHIN_S)
    assert small.metrics(1)["import_failing_seconds"] > 60
    assert "; stalled: " in unwrapped(small.covey(1, "status").stdout)
