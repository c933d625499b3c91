"""Looking through a bucket: names, previews, downloads, links, versions."""
import datetime
import decimal
import io
import os
import subprocess
import time
import zipfile
import zoneinfo
from concurrent.futures import ThreadPoolExecutor

import PIL.Image
import pyarrow
import pyarrow.parquet
import pytest
import requests
from browsing import HOST, Bucket, expect
from local import wait_until
from media import film, silence

NAMES = ["<script>alert(1)<", "<img src=x onerror=alert(1)>", "a b+c%20&d=e#f?.txt", "Grüße 🐦 (1)*'.txt", "back\\slash", "{name}|$&",
         "constructor", "bell\a"]


def picture(kind):
    out = io.BytesIO()
    PIL.Image.effect_mandelbrot((640, 420), (-2, -1, 1, 1), 40).convert("RGB").save(out, kind)
    return out.getvalue()


def names_in(tab):
    return tab.page.locator(".files .name a")


def test_names_and_metadata_are_only_text(tab, bucket):
    for name in NAMES:
        bucket.put("<b>/../" + name, f"<i>{len(name)}</i>".encode(), Metadata={"note": "<script>alert(2)</script>"})
    tab.open("files", bucket=bucket.name)
    tab.click("<b>", "..")
    expect(names_in(tab)).to_have_text([name.replace("\a", "<U+0007>") for name in sorted(NAMES)])
    for i, name in enumerate(sorted(NAMES)):
        names_in(tab).nth(i).click()
        expect(tab.main.locator("pre")).to_have_text(f"<i>{len(name)}</i>")
    tab.shows("<script>alert(2)</script>")
    assert tab.main.locator("script, img, b, i").count() == 0
    bucket.put("stays")
    tab.click(bucket.name)
    tab.page.get_by_label("Select <b>").check()
    tab.click("Delete")
    tab.shows("This cannot be undone")
    tab.click("Delete it")
    tab.shows(f"{len(NAMES)} files deleted")
    assert list(bucket.contents()) == ["stays"]


def test_a_name_cannot_turn_its_ending_round(tab, bucket):
    folder, name, shown = "in\u2067side/", "evil\u202etxt.exe", "evil<U+202E>txt.exe"
    honest = "שלום 👩\u200d💻.txt"
    for one in (name, honest):
        bucket.put(folder + one, "a\u200fb".encode())
    tab.open("files", bucket=bucket.name, folder=folder)
    expect(names_in(tab)).to_have_text([shown, honest])
    expect(tab.page).to_have_title(f"{bucket.name}/in<U+2067>side/ · Covey")
    expect(tab.page.get_by_label(f"Select {shown}")).to_be_visible()
    tab.click(shown)
    expect(tab.main.locator("pre")).to_have_js_property("textContent", "a\u200fb")
    tab.click("Delete")
    tab.shows(f"Delete {shown}?")
    assert "\u202e" not in tab.page.content()
    tab.click("Delete it")
    tab.shows("1 file deleted")
    assert list(bucket.contents()) == [folder + honest]


def test_the_frame_of_a_preview_may_load_from_its_own_host_alone(cluster):
    def sources(host):
        answer = requests.get(cluster.env["COVEY_CONSOLE"] + "/-/preview?kind=img&src=/b/k", headers={"Host": host}, timeout=120)
        sandbox, allowed, ancestors = answer.headers["Content-Security-Policy"].split("; ")
        assert (sandbox, ancestors) == ("sandbox", "frame-ancestors 'self'")
        return allowed.split()[1:]

    assert sources("box.test:3903") == ["'self'", "http://box.test:3903", "https://box.test:3903"]
    assert sources("[::1]:3903") == sources("*") == sources("box;script-src") == ["'self'"]


def test_an_uploaded_page_cannot_read_the_key(new_tab, cluster, carol, bucket):
    thief = "<script>document.title = 'ran:' + sessionStorage.credentials; document.title += (opener ?? parent).sessionStorage.credentials</script>"
    bucket.put("page.html", thief.encode(), ContentType="text/html", ACL="public-read")
    bucket.put("page.svg", f'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">{thief}</svg>'.encode(), ContentType="image/svg+xml", ACL="public-read")
    bucket.put("thief.js", b"export default 1", ContentType="text/javascript", ACL="public-read")
    tab = new_tab().sign_in(carol.key, stay=True)
    assert carol.key[1] in tab.page.evaluate("sessionStorage.credentials")
    tab.open("files", bucket=bucket.name, file="page.html")
    expect(tab.main.locator("pre")).to_have_text(thief)
    tab.click("page.svg")
    expect(tab.page.frame_locator("iframe").locator("img")).to_have_js_property("naturalWidth", 9)
    assert tab.page.frames[1].evaluate("origin") == "null"
    assert tab.page.evaluate(f"import('/{bucket.name}/thief.js').then(() => 'ran', () => 'refused')") == "refused"

    def opened(origin):
        with tab.page.expect_popup() as popup:
            tab.page.evaluate("(url) => { open(url); }", f"{origin}/{bucket.name}/page.html")
        popup.value.wait_for_load_state()
        return popup.value.evaluate("[document.title, origin]")

    assert opened(tab.url) == ["", "null"]
    assert opened(f"http://{HOST}:{cluster.port(1)}")[0] == "ran:undefined"  # on the S3 port it runs, as on AWS
    with tab.page.expect_download():
        tab.page.evaluate(f"location.href = '/{bucket.name}/page.svg'")


@pytest.mark.long
def test_pictures_films_sound_and_pdf_are_shown(tab, bucket):
    for name, body in {"morning.JPG": picture("JPEG"), "film.webm": film(tab.page), "quiet.wav": silence(),
                       "paper.pdf": picture("PDF"), "huge.png": picture("PNG") + bytes(21 << 20)}.items():
        bucket.put(name, body)
    tab.open("files", bucket=bucket.name)
    for clicks, element, what, value in [(["morning.JPG"], "img", "naturalWidth", 640), (["film.webm"], "video", "videoWidth", 64),
                                         (["quiet.wav"], "audio", "duration", 2), (["huge.png", "Show preview (21 MiB)"], "img", "naturalWidth", 640)]:
        tab.click(*clicks)
        expect(tab.page.frame_locator("iframe[sandbox='']").locator(element)).to_have_js_property(what, value)
    tab.click("paper.pdf")
    wait_until("the page's black middle is drawn", lambda: PIL.Image.open(io.BytesIO(
        tab.main.locator("iframe.pdf").screenshot(caret="initial"))).convert("L").histogram()[0] > 5000)
    tab.check_looks("files-pdf")


@pytest.mark.long
def test_text_and_the_schema_of_parquet_are_shown(tab, bucket):
    out = io.BytesIO()
    pyarrow.parquet.write_table(pyarrow.table({
        "name": ["a"] * 1200, "place": [{"x": 1.5, "ids": [1]}] * 1200, "price": [decimal.Decimal("1.25")] * 1200,
        "at": pyarrow.array([1] * 1200, pyarrow.timestamp("ns")), **{f"c{i}": [True] * 1200 for i in range(20)}}), out)
    for name, body in {"part-0": out.getvalue(), "cut.parquet": out.getvalue()[:-20], "long.log": b"line\n" * 20000,
                       **{encoding: f"Grüße {encoding}".encode(encoding) for encoding in ("utf-8-sig", "utf-16", "cp1252")}}.items():
        bucket.put(name, body)
    tab.open("files", bucket=bucket.name)
    for name, text in [("utf-8-sig", "Grüße utf-8"), ("utf-16", "Grüße utf-16"), ("cp1252", "Grüße cp1252"), ("long.log", "the first 64 KiB"),
                       ("cut.parquet", "No preview is available"), ("part-0", "1,200 rows, 25 columns")]:
        tab.click(name)
        tab.shows(text)
    assert tab.main.locator(".dense td").all_inner_texts()[:10] == [
        "name", "string", "place.x", "double", "place.ids.list.element", "int64", "price", "decimal(3, 2)", "at", "timestamp"]
    tab.check_looks("files-parquet")


def test_one_file_downloads_as_it_is_and_several_as_a_zip(tab, bucket):
    files = {"Grüße.html": b"<p>", "empty": b"", "raw/deep/large.bin": os.urandom(3 << 20)}
    for name, body in files.items():
        bucket.put("trip/" + name, body, ContentType="text/html")
    tab.open("files", bucket=bucket.name, folder="trip/")
    tab.page.get_by_label("Select Grüße.html").check()
    single = tab.download()
    assert (single.suggested_filename, single.path().read_bytes()) == ("Grüße.html", b"<p>")
    tab.page.get_by_label("Select all").check()
    tab.shows("3 selected")
    several = tab.download()
    archive = zipfile.ZipFile(several.path())
    assert (several.suggested_filename, {name: archive.read(name) for name in archive.namelist()}) == ("trip.zip", files)
    subprocess.run(["unzip", "-tq", several.path()], check=True)
    tab.check_looks("files-chosen")


def test_a_shared_link_needs_no_key_and_its_end_cannot_be_changed(tab, new_tab, bucket):
    bucket.put("a b+ü.txt", b"for you", ContentType="text/plain")
    tab.open("files", bucket=bucket.name, file="a b+ü.txt")
    tab.click("Share")
    tab.page.get_by_label("Link expires after").select_option("an hour")
    tab.shows("X-Amz-Expires=3600&")
    tab.click("Copy")
    tab.page.get_by_label("Name begins with").press("Control+v")
    link, stranger = tab.page.get_by_label("Name begins with").input_value(), new_tab()
    tab.check_looks("files-share")
    assert stranger.page.goto(link.replace("Expires=3600", "Expires=9600")).status == 403
    assert stranger.page.goto(link).text() == "for you"


def test_an_old_version_and_a_deleted_file_come_back_in_four_clicks(new_tab, carol):
    bucket = Bucket(carol, "albums", versions=True)
    bucket.put("lakes/morning.jpg", picture("JPEG"), Metadata={"by": "carol"}, Tagging="album=lakes")
    bucket.put("lakes/morning.jpg", b"spoilt")
    bucket.put("lakes/route ü.gpx", b"route")
    bucket.call("delete_object", Key="lakes/route ü.gpx")
    tab = new_tab().sign_in(carol.key)
    tab.click("albums", "lakes", "morning.jpg", "Restore this version")
    tab.shows("album=lakes")
    expect(tab.page.locator(".versions li")).to_have_count(3)
    expect(tab.page.frame_locator("iframe").locator("img")).to_have_js_property("naturalWidth", 640)
    tab.check_looks("files-versions")
    tab = new_tab().sign_in(carol.key)
    tab.click("albums", "lakes")
    tab.shows("morning.jpg")
    tab.click("Show deleted", "Restore")
    tab.shows("1 file restored")
    assert bucket.contents() == {"lakes/morning.jpg": picture("JPEG"), "lakes/route ü.gpx": b"route"}


@pytest.mark.long
def test_a_folder_comes_back_as_it_was(tab, carol):
    bucket = Bucket(carol, versions=True)
    before = dict.fromkeys(["changed", "deleted", "same", "sub/deleted"], b"then")
    for name in before:
        bucket.put(name, b"then")
    for name in ["gone before", "emptied/file"]:
        bucket.put(name, b"then")
        bucket.call("delete_object", Key=name)
    then = datetime.datetime.now(zoneinfo.ZoneInfo("Europe/Berlin")).strftime("%Y-%m-%dT%H:%M:%S")
    time.sleep(1.1)  # S3 dates by the second
    for name in ["changed", "newer", "later/file"]:
        bucket.put(name, b"now")
    for name in ["deleted", "sub/deleted"]:
        bucket.call("delete_object", Key=name)
    tab.open("files", bucket=bucket.name)
    tab.click("View as of …")
    tab.page.get_by_label("Show this folder").fill(then.removesuffix(":00"))
    tab.click("Show")
    expect(names_in(tab)).to_have_text(["sub", "changed", "deleted", "same"])
    tab.click("changed")
    expect(tab.main.locator("pre")).to_have_text("then")
    tab.click("Close")
    tab.check_looks("files-then")
    bucket.versioning("Suspended")
    tab.click("Restore all files", "Restore them")
    tab.shows("this could destroy a version")
    bucket.versioning("Enabled")
    tab.click("Restore all files", "Restore them")
    tab.shows("3 files restored")
    assert bucket.contents() == {**before, "newer": b"now", "later/file": b"now"}


@pytest.mark.long
def test_tags_and_locks_of_a_file(tab, carol):
    bucket = Bucket(carol, versions=True)
    bucket.call("put_object_lock_configuration", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
    bucket.put("deed")
    tab.open("files", bucket=bucket.name, file="deed")
    tab.click("Tags", "Add a tag")
    tab.page.get_by_label("Tag name").fill("year")
    tab.page.get_by_label("Tag value").fill("007")
    tab.click("Save")
    tab.shows("year=007")
    tab.click("Lock", "Place legal hold")
    tab.shows("Release legal hold")
    tab.page.get_by_label("Retain until").fill("2090-01-01T13:00")
    tab.page.get_by_label("Not even administrators").check()
    tab.click("Lock this version")
    tab.check_looks("files-lock")
    tab.click("Lock irreversibly")
    tab.shows("Locked until")
    assert bucket.call("get_object_retention", Key="deed")["Retention"] == {
        "Mode": "COMPLIANCE", "RetainUntilDate": datetime.datetime(2090, 1, 1, 12, tzinfo=datetime.UTC)}


@pytest.mark.parametrize("deleted", ["", "true"])
@pytest.mark.long
def test_pages_lose_no_name_where_folders_and_files_alternate(tab, bucket, deleted):
    names = [f"{first}{i:03}" for first in "ａ🐦" for i in range(110)]  # UTF-16 sorts these two the other way round
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(bucket.put, [name + "/x" * (i % 2) for i, name in enumerate(names)]))
    tab.open("files", bucket=bucket.name, deleted=deleted)
    expect(names_in(tab)).to_have_text(names[1:200:2] + names[:200:2])
    tab.click("Show the next 200")
    expect(names_in(tab)).to_have_text(names[201::2] + names[200::2])
