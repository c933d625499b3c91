"""MinIO's users keep their keys and their rights: the same request gets the same answer from both stores."""
import datetime
import json
import time
import zipfile

import botocore
import botocore.config
import botocore.session
import pytest

from local import status_of, wait_until
from old_stores import s3_client

ARN = "arn:aws:s3:::"
UNTIL = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=1)
KEYS = ("k", "pub/k", "secret/k", "home/homer/k", "home/other/k", "tagged")
TAGGING = {"TagSet": [{"Key": "class", "Value": "open"}]}


def statement(effect, actions, *resources, **more):
    return {"Effect": effect, "Action": [f"s3:{action}" for action in actions.split()], "Resource": [ARN + one for one in resources], **more}


def allow(actions, *resources, **more):
    return statement("Allow", actions, *resources, **more)


def deny(actions, *resources, **more):
    return statement("Deny", actions, *resources, **more)


POLICIES = {
    "objects-only": [allow("*", "data/*")],  # in MinIO this names the bucket too
    "bucket-only": [allow("*", "data")],
    "odd-pattern": [allow("ListBucket GetObject", "d*a")],
    "homes": [allow("ListBucket", "data", Condition={"StringLike": {"s3:prefix": ["home/${aws:username}/*", ""]}}),
              allow("GetObject PutObject DeleteObject", "data/home/${aws:username}/*"), allow("GetObject", "more/home/${aws:userid}/*")],
    "no-secrets": [deny("*", "*/secret/*")],
    "keeps-versions": [allow("*", "*"), deny("DeleteObjectVersion ListBucketVersions", "*")],
    "versions-only": [allow("GetObjectVersion DeleteObjectVersion ListBucketVersions GetObjectVersionTagging", "*")],
    "creates": [allow("CreateBucket", "new-*"), allow("ListAllMyBuckets", "*")],
    "no-force": [allow("Get* List* PutObject ForceDeleteBucket", "*"), deny("GetObjectT*", "*")],
    "by-tag": [allow("GetObject", "data/*", Condition={"StringEquals": {"s3:ExistingObjectTag/class": ["open"]}})],
    "by-address": [allow("GetObject", "data/*", Condition={"IpAddress": {"aws:SourceIp": ["127.0.0.0/8"]}}),
                   allow("PutObject", "data/*", Condition={"IpAddress": {"aws:SourceIp": ["192.0.2.0/24"]}})],
    "needs-tls": [allow("*", "*"), deny("PutObject", "*", Condition={"Bool": {"aws:SecureTransport": ["false"]}})],
    "for-openid": [allow("GetObject", "*"), allow("PutObject", "data/${jwt:preferred_username}*"),
                   allow("DeleteObject", "*", Condition={"StringEquals": {"jwt:sub": ["x"]}}),
                   deny("GetObject", "*", Condition={"StringEquals": {"ldap:username": ["x"]}})],
    "reads-settings": [allow("GetBucketPolicy GetBucketTagging GetObjectTagging", "*")],
}


def fill(minio):
    """Returns the ids of a version that stays, and of one to delete."""
    s3 = minio.s3
    s3.create_bucket(Bucket="data", ObjectLockEnabledForBucket=True)
    s3.create_bucket(Bucket="more")
    versions = [s3.put_object(Bucket="data", Key="k", Body=b"old")["VersionId"] for _ in range(2)]
    for bucket in ("data", "more"):
        for key in KEYS:
            s3.put_object(Bucket=bucket, Key=key, Body=b"x", **({"Tagging": "class=open"} if key == "tagged" else {}))
    everybody = {"Principal": {"AWS": ["*"]}}
    s3.put_bucket_policy(Bucket="data", Policy=json.dumps({"Version": "2012-10-17", "Statement": [
        allow("GetObject", "data/pub/*", "data/k", **everybody), deny("PutObject", "data/*", **everybody),
        allow("ListBucket", "data", Condition={"StringEquals": {"s3:prefix": ["pub/"]}}, **everybody),
        allow("GetObject", "data/secret/*", Principal={"AWS": ["nothing"]})]}))
    return versions


def everybody_of(minio):
    """The keys, by a name for the report."""
    for name, statements in POLICIES.items():
        minio.policy(name, *statements)
    keys = {name: minio.user(f"u-{name}", name) for name in (*POLICIES, "readonly", "readwrite", "writeonly", "diagnostics", "consoleAdmin")}
    keys |= {"root": minio.key, "nothing": minio.user("nothing"), "homer": minio.user("homer", "homes"), "member": minio.user("member", "readonly"),
             "disabled": minio.user("disabled", "readwrite"), "in a disabled group": minio.user("idle", "readonly")}
    for group, member in (("Writers", "member"), ("sleepers", "idle")):
        minio.mc("admin", "group", "add", "old", group, member)
        minio.mc("admin", "policy", "attach", "old", "readwrite", "no-secrets", "--group", group)
    narrow = minio.write("narrow.json", json.dumps({"Version": "2012-10-17", "Statement": [
        allow("GetObject PutObject ListBucket", "data/*"), deny("GetObject", "data/pub/*")]}))
    for parent in (minio.key["access_key"], "homer", "member", "u-readonly", "disabled"):
        name = "root" if parent == minio.key["access_key"] else parent
        keys[f"account of {name}"] = minio.service_account(parent)
        keys[f"narrow account of {name}"] = minio.service_account(parent, "--policy", narrow)
    keys["account with an expiry"] = minio.service_account("member", "--expiry", UNTIL.strftime("%Y-%m-%dT%H:%M:%SZ"))
    keys["disabled account"] = minio.service_account("member")
    minio.mc("admin", "user", "svcacct", "disable", "old", keys["disabled account"]["access_key"])
    minio.mc("admin", "user", "disable", "old", "disabled")
    minio.mc("admin", "group", "disable", "old", "sleepers")
    return keys


def requests(number, kept, doomed):
    """Operations and their arguments. `number` tells the senders apart."""
    data, new = {"Bucket": "data"}, {"Bucket": f"new-{number}"}
    k, mine = data | {"Key": "k"}, data | {"Key": f"w{number}"}
    yield "list_buckets", {}
    for bucket in ("data", "more"):
        for operation in ("head_bucket", "list_objects_v2", "list_object_versions", "list_multipart_uploads", "get_bucket_location"):
            yield operation, {"Bucket": bucket}
        for key in (*KEYS, "missing"):
            yield "get_object", {"Bucket": bucket, "Key": key}
    for prefix in ("", "pub/", "home/homer/", "home/other/"):
        yield "list_objects_v2", data | {"Prefix": prefix}
        yield "list_object_versions", data | {"Prefix": prefix}
    for setting in ("versioning", "policy", "tagging", "acl", "lifecycle_configuration", "encryption", "notification_configuration"):
        yield f"get_bucket_{setting}", data
    for operation in ("head_object", "get_object", "get_object_tagging"):
        yield operation, k | {"VersionId": kept}
    yield "head_object", data | {"Key": "missing"}
    yield "get_object_acl", k
    yield "get_object_attributes", k | {"ObjectAttributes": ["ETag"]}
    yield "get_object_lock_configuration", data
    for folder in ("", "secret/", "home/homer/", "home/other/"):
        yield "put_object", data | {"Key": f"{folder}w{number}"}
        yield "delete_object", data | {"Key": f"{folder}gone"}
    for more in ({"Tagging": "a=b"}, {"ACL": "public-read"}, {"ObjectLockLegalHoldStatus": "ON"},
                 {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": UNTIL}):
        yield "put_object", mine | more | {"ChecksumAlgorithm": "CRC32"}
    for source in ("data/tagged", "data/secret/k", "more/k"):
        yield "copy_object", mine | {"CopySource": source}
    yield "create_multipart_upload", mine
    yield "put_object_tagging", k | {"VersionId": kept, "Tagging": TAGGING}
    yield "delete_object_tagging", k | {"VersionId": kept}
    yield "put_object_legal_hold", k | {"VersionId": kept, "LegalHold": {"Status": "OFF"}}
    yield "delete_object", k | {"VersionId": doomed}
    yield "put_bucket_tagging", {"Bucket": "more", "Tagging": TAGGING}
    yield "delete_bucket_policy", {"Bucket": "more"}
    yield "create_bucket", new
    yield "put_object", new | {"Key": "k"}
    yield "delete_object", new | {"Key": "k"}
    yield "delete_bucket", new
    yield "create_bucket", {"Bucket": f"other-{number}", "ObjectLockEnabledForBucket": True}


def answer(s3, operation, **arguments):
    """"denied", "allowed", or what tells more than that."""
    try:
        got = getattr(s3, operation)(**arguments)
    except botocore.exceptions.ClientError as error:
        status = status_of(error)
        if status == 403 or error.response["Error"]["Code"] == "NoSuchBucket":  # Covey looks for the bucket first
            return "denied"
        # These say that the setting is not set. Covey always has one for encryption.
        return "allowed" if status == 404 and operation.startswith("get_bucket") else status
    if "Body" in got:
        got["Body"].read()
    return [bucket["Name"] for bucket in got["Buckets"]] if operation == "list_buckets" else "allowed"


def unsigned(url):
    return botocore.session.get_session().create_client("s3", endpoint_url=url, region_name="us-east-1", config=botocore.config.Config(
        signature_version=botocore.UNSIGNED, retries={"mode": "standard", "total_max_attempts": 5},
        s3={"addressing_style": "path"}, request_checksum_calculation="when_required"))


def covey(cluster, *words, stdin=""):
    done = cluster.covey(1, *words, stdin=stdin)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.long
def test_every_key_has_the_rights_that_it_had(single, minio):
    versions, keys = fill(minio), everybody_of(minio)
    said = single.begin(minio, "--fast", "--no-way-back")
    assert "sleepers" in said and "s3:ForceDeleteBucket" in said and "STS" in said
    assert not any(key["secret_key"] in said + single.log(1) for key in keys.values())
    single.switch()
    # MinIO may close a connection without a word after a refusal, so its clients try again.
    clients = {name: (s3_client(minio.url, key, attempts=5), single.s3_of(key)) for name, key in keys.items()}
    clients["unsigned"] = unsigned(minio.url), unsigned(single.endpoint(1))
    differences, answers = [], []
    for number, (name, (there, here)) in enumerate(clients.items()):
        for operation, arguments in requests(number, *versions):
            old, new = answer(there, operation, **arguments), answer(here, operation, **arguments)
            answers.append(old)
            # Older releases of MinIO forget to ask for the right to set a legal hold.
            forgotten = "ObjectLockLegalHoldStatus" in arguments and name in ("writeonly", "no-force", "narrow account of root", "narrow account of member")
            if new != ("denied" if forgotten else old):
                differences.append(f"{name}: {operation} {arguments}: MinIO {old}, Covey {new}")
    print(f"{len(clients)} senders, {len(answers)} requests, {answers.count('denied')} denied")
    assert not differences, "\n".join(differences)
    assert answers.count("denied") > 1000 and answers.count("allowed") > 500
    # The root has written this object with the ACL "public-read", which MinIO ignores.
    clients["root"][1].put_object(Bucket="more", Key="acl", ACL="public-read")
    assert answer(clients["unsigned"][1], "get_object", Bucket="more", Key="acl") == "denied"


def test_no_right_reaches_beyond_the_buckets_from_minio(single, minio):
    own = single.bucket()
    theirs, admin = minio.bucket(), minio.user("boss", "consoleAdmin")
    keys = [minio.key, admin, minio.service_account(minio.key["access_key"])]
    single.begin(minio, "--fast")
    single.switch()
    for key in keys:
        s3 = single.s3_of(key)
        assert answer(s3, "list_buckets") == [theirs]
        assert answer(s3, "put_object", Bucket=own, Key="k") == "denied"
    for user in (minio.key["access_key"], "boss"):
        for action in ("covey:ManageUsers", "covey:GetStatus", "iam:CreateUser"):
            assert not json.loads(single.covey(1, "access", "explain", action, "*", "--user", user, "--json").stdout)["allowed"]
    covey(single, "bucket", "allow", own, "--user", "boss", "--write")
    assert answer(single.s3_of(admin), "put_object", Bucket=own, Key="k") == "allowed"
    # Scripts ask for this with the root's key.
    minio.url, there = single.endpoint(1), minio.url
    assert [one["state"] for one in json.loads(minio.mc("admin", "info", "old", "--json"))["info"]["servers"]] == ["online"]
    minio.url = there


@pytest.mark.long
def test_the_switch_takes_the_last_changes_of_users(cluster, minio):
    bucket = minio.bucket()
    minio.policy("changes", allow("PutObject", "*"))
    gone, demoted, edited, rekeyed = (minio.user(name, policy) for name, policy in (
        ("gone", "readwrite"), ("demoted", "readwrite"), ("edited", "changes"), ("rekeyed", "readwrite")))
    left, revoked = minio.user("left"), minio.service_account("rekeyed")
    minio.mc("admin", "group", "add", "old", "writers", "left")
    minio.mc("admin", "policy", "attach", "old", "readwrite", "--group", "writers")
    cluster.begin(minio, "--fast")
    cluster.wait_for_names()
    assert "gone" in covey(cluster, "user", "list")

    minio.mc("admin", "user", "remove", "old", "gone")
    minio.mc("admin", "policy", "detach", "old", "readwrite", "--user", "demoted")
    minio.policy("changes", allow("GetObject", "*"))
    minio.mc("admin", "group", "remove", "old", "writers", "left")
    minio.mc("admin", "user", "svcacct", "remove", "old", revoked["access_key"])
    anew, late = minio.user("rekeyed"), minio.user("late", "writeonly")
    cluster.switch()
    for k in cluster.nodes:
        got = [answer(cluster.s3_of(key, k), "put_object", Bucket=bucket, Key="k") for key in (gone, demoted, edited, rekeyed, left, revoked, anew, late)]
        assert got == ["denied"] * 6 + ["allowed"] * 2
    assert "gone" not in covey(cluster, "user", "list")


def test_what_was_here_stays_as_it_is(single, minio):
    own, theirs = single.bucket(), minio.bucket()
    ours = {"access_key": "taken-key", "secret_key": "the-secret-here"}
    covey(single, "key", "import", "--secret-key-stdin", "--access-key", "taken-key", "--name", "ours", stdin=ours["secret_key"])
    for name in ("taken-name", minio.key["access_key"]):
        covey(single, "key", "create", "--name", name)
    covey(single, "user", "policy", "put", "ours", "admin")
    iam = botocore.session.get_session().create_client(
        "iam", endpoint_url=single.endpoint(1), region_name="us-east-1", aws_access_key_id="taken-key", aws_secret_access_key=ours["secret_key"])
    document = json.dumps({"Version": "2012-10-17", "Statement": [allow("*", "*")]})
    arn = iam.create_policy(PolicyName="no-secrets", PolicyDocument=document)["Policy"]["Arn"]
    iam.create_group(GroupName="staff")
    iam.attach_group_policy(GroupName="staff", PolicyArn=arn)
    minio.policy("no-secrets", *POLICIES["no-secrets"])
    behind = [minio.user("taken-key", "readwrite"), minio.user("taken-name", "readwrite"), minio.service_account("taken-name")]
    comes = minio.user("comes", "writeonly")
    minio.mc("admin", "group", "add", "old", "staff", "comes")
    minio.mc("admin", "policy", "attach", "old", "no-secrets", "--group", "staff")

    said = single.begin(minio, "--fast")
    for name in ("taken-key", "taken-name", behind[2]["access_key"], "no-secrets-minio-", "staff-minio-", minio.key["access_key"] + "-minio-"):
        assert name in said
    single.switch()
    assert [answer(single.s3_of(key), "list_buckets") for key in behind] == ["denied"] * 3
    assert answer(single.s3_of(ours), "head_bucket", Bucket=own) == "allowed"
    assert answer(single.s3_of(minio.key), "list_buckets") == [theirs]
    assert [answer(single.s3_of(comes), "put_object", Bucket=theirs, Key=key) for key in ("k", "secret/k")] == ["allowed", "denied"]
    assert iam.get_group(GroupName="staff")["Users"] == []
    assert iam.get_policy_version(PolicyArn=arn, VersionId="v1")["PolicyVersion"]["Document"] == json.loads(document)


def test_a_session_and_a_new_key_have_the_rules_of_their_user(single, minio):
    bucket, user = minio.bucket(), minio.user("app", "readwrite")
    narrow = minio.service_account("app", "--policy", minio.write("narrow.json", json.dumps({
        "Version": "2012-10-17", "Statement": [allow("ListBucket", f"{bucket}/*")]})))
    single.begin(minio, "--fast")
    single.switch()
    make, where = botocore.session.get_session().create_client, {"endpoint_url": single.endpoint(1), "region_name": "us-east-1"}
    given = make("sts", aws_access_key_id=narrow["access_key"], aws_secret_access_key=narrow["secret_key"], **where).get_session_token()["Credentials"]
    session = make("s3", aws_access_key_id=given["AccessKeyId"], aws_secret_access_key=given["SecretAccessKey"],
                   aws_session_token=given["SessionToken"], **where)
    assert (answer(session, "head_bucket", Bucket=bucket), answer(session, "put_object", Bucket=bucket, Key="k")) == ("allowed", "denied")
    elsewhere = make("s3", aws_access_key_id="app", aws_secret_access_key=user["secret_key"], **where | {"region_name": "garage"})
    elsewhere.meta.events.register_first("needs-retry.s3", lambda response, **_: seen.append(response[0].status_code))
    seen = []
    assert answer(elsewhere, "list_objects_v2", Bucket=bucket) == "allowed" and seen == [200]  # without being told the region
    further = single.s3_of(json.loads(covey(single, "key", "create", "--name", "app", "--user", "app", "--json")))
    further.create_bucket(Bucket="made-later")
    assert answer(single.s3_of(user), "put_object", Bucket="made-later", Key="k") == "allowed"
    assert answer(single.s3_of(minio.key), "list_buckets") == ["made-later", bucket]


def test_the_rules_of_minio_have_no_side_door(single, minio):
    mine, other = minio.bucket(versions=True), minio.bucket()
    version = minio.s3.put_object(Bucket=mine, Key="secret/k", Body=b"x")["VersionId"]
    minio.policy("tenant", allow("*", mine, f"{mine}/*"), deny("GetObject", f"{mine}/secret/*"))
    tenant = minio.user("tenant", "tenant")
    single.begin(minio, "--fast")
    single.switch()
    for target, expected in ((other, "denied"), (mine, "allowed")):
        logging = {"LoggingEnabled": {"TargetBucket": target, "TargetPrefix": "logs/"}}
        assert answer(single.s3_of(tenant), "put_bucket_logging", Bucket=mine, BucketLoggingStatus=logging) == expected

    make, where = botocore.session.get_session().create_client, {"endpoint_url": single.endpoint(1), "region_name": "us-east-1"}
    covey(single, "user", "policy", "put", "main", "admin")
    trust = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sts:AssumeRole"}]}
    iam = make("iam", aws_access_key_id=single.key["access_key"], aws_secret_access_key=single.key["secret_key"], **where)
    role = iam.create_role(RoleName="open", AssumeRolePolicyDocument=json.dumps(trust))["Role"]["Arn"]
    sts = make("sts", aws_access_key_id="tenant", aws_secret_access_key=tenant["secret_key"], **where)
    assert answer(sts, "assume_role", RoleArn=role, RoleSessionName="try") == "denied"

    covey(single, "key", "delete", "tenant", "--yes")
    anew = single.s3_of(json.loads(covey(single, "key", "create", "--name", "tenant", "--user", "tenant", "--json")))
    assert answer(anew, "put_object", Bucket=mine, Key="k") == "allowed"
    assert answer(anew, "get_object", Bucket=mine, Key="secret/k", VersionId=version) == "denied"


def test_the_roots_key_must_own_no_other_buckets(single, minio):
    covey(single, "key", "import", "--secret-key-stdin", "--access-key", minio.key["access_key"], "--name", "ours", stdin=minio.key["secret_key"])
    single.s3_of(minio.key).create_bucket(Bucket="from-before")
    done = single.try_begin(minio)
    assert done.returncode != 0 and "covey bucket give from-before" in done.stdout + done.stderr
    covey(single, "bucket", "give", "from-before", "--user", "main")
    single.begin(minio)


def test_the_key_must_be_the_roots(single, minio):
    for policy in ("consoleAdmin", "readwrite"):
        done = single.try_begin(minio, key=minio.user(f"u-{policy}", policy))
        assert done.returncode != 0 and "MINIO_ROOT_USER" in done.stdout + done.stderr
    covey(single, "key", "import", "--secret-key-stdin", "--access-key", minio.key["access_key"], "--name", "ours", stdin="another-secret")
    done = single.try_begin(minio)
    assert done.returncode != 0 and "a different secret" in done.stdout + done.stderr
    assert "u-readwrite" not in covey(single, "user", "list") and single.progress() == {"phase": "none"}


def test_a_cancelled_import_takes_its_users_along(single, minio):
    minio.bucket()
    before, user = covey(single, "key", "list", "--json"), minio.user("app", "readwrite")
    single.begin(minio, "--fast")
    single.wait_for_names()
    single.imports("cancel", "--yes")
    wait_until("the import is gone", lambda: single.progress() == {"phase": "none"})
    assert covey(single, "key", "list", "--json") == before
    assert answer(s3_client(single.endpoint(1), user), "list_buckets") == "denied"


@pytest.mark.long
def test_many_users_come(cluster, minio):
    """MinIO takes them from an export, because mc needs a process for each."""
    count, bucket, path = 1000, minio.bucket(), minio.write("iam.zip", "")
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("iam-assets/users.json", json.dumps({f"user{n}": {"secretKey": f"secret-of-{n}", "status": "enabled"} for n in range(count)}))
        archive.writestr("iam-assets/user_mappings.json", json.dumps({f"user{n}": {"version": 1, "policy": "readwrite"} for n in range(count)}))
    minio.mc("admin", "cluster", "iam", "import", "old", path)
    began = time.monotonic()
    cluster.begin(minio, "--fast")
    print(f"{count} users in {time.monotonic() - began:.1f} s")
    cluster.switch()
    for n in (0, count - 1):
        assert answer(cluster.s3_of({"access_key": f"user{n}", "secret_key": f"secret-of-{n}"}, 2), "list_buckets") == [bucket]
