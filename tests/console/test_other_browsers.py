"""The previews in Firefox and WebKit, whose sandboxes differ from Chromium's."""
import io

import PIL.Image
import pytest
from local import wait_until
from media import film, silence
from other_browsers import Firefox, WebKit, running_browser

pytestmark = pytest.mark.slow
MAGENTA = (255, 0, 255)
SIGN_IN = """
  const fields = ["[autocomplete=username]", "[type=password]"].map((selector) => document.querySelector(selector));
  if (!fields[0]) return false;
  fields.forEach((field, i) => Object.assign(field, { value: arguments[i] }).dispatchEvent(new Event("input")));
  document.querySelector("[type=checkbox]").click();
  fields[0].form.requestSubmit();
  return true;"""


@pytest.fixture(scope="module", params=[Firefox, WebKit])
def other(request, cluster, carol, tmp_path_factory):
    with running_browser(request.param, tmp_path_factory.mktemp("browser")) as made:
        made.open(f"http://127.0.0.1:{cluster.port(1, 'console')}")
        wait_until("the form is sent", lambda: made.evaluate(SIGN_IN, *carol.key))
        wait_until("the first page is there", lambda: made.evaluate("return Boolean(document.querySelector('.hero'))"))
        yield made


def show(other, bucket, name, body):
    """Opens the panel of a new file. The pixels of the last one are gone then."""
    bucket.put(name, body)
    other.evaluate("location.hash = arguments[0]", f"files?bucket={bucket.name}&file={name}")
    wait_until("the panel is there", lambda: other.evaluate(
        "return Boolean(document.querySelector('.preview .facts')) && document.title.includes(arguments[0])", f"{bucket.name}/"))


def in_frame(other, element, what):
    return other.evaluate_in_frame(f"return document.querySelector('{element}')?.{what}")


def magenta(kind):
    out = io.BytesIO()
    PIL.Image.new("RGB", (640, 420), MAGENTA).save(out, kind)
    return out.getvalue()


def test_a_picture_is_drawn_in_a_frame_without_an_origin(other, bucket):
    show(other, bucket, "picture.png", magenta("PNG"))
    wait_until("it is drawn", lambda: other.pixels_of(MAGENTA) > 50_000)
    assert other.evaluate_in_frame("return [origin, getComputedStyle(document.body).margin]") == ["null", "0px"]


def test_an_svg_is_drawn_and_its_script_does_not_run(other, bucket):
    show(other, bucket, "thief.svg", b"""<svg xmlns="http://www.w3.org/2000/svg" width="200" height="200">
         <rect width="200" height="200" fill="#f0f"/><script>top.ran = true; document.querySelector("rect").remove()</script></svg>""")
    wait_until("it is drawn", lambda: other.pixels_of(MAGENTA) > 30_000)
    assert other.evaluate("return [document.querySelector('iframe').contentDocument, window.ran ?? false]") == [None, False]


def test_a_film_is_loaded(other, browser, bucket):
    with browser.new_page() as page:
        show(other, bucket, "film.webm", film(page))
    wait_until("its size is known", lambda: in_frame(other, "video", "videoWidth") == 64)


def test_sound_is_loaded(other, bucket):
    show(other, bucket, "quiet.wav", silence())
    wait_until("its length is known", lambda: in_frame(other, "audio", "duration") == 2)


def test_a_pdf_is_drawn_or_the_page_says_why_not(other, bucket):
    show(other, bucket, "paper.pdf", magenta("PDF"))
    if isinstance(other, Firefox):
        wait_until("it is drawn", lambda: other.pixels_of(MAGENTA) > 50_000)
    else:
        assert "cannot show a PDF here. Download it" in other.evaluate("return document.querySelector('.preview').innerText")
