"""A browser tab with the console in it, and the users who sign in."""
import itertools
import json
import os
import shutil
import urllib.parse

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.credentials
import requests
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import expect


HOST = "box.test"  # unlike localhost no secure context, as on a home network
PATIENCE_MS = int(os.environ.get("COVEY_PATIENCE_S", "120")) * 1000  # ends a test that would wait for ever
SHOTS = os.environ.get("COVEY_SHOTS")
numbers = itertools.count(1)
expect.set_options(timeout=PATIENCE_MS)


def launch(playwright):
    program = os.environ.get("COVEY_CHROMIUM") or shutil.which("chromium")
    assert program, "chromium is missing: deploy/install-deps --browser"
    return playwright.chromium.launch(executable_path=program, args=[
        f"--host-resolver-rules=MAP {HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server", "--disable-gpu",
        "--disable-quic"])


def allow(*actions, effect="Allow", resource="*"):
    return {"Effect": effect, "Action": list(actions), "Resource": resource}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


def signed(url, credentials, body="", method="POST", **options):
    request = botocore.awsrequest.AWSRequest(method, url, data=body)
    botocore.auth.S3SigV4Auth(botocore.credentials.Credentials(*credentials), "s3", "us-east-1").add_auth(request)
    return requests.request(method, url, headers=dict(request.headers), **{"data": body, "timeout": 120, **options})


class User:
    def __init__(self, cluster, rights=None, name=None):
        """`rights`: the name of a ready-made policy, or a document."""
        self.cluster, self.name = cluster, name or f"user{next(numbers)}"
        made = json.loads(cluster.covey(1, "key", "create", "--name", self.name, "--json").stdout)
        self.id, self.key = made["user_id"], (made["access_key"], made["secret_key"])
        if rights:
            done = cluster.covey(1, "user", "policy", "put", self.id, "rules" if "{" in rights else rights, stdin=rights)
            assert done.returncode == 0, done.stderr
        self.s3 = cluster.client_of(*self.key, 1, timeout=120)

    def aws(self, service):
        return boto3.client(service, endpoint_url=self.cluster.endpoint(1), aws_access_key_id=self.key[0],
                            aws_secret_access_key=self.key[1], region_name="us-east-1")

    def api(self, name, /, **fields):
        return signed(f"{self.cluster.env['COVEY_CONSOLE']}/-/api/{name}", self.key, json.dumps(fields))


class Bucket:
    def __init__(self, user, name=None, versions=False, consistency="strong"):
        self.s3, self.name = user.s3, name or f"bucket-{next(numbers)}"
        made = user.cluster.covey(1, "bucket", "create", self.name, "--key", user.key[0], "--consistency", consistency)
        assert made.returncode == 0, made.stderr
        if versions:
            self.versioning("Enabled")

    def call(self, operation, **params):
        return getattr(self.s3, operation)(Bucket=self.name, **params)

    def versioning(self, status):
        self.call("put_bucket_versioning", VersioningConfiguration={"Status": status})

    def put(self, key, body=b"x", **params):
        return self.call("put_object", Key=key, Body=body, **params)

    def get(self, key):
        return self.call("get_object", Key=key)["Body"].read()

    def contents(self):
        return {one["Key"]: self.get(one["Key"]) for one in self.call("list_objects_v2").get("Contents", [])}


class Tab:
    """`faults` collects what no page may cause: exceptions, violations of the CSP, dialogs, requests to other hosts."""

    def __init__(self, browser, port, scheme="http", host=HOST, others=(), **options):
        self.url, self.others = f"{scheme}://{host}:{port}", others
        self.context = browser.new_context(**{"viewport": {"width": 1280, "height": 900}, "locale": "en-GB",
                                              "timezone_id": "Europe/Berlin", **options})
        self.context.set_default_timeout(PATIENCE_MS)
        self.page, self.faults, self.clicks = self.context.new_page(), [], 0
        self.main = self.page.locator("main")
        self.page.on("pageerror", lambda error: self.faults.append(error.stack))
        self.page.on("console", lambda line: self.faults.append(line.text) if "Content Security Policy" in line.text else None)
        self.page.on("request", self._requested)
        self.page.on("dialog", self._dialog)

    def _requested(self, request):
        if request.url.startswith("http") and not request.url.startswith((self.url, *self.others)):
            self.faults.append(f"a request to {request.url}")

    def _dialog(self, dialog):
        if dialog.type != "beforeunload":
            self.faults.append(f"a dialog: {dialog.message}")
        dialog.accept()

    def enter(self, key, stay=False):
        self.page.locator("[autocomplete=username]").fill(key[0])
        self.page.locator("[type=password]").fill(key[1])
        self.page.get_by_role("checkbox").set_checked(stay)
        self.page.locator("[type=password]").press("Enter")

    def sign_in(self, key, stay=False):
        self.page.goto(self.url)
        self.enter(key, stay)
        expect(self.page.locator(".hero")).to_be_visible()
        return self

    def open(self, page, /, **params):
        self.page.evaluate("(hash) => { location.hash = hash; }", f"{page}?{urllib.parse.urlencode(params)}")

    def control(self, name, within=None):
        within = within or self.page
        return within.get_by_role("button", name=name, exact=True).or_(within.get_by_role("link", name=name, exact=True)).first

    def click(self, *names, within=None):
        for name in names:
            self.control(name, within).click()
            self.clicks += 1

    def shows(self, text):
        expect(self.page.locator("body")).to_contain_text(text)

    def row(self, text):
        return self.page.get_by_role("row").filter(has_text=text)

    def section(self, title):
        return self.page.locator(".ledger > *").filter(has=self.page.get_by_role("heading", name=title, exact=True))

    def download(self, name="Download"):
        with self.page.expect_download() as begun:
            self.click(name)
        return begun.value

    def check_looks(self, name):
        """axe finds nothing, and the page does not scroll sideways. COVEY_SHOTS: all four looks, with pictures."""
        looks = itertools.product((375, 1280), ("dark", "light")) if SHOTS else [(375, "dark"), (1280, "light")]
        for width, theme in looks:
            self.page.set_viewport_size({"width": width, "height": 900})
            self.page.emulate_media(color_scheme=theme)
            self.page.evaluate("scrollTo(0, 0)")
            found = Axe().run(self.page, options={"resultTypes": ["violations"], "iframes": False}).response["violations"]
            if SHOTS:
                self.page.screenshot(path=f"{SHOTS}/{name}-{width}-{theme}.png", full_page=True, caret="initial")
            self.faults += [f"{name}, {width} px, {theme}: {one['id']}: {one['nodes'][0]['html']}" for one in found]
            if self.page.evaluate("document.documentElement.scrollWidth") > width:
                self.faults.append(f"{name} scrolls sideways at {width} px")
