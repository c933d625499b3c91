"""Debian's Firefox and WebKitGTK, which Playwright cannot drive. Both take the commands of WebDriver: Firefox over Marionette, WebKit over HTTP."""
import base64
import contextlib
import io
import json
import os
import shutil
import signal
import socket
import subprocess

import PIL.Image
import requests
from local import SETTLES_WITHIN_S, take_ports, wait_until

WINDOW = {"width": 1280, "height": 1000}
FIREFOX_PREFERENCES = {"network.dns.disabled": True, "network.proxy.type": 0, "network.captive-portal-service.enabled": False,
                       "network.connectivity-service.enabled": False, "intl.accept_languages": "en", "app.normandy.enabled": False,
                       "services.settings.server": "data:,"}


class Browser:
    def open(self, url):
        self.command("Navigate", "url", url=url)

    def evaluate(self, script, *args):
        return self.command("ExecuteScript", "execute/sync", script=script, args=args)

    def evaluate_in_frame(self, script):
        self.command("SwitchToFrame", "frame", id=0)
        try:
            return self.evaluate(script)
        finally:
            self.command("SwitchToFrame", "frame", id=None)

    def pixels_of(self, colour):
        """How many pixels of the window have about that colour."""
        shot = PIL.Image.open(io.BytesIO(base64.b64decode(self.command("TakeScreenshot", "screenshot", "GET")))).convert("RGB")
        return sum(count for count, seen in shot.getcolors(1 << 24) if all(abs(a - b) < 60 for a, b in zip(seen, colour, strict=True)))


class Firefox(Browser):
    def __init__(self, folder, port, start):
        preferences = {**FIREFOX_PREFERENCES, "marionette.port": port}
        (folder / "user.js").write_text("".join(f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in preferences.items()))
        start("firefox-esr", "--headless", "--marionette", "--no-remote", "--profile", folder)
        self.line = connect(port).makefile("rwb")
        self.receive()
        self.command("NewSession", None)
        self.command("SetWindowRect", None, **WINDOW)

    def receive(self):
        length = b"".join(iter(lambda: self.line.read(1) or b":", b":"))
        return json.loads(self.line.read(int(length)))

    def command(self, name, _path, _method=None, **parameters):
        message = json.dumps([0, 1, f"WebDriver:{name}", parameters]).encode()
        self.line.write(b"%d:%s" % (len(message), message))
        self.line.flush()
        _, _, error, result = self.receive()
        assert not error, error
        return (result or {}).get("value")


class WebKit(Browser):
    def __init__(self, _folder, port, start):
        start("xvfb-run", "--auto-servernum", "--server-args=-screen 0 1400x1200x24", "WebKitWebDriver", f"--port={port}")
        connect(port).close()
        self.url = f"http://127.0.0.1:{port}"
        self.url += "/session/" + self.command(None, "session", capabilities={})["sessionId"]
        self.command(None, "window/rect", **WINDOW)

    def command(self, _name, path, method="POST", **parameters):
        answer = requests.request(method, f"{self.url}/{path}", json=parameters if method == "POST" else None, timeout=SETTLES_WITHIN_S)
        assert answer.ok, answer.text
        return answer.json()["value"]


def connect(port):
    def attempt():
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection(("127.0.0.1", port), SETTLES_WITHIN_S)

    return wait_until("the browser listens", attempt)


@contextlib.contextmanager
def running_browser(kind, folder):
    port, lock = take_ports()
    with lock, contextlib.ExitStack() as started:
        def start(*command):
            assert shutil.which(command[0]), f"{command[0]} is missing: deploy/install-deps --other-browsers"
            environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "LANG": "C.UTF-8", "LIBGL_ALWAYS_SOFTWARE": "1",
                           "MOZ_REMOTE_SETTINGS_DEVTOOLS": "1"}
            process = started.enter_context(subprocess.Popen(command, env=environment, start_new_session=True))
            started.callback(os.killpg, process.pid, signal.SIGTERM)

        yield kind(folder, port, start)
