"""mc, MinIO's command line: what it can tell a bucket and its objects, each command through another node."""
import itertools
import json
import urllib.error
import urllib.request

import pytest

from rig import BIG_BYTES, refused, run, sha256, tool

numbers = itertools.count(1)
CORS = """<CORSConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><CORSRule><AllowedHeader>*</AllowedHeader>
<AllowedMethod>PUT</AllowedMethod><AllowedOrigin>https://app.example.net</AllowedOrigin></CORSRule></CORSConfiguration>"""


@pytest.fixture
def plain(nodes, home):
    """What one command says. `by=refused` where it must not succeed."""
    program = tool("mc")

    def call(*words, by=run, **options):
        host = nodes.next().replace("http://", f"http://{nodes.access}:{nodes.secret}@")
        return by([program, *words], nodes.environment(home, MC_HOST_covey=host), **options)

    return call


@pytest.fixture
def mc(plain):
    """The JSON documents that one command prints, each on one line or on many."""
    def call(*words, by=run, **options):
        said = plain("--json", *words, by=by, **options)
        return said if by is refused else documents(said.decode())

    return call


def documents(text):
    found, text = [], text.strip()
    while text:
        document, end = json.JSONDecoder().raw_decode(text)
        found.append(document)
        text = text[end:].lstrip()
    return found


def put(mc, home, target, data):
    (home / "file").write_bytes(data)
    mc("cp", str(home / "file"), target)


def test_everyday(mc, home, big_file):
    name = f"covey/mc-{next(numbers)}"
    mc("mb", name)
    (home / "tree" / "sub dir").mkdir(parents=True)
    for number in range(4):
        (home / "tree" / "sub dir" / f"ü {number}").write_bytes(b"0123456789" * number)
    mc("mirror", str(home / "tree"), f"{name}/tree")
    assert [item["key"] for item in mc("ls", "--recursive", name)] == [f"tree/sub dir/ü {number}" for number in range(4)]
    assert mc("diff", f"{name}/tree", str(home / "tree")) == []
    mc("cp", str(big_file), f"{name}/big")
    assert mc("stat", f"{name}/big")[0]["size"] == BIG_BYTES
    mc("mv", f"{name}/big", f"{name}/moved")
    mc("cp", f"{name}/moved", str(home / "back"))
    assert sha256(home / "back") == sha256(big_file)
    share = mc("share", "download", f"{name}/tree/sub dir/ü 3")[0]["share"]
    with urllib.request.urlopen(share, timeout=60) as reply:
        assert reply.read() == b"0123456789" * 3
    mc("rb", "--force", name)
    assert name.partition("/")[2] + "/" not in [item["key"] for item in mc("ls", "covey")]


def test_version(mc, plain, bucket, home):
    name, it = f"covey/{bucket}", f"covey/{bucket}/a"
    assert mc("version", "info", name)[0]["versioning"]["status"] == ""
    mc("version", "enable", name)
    assert mc("version", "info", name)[0]["versioning"]["status"] == "Enabled"
    for text in (b"one", b"two", b"three"):
        put(mc, home, it, text)
    versions = [item["versionId"] for item in mc("ls", "--versions", it)]
    assert [plain("cat", "--version-id", version, it) for version in versions] == [b"three", b"two", b"one"]
    mc("rm", it)
    assert [item["isDeleteMarker"] for item in mc("ls", "--versions", it) if "isDeleteMarker" in item] == [True]
    mc("undo", it)  # of the deletion
    assert plain("cat", it) == b"three"
    mc("undo", it, "--last", "2")
    assert plain("cat", it) == b"one"
    mc("rm", "--version-id", versions[2], it)
    assert mc("ls", "--versions", name) == []
    mc("version", "suspend", name)
    assert mc("version", "info", name)[0]["versioning"]["status"] == "Suspended"


def test_retention_and_legalhold(mc, home):
    name = f"covey/mc-{next(numbers)}"
    it = f"{name}/a"
    mc("mb", "--with-lock", name)
    mc("retention", "set", "--default", "governance", "2d", name)
    default = mc("retention", "info", "--default", name)[0]
    assert (default["mode"], default["validity"]) == ("GOVERNANCE", "2DAYS")
    put(mc, home, it, b"kept")
    assert mc("retention", "info", it)[0]["mode"] == "GOVERNANCE"
    version = mc("ls", "--versions", it)[0]["versionId"]
    mc("rm", "--version-id", version, it, by=refused)
    mc("retention", "set", "governance", "30d", it)
    mc("retention", "set", "governance", "1d", it, by=refused)
    mc("retention", "set", "--bypass", "governance", "1d", it)
    mc("retention", "clear", it)
    assert mc("retention", "info", it)[0].get("mode", "") == ""
    mc("legalhold", "set", it)
    assert mc("legalhold", "info", it)[0]["legalhold"] == "ON"
    mc("rm", "--version-id", version, it, by=refused)
    mc("legalhold", "clear", it)
    assert mc("legalhold", "info", it)[0]["legalhold"] == "OFF"
    mc("retention", "clear", "--default", name)
    mc("rm", "--recursive", "--versions", "--force", name)
    mc("rb", name)


def test_ilm(mc, bucket):
    name = f"covey/{bucket}"
    mc("ilm", "rule", "ls", name, by=refused)
    mc("ilm", "rule", "add", "--prefix", "logs/", "--tags", "keep=no&team=a b", "--size-gt", "1KiB", "--expire-days", "30", name)
    mc("ilm", "rule", "add", "--noncurrent-expire-days", "7", "--noncurrent-expire-newer", "3", "--expire-delete-marker", name)
    rules = mc("ilm", "rule", "ls", name)[0]["config"]["Rules"]
    assert [rule["Status"] for rule in rules] == ["Enabled", "Enabled"]
    first = next(rule for rule in rules if rule["Expiration"].get("Days"))
    assert first["Expiration"]["Days"] == 30 and first["Filter"]["And"]["Prefix"] == "logs/"
    mc("ilm", "rule", "edit", "--id", first["ID"], "--expire-days", "60", name)
    exported = mc("ilm", "rule", "export", name)[0]["config"]
    assert sorted(rule["Expiration"].get("Days", 0) for rule in exported["Rules"]) == [0, 60]
    mc("ilm", "rule", "rm", "--id", first["ID"], name)
    assert len(mc("ilm", "rule", "ls", name)[0]["config"]["Rules"]) == 1
    mc("ilm", "rule", "import", name, input=json.dumps(exported).encode())
    assert len(mc("ilm", "rule", "ls", name)[0]["config"]["Rules"]) == 2
    mc("ilm", "rule", "rm", "--all", "--force", name)
    mc("ilm", "rule", "ls", name, by=refused)


def test_tag(mc, bucket, home):
    put(mc, home, f"covey/{bucket}/a", b"x")
    for target in (f"covey/{bucket}", f"covey/{bucket}/a"):
        mc("tag", "set", target, "team=x&cost=a b")
        assert mc("tag", "list", target)[0]["tagset"] == {"team": "x", "cost": "a b"}
        mc("tag", "remove", target)
    assert "No tags found" in mc("tag", "list", f"covey/{bucket}", by=refused)
    assert "tagset" not in mc("tag", "list", f"covey/{bucket}/a")[0]


def test_anonymous(mc, bucket, nodes, home):
    name = f"covey/{bucket}"
    put(mc, home, f"{name}/public/a", b"for all")
    url = f"{nodes.next()}/{bucket}/public/a"
    assert mc("anonymous", "get", name)[0]["permission"] == "private"

    def status(method, data=None):
        request = urllib.request.Request(url, data=data, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as reply:
                return reply.status
        except urllib.error.HTTPError as error:
            return error.code

    for permission, read, write in (("download", 200, 403), ("upload", 403, 200), ("public", 200, 200), ("private", 403, 403)):
        mc("anonymous", "set", permission, f"{name}/public/")
        assert mc("anonymous", "get", f"{name}/public/")[0]["permission"] == permission
        assert (permission, status("GET"), status("PUT", b"new")) == (permission, read, write)


def test_cors(mc, bucket, home):
    name = f"covey/{bucket}"
    assert mc("cors", "get", name) == [{"status": "not found"}]
    (home / "cors.xml").write_text(CORS)
    mc("cors", "set", name, str(home / "cors.xml"))
    rule = mc("cors", "get", name)[0]["cors"]["CORSRules"][0]
    assert rule["AllowedOrigin"] == ["https://app.example.net"] and rule["AllowedMethod"] == ["PUT"]
    mc("cors", "remove", name)
    assert mc("cors", "get", name) == [{"status": "not found"}]


def test_admin_names_the_command(plain, bucket):
    """tests/imports/test_mc_admin.py tries the part of MinIO's own API that is here."""
    assert "covey user policy put USER covey-admin" in plain("admin", "user", "list", "covey", by=refused)
    assert "covey bucket quota" in plain("quota", "info", f"covey/{bucket}", by=refused)


def test_ready_ends(mc, plain):
    for options in ((), ("--cluster-read",)):
        assert mc("ready", "covey", *options)[-1]["healthy"]
    assert "status=ok" in plain("ping", "covey", "--count", "1").decode()


def test_admin_info(plain, cluster, nodes, home):
    assert "covey:GetStatus" in plain("admin", "info", "covey", by=refused)
    key = json.loads(cluster.covey(1, "key", "create", "--name", "watches", "--json").stdout)
    assert cluster.covey(1, "user", "policy", "put", "watches", "covey-admin").returncode == 0
    host = cluster.endpoint(1).replace("http://", f"http://{key['access_key']}:{key['secret_key']}@")
    said = run([tool("mc"), "admin", "info", "covey"], nodes.environment(home, MC_HOST_covey=host)).decode()
    assert said.count("Version: Covey") == len(cluster.nodes), said


def test_find_by_metadata_and_tags(plain, bucket, home):
    (home / "file").write_bytes(b"1")
    for key in "ab":
        plain("cp", "--attr", f"model={key}", "--tags", f"set={key}", str(home / "file"), f"covey/{bucket}/{key}")
    assert plain("find", f"covey/{bucket}", "--metadata", "X-Amz-Meta-Model=a").decode().split() == [f"covey/{bucket}/a"]
    assert plain("find", f"covey/{bucket}", "--tags", "set=b").decode().split() == [f"covey/{bucket}/b"]
