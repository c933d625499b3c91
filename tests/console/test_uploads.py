"""Uploads: dragging, true progress, a line that breaks, a tab that is loaded again."""
import contextlib
import hashlib
import os

import pytest
from browsing import Bucket, User, expect
from line import Line
from local import wait_until

MIB = 1 << 20


@pytest.fixture
def line(cluster):
    with contextlib.closing(Line(cluster.port(1, "console"))) as made:
        yield made


@pytest.fixture
def film(tmp_path):
    path = tmp_path / "crossing.mov"

    def make(mebibytes):
        with open(path, "wb") as f:
            f.writelines(os.urandom(MIB) for _ in range(mebibytes))
        return path

    yield make
    path.unlink(missing_ok=True)


def choose(tab, path):
    with tab.page.expect_file_chooser() as chooser:
        tab.click("Upload")
    chooser.value.set_files(path)


def check_stored(bucket, path):
    digest = hashlib.sha256()
    for piece in bucket.call("get_object", Key=path.name)["Body"].iter_chunks(MIB):
        digest.update(piece)
    with open(path, "rb") as f:
        assert digest.digest() == hashlib.file_digest(f, "sha256").digest()
    assert "Uploads" not in bucket.call("list_multipart_uploads")


def bytes_in_parts(bucket):
    [upload] = bucket.call("list_multipart_uploads")["Uploads"]
    return sum(part["Size"] for part in bucket.call("list_parts", Key=upload["Key"], UploadId=upload["UploadId"]).get("Parts", []))


@pytest.mark.long
def test_a_name_that_xml_cannot_hold_goes_in_parts(tab, bucket):
    body = os.urandom(9 * MIB)
    tab.open("files", bucket=bucket.name)
    choose(tab, {"name": "bell\a.bin", "mimeType": "application/octet-stream", "buffer": body})
    tab.shows("1 file uploaded.")
    assert bucket.get("bell\a.bin") == body
    assert "Uploads" not in bucket.call("list_multipart_uploads")


@pytest.mark.long
def test_files_and_folders_can_be_dragged_in(tab, bucket, tmp_path):
    files = {"loose ü.txt": b"loose", "trip/empty": b"", **{f"trip/raw/{i}": b"%d" % i for i in range(110)}}  # a browser reads 100 names at a time
    for name, body in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(body)
    tab.open("files", bucket=bucket.name)
    tab.click("New folder")
    tab.page.get_by_label("Folder name").fill("2026")
    tab.click("Open folder")
    tab.shows("2026 is empty")
    mouse = tab.context.new_cdp_session(tab.page)
    for step in ["dragEnter", "dragOver", "drop"]:
        mouse.send("Input.dispatchDragEvent", {"type": step, "x": 600, "y": 400, "data": {
            "items": [], "files": [str(path) for path in tmp_path.iterdir()], "dragOperationsMask": 1}})
    tab.shows("112 files uploaded.")
    expect(tab.page.locator(".files .name a")).to_have_text(["trip", "loose ü.txt"])
    assert bucket.contents() == {"2026/" + name: body for name, body in files.items()}
    assert bucket.call("head_object", Key="2026/loose ü.txt")["ContentType"] == "text/plain"


@pytest.mark.parametrize("consistency, rights", [("strong", "admin"), ("available", "admin"), ("strong", "writeonly")])
def test_a_file_is_not_destroyed_unasked(new_tab, cluster, carol, consistency, rights):
    bucket, tab = Bucket(carol, consistency=consistency), new_tab().sign_in(User(cluster, rights).key)
    bucket.put("notes", b"old")
    tab.open("files", bucket=bucket.name)
    for answer, left in [("Skip", b"old"), ("Replace", b"new")]:
        choose(tab, {"name": "notes", "mimeType": "text/plain", "buffer": b"new"})
        tab.click(answer)
        expect(tab.page.get_by_label("Uploads")).to_be_hidden()
        assert bucket.get("notes") == left
    choose(tab, {"name": "fresh", "mimeType": "text/plain", "buffer": bytes(7 * MIB)})
    wait_until("a new name needs no question", lambda: bucket.get("fresh"))


@pytest.mark.parametrize("mebibytes", [100, pytest.param(2048, marks=pytest.mark.long)])
def test_an_upload_goes_on_after_the_line_broke(new_tab, carol, bucket, line, film, mebibytes):
    path, tab = film(mebibytes), new_tab(line.port).sign_in(carol.key)
    tab.open("files", bucket=bucket.name)
    line.breaks_at = mebibytes * MIB * 0.6
    choose(tab, path)
    expect(tab.main).to_contain_text("The connection was lost", timeout=1_200_000)
    assert 0 < tab.page.locator("progress").evaluate("(bar) => bar.value") <= bytes_in_parts(bucket)
    tab.check_looks("files-upload")
    line.mend()
    expect(tab.main).to_contain_text("1 file uploaded.", timeout=1_200_000)
    check_stored(bucket, path)
    print(f"sent {line.sent / MIB:.1f} MiB for {mebibytes} MiB")
    assert line.sent < mebibytes * MIB * 1.5  # to begin anew would take 1.6


@pytest.mark.long
def test_pause_and_a_new_page_keep_only_parts_that_still_fit(new_tab, carol, bucket, line, film):
    path, tab = film(81), new_tab(line.port).sign_in(carol.key, stay=True)
    tab.open("files", bucket=bucket.name)
    line.breaks_at = 30 * MIB
    choose(tab, path)
    tab.shows("The connection was lost")
    tab.click("Pause")
    line.breaks_at = 75 * MIB
    tab.page.wait_for_timeout(2000)
    assert line.sent < 32 * MIB
    tab.click("Resume")
    tab.shows("The connection was lost")
    tab.click("Pause")
    line.mend()
    tab.page.reload()
    dated, before = path.stat(), line.sent
    with open(path, "r+b") as f:
        f.write(b"changed, with the same size and date")
    os.utime(path, ns=(dated.st_atime_ns, dated.st_mtime_ns))
    choose(tab, path)
    tab.shows("1 file uploaded.")
    check_stored(bucket, path)
    assert line.sent - before < 70 * MIB


@pytest.mark.long
def test_an_upload_that_was_overtaken_asks_and_leaves_no_parts(new_tab, carol, bucket, line, film):
    tab = new_tab(line.port).sign_in(carol.key)
    tab.open("files", bucket=bucket.name)
    line.breaks_at = 20 * MIB
    choose(tab, film(40))
    tab.shows("The connection was lost")
    tab.click("Pause")
    line.mend()
    bucket.put("crossing.mov", b"stored meanwhile")
    tab.click("Resume", "Skip")
    wait_until("the upload is aborted", lambda: "Uploads" not in bucket.call("list_multipart_uploads"))
    assert bucket.contents() == {"crossing.mov": b"stored meanwhile"}
