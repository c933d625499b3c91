"""Users, policies and bucket settings go from a home cluster to the other side of a link (docs/guide/replicate-users.md)."""
import base64
import http.client
import http.server
import json
import threading
import time

import boto3
import botocore.exceptions
import pytest

from local import running, wait_until
from release import built, named
from sites import Patient, Site, new_name


def covey(site, *words):
    done = site.covey(1, *words)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout) if "--json" in words else done.stdout


@pytest.fixture(scope="module")
def both():
    """Every local cluster begins with users of the same names. The second loses them, so that nothing clashes."""
    sites = [Site("home", nodes=3), Site("branch", nodes=3)]
    try:
        for site in sites:
            site.up()
        for key in covey(sites[1], "key", "list", "--json"):
            covey(sites[1], "key", "delete", key["access_key"], "--yes")
        new_key(sites[1], "keeper")
        yield sites
    finally:
        for site in sites:
            site.down()


@pytest.fixture
def home(both):
    yield both[0]
    for site in both:
        site.heal()
        for link in covey(site, "link", "status", "--json"):
            site.link("remove", link["name"], "--yes")


@pytest.fixture
def branch(both, home):
    return both[1]


class Recorder:
    """An HTTP proxy that keeps the requests about users."""

    def __init__(self, port):
        self.port, self.requests = port, []
        recorder = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                request = self.path, self.rfile.read(int(self.headers["Content-Length"])), dict(self.headers)
                if "covey-home" in self.path:
                    recorder.requests.append(request)
                status, body = recorder.send(request)
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def send(self, request):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request("POST", *request)
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()


@pytest.fixture
def recorder(branch):
    made = Recorder(branch.port(1))
    yield made
    made.server.shutdown()
    made.server.server_close()


class Link:
    """From `home` to `other`, with a new bucket of the home's main user."""

    def __init__(self, home, other, url=None, lock=False, accept=("--users",)):
        self.bucket, self.sender = home.bucket(lock=lock), new_name("from")
        self.key = covey(other, "link", "accept", self.sender, "--bucket", self.bucket, "--owner", "keeper", *accept, *(["--lock"] if lock else []), "--json")
        self.name = home.add(url or other.endpoint(1), self.key, self.bucket, "--users")


def service(site, name, access_key, secret_key):
    return Patient(boto3.client(name, endpoint_url=site.endpoint(1), region_name=site.env["AWS_REGION"],
                                aws_access_key_id=access_key, aws_secret_access_key=secret_key))


def iam(site, home):
    return service(site, "iam", home.env["COVEY_ADMIN_ACCESS_KEY_ID"], home.env["COVEY_ADMIN_SECRET_ACCESS_KEY"])


def as_user(site, key, k=2):
    return Patient(site.client_of(key["access_key"], key["secret_key"], k))


def new_key(site, name=None):
    return covey(site, "key", "create", "--name", name or new_name("user"), "--json")


def answer_of(call, **arguments):
    """What the call returns without what differs from request to request, or the code of its error."""
    try:
        return {name: value for name, value in call(**arguments).items() if name != "ResponseMetadata"}
    except botocore.exceptions.ClientError as e:
        return e.response["Error"]["Code"]


def is_known(site, key):
    return answer_of(as_user(site, key).list_buckets) not in ("InvalidAccessKeyId", "SignatureDoesNotMatch")


def arrives(site, key):
    wait_until(f"the key of {key.get('name')} works there", lambda: is_known(site, key))


def goes(site, key):
    wait_until(f"the key of {key.get('name')} is gone there", lambda: not is_known(site, key))


def jobs(site):
    found = []
    for k in site.nodes:
        if site.pid(k):
            found += [job | {"node": k} for job in json.loads(site.covey(k, "status", "--jobs", "--json").stdout)["jobs"] if job["name"] == "link-users"]
    return found


def error_of(site):
    return "".join(job["error"] for job in jobs(site))


def tells(site, words):
    wait_until(f"the job says: {words}", lambda: words in error_of(site), pause=0.3)


def after_passes(site, count):
    def passes():
        return sum(job["passes"] for job in jobs(site))

    wanted = passes() + count
    wait_until("the job has looked again", lambda: passes() >= wanted, pause=0.3)


def allow(action, resource="*", **more):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": action, "Resource": resource} | more]})


def test_applications_keep_their_keys_and_rights(home, branch):
    link, admin = Link(home, branch), iam(home, home)
    home.s3.put_object(Bucket=link.bucket, Key="k", Body=b"data")
    user = admin.create_user(UserName="reader", Tags=[{"Key": "team", "Value": "a"}])["User"]
    policy = admin.create_policy(PolicyName="Read", PolicyDocument=allow("s3:GetObject"))["Policy"]["Arn"]
    admin.create_group(GroupName="Readers")
    admin.attach_group_policy(GroupName="Readers", PolicyArn=policy)
    admin.add_user_to_group(GroupName="Readers", UserName="reader")
    trust = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": user["Arn"]}}]}
    role = admin.create_role(RoleName="writer", AssumeRolePolicyDocument=json.dumps(trust))["Role"]["Arn"]
    admin.put_role_policy(RoleName="writer", PolicyName="p", PolicyDocument=allow("s3:PutObject"))
    admin.put_user_policy(UserName="reader", PolicyName="p", PolicyDocument=allow("sts:AssumeRole"))
    made = admin.create_access_key(UserName="reader")["AccessKey"]
    key = {"access_key": made["AccessKeyId"], "secret_key": made["SecretAccessKey"]}

    arrives(branch, key)
    home.catch_up(link.name)
    reader, target = as_user(branch, key), {"Bucket": link.bucket, "Key": "k"}
    assert reader.get_object(**target)["Body"].read() == b"data"
    assert answer_of(reader.put_object, **target) == "AccessDenied"
    assert iam(branch, home).get_user(UserName="reader")["User"] == admin.get_user(UserName="reader")["User"]
    session = service(branch, "sts", **key).assume_role(RoleArn=role, RoleSessionName="job")["Credentials"]
    boto3.client("s3", endpoint_url=branch.endpoint(1), aws_access_key_id=session["AccessKeyId"], aws_secret_access_key=session["SecretAccessKey"],
                 aws_session_token=session["SessionToken"], region_name=home.env["AWS_REGION"]).put_object(Bucket=link.bucket, Key="by the role")

    admin.remove_user_from_group(GroupName="Readers", UserName="reader")
    wait_until("the user has left the group there", lambda: answer_of(reader.head_object, **target) == "403")
    admin.delete_access_key(UserName="reader", AccessKeyId=key["access_key"])
    goes(branch, key)
    assert error_of(home) == ""


def test_the_settings_of_a_linked_bucket(home, branch):
    link, friend = Link(home, branch, lock=True), new_key(home)
    bucket, s3, there = {"Bucket": link.bucket}, home.s3, as_user(branch, home.key)
    s3.put_bucket_ownership_controls(**bucket, OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerPreferred"}]})
    s3.put_bucket_acl(**bucket, ACL="authenticated-read")
    s3.put_bucket_policy(**bucket, Policy=allow("s3:GetObject", f"arn:aws:s3:::{link.bucket}/public/*", Principal="*"))
    s3.put_public_access_block(**bucket, PublicAccessBlockConfiguration={"BlockPublicPolicy": True})
    s3.put_bucket_lifecycle_configuration(**bucket, LifecycleConfiguration={"Rules": [{"ID": "r", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": 9}}]})
    s3.put_bucket_cors(**bucket, CORSConfiguration={"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]})
    s3.put_bucket_tagging(**bucket, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
    s3.put_bucket_encryption(**bucket, ServerSideEncryptionConfiguration={"Rules": [
        {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "testkey-1"}}]})
    s3.put_object_lock_configuration(**bucket, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 2}}})
    s3.put_bucket_website(**bucket, WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})
    covey(home, "bucket", "allow", link.bucket, "--key", friend["access_key"], "--write")
    covey(home, "bucket", "quota", link.bucket, "--objects", "1")

    def settings(client):
        return [answer_of(getattr(client, f"get_{name}"), **bucket) for name in (
            "bucket_ownership_controls", "bucket_acl", "bucket_policy", "public_access_block", "bucket_lifecycle_configuration", "bucket_cors",
            "bucket_tagging", "bucket_encryption", "object_lock_configuration")]

    assert all(isinstance(one, dict) for one in settings(s3))
    wait_until("the settings are equal", lambda: settings(there) == settings(s3))
    wait_until("the grant counts there", lambda: as_user(branch, friend).put_object(**bucket, Key="first"))
    # A key that got in before the quota did could be overwritten for ever.
    wait_until("the quota counts there", lambda: answer_of(there.put_object, **bucket, Key=f"new-{time.monotonic_ns()}") == "QuotaExceeded")
    assert answer_of(there.get_bucket_website, **bucket) == "NoSuchWebsiteConfiguration"
    assert answer_of(there.get_bucket_replication, **bucket) == "ReplicationConfigurationNotFoundError"

    s3.delete_bucket_cors(**bucket)
    s3.delete_bucket_policy(**bucket)
    s3.put_object_lock_configuration(**bucket, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
    wait_until("the settings are equal again", lambda: settings(there) == settings(s3))

    covey(home, "kms", "create", "only-at-home")
    s3.put_bucket_encryption(**bucket, ServerSideEncryptionConfiguration={"Rules": [
        {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "only-at-home"}}]})
    tells(home, "covey kms create only-at-home")
    covey(branch, "kms", "create", "only-at-home")
    wait_until("the setting has come after all", lambda: settings(there) == settings(s3) and not error_of(home))


def test_a_policy_that_shuts_the_link_out_can_be_taken_back(home, branch):
    link = Link(home, branch)
    there, bucket = as_user(branch, home.key), {"Bucket": link.bucket}
    home.s3.put_bucket_policy(**bucket, Policy=allow("s3:Replicate*", f"arn:aws:s3:::{link.bucket}/*", Principal="*", Effect="Deny"))
    wait_until("the policy is there", lambda: there.get_bucket_policy(**bucket))
    home.s3.delete_bucket_policy(**bucket)
    wait_until("the policy is gone", lambda: answer_of(there.get_bucket_policy, **bucket) == "NoSuchBucketPolicy")


def test_own_users_stay_and_a_clash_is_told(home, branch):
    name = new_name("twin")
    own, other_own, twin, free = new_key(branch, name), new_key(branch), new_key(home, name), new_key(home)
    accepted = covey(home, "link", "accept", "some-edge", "--bucket", new_name("edge"), "--owner", "main", "--json")
    link = Link(home, branch)
    arrives(branch, free)
    tells(home, f"user {name}: a different user on the target has this name")
    assert [is_known(branch, key) for key in (own, twin, accepted)] == [True, False, False]
    covey(branch, "key", "delete", own["access_key"], "--yes")
    arrives(branch, twin)
    wait_until("the clash is over", lambda: not error_of(home))
    covey(home, "key", "delete", free["access_key"], "--yes")
    goes(branch, free)
    assert is_known(branch, other_own) and is_known(branch, link.key)


def test_secrets_are_sealed_and_a_replay_changes_nothing(home, branch, recorder):
    key = new_key(home)
    Link(home, branch, recorder.url)
    arrives(branch, key)
    with_the_key = list(recorder.requests)
    seen = b"".join(body for _, body, _ in with_the_key)
    assert len(seen) > 500
    for secret in (key["secret_key"].encode(), base64.b64encode(key["secret_key"].encode())[:40], key["access_key"].encode()):
        assert secret not in seen
    covey(home, "key", "delete", key["access_key"], "--yes")
    goes(branch, key)
    assert {recorder.send(request)[0] for request in with_the_key} == {200}
    assert not is_known(branch, key)


def test_nothing_is_sent_without_a_change_or_while_paused(home, branch, recorder):
    link, key = Link(home, branch, recorder.url), new_key(home)
    arrives(branch, key)
    after_passes(home, 2)
    sent = len(recorder.requests)
    home.s3.put_object(Bucket=home.bucket(), Key="in a bucket without a link")
    after_passes(home, 2)
    assert len(recorder.requests) == sent

    home.link("pause", link.name)
    wait_until("the job is paused", lambda: all(job["paused"] and not job["running"] for job in jobs(home)))
    later = new_key(home)
    home.bucket()
    assert not is_known(branch, later) and len(recorder.requests) == sent
    home.link("resume", link.name)
    arrives(branch, later)


def test_after_an_outage_and_under_another_leader(home, branch, line_to):
    line, first = line_to(branch), new_key(home)
    Link(home, branch, line.url)
    arrives(branch, first)
    line.cut()
    second = new_key(home)
    covey(home, "key", "delete", first["access_key"], "--yes")
    tells(home, "link ")
    leader, = [job["node"] for job in jobs(home) if job["error"]]
    home.kill(leader)
    line.mend()
    arrives(branch, second)
    goes(branch, first)


def test_the_key_needs_the_right(home, branch):
    key = new_key(home)
    link = Link(home, branch, accept=())
    tells(home, "covey link accept NAME --users")
    assert not is_known(branch, key)
    branch.link("accept", link.sender, "--users")
    arrives(branch, key)


def test_two_clusters_are_not_each_others_home(home, branch):
    own, key = new_key(branch), new_key(home)
    link = Link(home, branch)
    arrives(branch, key)
    back = covey(home, "link", "accept", new_name("from"), "--bucket", link.bucket, "--users", "--json")
    branch.add(home.endpoint(1), back, link.bucket, "--users", "--all-owners")
    tells(branch, "two clusters cannot replicate users to each other")
    assert not is_known(home, own)
    arrives(branch, new_key(home))
    home.link("remove", link.name, "--yes")  # it may still look at the empty bucket
    arrives(home, own)
    assert is_known(home, key)


def test_the_limits_of_a_key_go_along(home, branch):
    link = Link(home, branch)
    key = covey(home, "key", "create", "--user", "main", "--policy", "readonly", "--bucket", link.bucket, "--json")
    arrives(branch, key)
    assert link.bucket in covey(branch, "key", "show", key["access_key"])
    assert answer_of(as_user(branch, key).create_bucket, Bucket=new_name("bucket")) == "AccessDenied"
    covey(home, "key", "disable", key["access_key"])
    goes(branch, key)


@pytest.mark.long
def test_the_last_release_gets_no_key_whose_limits_it_would_ignore(request, home):
    old_program = built(named("0a131fa")["commit"])
    for old in running(request, Site("old-branch", nodes=2), covey=old_program):
        old.program = old_program
        for key in covey(old, "key", "list", "--json"):
            covey(old, "key", "delete", key["access_key"], "--yes")
        new_key(old, "keeper")
        Link(home, old)
        limited = covey(home, "key", "create", "--user", "main", "--policy", "readonly", "--json")
        arrives(old, new_key(home))
        assert not is_known(old, limited)
