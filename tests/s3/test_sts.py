"""STS: credentials that end, on every node at once; roles by trust and by web identity."""

import datetime
import json
import os
import subprocess
import sys
import uuid

import pytest
import requests

from accounts import Issuer, admin, client, document, role, trust, with_session
from conftest import ALT, ENDPOINTS, MAIN, REGION, make_client
from helpers import fails, read


@pytest.fixture(scope="module")
def sts():
    return client("sts")


@pytest.fixture(scope="module")
def iam():
    return admin()


@pytest.fixture
def issuer(iam):
    """One whose tokens for "covey" are believed."""
    made = Issuer()
    made.arn = iam.create_open_id_connect_provider(Url=made.url, ClientIDList=["covey"])["OpenIDConnectProviderArn"]
    yield made
    iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=made.arn)
    made.close()


def both(bucket):
    return [f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"]


# ---- who am I

def test_caller(sts, s3):
    me = sts.get_caller_identity()
    assert me["UserId"] == s3.list_buckets()["Owner"]["ID"]
    assert me["Arn"] == f"arn:aws:iam::{me['Account']}:user/main"


def test_caller_by_a_presigned_url(sts):
    """As Kubernetes' authenticators prove who somebody is."""
    url = sts.generate_presigned_url("get_caller_identity", HttpMethod="GET")
    answer = requests.get(url, timeout=9)
    assert answer.status_code == 200 and "user/main</Arn>" in answer.text, answer.text
    assert requests.get(url[:-4] + "0000", timeout=9).status_code == 403


def test_who_is_refused(sts):
    with fails("SignatureDoesNotMatch", 403):
        client("sts", (MAIN[0], "wrong")).get_caller_identity()
    with fails("InvalidClientTokenId", 403):
        client("sts", ("CVNOBODY", "wrong")).get_caller_identity()
    answer = requests.post(ENDPOINTS[0], data={"Action": "GetCallerIdentity", "Version": "2011-06-15"}, timeout=9)
    assert (answer.status_code, "MissingAuthenticationToken" in answer.text) == (403, True), answer.text
    answer = requests.post(ENDPOINTS[0], data={"Action": "LaunchRocket"}, timeout=9)
    assert (answer.status_code, "<Code>InvalidAction</Code>" in answer.text) == (400, True), answer.text


# ---- sessions of a user

def test_a_session_works_on_every_node_at_once(sts, bucket):
    given = sts.get_session_token()["Credentials"]
    left = given["Expiration"] - datetime.datetime.now(datetime.timezone.utc)
    assert datetime.timedelta(hours=11) < left <= datetime.timedelta(hours=12, minutes=1)
    for number, endpoint in enumerate(ENDPOINTS):
        session = with_session(given, endpoint=endpoint)
        session.put_object(Bucket=bucket, Key=f"k{number}", Body=b"x")
        assert read(session, bucket, f"k{number}") == b"x"
    assert with_session(given, "sts").get_caller_identity()["Arn"].endswith(":user/main")


def test_a_session_in_urls_and_forms(sts, s3, bucket):
    given = sts.get_session_token()["Credentials"]
    for version in ("s3v4", "s3"):
        session = with_session(given, signature_version=version)
        url = session.generate_presigned_url("put_object", {"Bucket": bucket, "Key": "k"})
        answer = requests.put(url, data=b"by url", timeout=9)
        assert answer.status_code == 200, answer.text
        url = session.generate_presigned_url("get_object", {"Bucket": bucket, "Key": "k"})
        assert requests.get(url, timeout=9).content == b"by url"
        form = session.generate_presigned_post(bucket, "form")
        assert "x-amz-security-token" in form["fields"]
        answer = requests.post(form["url"], data=form["fields"], files={"file": b"by form"}, timeout=9)
        assert answer.status_code == 204, answer.text
        assert read(s3, bucket, "form") == b"by form"


def test_a_token_belongs_to_its_key(sts, bucket):
    one, two = (sts.get_session_token()["Credentials"] for _ in range(2))
    with fails("InvalidToken", 400):
        with_session(one | {"SessionToken": two["SessionToken"]}).list_objects_v2(Bucket=bucket)
    with fails("InvalidToken", 400):
        with_session(one | {"SessionToken": "nonsense"}).list_objects_v2(Bucket=bucket)
    with fails("InvalidAccessKeyId", 403):
        make_client(ENDPOINTS[0], (one["AccessKeyId"], one["SecretAccessKey"])).list_objects_v2(Bucket=bucket)
    with fails("SignatureDoesNotMatch", 403):
        with_session(one | {"SecretAccessKey": two["SecretAccessKey"]}).list_objects_v2(Bucket=bucket)
    with fails("InvalidToken", 400):  # a key for good has no token
        make_client(ENDPOINTS[0], MAIN, token=one["SessionToken"]).list_objects_v2(Bucket=bucket)


def test_what_a_session_may_not_ask(sts):
    with fails("ValidationError", 400):
        sts.get_session_token(DurationSeconds=129601)
    sts.get_session_token(DurationSeconds=129600)
    session = with_session(sts.get_session_token(DurationSeconds=900)["Credentials"], "sts")
    with fails("AccessDenied", 403):
        session.get_session_token()


def test_a_session_ends_with_the_key_that_asked_for_it(iam):
    name = f"user-{uuid.uuid4().hex[:12]}"
    iam.create_user(UserName=name)
    key = iam.create_access_key(UserName=name)["AccessKey"]
    given = client("sts", (key["AccessKeyId"], key["SecretAccessKey"])).get_session_token()["Credentials"]
    with_session(given, endpoint=ENDPOINTS[-1]).list_buckets()
    iam.delete_access_key(UserName=name, AccessKeyId=key["AccessKeyId"])
    with fails("InvalidAccessKeyId", 403):
        with_session(given, endpoint=ENDPOINTS[-1]).list_buckets()
    iam.delete_user(UserName=name)


def test_sessions_are_revoked(iam, sts, alt):
    """As AWS's console does: by a policy that denies what was issued before."""
    me = client("sts", ALT)
    given = me.get_session_token()["Credentials"]
    with_session(given).list_buckets()
    later = (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=2)).strftime("%Y-%m-%dT%H:%M:%SZ")
    revoked = document({"Effect": "Deny", "Action": "*", "Condition": {"DateLessThan": {"aws:TokenIssueTime": later}}})
    iam.put_user_policy(UserName="alt", PolicyName="AWSRevokeOlderSessions", PolicyDocument=revoked)
    try:
        for endpoint in ENDPOINTS:
            with fails("AccessDenied", 403):
                with_session(given, endpoint=endpoint).list_buckets()
        alt.list_buckets()  # the user's key is not a session
    finally:
        iam.delete_user_policy(UserName="alt", PolicyName="AWSRevokeOlderSessions")
    with_session(given).list_buckets()


# ---- roles

def test_a_role(iam, sts, bucket):
    me = sts.get_caller_identity()["Arn"]
    let = document({"Action": ["s3:GetObject", "s3:PutObject"], "Resource": f"arn:aws:s3:::{bucket}/*"})
    with role(iam, trust({"AWS": me}), let, Path="/jobs/") as made:
        answer = sts.assume_role(RoleArn=made["Arn"], RoleSessionName="nightly")
        assert answer["AssumedRoleUser"]["Arn"].endswith(f":assumed-role/{made['RoleName']}/nightly")
        session = with_session(answer["Credentials"], endpoint=ENDPOINTS[-1])
        session.put_object(Bucket=bucket, Key="k", Body=b"x")
        assert read(session, bucket, "k") == b"x"
        with fails("AccessDenied", 403):
            session.list_objects_v2(Bucket=bucket)
        with fails("AccessDenied", 403):
            session.create_bucket(Bucket=f"t-{uuid.uuid4().hex}")
        who = with_session(answer["Credentials"], "sts").get_caller_identity()
        assert who["Arn"] == answer["AssumedRoleUser"]["Arn"] and who["UserId"] == made["RoleId"] + ":nightly"
        with fails("AccessDenied", 403):  # this user is trusted, another is not
            client("sts", ALT).assume_role(RoleArn=made["Arn"], RoleSessionName="xy")
    with fails("InvalidAccessKeyId", 403):  # the role is gone
        session.get_object(Bucket=bucket, Key="k")
    with fails("AccessDenied", 403):
        sts.assume_role(RoleArn=made["Arn"], RoleSessionName="xy")


def test_a_session_policy_only_takes_away(iam, sts, bucket):
    me = sts.get_caller_identity()["Arn"]
    read_one = document({"Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/one"},
                        {"Action": "s3:CreateBucket"})
    with role(iam, trust({"AWS": me}), document({"Action": "s3:*Object", "Resource": both(bucket)})) as made:
        ask = {"RoleArn": made["Arn"], "RoleSessionName": "xy"}
        full = with_session(sts.assume_role(**ask)["Credentials"])
        full.put_object(Bucket=bucket, Key="one", Body=b"1")
        full.put_object(Bucket=bucket, Key="two", Body=b"2")
        bound = with_session(sts.assume_role(**ask, Policy=read_one)["Credentials"])
        assert read(bound, bucket, "one") == b"1"
        for call in (lambda: bound.get_object(Bucket=bucket, Key="two"), lambda: bound.delete_object(Bucket=bucket, Key="one"),
                     lambda: bound.create_bucket(Bucket=f"t-{uuid.uuid4().hex}")):
            with fails("AccessDenied", 403):
                call()
        readonly = [{"arn": "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"}]
        bound = with_session(sts.assume_role(**ask, PolicyArns=readonly)["Credentials"])
        assert read(bound, bucket, "two") == b"2"
        with fails("AccessDenied", 403):
            bound.put_object(Bucket=bucket, Key="three", Body=b"")
        with fails("MalformedPolicyDocument", 400):
            sts.assume_role(**ask, Policy="{}")


def test_what_a_trust_policy_asks(iam, sts):
    me = sts.get_caller_identity()["Arn"]
    with role(iam, trust({"AWS": me}, StringEquals={"sts:ExternalId": "secret"})) as made:
        ask = {"RoleArn": made["Arn"], "RoleSessionName": "xy"}
        with fails("AccessDenied", 403):
            sts.assume_role(**ask)
        with fails("AccessDenied", 403):
            sts.assume_role(**ask, ExternalId="wrong")
        sts.assume_role(**ask, ExternalId="secret")
        with fails("ValidationError", 400):  # the role's limit is an hour
            sts.assume_role(**ask, ExternalId="secret", DurationSeconds=3601)
        with fails("ValidationError", 400):
            sts.assume_role(RoleArn=made["Arn"], RoleSessionName="a b", ExternalId="secret")


def test_a_source_identity(iam, sts):
    me = sts.get_caller_identity()["Arn"]
    longest = "a" * 256
    with role(iam, trust({"AWS": me}, StringEquals={"sts:SourceIdentity": longest})) as made:
        ask = {"RoleArn": made["Arn"], "RoleSessionName": "xy"}
        assert sts.assume_role(**ask, SourceIdentity=longest)["SourceIdentity"] == longest
        for wrong in (longest + "a", "a b"):
            with fails("ValidationError", 400):
                sts.assume_role(**ask, SourceIdentity=wrong)


def test_chained_roles_keep_the_source_identity(iam, sts):
    me = sts.get_caller_identity()["Arn"]
    with role(iam, trust({"AWS": me})) as first, role(iam, trust({"AWS": first["Arn"]})) as second:
        given = sts.assume_role(RoleArn=first["Arn"], RoleSessionName="xy", SourceIdentity="alice")
        chained, ask = with_session(given["Credentials"], "sts"), {"RoleArn": second["Arn"], "RoleSessionName": "xy"}
        for same in ({}, {"SourceIdentity": "alice"}):
            assert chained.assume_role(**ask, **same)["SourceIdentity"] == "alice"
        with fails("AccessDenied", 403):
            chained.assume_role(**ask, SourceIdentity="bob")


def test_policies_can_deny_a_source_identity(iam, sts):
    """The trust policy of the first role, and the caller's own policy on the way to the second."""
    me, denial = {"AWS": sts.get_caller_identity()["Arn"]}, {"Effect": "Deny", "Action": "sts:SetSourceIdentity"}
    policy = json.loads(trust(me))
    policy["Statement"].append(denial | {"Principal": me})
    with role(iam, json.dumps(policy), document(denial)) as first, role(iam, trust({"AWS": first["Arn"]})) as second:
        caller = sts
        for made in (first, second):
            ask = {"RoleArn": made["Arn"], "RoleSessionName": "xy"}
            with fails("AccessDenied", 403):
                caller.assume_role(**ask, SourceIdentity="alice")
            caller = with_session(caller.assume_role(**ask)["Credentials"], "sts")


def test_only_the_token_gives_a_web_identity_its_source_identity(iam, issuer):
    with role(iam, trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity", StringEquals={f"{issuer.host}:sub": "job"})) as made:
        assert by_token(issuer, made, **{"https://aws.amazon.com/source_identity": "alice"})["SourceIdentity"] == "alice"
        answer = requests.post(ENDPOINTS[0], timeout=60, data={
            "Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": made["Arn"], "RoleSessionName": "web",
            "WebIdentityToken": issuer.token(), "SourceIdentity": "bob"})
        assert answer.status_code == 200 and "<SourceIdentity>" not in answer.text, answer.text


def test_a_bucket_lets_a_role_in(iam, sts, s3, bucket):
    """Or one session of it."""
    me = sts.get_caller_identity()["Arn"]
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    with role(iam, trust({"AWS": me})) as made:
        sessions = [sts.assume_role(RoleArn=made["Arn"], RoleSessionName=name) for name in ("one", "two")]
        one, two = (with_session(session["Credentials"]) for session in sessions)
        for principal, seen in ((made["Arn"], (True, True)), (sessions[0]["AssumedRoleUser"]["Arn"], (True, False))):
            s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Version": "2012-10-17", "Statement": [{
                "Effect": "Allow", "Principal": {"AWS": principal}, "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"}]}))
            for session, may in zip((one, two), seen):
                if may:
                    assert read(session, bucket, "k") == b"x"
                else:
                    with fails("AccessDenied", 403):
                        session.get_object(Bucket=bucket, Key="k")


# ---- web identity

def by_token(issuer, made, **claims):
    nobody = client("sts", ("", ""))
    return nobody.assume_role_with_web_identity(RoleArn=made["Arn"], RoleSessionName="web", WebIdentityToken=issuer.token(**claims))


@pytest.mark.parametrize(("algorithm", "claimed"), [("PS256", "RS256"), ("RS256", "PS256"), ("EdDSA", "Ed448"), ("EdDSA", "none")])
def test_a_signature_holds_only_for_its_algorithm_and_its_claims(iam, issuer, algorithm, claimed):
    issuer.new_key(algorithm)
    with role(iam, trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity", StringEquals={f"{issuer.host}:sub": "job"})) as made:
        by_token(issuer, made)
        changed = issuer.token().rpartition(".")[0] + "." + issuer.token(sub="other").rpartition(".")[2]
        for token in (issuer.token({"alg": claimed}), changed):
            with fails("InvalidIdentityToken", 400):
                client("sts", ("", "")).assume_role_with_web_identity(RoleArn=made["Arn"], RoleSessionName="web", WebIdentityToken=token)


def test_a_trust_policy_sees_nested_claims(iam, issuer):
    condition = {"ForAnyValue:StringEquals": {f"{issuer.host}:realm.roles": "backup"}}
    with role(iam, trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity", **condition)) as made:
        for roles in (["other", "backup"], {"backup": {"1": "org"}}, [{"backup": {}}], {"backup": True}):
            by_token(issuer, made, realm={"roles": roles})
        for claims in ({"realm": {"roles": {"backup": False}}}, {"realm": {"roles": {"other": {"1": "backup"}}}},
                       {"realm": {"roles": "backup", "roles_verified": False}}, {"realm": {"roles": "backup"}, "realm.roles": []}):
            with fails("AccessDenied", 403):
                by_token(issuer, made, **claims)


@pytest.mark.parametrize("algorithm", ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512", "EdDSA", "Ed448"])
def test_web_identity(iam, issuer, bucket, algorithm):
    issuer.new_key(algorithm)
    let = trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity",
                StringEquals={f"{issuer.host}:aud": "covey"}, StringLike={f"{issuer.host}:sub": "system:serviceaccount:backup:*"})
    with role(iam, let, document({"Resource": both(bucket)})) as made:
        answer = by_token(issuer, made, sub="system:serviceaccount:backup:nightly", aud=["other", "covey"])
        assert (answer["SubjectFromWebIdentityToken"], answer["Audience"]) == ("system:serviceaccount:backup:nightly", "covey")
        for endpoint in ENDPOINTS:
            with_session(answer["Credentials"], endpoint=endpoint).put_object(Bucket=bucket, Key="k", Body=b"x")
        with fails("AccessDenied", 403):
            by_token(issuer, made, sub="system:serviceaccount:web:nightly")


def test_an_unverified_email_address_proves_nothing(iam, issuer):
    let = trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity", StringEquals={f"{issuer.host}:email": "ada@example.net"})
    with role(iam, let) as made:
        by_token(issuer, made, email="ada@example.net")
        by_token(issuer, made, email="ada@example.net", email_verified=True)
        for unverified in (False, "false"):
            with fails("AccessDenied", 403):
                by_token(issuer, made, email="ada@example.net", email_verified=unverified)


def test_tokens_that_prove_nothing(iam, issuer):
    with role(iam, trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity")) as made:
        by_token(issuer, made)
        now = int(datetime.datetime.now().timestamp())
        for code, claims in (("ExpiredTokenException", {"exp": now - 120}), ("InvalidIdentityToken", {"exp": None}),
                             ("InvalidIdentityToken", {"nbf": now + 600}), ("InvalidIdentityToken", {"aud": "somebody else"}),
                             ("InvalidIdentityToken", {"iss": "https://example.org"}), ("InvalidIdentityToken", {"sub": None}),
                             ("InvalidIdentityToken", {"header": {"alg": "none"}}), ("InvalidIdentityToken", {"header": {"alg": "HS256"}})):
            with fails(code, 400):
                by_token(issuer, made, **claims)
        token = issuer.token()
        changed = token[:-8] + ("A" * 8 if token[-8:] != "A" * 8 else "B" * 8)
        for text in (changed, "a.b.c", token.rpartition(".")[0] + "."):
            with fails("InvalidIdentityToken", 400):
                client("sts", ("", "")).assume_role_with_web_identity(RoleArn=made["Arn"], RoleSessionName="web", WebIdentityToken=text)


def test_everybody_is_nobody_from_elsewhere(iam, issuer):
    """A role that trusts all users does not trust whoever another one vouches for."""
    with role(iam, trust("*", "sts:AssumeRoleWithWebIdentity")) as made:
        with fails("AccessDenied", 403):
            by_token(issuer, made)


def test_an_issuer_changes_its_key(iam, issuer):
    with role(iam, trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity")) as made:
        by_token(issuer, made)
        by_token(issuer, made)
        asked = issuer.asked
        by_token(issuer, made)
        assert issuer.asked == asked  # its keys are known
        issuer.new_key("ES256")
        end = datetime.datetime.now() + datetime.timedelta(seconds=30)
        while True:  # it is not asked again at once
            try:
                by_token(issuer, made)
                break
            except client("sts").exceptions.InvalidIdentityTokenException:
                assert datetime.datetime.now() < end


def test_the_sdks_default_chain(iam, issuer, bucket, tmp_path):
    """What a pod has: a token in a file, a role, endpoints. No key, and no code that knows of Covey."""
    (tmp_path / "token").write_text(issuer.token(sub="pod"))
    let = trust({"Federated": issuer.arn}, "sts:AssumeRoleWithWebIdentity", StringEquals={f"{issuer.host}:sub": "pod"})
    with role(iam, let, document({"Resource": both(bucket)})) as made:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(tmp_path / "token"), "AWS_ROLE_ARN": made["Arn"], "AWS_REGION": REGION,
            "AWS_DEFAULT_REGION": REGION, "AWS_ENDPOINT_URL_STS": ENDPOINTS[0], "AWS_ENDPOINT_URL_S3": ENDPOINTS[-1],
            "HOME": str(tmp_path), "AWS_EC2_METADATA_DISABLED": "true"}
        program = f"import boto3; s3 = boto3.client('s3'); s3.put_object(Bucket='{bucket}', Key='pod', Body=b'x'); " \
                  f"print(s3.get_object(Bucket='{bucket}', Key='pod')['Body'].read())"
        done = subprocess.run([sys.executable, "-c", program], env=environment, capture_output=True, text=True, timeout=60, check=False)
        assert done.stdout == "b'x'\n", done.stderr
