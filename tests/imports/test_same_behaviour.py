"""What applications and scripts expect of MinIO. A test with `store` or `kind` runs against MinIO and against `covey server`."""
import json
import re
from pathlib import Path

import boto3
import pytest
import release
import requests
from botocore.config import Config
from botocore.exceptions import ClientError
from local import TREE
from old_stores import InPlaceOfMinio, Minio
from process import BINARY

both = pytest.mark.parametrize("kind", [InPlaceOfMinio, pytest.param(Minio, marks=pytest.mark.long)])
APP = "https://app.example.net"
PLACEHOLDER = {"RoleArn": "arn:aws:iam::123456789012:role/anything", "RoleSessionName": "job"}


def policy(action, resource, effect="Allow"):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": effect, "Action": [action], "Resource": [resource]}]})


PHOTOS = policy("s3:*", "arn:aws:s3:::photos/*")


def client(store, service, key):
    return boto3.client(service, endpoint_url=store.url, region_name="us-east-1", aws_access_key_id=key["access_key"],
                        aws_secret_access_key=key["secret_key"], aws_session_token=key.get("token"), config=Config(parameter_validation=False))


def assume(store, key, **request):
    given = client(store, "sts", key).assume_role(**request)["Credentials"]
    return {"access_key": given["AccessKeyId"], "secret_key": given["SecretAccessKey"], "token": given["SessionToken"]}


def denied():
    return pytest.raises(ClientError, match="AccessDenied|InvalidAccessKeyId")


def preflight(store, path, origin):
    headers = {"Origin": origin, "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "authorization"}
    answer = requests.options(store.url + path, headers=headers, timeout=60)
    return answer.ok and answer.headers.get("Access-Control-Allow-Origin") == origin


@both
def test_folders_are_buckets(kind):
    store = kind()
    for folder in ("lake/warehouse", "uploads", "notes"):
        Path(store.dir, "data", folder).mkdir(parents=True)
    for file in ("uploads/.gitkeep", "notes/README.md", "a-file"):
        Path(store.dir, "data", file).touch()
    with store:
        store.kill()
        Path(store.dir, "data/later/nested").mkdir(parents=True)
        Path(store.dir, "data/later/.keep").touch()
        store.start()
        assert [one["Name"] for one in store.s3.list_buckets()["Buckets"]] == ["lake", "later", "notes", "uploads"]


def test_any_origin_may_send_signed_requests(store):
    assert all(preflight(store, path, APP) for path in ("/", "/not-yet-created", "/photos/k"))
    answer = requests.put(store.s3.generate_presigned_url(ClientMethod="put_object", Params={"Bucket": "photos", "Key": "k"}), headers={"Origin": APP}, timeout=60)
    assert answer.ok and answer.headers["Access-Control-Allow-Credentials"] == "true" and "etag" in answer.headers["Access-Control-Expose-Headers"].lower()
    unsigned = requests.get(f"{store.url}/photos/k", headers={"Origin": APP}, timeout=60)
    assert (unsigned.status_code, unsigned.headers["Access-Control-Allow-Origin"]) == (403, APP)


@both
@pytest.mark.parametrize("env", [{}, {"COVEY_SETTINGS": ""}])
def test_a_variable_limits_the_origins(kind, env):
    store = kind()
    store.env |= env | {"MINIO_API_CORS_ALLOW_ORIGIN": f"{APP},https://*.example.org"}
    with store:
        path = f"/{store.bucket()}/k"
        assert [preflight(store, path, origin) for origin in (APP, "https://a.example.org", "https://example.com")] == [True, True, False]
        assert "Access-Control-Allow-Origin" not in requests.get(store.url + path, headers={"Origin": "https://example.com"}, timeout=60).headers


def test_the_rules_of_a_bucket_replace_the_default_origins(ours):
    ours.s3.put_bucket_cors(Bucket="photos", CORSConfiguration={"CORSRules": [{"AllowedOrigins": [APP], "AllowedMethods": ["PUT"], "AllowedHeaders": ["*"]}]})
    assert preflight(ours, "/photos/k", APP) and not preflight(ours, "/photos/k", "https://example.com")
    assert "Access-Control-Allow-Origin" not in requests.get(f"{ours.url}/photos/k", headers={"Origin": APP}, timeout=60).headers


@pytest.mark.parametrize("role", [{}, PLACEHOLDER], ids=["no role", "a placeholder"])
def test_assume_role_narrows_the_permissions_of_the_caller(store, role):
    alice = store.user("alice", "readonly")
    assert client(store, "s3", assume(store, alice, DurationSeconds=7 * 86400, **role)).get_object(Bucket="other", Key="k")["ContentLength"] == 1000
    for key in (store.key, alice):
        session = assume(store, key, Policy=PHOTOS, **role)
        s3 = client(store, "s3", session)
        assert s3.get_object(Bucket="photos", Key="k")["ContentLength"] == 1000
        with denied():
            s3.get_object(Bucket="other", Key="k")
        with denied():
            assume(store, session, **role)
    with denied():
        s3.put_object(Bucket="photos", Key="k")
    with denied():
        assume(store, store.service_account("alice", "--policy", store.write("policy.json", PHOTOS)), **role)


def test_a_session_without_a_role_escapes_no_limit(ours):
    account = ours.service_account(ours.key["access_key"])
    s3 = client(ours, "s3", assume(ours, account, Policy=PHOTOS))
    s3.put_object(Bucket="photos", Key="k")
    ours.mc("admin", "accesskey", "edit", "old", account["access_key"], "--policy", ours.write("policy.json", policy("s3:GetObject", "arn:aws:s3:::*")))
    with denied():
        s3.put_object(Bucket="photos", Key="k")
    with denied():
        client(ours, "iam", assume(ours, ours.key, Policy=PHOTOS)).create_access_key()
    iam = client(ours, "iam", ours.key)
    iam.create_role(RoleName="anything", AssumeRolePolicyDocument=json.dumps({"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "sts:AssumeRole"}]}))
    with denied():
        assume(ours, ours.key, **PLACEHOLDER)
    iam.put_user_policy(UserName="admin", PolicyName="no-sessions", PolicyDocument=policy("sts:AssumeRole", "*", "Deny"))
    with denied():
        assume(ours, ours.key)


def test_a_rule_may_limit_only_the_number_of_versions(store):
    bucket = store.bucket(versions=True)
    store.mc("ilm", "rule", "add", f"old/{bucket}", "--noncurrent-expire-newer", "3")
    store.mc("ilm", "rule", "add", f"old/{bucket}", "--prefix", "logs/", "--expire-days", "30")  # sends the first rule again
    assert store.s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"][0]["NoncurrentVersionExpiration"] == {"NewerNoncurrentVersions": 3}


def test_mc_accepts_the_access_keys_of_the_manual(ours):
    text = "".join(page.read_text() for page in [Path(TREE, "README.md"), *Path(TREE, "docs").rglob("*.md")])
    names = set(re.findall(r"(?:COVEY_ACCESS_KEY|MINIO_ROOT_USER)(?:=|: )(\w+)", text))
    assert names
    for name in names:
        assert "successfully" in ours.mc("alias", "set", "mine", ours.url, name, "a-long-secret", "--api", "s3v4")


@pytest.mark.long
def test_the_release_enforces_the_policy_of_a_session_without_a_role():
    old = release.built(release.named("a058018")["commit"])
    store = InPlaceOfMinio()
    store.executable = old  # It creates the store, so that the cluster level permits a rollback.
    with store:
        for bucket in ("photos", "other"):
            store.s3.create_bucket(Bucket=bucket)
            store.s3.put_object(Bucket=bucket, Key="k", Body=b"x" * 1000)
        store.restart_with(BINARY)
        s3 = client(store, "s3", assume(store, store.key, Policy=PHOTOS))
        store.restart_with(old)
        assert s3.get_object(Bucket="photos", Key="k")["ContentLength"] == 1000
        with denied():
            s3.get_object(Bucket="other", Key="k")
