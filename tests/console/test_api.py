"""The console's port without a browser: who may ask what, the headers, and where it listens."""
import hashlib
import io
import json
import pathlib
import re
import socket
import time
import zipfile

import boto3
import botocore.config
import botocore.exceptions
import pytest
import requests
from browsing import User, allow, policy, signed
from local import TREE, unwrapped, wait_until
from process import OwnNode, set_lines

# The manual's table, so that it cannot differ from the program.
ACTIONS = {name: action for action, names in re.findall(r"^\| `(covey:\w+)` \|([^|]*)\|", pathlib.Path(TREE, "docs/guide/console.md").read_text(), re.M)
           for name in re.findall(r"`([a-z-]+)`", names)}
DECLARED = [call for file in sorted(pathlib.Path(TREE, "proto/admin").glob("*.proto"))
            for call in re.findall(r'console: "([a-z-]+)"\s+action: "(covey:\w+)"(?:\s+console_fields: "([a-z_ ]+)")?', file.read_text())]


@pytest.fixture
def url(cluster):
    return cluster.env["COVEY_CONSOLE"]


def presigned(url, user, bucket, key, **params):
    client = boto3.client("s3", endpoint_url=url, aws_access_key_id=user.key[0], aws_secret_access_key=user.key[1],
                          region_name="us-east-1", config=botocore.config.Config(signature_version="s3v4"))
    return client.generate_presigned_url("get_object", {"Bucket": bucket.name, "Key": key, **params})


def test_each_request_needs_its_own_action(cluster):
    assert {name: action for name, action, _ in DECLARED} == ACTIONS
    for action in set(ACTIONS.values()):
        user = User(cluster, policy(allow(action)))
        assert user.api("session").json()["actions"] == [action]
        for name, needed in ACTIONS.items():
            assert user.api(name, unknown=1).status_code == (400 if needed == action else 403), (action, name)


@pytest.mark.parametrize("rights", [
    None, "admin", policy(allow("*:*", "c*:*", "?ovey:*")), policy({"Effect": "Allow", "NotAction": "s3:*", "Resource": "*"}),
    policy({"Effect": "Allow", "NotAction": "covey:SetQuota", "Resource": "*"}), policy(allow("covey:*"), allow("*", effect="Deny"))])
def test_only_a_policy_that_names_covey_allows_it(cluster, rights):
    user = User(cluster, rights)
    assert user.api("session").json()["actions"] == []
    assert "covey:InviteNode" in user.api("invite", expires_s=60).json()["message"]
    explained = cluster.covey(1, "access", "explain", "--json", "--user", user.name, "covey:InviteNode", "*")
    assert json.loads(explained.stdout)["allowed"] is False


def test_an_iam_administrator_cannot_take_the_cluster(cluster, carol):
    admin, plain, everything = User(cluster, "admin"), User(cluster), policy(allow("Covey:*"))
    iam, theirs = admin.aws("iam"), carol.aws("iam")
    theirs.create_group(GroupName="operators")
    theirs.put_group_policy(GroupName="operators", PolicyName="all", PolicyDocument=everything)
    arn = theirs.create_policy(PolicyName="once", PolicyDocument=everything)["Policy"]["Arn"]
    theirs.create_policy_version(PolicyArn=arn, PolicyDocument=policy(allow("s3:*")), SetAsDefault=True)
    iam.create_group(GroupName="limited")
    limit = iam.create_policy(PolicyName="limit", PolicyDocument=policy(allow("*", effect="Deny")))["Policy"]["Arn"]
    iam.attach_group_policy(GroupName="limited", PolicyArn=limit)
    theirs.add_user_to_group(UserName=User(cluster, "covey-admin").name, GroupName="limited")
    for attempt in [lambda: iam.detach_group_policy(GroupName="limited", PolicyArn=limit),
                    lambda: iam.create_policy_version(PolicyArn=limit, PolicyDocument=policy(allow("s3:*"))),
                    lambda: iam.put_user_policy(UserName=admin.name, PolicyName="more", PolicyDocument=everything),
                    lambda: iam.attach_user_policy(UserName=admin.name, PolicyArn="arn:aws:iam::aws:policy/covey-admin"),
                    lambda: iam.set_default_policy_version(PolicyArn=arn, VersionId="v1"),
                    lambda: iam.add_user_to_group(UserName=admin.name, GroupName="operators"),
                    lambda: iam.create_access_key(UserName=carol.name)]:
        with pytest.raises(botocore.exceptions.ClientError, match="covey:ManageUsers"):
            attempt()
    iam.put_user_policy(UserName=plain.name, PolicyName="more", PolicyDocument=policy(allow("*")))
    theirs.add_user_to_group(UserName=plain.name, GroupName="operators")
    assert plain.api("status").status_code == 200


def test_the_signature_covers_the_body(url, carol):
    assert requests.get(url + "/-/api/status").status_code == 403
    assert signed(url + "/-/api/status", (carol.key[0], "wrong")).json()["error"] == "SignatureDoesNotMatch"
    assert signed(url + "/-/api/invite", carol.key, '{"expires_s": 1}', data='{"expires_s": 9}').status_code == 400
    assert signed(url + "/-/api/invite", carol.key, method="GET").status_code == 405
    assert signed(url + "/-/api/status", carol.key, method="GET").json()["layout"]["copies"] == 3


def test_bad_input_gets_an_error(url, carol, bucket):
    for body in ["[]", "{", '{"with":' + "[" * 30000 + "]" * 30000 + "}", " " * 70000]:
        assert signed(url + "/-/api/explain", carol.key, body).status_code == 400
    assert carol.api("bucket-quota", bucket=bucket.name + "/owner", bytes=1).status_code == 400
    assert carol.api("secret", show=True).status_code == 404
    for name, _, fields in filter(all, DECLARED):
        for wrong in [[[1]]] if name == "trace" else [None, -1.5, [[1]], {"bytes": "x"}]:
            assert carol.api(name, **dict.fromkeys(fields.split(), wrong)).status_code < 500, (name, wrong)


def test_secrets_are_sealed_and_acts_are_audited(cluster, carol):
    assert set(carol.api("create-key", name="sealed").json()) == {"sealed", "mac"}
    assert set(carol.api("invite", expires_s=61).json()) == {"sealed", "mac"}
    log = pathlib.Path(cluster.dir, "node1/data/logs/audit.log")
    line = json.loads(wait_until("the audit log has it", lambda: re.search(r'.*"expires_s":61.*\n', log.read_text()))[0])
    assert (line["user"], line["signed_with"], line["operation"]) == ("carol", carol.key[0], "POST invite")
    carol.aws("iam").list_groups()
    carol.aws("iam").create_group(GroupName="audited")
    wait_until("it has changes through IAM", lambda: re.search('"user":"carol".*"CreateGroup".*GroupName=audited', log.read_text()))
    assert "ListGroups" not in log.read_text()


def test_the_page_has_a_strict_policy_and_is_cached_by_its_digest(url):
    page = requests.get(url, headers={"Accept-Encoding": "identity"})
    assert page.content == requests.get(url).content == pathlib.Path(TREE, "console/web/index.html").read_bytes()
    assert page.headers["Content-Security-Policy"].startswith("default-src 'self';")
    assert "unsafe" not in page.headers["Content-Security-Policy"]
    assert hashlib.sha256(page.content).hexdigest()[:20] in page.headers["ETag"]
    assert requests.get(url, headers={"If-None-Match": page.headers["ETag"]}).status_code == 304
    assert requests.head(url).status_code == 200
    assert "<b>" not in requests.get(url + "/-/preview", {"kind": "img", "src": '/"><b>', "name": "</title><b>"}).text
    assert requests.get(url + "/-/preview", {"kind": "script", "src": "/a/b"}).status_code == 400


@pytest.mark.parametrize("stored, shown", [
    ("text/html", "text/plain; charset=utf-8"), ("text/javascript", "text/plain; charset=utf-8"), ("IMAGE/PNG;x,text/html", "image/png"),
    ("application/xml", "application/octet-stream"), ("image/png,text/html", "application/octet-stream")])
def test_the_node_chooses_the_type_of_an_object(cluster, url, carol, bucket, stored, shown):
    bucket.put("page", ContentType=stored)
    for params in [{}, {"ResponseContentType": stored}]:
        headers = requests.get(presigned(url, carol, bucket, "page", **params)).headers
        assert [headers[name] for name in ("Content-Type", "Content-Security-Policy", "X-Content-Type-Options")] == [shown, "sandbox", "nosniff"]
    on_s3_port = requests.get(presigned(cluster.endpoint(1), carol, bucket, "page")).headers
    assert on_s3_port["Content-Type"] == stored and "Content-Security-Policy" not in on_s3_port


def test_a_zip_holds_only_what_the_user_may_read(cluster, url, bucket):
    reader = User(cluster, policy(allow("s3:GetObject", resource=f"arn:aws:s3:::{bucket.name}/open")))
    bucket.put("open", b"open")
    bucket.put("closed", b"hidden")
    lines = "".join(f"{name} {presigned(url, reader, bucket, key).removeprefix(url)}\n" for name, key in [
        ("../a", "open"), ("/a", "open"), ("C:%5Cb", "open"), ("closed", "closed")])
    ticket = signed(url + "/-/api/zip", reader.key, lines).json()["ticket"]
    archive = zipfile.ZipFile(io.BytesIO(requests.get(f"{url}/-/zip/{ticket}").content))
    assert archive.namelist() == ["_/a", "_/a~1", "C__b", "MISSING.txt"]
    assert archive.read("_/a") == b"open" and b"403 closed" in archive.read("MISSING.txt")
    assert requests.get(f"{url}/-/zip/{ticket}").status_code == 404


def test_behind_a_load_balancer_any_node_serves_the_zip_once(cluster, url, carol, bucket):
    bucket.put("k", b"kept")
    target = presigned(url, carol, bucket, "k", ResponseContentLanguage="x" * 7000).removeprefix(url)
    lines = "".join(f"{number} {target}\n" for number in range(700))  # more than the head of a message between nodes holds
    ticket = signed(url + "/-/api/zip", carol.key, lines).json()["ticket"]

    def download(k, ticket):
        return requests.get(f"http://127.0.0.1:{cluster.port(k, 'console')}/-/zip/{ticket}", headers={"Host": url.removeprefix("http://")})

    assert [download(2, wrong).status_code for wrong in (ticket[:-1], "0" * 64 + ticket[64:], "")] == [404] * 3
    archive = zipfile.ZipFile(io.BytesIO(download(2, ticket).content))
    assert [archive.read(name) for name in archive.namelist()] == [b"kept"] * 700
    assert [download(k, ticket).status_code for k in (1, 2, 3)] == [404] * 3


def test_zips_have_limits_and_a_broken_download_frees_its_place(url, carol, bucket):
    for wrong in ["", "no-path\n", "a /b/c\n" * 10001]:
        assert signed(url + "/-/api/zip", carol.key, wrong).status_code == 400
    bucket.put("large", bytes(8 << 20))
    lines = f"a {presigned(url, carol, bucket, 'large').removeprefix(url)}\n" * 100
    downloads = [requests.get(f"{url}/-/zip/{signed(url + '/-/api/zip', carol.key, lines).json()['ticket']}", stream=True) for _ in range(4)]
    assert signed(url + "/-/api/zip", carol.key, lines).status_code == 503
    time.sleep(0.2)  # they break in the middle of a file
    for download in downloads:
        download.close()
    wait_until("a place is free", lambda: signed(url + "/-/api/zip", carol.key, lines).ok)


def test_a_taken_port_stops_only_the_console_and_it_can_be_off(tmp_path):
    with OwnNode(tmp_path) as node:
        set_lines(node.config, console_listen=node.listen("console"))
        with socket.create_server(("127.0.0.1", node.port("console"))):
            assert "cannot serve the console: cannot listen" in unwrapped(node.start().covey("status").stdout)
        assert node.stop() == 0
        assert node.start().get("/", "console")[0] == 200
        assert node.stop() == 0
        set_lines(node.config, console_listen='"off"')
        assert node.start().get("/", "console")[0] == 0
        assert "console" not in node.covey("status").stdout.replace(str(tmp_path), "")
