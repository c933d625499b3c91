"""Small files for the previews."""
import io
import wave

RECORD_A_FILM = """async () => {
  const canvas = Object.assign(document.createElement("canvas"), { width: 64, height: 48 }), pen = canvas.getContext("2d");
  const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: "video/webm" }), parts = [];
  recorder.ondataavailable = ({ data }) => data.size > 0 && parts.push(data);
  pen.fillStyle = "#f0f";
  recorder.start(50);
  while (parts.length < 6) { pen.fillRect(0, 0, 64, 48); await new Promise((go) => setTimeout(go, 30)); }
  await new Promise((done) => { recorder.onstop = done; recorder.stop(); });
  return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
}"""


def film(page):
    """A magenta WebM of 64 by 48 pixels, which a page of Chromium records."""
    return bytes(page.evaluate(RECORD_A_FILM))


def silence():
    """A WAV of two seconds."""
    sound = io.BytesIO()
    with wave.open(sound, "wb") as writer:
        writer.setparams((1, 2, 8000, 0, "NONE", ""))
        writer.writeframes(bytes(32000))
    return sound.getvalue()
