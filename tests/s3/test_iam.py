"""IAM, as the aws CLI and Terraform use it: every change is read back through another node."""

import json
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError

from accounts import admin, client, document, role, trust
from conftest import ALT, ENDPOINTS, MAIN, make_client
from helpers import fails, read


@pytest.fixture(scope="module")
def iam():
    return admin()


@pytest.fixture(scope="module")
def other():
    return admin(endpoint=ENDPOINTS[-1])


@pytest.fixture
def name():
    return f"t-{uuid.uuid4().hex[:12]}"


@pytest.fixture
def user(iam, name):
    """A user with a key, and a client that uses the key."""
    iam.create_user(UserName=name)
    key = iam.create_access_key(UserName=name)["AccessKey"]
    yield name, make_client(ENDPOINTS[-1], (key["AccessKeyId"], key["SecretAccessKey"]))
    for group in iam.list_groups_for_user(UserName=name)["Groups"]:
        iam.remove_user_from_group(UserName=name, GroupName=group["GroupName"])
    for policy in iam.list_attached_user_policies(UserName=name)["AttachedPolicies"]:
        iam.detach_user_policy(UserName=name, PolicyArn=policy["PolicyArn"])
    for policy in iam.list_user_policies(UserName=name)["PolicyNames"]:
        iam.delete_user_policy(UserName=name, PolicyName=policy)
    iam.delete_access_key(UserName=name, AccessKeyId=key["AccessKeyId"])
    iam.delete_user(UserName=name)


def succeeds(request, **arguments):
    try:
        request(**arguments)
    except ClientError as error:
        assert error.response["ResponseMetadata"]["HTTPStatusCode"] in (404, 409, 503)
        return False
    return True


def test_simultaneous_changes_to_a_user_keep_every_acknowledged_tag(iam, other, user):
    acknowledged = set()
    with ThreadPoolExecutor(2) as pool:
        for turn in range(10):
            requests = {key: pool.submit(succeeds, node.tag_user, UserName=user[0], Tags=[{"Key": key, "Value": "v"}])
                        for key, node in ((f"a{turn}", iam), (f"b{turn}", other))}
            acknowledged |= {key for key, request in requests.items() if request.result()}
    assert acknowledged
    assert acknowledged <= {tag["Key"] for tag in iam.list_user_tags(UserName=user[0])["Tags"]}


def test_a_simultaneous_change_does_not_restore_a_deleted_key(iam, other, user):
    with ThreadPoolExecutor(1) as pool:
        for _ in range(20):
            key = {"UserName": user[0], "AccessKeyId": iam.create_access_key(UserName=user[0])["AccessKey"]["AccessKeyId"]}
            change = pool.submit(succeeds, other.update_access_key, Status="Active", **key)
            iam.delete_access_key(**key)
            change.result()
    assert len(iam.list_access_keys(UserName=user[0])["AccessKeyMetadata"]) == 1


def test_only_one_of_two_simultaneous_creations_succeeds(iam, other, name):
    with ThreadPoolExecutor(2) as pool:
        for _ in range(20):
            requests = {path: pool.submit(succeeds, node.create_group, GroupName=name, Path=path) for path, node in (("/a/", iam), ("/b/", other))}
            acknowledged = [path for path, request in requests.items() if request.result()]
            stored = iam.get_group(GroupName=name)["Group"]["Path"]
            iam.delete_group(GroupName=name)
            assert acknowledged == [stored]


def test_simultaneous_deletions_of_a_key_cause_no_internal_error(iam, other, user):
    def delete(key, turn):
        time.sleep(turn / 100)  # later requests find the key just before the first one removes it
        return succeeds((iam, other)[turn % 2].delete_access_key, **key)

    with ThreadPoolExecutor(12) as pool:
        for _ in range(5):
            key = {"UserName": user[0], "AccessKeyId": iam.create_access_key(UserName=user[0])["AccessKey"]["AccessKeyId"]}
            requests = [pool.submit(delete, key, turn) for turn in range(12)]
            assert sum(request.result() for request in requests) > 0


def test_only_administrators(iam, name):
    for keys in (MAIN, ALT):
        with fails("AccessDenied", 403) as refused:
            client("iam", keys).create_user(UserName=name)
    assert "covey user policy put" in str(refused.value)
    with fails("NoSuchEntity", 404):
        iam.get_user(UserName=name)


def test_a_user(iam, other, name):
    made = iam.create_user(UserName=name, Path="/staff/", Tags=[{"Key": "team", "Value": "a b"}])["User"]
    assert made["Arn"].endswith(f":user/staff/{name}")
    seen = other.get_user(UserName=name)["User"]
    assert (seen["UserId"], seen["Path"], seen["Tags"]) == (made["UserId"], "/staff/", [{"Key": "team", "Value": "a b"}])
    with fails("EntityAlreadyExists", 409):
        other.create_user(UserName=name.upper())
    other.tag_user(UserName=name, Tags=[{"Key": "team", "Value": "c"}, {"Key": "x", "Value": ""}])
    iam.untag_user(UserName=name, TagKeys=["x"])
    assert other.list_user_tags(UserName=name)["Tags"] == [{"Key": "team", "Value": "c"}]

    key = iam.create_access_key(UserName=name)["AccessKey"]
    session = make_client(ENDPOINTS[-1], (key["AccessKeyId"], key["SecretAccessKey"]))
    assert session.list_buckets()["Owner"]["ID"] == made["UserId"]
    with fails("DeleteConflict", 409):
        iam.delete_user(UserName=name)
    iam.update_user(UserName=name, NewUserName=name + "-2")
    assert [one["AccessKeyId"] for one in other.list_access_keys(UserName=name + "-2")["AccessKeyMetadata"]] == [key["AccessKeyId"]]
    assert client("sts", (key["AccessKeyId"], key["SecretAccessKey"])).get_caller_identity()["Arn"].endswith(f"/{name}-2")
    other.delete_access_key(UserName=name + "-2", AccessKeyId=key["AccessKeyId"])
    with fails("InvalidAccessKeyId", 403):
        session.list_buckets()
    other.delete_user(UserName=name + "-2")
    with fails("NoSuchEntity", 404):
        iam.get_user(UserName=name + "-2")


def test_who_owns_a_bucket_stays(iam, user, new_bucket):
    name, session = user
    mine = new_bucket(client=session)
    key = iam.create_access_key(UserName=name)["AccessKey"]["AccessKeyId"]
    for one in iam.list_access_keys(UserName=name)["AccessKeyMetadata"]:
        if one["AccessKeyId"] == key:
            iam.delete_access_key(UserName=name, AccessKeyId=key)
    with fails("DeleteConflict", 409):
        iam.delete_user(UserName=name)
    session.head_bucket(Bucket=mine)


def test_inline_policies(iam, other, user, s3, bucket):
    name, session = user
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    with fails("AccessDenied", 403):
        session.get_object(Bucket=bucket, Key="k")
    text = document({"Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"})
    iam.put_user_policy(UserName=name, PolicyName="reader", PolicyDocument=text)
    assert read(session, bucket, "k") == b"x"
    assert other.get_user_policy(UserName=name, PolicyName="reader")["PolicyDocument"] == json.loads(text)
    assert other.list_user_policies(UserName=name)["PolicyNames"] == ["reader"]
    with fails("MalformedPolicyDocument", 400):
        iam.put_user_policy(UserName=name, PolicyName="bad", PolicyDocument='{"Version": "2012-10-17"}')
    with fails("NoSuchEntity", 404):
        iam.get_user_policy(UserName=name, PolicyName="bad")
    other.delete_user_policy(UserName=name, PolicyName="reader")
    with fails("AccessDenied", 403):
        session.get_object(Bucket=bucket, Key="k")


def test_a_managed_policy_and_its_versions(iam, other, user, s3, bucket, name):
    who, session = user
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    reader = document({"Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"})
    made = iam.create_policy(PolicyName=name, PolicyDocument=reader, Description="reads")["Policy"]
    arn = made["Arn"]
    iam.attach_user_policy(UserName=who, PolicyArn=arn)
    assert read(session, bucket, "k") == b"x"
    seen = other.get_policy(PolicyArn=arn)["Policy"]
    assert (seen["AttachmentCount"], seen["DefaultVersionId"], seen["Description"]) == (1, "v1", "reads")
    assert [one["UserName"] for one in other.list_entities_for_policy(PolicyArn=arn)["PolicyUsers"]] == [who]
    with fails("DeleteConflict", 409):
        iam.delete_policy(PolicyArn=arn)

    writer = document({"Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/*"})
    assert other.create_policy_version(PolicyArn=arn, PolicyDocument=writer, SetAsDefault=True)["PolicyVersion"]["VersionId"] == "v2"
    session.put_object(Bucket=bucket, Key="new", Body=b"")
    with fails("AccessDenied", 403):
        session.get_object(Bucket=bucket, Key="k")
    assert iam.get_policy_version(PolicyArn=arn, VersionId="v2")["PolicyVersion"]["Document"] == json.loads(writer)
    with fails("DeleteConflict", 409):
        iam.delete_policy_version(PolicyArn=arn, VersionId="v2")
    iam.set_default_policy_version(PolicyArn=arn, VersionId="v1")
    assert read(session, bucket, "k") == b"x"
    iam.delete_policy_version(PolicyArn=arn, VersionId="v2")
    iam.detach_user_policy(UserName=who, PolicyArn=arn)
    other.delete_policy(PolicyArn=arn)
    with fails("NoSuchEntity", 404):
        iam.get_policy(PolicyArn=arn)


def test_groups(iam, other, user, s3, bucket, name):
    who, session = user
    s3.put_object(Bucket=bucket, Key="k", Body=b"x")
    iam.create_group(GroupName=name)
    iam.put_group_policy(GroupName=name, PolicyName="reader", PolicyDocument=document(
        {"Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/*"}))
    iam.attach_group_policy(GroupName=name, PolicyArn="arn:aws:iam::aws:policy/writeonly")
    with fails("AccessDenied", 403):
        session.get_object(Bucket=bucket, Key="k")
    other.add_user_to_group(GroupName=name, UserName=who)
    assert read(session, bucket, "k") == b"x"
    session.put_object(Bucket=bucket, Key="new", Body=b"")
    assert [one["UserName"] for one in iam.get_group(GroupName=name)["Users"]] == [who]
    assert [one["GroupName"] for one in iam.list_groups_for_user(UserName=who)["Groups"]] == [name]
    with fails("DeleteConflict", 409):
        iam.delete_group(GroupName=name)
    iam.update_group(GroupName=name, NewGroupName=name + "-2")
    assert read(session, bucket, "k") == b"x"
    iam.remove_user_from_group(GroupName=name + "-2", UserName=who)
    with fails("AccessDenied", 403):
        session.get_object(Bucket=bucket, Key="k")
    iam.delete_group_policy(GroupName=name + "-2", PolicyName="reader")
    iam.detach_group_policy(GroupName=name + "-2", PolicyArn="arn:aws:iam::aws:policy/writeonly")
    iam.delete_group(GroupName=name + "-2")
    assert name not in [one["GroupName"] for one in other.list_groups()["Groups"]]


def test_a_role(iam, other):
    """With the questions that Terraform asks before it deletes one."""
    text = trust({"Service": "ec2.amazonaws.com"})
    with role(iam, text, Path="/jobs/", Description="d", MaxSessionDuration=7200, Tags=[{"Key": "a", "Value": "b"}]) as made:
        name = made["RoleName"]
        seen = other.get_role(RoleName=name)["Role"]
        assert (seen["Arn"], seen["AssumeRolePolicyDocument"], seen["MaxSessionDuration"], seen["Description"], seen["Tags"]) == (
            made["Arn"], json.loads(text), 7200, "d", [{"Key": "a", "Value": "b"}])
        other.update_role(RoleName=name, Description="e", MaxSessionDuration=3600)
        new = trust({"AWS": "*"})
        other.update_assume_role_policy(RoleName=name, PolicyDocument=new)
        seen = iam.get_role(RoleName=name)["Role"]
        assert (seen["AssumeRolePolicyDocument"], seen["MaxSessionDuration"], seen["Description"]) == (json.loads(new), 3600, "e")
        for bad in (document(), trust({"AWS": "*"}, "s3:GetObject"), trust({})):
            with fails("MalformedPolicyDocument", 400):
                iam.update_assume_role_policy(RoleName=name, PolicyDocument=bad)
        assert iam.list_instance_profiles_for_role(RoleName=name)["InstanceProfiles"] == []
        iam.attach_role_policy(RoleName=name, PolicyArn="arn:aws:iam::aws:policy/AmazonS3FullAccess")
        with fails("DeleteConflict", 409):
            iam.delete_role(RoleName=name)
        assert [one["PolicyName"] for one in other.list_attached_role_policies(RoleName=name)["AttachedPolicies"]] == ["AmazonS3FullAccess"]
        iam.detach_role_policy(RoleName=name, PolicyArn="arn:aws:iam::aws:policy/AmazonS3FullAccess")
    with fails("NoSuchEntity", 404):
        other.get_role(RoleName=name)


def test_a_provider(iam, other):
    url = f"https://{uuid.uuid4().hex}.example.org/id"
    arn = iam.create_open_id_connect_provider(Url=url, ClientIDList=["a"], ThumbprintList=["0" * 40])["OpenIDConnectProviderArn"]
    other.add_client_id_to_open_id_connect_provider(OpenIDConnectProviderArn=arn, ClientID="b")
    iam.remove_client_id_from_open_id_connect_provider(OpenIDConnectProviderArn=arn, ClientID="a")
    seen = other.get_open_id_connect_provider(OpenIDConnectProviderArn=arn)
    assert (seen["Url"], seen["ClientIDList"], seen["ThumbprintList"]) == (url[8:], ["b"], ["0" * 40])
    with fails("EntityAlreadyExists", 409):
        iam.create_open_id_connect_provider(Url=url)
    assert {"Arn": arn} in other.list_open_id_connect_providers()["OpenIDConnectProviderList"]
    other.delete_open_id_connect_provider(OpenIDConnectProviderArn=arn)
    with fails("NoSuchEntity", 404):
        iam.get_open_id_connect_provider(OpenIDConnectProviderArn=arn)
    for bad in ("http://example.org", "http://127.0.0.1.example.org", "ftp://example.org", "https://example.org?x=1"):
        with fails("ValidationError", 400):
            iam.create_open_id_connect_provider(Url=bad)


def test_pages(iam, name):
    names = [f"{name}-{number}" for number in range(5)]
    for one in names:
        iam.create_group(GroupName=one, Path=f"/{name}/")
    pages = list(iam.get_paginator("list_groups").paginate(PathPrefix=f"/{name}/", PaginationConfig={"PageSize": 2}))
    assert [len(page["Groups"]) for page in pages] == [2, 2, 1]
    assert [group["GroupName"] for page in pages for group in page["Groups"]] == names
    for one in names:
        iam.delete_group(GroupName=one)
