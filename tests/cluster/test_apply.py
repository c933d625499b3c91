"""`covey apply`, `covey export` and `covey serve --apply`."""

import json
import re
import stat
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest
from botocore.exceptions import ClientError
from folder_node import ROOT, FolderNode
from local import wait_until
from process import covey
from saved import ENCODINGS

SAMPLE = Path(__file__).with_name("cluster.toml").read_text()
SECRETS = {"TRAINER_SECRET": "of-the-trainer", "SSO_SECRET": "of-the-client"}
APP = '[user.app]\n[key.app]\nuser = "app"\nsecret = { env = "TRAINER_SECRET" }\n'


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, value in SECRETS.items():
        monkeypatch.setenv(name, value)
    Path("web.secret").write_text("of-the-web\n")
    return tmp_path


@contextmanager
def new_node(folder):
    with FolderNode(folder) as made:
        yield made.start()


@pytest.fixture
def node(folder):
    with new_node(folder / "first") as made:
        yield made


def try_apply(node, text, *options):
    Path("cluster.toml").write_bytes(text if isinstance(text, bytes) else text.encode())
    return covey("--config", node.folder, "apply", "cluster.toml", *options)


def apply(node, text, *options):
    """The steps, as "create bucket photos", and the notes."""
    done = try_apply(node, text, "--json", *options)
    assert done.returncode == 0, done.stdout + done.stderr
    told = json.loads(done.stdout)
    return [f"{step['action']} {step['kind']} {step['name']}".strip() for step in told["steps"]], told["notes"]


def exported(node):
    text = node.covey("export", "--secrets", "secrets")
    return text, {file.name: file.read_text() for file in Path("secrets").iterdir()}


def code_of(call, **arguments):
    with pytest.raises(ClientError) as refused:
        call(**arguments)
    return refused.value.response["Error"]["Code"]


def test_clients_find_what_the_file_says(node):
    before = node.covey("export")
    plan = try_apply(node, SAMPLE, "--check")
    assert "create bucket models" in plan.stdout and node.covey("export") == before
    assert len(apply(node, SAMPLE)[0]) == 16
    assert apply(node, SAMPLE) == ([], [])
    for secret in [*SECRETS.values(), "of-the-web", "a-secret-path"]:
        assert secret not in plan.stdout + node.covey("export") + node.said()

    trainer, web = node.client("trainer", "of-the-trainer"), node.client("web", "of-the-web")
    uploader = node.client("uploader", "of-the-trainer")
    assert uploader.put_object(Bucket="models", Key="a.onnx", Body=b"weights")["ServerSideEncryption"]
    assert code_of(uploader.get_object, Bucket="models", Key="a.onnx") == "AccessDenied"
    assert web.get_object(Bucket="models", Key="a.onnx")["VersionId"]
    assert code_of(web.put_object, Bucket="models", Key="b") == "AccessDenied"
    sqs = node.client("trainer", "of-the-trainer", service="sqs")
    queue = sqs.get_queue_url(QueueName="jobs")["QueueUrl"]
    assert "a.onnx" in wait_until("the event", lambda: sqs.receive_message(QueueUrl=queue).get("Messages"))[0]["Body"]
    assert trainer.get_bucket_lifecycle_configuration(Bucket="models")["Rules"][1] == {
        "ID": "scratch", "Status": "Enabled", "Expiration": {"Days": 90},
        "Filter": {"And": {"Prefix": "tmp/", "Tags": [{"Key": "keep", "Value": "no"}], "ObjectSizeGreaterThan": 1 << 20}},
        "Transitions": [{"Days": 0, "StorageClass": "STANDARD_IA"}]}
    assert trainer.get_bucket_cors(Bucket="site")["CORSRules"][0]["AllowedMethods"] == ["GET", "HEAD"]
    trainer.put_object(Bucket="logs.2027", Key="a")
    stored = trainer.head_object(Bucket="logs.2027", Key="a")
    assert (stored["ObjectLockMode"], stored["StorageClass"]) == ("GOVERNANCE", "STANDARD_IA")
    trainer.put_object(Bucket="site", Key="index.html", Body=b"hello")
    with urllib.request.urlopen(f"{node.url}/site/index.html") as page:
        assert page.read() == b"hello"


def test_an_export_makes_the_same_cluster_again(node, folder):
    apply(node, SAMPLE)
    # And what commands and clients make.
    s3, iam = node.client(), node.client(service="iam")
    twins = [json.loads(node.covey("key", "create", "--name", "twin", "--json")) for _ in range(2)]
    node.covey("key", "create", "--name", "viewer", "--policy", "readonly", "--bucket", "by-hand", "--expires", "90d")
    node.covey("key", "create", "--user", "viewer", "--name", "laptop")
    node.covey("bucket", "give", "sensors", "--user", "role/covey-sso")
    s3.create_bucket(Bucket="by-hand", ACL="public-read")
    rule = {"Prefix": "it's \"old\"\\", "Status": "Enabled", "Expiration": {"Days": 3}}
    s3.put_bucket_lifecycle(Bucket="by-hand", LifecycleConfiguration={"Rules": [rule]})
    statement = {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::by-hand/ü'" + "''*"}
    viewer = json.loads(node.covey("user", "show", "viewer", "--json"))
    s3.put_bucket_policy(Bucket="by-hand", Policy=json.dumps({"Statement": [statement | {"Principal": {"AWS": viewer["arn"]}}]}))
    made = iam.create_policy(PolicyName="ByHand", Path="/team/", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
    iam.attach_user_policy(UserName="web", PolicyArn=made["Policy"]["Arn"])
    iam.attach_user_policy(UserName="web", PolicyArn="arn:aws:iam::aws:policy/IAMReadOnlyAccess")
    trust = {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": viewer["arn"]}}]}
    iam.create_role(RoleName="nightly", AssumeRolePolicyDocument=json.dumps(trust))
    assert "not exported: role nightly" in covey("--config", node.folder, "export").stderr

    first = exported(node)
    assert stat.S_IMODE(Path("secrets/key.web.secret").stat().st_mode) == 0o600
    assert apply(node, first[0])[0] == apply(node, node.covey("export"))[0] == []
    with new_node(folder / "second") as second:
        assert "secret is missing" in try_apply(second, node.covey("export")).stderr
        apply(second, first[0])
        assert exported(second) == first
        second.client(twins[1]["access_key"], twins[1]["secret_key"]).list_buckets()


def test_the_file_as_people_save_it_says_the_same(node):
    apply(node, SAMPLE)
    shouted = re.sub(r"^(\[*[a-z_]+)(?=[. \]])", lambda name: name[1].upper().replace("_", "-"), SAMPLE, flags=re.M)
    for form in [*(save(SAMPLE.rstrip()) for save in ENCODINGS.values()), shouted, SAMPLE.replace("\n", "\r")]:
        assert apply(node, form) == ([], [])
    Path("web.secret").write_bytes(ENCODINGS["PowerShell"]("of-the-web"))
    assert apply(node, SAMPLE) == ([], [])


MISTAKES = {
    "[buckets.photos]": "did you mean bucket?",
    "[bucket.Photos]": "a-z",
    "[bucket.my.data]": '[bucket."my.data"]',
    "[[bucket]]": "[bucket.NAME]",
    "[bucket.photos]\nqouta = 1": "did you mean quota?",
    '[bucket.photos]\nquota = "lots"': "10GiB",
    '[bucket.photos]\nowner = "ap"': "did you mean app?",
    "[bucket.photos]\nversioning = “on”": "",
    "[bucket.photos]\nlifecycle = [{ expire_days = 0 }]": "positive",
    '[bucket.photos]\ncors = [{ origins = ["*"] }]': "requires methods",
    '[bucket.photos]\npolicy = "public"': "public-read",
    '[bucket.photos]\nevents = [{ target = "none", events = ["s3:ObjectCreated:*"] }]': "target",
    '[bucket.photos]\nlogging = { bucket = "" }': "requires bucket",
    '[bucket.photos]\nevents = [{ target = "", events = ["s3:ObjectCreated:*"] }]': "requires target",
    '[bucket.photos]\nowner = "group:AllUsers"': "does not exist in the file or the cluster",
    "[bucket.photos]\nobject_lock = true\nversioning = false": "object lock requires versioning",
    '[user.bob]\ngroups = [""]': "empty",
    '[user.bob]\ninline_policies.none = ""': "",
    '[key.me]\nsecret = { env = "SSO_SECRET" }': "environment",
    '[key.me]\npolicy = "readwrite"\nbuckets = []': "empty",
    '[bucket.kept]\nconsistency = "available"': "cannot be changed",
    "[bucket.kept]\nversioning = false": "suspended",
    '[user.bob]\npolicies = ["read-only"]': "did you mean readonly?",
    '[key.bob]\nsecret = "do-not-print-me"': "must not be written directly in the file",
    "[key.bob]\nsecret = do-not-print-me": "",
    '[key.bob]\nsecret = { env = "NOT_SET" }': "NOT_SET",
    '[key.bob]\nsecret = { file = "absent" }': "absent",
    '[key.me]\nuser = "app"': "cannot be changed",
    '[policy.p]\ndocument = "{"': "not a valid policy",
    '[target.t]\nkind = "queue"\ntopic = "a"': "topic",
    "[class.COLD]": "STANDARD_IA",
    '[sso]\nclient_id = "a"\ngroups.a = "readonly"\nissuer = "http://id.example.org"': "https",
}


def test_a_mistake_is_told_with_its_line_before_anything_changes(node):
    apply(node, "[bucket.kept]\nversioning = true")
    before = node.covey("export")
    for wrong, said in MISTAKES.items():
        text = APP + wrong
        done = try_apply(node, text)
        first = done.stderr.splitlines()[0]
        assert done.returncode == 2 and first.startswith(f"cluster.toml:{len(text.splitlines())}: ") and said in first, wrong
        assert "do-not-print-me" not in done.stderr
    assert node.covey("export") == before


def test_malformed_toml_is_an_error_and_not_a_crash(node):
    for text in ("[.bucket]", "a = [}]", "[bucket.müller]", f"[{'a.' * 8000}a]", f"[{'a.' * 200_000}a]"):
        done = try_apply(node, text)
        assert done.returncode == 2 and ":1:" in done.stderr, text[:20]


def test_pruning_removes_only_what_it_made_and_no_bucket_with_objects(node):
    s3, app = node.client(), node.client("app", "of-the-trainer")
    s3.create_bucket(Bucket="by-hand")
    apply(node, 'name = "other"\n[bucket.of-another-file]')
    buckets = "".join(f'[bucket.{name}]\nowner = "app"\nversioning = true\n' for name in ("empty", "full", "past", "again"))
    apply(node, APP + buckets + "[bucket.by-hand]\nquota = 1\n[user.unused]\n[group.unused]")
    for bucket in ("full", "past"):
        app.put_object(Bucket=bucket, Key="a")
    app.delete_object(Bucket="past", Key="a")
    app.delete_bucket(Bucket="again")
    app.create_bucket(Bucket="again")
    steps, notes = apply(node, "")
    assert steps == [] and "key app is no longer in the file but is left unchanged: use --prune to remove it" in notes
    assert any(note.startswith("bucket by-hand is no longer in the file but keeps its settings (quota") for note in notes)
    assert try_apply(node, "", "--prune").returncode == 2
    steps, notes = apply(node, "prune = true")
    assert steps == ["remove bucket empty", "remove key app", "remove user unused", "remove group unused"]
    assert "bucket past is no longer in the file but is left unchanged: the bucket is not empty" in notes
    assert any(note.startswith("user app ") for note in notes)
    assert [one["name"] for one in json.loads(node.covey("bucket", "list", "--json"))] == ["again", "by-hand", "full", "of-another-file", "past"]
    assert apply(node, "prune = true")[0] == []


def test_a_field_that_leaves_the_file_is_told_and_reset_only_if_it_is_still_the_files(node):
    s3 = node.client()
    apply(node, '[bucket.site]\npolicy = "public-read"\ntags.by = "file"\nversioning = true')
    s3.put_bucket_tagging(Bucket="site", Tagging={"TagSet": [{"Key": "by", "Value": "hand"}]})
    assert apply(node, "[bucket.site]") == ([], ["bucket site keeps its policy setting, which is no longer in the file; use --prune to reset it"])
    assert apply(node, "prune = true\n[bucket.site]") == (["change bucket site"], [])
    assert code_of(s3.get_bucket_policy, Bucket="site") == "NoSuchBucketPolicy"
    assert s3.get_bucket_tagging(Bucket="site")["TagSet"][0]["Value"] == "hand"


def test_changes_reach_what_exists(node, monkeypatch):
    apply(node, SAMPLE)
    monkeypatch.setenv("TRAINER_SECRET", "the-next-secret")
    changed = (SAMPLE.replace('groups = ["serving"]', "groups = []").replace('allow = { web = ["read"] }', "allow = {}")
               .replace('[bucket.site]\nowner = "trainer"', '[bucket.site]\nowner = "admin"').replace("disabled = true\n", "disabled = false\n"))
    assert apply(node, changed)[0] == ["change user Jürgen Müller", "change user web", "change key trainer", "change key uploader",
                                       "change bucket models", "change bucket site"]
    assert code_of(node.client("trainer", "of-the-trainer").list_buckets) == "SignatureDoesNotMatch"
    node.client("trainer", "the-next-secret").put_object(Bucket="models", Key="a")
    assert code_of(node.client("web", "of-the-web").get_object, Bucket="models", Key="a") == "AccessDenied"
    assert apply(node, changed)[0] == []


def test_links_come_from_the_file(node, folder):
    with new_node(folder / "far") as far:
        key = json.loads(far.covey("link", "accept", "home", "--bucket", "copy", "--json"))
        Path("link.secret").write_text(key["secret_key"])
        text = f"""[bucket.photos]\nversioning = true\n[link.far]\naddress = "{far.url}"\nkey = "{key['access_key']}"
                   secret = {{ file = "link.secret" }}\nbandwidth = "20Mbit"\nbuckets.photos = {{ to = "copy", prefixes = ["a/"] }}\n"""
        assert "requires versioning" in try_apply(node, text.replace("versioning = true", "")).stderr
        failed = try_apply(node, text.replace('"copy"', '"absent"'))
        assert failed.returncode == 1 and "cannot create link far" in failed.stderr and "1 step applied, 1 remaining" in failed.stderr
        assert apply(node, text)[0] == ["change link far"]
        node.client().put_object(Bucket="photos", Key="a/1", Body=b"sent")
        wait_until("it arrives", lambda: far.client().head_object(Bucket="copy", Key="a/1"))
        paused = text.replace('["a/"]', "[], mirror = true") + 'paused = true\nhours = "22:00-06:00"\n'
        assert apply(node, paused)[0] == ["change link far"]
        first = exported(node)
        with new_node(folder / "second") as second:
            apply(second, first[0])
            assert exported(second) == first
        assert apply(node, "[bucket.photos]", "--prune")[0] == ["remove link far"]


def test_a_file_reaches_every_node_also_with_one_down(cluster):
    cluster.kill(3)
    Path("cluster.toml").write_text(APP + "".join(f'[bucket.many-{number}]\nowner = "app"\n' for number in range(100)))
    assert cluster.covey(1, "apply", "cluster.toml").returncode == 0
    cluster.kill(2)
    lonely = cluster.covey(1, "apply", "cluster.toml")
    assert lonely.returncode == 1 and "matches the file" not in lonely.stdout
    cluster.heal()
    assert "nothing to do" in cluster.covey(3, "apply", "cluster.toml").stdout
    assert len(cluster.client_of("app", "of-the-trainer", 3).list_buckets()["Buckets"]) == 100


def test_all_nodes_can_apply_the_same_users_at_once(cluster):
    Path("cluster.toml").write_text("".join(APP.replace("app", f"twin{number}") + f"[group.twins{number}]\n" for number in range(8)))
    with ThreadPoolExecutor(3) as pool:
        for done in pool.map(lambda k: cluster.covey(k, "apply", "cluster.toml"), cluster.nodes):
            assert done.returncode == 0, done.stdout + done.stderr
    assert "nothing to do" in cluster.covey(3, "apply", "cluster.toml").stdout


def test_a_mistake_stops_only_a_store_that_has_never_served(folder):
    Path("cluster.toml").write_text("[bucket.X]\n")
    with FolderNode(folder / "data") as node:
        for _ in range(2):
            assert node.refused("--apply", "cluster.toml")[0] != 0
        Path("good.toml").write_text("[bucket.empty]\n")
        node.start("--apply", "good.toml").stop()
        for file in ("cluster.toml", "missing.toml"):
            node.start("--apply", file).client().head_bucket(Bucket="empty")
            assert file in node.said()
            node.stop()


def test_serve_applies_the_file_before_it_is_ready(folder):
    Path("cluster.toml").write_text(APP + '[bucket.photos]\nowner = "ap"\n')
    with FolderNode(folder / "data") as node:
        status, said = node.refused("--apply", "cluster.toml", env=ROOT | SECRETS)
        assert status != 0 and "cluster.toml:6: " in said
        Path("cluster.toml").write_text(APP + '[bucket.photos]\nowner = "app"\n')
        node.start("--apply", "cluster.toml", env=ROOT | SECRETS).client("app", "of-the-trainer").put_object(Bucket="photos", Key="a")
        node.stop()
        # A later mistake must not stop a store that is in use.
        Path("cluster.toml").write_text("[bucket.X]\n")
        node.start("--apply", "cluster.toml")
        assert "cluster.toml:1: " in node.said()
        Path("cluster.toml").write_text("[bucket.mended]\n")
        wait_until("it has tried again", lambda: node.client().head_bucket(Bucket="mended"))
