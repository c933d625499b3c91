"""Users as an operator has them: what they may do, whose a bucket is, and the last key of an owner."""
import json

import pytest
from botocore.exceptions import ClientError

from process import OwnNode


def denied(call):
    with pytest.raises(ClientError) as error:
        call()
    assert error.value.response["ResponseMetadata"]["HTTPStatusCode"] == 403


def said(node, *args, code=0):
    """What a command printed, which must end with `code`."""
    done = node.covey(*args)
    assert done.returncode == code, f"{args}: {done.returncode}, {done.stdout}{done.stderr}"
    return done.stdout if code == 0 else done.stderr


def test_only_key_of_an_owner(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        alice, bob = node.new_key("alice"), node.new_key("bob")
        node.client(alice).create_bucket(Bucket="photos")
        said(node, "key", "delete", bob[0])
        assert said(node, "key", "delete", alice[0], code=1) == (
            "! bucket photos belongs to alice, who has no other access key\nnothing was changed; add --yes to confirm\n")
        another = json.loads(said(node, "key", "create", "--name", "alice", "--user", "alice", "--json"))
        said(node, "key", "delete", alice[0])
        said(node, "key", "delete", another["access_key"], "--yes")


def test_who_may_create_buckets(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        key = node.new_key("alice")
        client = node.client(key)
        client.create_bucket(Bucket="first")
        assert "may not create buckets" in said(node, "user", "allow", "alice")
        denied(lambda: client.create_bucket(Bucket="second"))
        client.put_object(Bucket="first", Key="k", Body=b"x")
        more = json.loads(said(node, "key", "create", "--name", "alice", "--user", "alice", "--json"))
        denied(lambda: node.client((more["access_key"], more["secret_key"])).create_bucket(Bucket="second"))
        user, = json.loads(said(node, "user", "list", "--json"))
        assert user["name"] == "alice" and not user["create_buckets"]
        assert sorted(user["access_keys"]) == sorted([key[0], more["access_key"]])
        assert "may create buckets" in said(node, "user", "allow", "alice", "--create-buckets")
        client.create_bucket(Bucket="second")
        assert "there is no user named alise; did you mean alice?" in said(node, "user", "allow", "alise", code=2)


def test_a_bucket_gets_another_owner(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        alice, bob = (node.client(node.new_key(name)) for name in ("alice", "bob"))
        alice.create_bucket(Bucket="photos", ACL="public-read", ObjectOwnership="ObjectWriter")
        alice.put_object(Bucket="photos", Key="k", Body=b"hers")
        denied(lambda: bob.put_object(Bucket="photos", Key="k", Body=b"his"))
        told = said(node, "bucket", "give", "photos", "--user", "bob")
        assert "owner bob" in told and "covey bucket allow photos --user alice" in told
        assert bob.get_object(Bucket="photos", Key="k")["Body"].read() == b"hers"
        bob.put_object(Bucket="photos", Key="k", Body=b"his")
        bob.put_bucket_tagging(Bucket="photos", Tagging={"TagSet": []})
        denied(lambda: alice.put_object(Bucket="photos", Key="k", Body=b"hers"))
        denied(lambda: alice.put_bucket_acl(Bucket="photos", ACL="private"))
        assert bob.list_objects_v2(Bucket="photos")["KeyCount"] == 1
        assert alice.list_objects_v2(Bucket="photos")["KeyCount"] == 1  # public still
        said(node, "bucket", "allow", "photos", "--user", "alice", "--write")
        alice.put_object(Bucket="photos", Key="k", Body=b"hers")
        assert "there is no user named nobody" in said(node, "bucket", "give", "photos", "--user", "nobody", code=2)
        assert "bucket none" in said(node, "bucket", "give", "none", "--user", "bob", code=2)
