"""Every front end applies the same rules to users, keys and sessions."""
import json
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import boto3
import botocore.config
import pytest
from botocore.exceptions import ClientError
from folder_node import ROOT, FolderNode
from local import served, status_of, wait_until
from minio import MinioAdmin
from minio.credentials import StaticProvider
from process import covey
from release import built, named

FIRST, SECOND = "the-first-secret", "the-second-secret"


def client(url, service, access_key, secret_key, token=None):
    return boto3.client(service, endpoint_url=url, aws_access_key_id=access_key, aws_secret_access_key=secret_key, aws_session_token=token,
                        region_name="us-east-1", config=botocore.config.Config(retries={"total_max_attempts": 1}))


def works(url, *credentials):
    try:
        return bool(client(url, "s3", *credentials).list_objects_v2(Bucket="photos"))
    except ClientError as e:
        if status_of(e) != 403:
            raise
        return False


def new_session(url, *key):
    given = served(client(url, "sts", *key).get_session_token)["Credentials"]
    return given["AccessKeyId"], given["SecretAccessKey"], given["SessionToken"]


def mc_admin(url, access_key, secret_key):
    return MinioAdmin(endpoint=url.removeprefix("http://"), credentials=StaticProvider(access_key, secret_key), secure=False)


class FrontEnd:
    """Manages one user who may read the bucket `photos`, and one key. Its other methods are the changes that it offers."""

    def __init__(self, node, stack):
        self.node, self.url = node, node.url
        self.key = ("alice", FIRST)

    def wait(self, check):
        assert check()


class AdminApi(FrontEnd):
    def create(self):
        self.import_key("--name", "alice", "--new-user-id", "alice-id")
        self.node.covey("user", "policy", "put", "alice", "readonly")

    def import_key(self, *user):
        done = covey("--config", self.node.folder, "key", "import", "--access-key", "alice", "--secret-key-stdin", *user, stdin=FIRST)
        assert done.returncode == 0, done.stderr

    def recreate_key(self):
        self.import_key("--name", "alice", "--user-id", "alice-id")

    def delete_key(self):
        self.node.covey("key", "delete", "alice", "--yes")

    def set_key(self, enabled):
        self.node.covey("key", "enable" if enabled else "disable", "alice")

    def set_user(self, enabled):
        self.node.covey("user", "enable" if enabled else "disable", "alice")

    def remove_policy(self):
        self.node.covey("user", "policy", "delete", "alice", "readonly")


class Iam(FrontEnd):
    POLICY = {"UserName": "alice", "PolicyArn": "arn:aws:iam::aws:policy/readonly"}

    def create(self):
        self.iam = self.node.client(service="iam")
        self.iam.create_user(UserName="alice")
        self.iam.attach_user_policy(**self.POLICY)
        made = self.iam.create_access_key(UserName="alice")["AccessKey"]
        self.key = made["AccessKeyId"], made["SecretAccessKey"]

    def delete_key(self):
        self.iam.delete_access_key(UserName="alice", AccessKeyId=self.key[0])

    def set_key(self, enabled):
        self.iam.update_access_key(UserName="alice", AccessKeyId=self.key[0], Status="Active" if enabled else "Inactive")

    def remove_policy(self):
        self.iam.detach_user_policy(**self.POLICY)

    def delete_user(self):
        self.delete_key()
        self.remove_policy()
        self.iam.delete_user(UserName="alice")


class Mc(FrontEnd):
    def create(self):
        self.mc = mc_admin(self.url, *ROOT.values())
        self.mc.user_add("alice", FIRST)
        self.mc.attach_policy(["readwrite"], user="alice")

    def set_user(self, enabled):
        (self.mc.user_enable if enabled else self.mc.user_disable)("alice")

    def remove_policy(self):
        self.mc.detach_policy(["readwrite"], user="alice")

    def delete_user(self):
        self.mc.user_remove("alice")

    def set_secret(self, secret):
        self.mc.user_add("alice", secret)


class McServiceAccount(FrontEnd):
    def create(self):
        self.mc = mc_admin(self.url, *ROOT.values())
        self.recreate_key()

    def recreate_key(self):
        self.mc.add_service_account(access_key="alice", secret_key=FIRST)

    def delete_key(self):
        self.mc.delete_service_account("alice")

    def set_key(self, enabled):
        self.mc.update_service_account(access_key="alice", status="on" if enabled else "off")

    def set_secret(self, secret):
        self.mc.update_service_account(access_key="alice", secret_key=secret)


class Apply(FrontEnd):
    def create(self):
        self.file = {"user": {"policies": ["readonly"]}}
        self.recreate_key()

    def apply(self, **sections):
        for section, fields in sections.items():
            self.file[section] = None if fields is None else (self.file.get(section) or {}) | fields
        path = f"{self.node.folder}.toml"
        with open(path, "w") as file:
            print("prune = true", file=file)
            for section, fields in self.file.items():
                if fields is not None:
                    print(f"[{section}.alice]", *(f"{name} = {json.dumps(value)}" for name, value in fields.items()), sep="\n", file=file)
            if self.file["key"]:
                print(f'secret = {{ file = "{path}.secret" }}', file=file)
        self.node.covey("apply", path)

    def set_secret(self, secret):
        with open(os.open(f"{self.node.folder}.toml.secret", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
            file.write(secret)
        self.apply(key={"user": "alice"})

    def recreate_key(self):
        self.set_secret(FIRST)

    def delete_key(self):
        self.apply(key=None)

    def set_key(self, enabled):
        self.apply(key={"disabled": not enabled})

    def set_user(self, enabled):
        self.apply(user={"disabled": not enabled})

    def remove_policy(self):
        self.apply(user={"policies": []})

    def delete_user(self):
        self.apply(key=None, user=None)


class Replication(Apply):
    """The changes are applied to one cluster and observed on another."""

    def __init__(self, node, stack):
        super().__init__(node, stack)
        target = stack.enter_context(FolderNode(f"{node.folder}-target"))
        target.start("--bucket", "photos", env={"COVEY_ACCESS_KEY": "target", "COVEY_SECRET_KEY": FIRST})
        key = json.loads(target.covey("link", "accept", "source", "--users", "--json"))
        done = covey("--config", node.folder, "link", "add", "target", target.url, "--key", key["access_key"], "--users",
                     stdin=key["secret_key"])
        assert done.returncode == 0, done.stderr
        self.url = target.url

    def wait(self, check):
        wait_until("the change is replicated", check)


class FirstStart(FrontEnd):
    def create(self):
        self.key = tuple(ROOT.values())

    def set_secret(self, secret):
        self.node.stop()
        self.node.start(env=ROOT | {"COVEY_SECRET_KEY": secret})

    def delete_key(self):
        self.node.covey("key", "delete", self.key[0], "--yes")

    def recreate_key(self):
        self.set_secret(self.key[1])


# After each step: whether the first secret, the second secret, and a session from before the first step are accepted.
NOTHING, AS_BEFORE, ONLY_FIRST, ONLY_SECOND = (False, False, False), (True, False, True), (True, False, False), (False, True, False)
CHANGES = {
    "disable and enable a key": [("set_key", [False], NOTHING), ("set_key", [True], AS_BEFORE)],
    "disable and enable a user": [("set_user", [False], NOTHING), ("set_user", [True], AS_BEFORE)],
    "change a secret and change it back": [("set_secret", [SECOND], ONLY_SECOND), ("set_secret", [FIRST], ONLY_FIRST)],
    "set the same secret": [("set_secret", [FIRST], AS_BEFORE)],
    "delete a key": [("delete_key", [], NOTHING)],
    "recreate a key": [("delete_key", [], NOTHING), ("recreate_key", [], ONLY_FIRST)],
    "remove a policy": [("remove_policy", [], NOTHING)],
    "delete a user": [("delete_user", [], NOTHING)],
}
CASES = [pytest.param(front_end, steps, id=f"{name}-{front_end.__name__}")
         for name, steps in CHANGES.items()
         for front_end in (AdminApi, Iam, Mc, McServiceAccount, Apply, Replication, FirstStart)
         if all(hasattr(front_end, method) for method, _, _ in steps)]


@pytest.mark.parametrize(("front_end", "steps"), CASES)
def test_a_change_has_the_same_result_through_every_front_end(tmp_path, front_end, steps):
    with ExitStack() as stack:
        front = front_end(stack.enter_context(FolderNode(tmp_path / "data")).start("--bucket", "photos"), stack)
        front.create()
        front.wait(lambda: works(front.url, *front.key))
        credentials = front.key, (front.key[0], SECOND), new_session(front.url, *front.key)
        for method, arguments, expected in steps:
            getattr(front, method)(*(front.key[1] if one == FIRST else one for one in arguments))
            front.wait(lambda expected=expected: tuple(works(front.url, *one) for one in credentials) == expected)
            for key, is_valid in zip(credentials[:2], expected, strict=False):
                assert not is_valid or works(front.url, *new_session(front.url, *key))


def test_apply_keeps_what_changed_after_it_made_its_plan(tmp_path):
    def apply(fields):
        (tmp_path / "keys.toml").write_text("[user.app]\n" + "".join(f'[key.{name}]\nuser = "app"\n{fields}\n' for name in names))
        node.covey("apply", tmp_path / "keys.toml")

    def shown(name):
        return json.loads(node.covey("key", "show", name, "--json"))

    names = [f"key{n:02}" for n in range(40)]
    (tmp_path / "secret").write_text(FIRST)
    (tmp_path / "secret").chmod(0o600)
    with FolderNode(tmp_path / "data") as node, ThreadPoolExecutor(1) as pool:
        node.start()
        apply('secret = { file = "secret" }')
        applying = pool.submit(apply, 'description = "new"')
        wait_until("the first key has changed", lambda: shown(names[0]).get("description") == "new")
        node.covey("key", "disable", names[-1])
        applying.result()
        assert (shown(names[-1])["description"], shown(names[-1])["state"]) == ("new", "disabled")


def root_of(cluster):
    assert cluster.covey(1, "user", "policy", "put", "main", "covey-admin").returncode == 0
    served(cluster.client(1).create_bucket, Bucket="photos")
    return cluster.env["AWS_ACCESS_KEY_ID"], cluster.env["AWS_SECRET_ACCESS_KEY"]


def reader(cluster, k, name):
    done = cluster.covey(k, "key", "create", "--name", name, "--policy", "readonly", "--json")
    assert done.returncode == 0, done.stderr
    key = json.loads(done.stdout)
    return key["access_key"], key["secret_key"]


def test_simultaneous_requests_create_one_user(new_cluster):
    def create(k, name):
        try:
            return served(iams[k].create_user, UserName=name)["User"]["UserName"]
        except ClientError as e:
            return e.response["Error"]["Code"]

    cluster = new_cluster("names").up()
    root = root_of(cluster)
    iams = {k: client(cluster.endpoint(k), "iam", *root) for k in cluster.nodes}
    for name in (f"user{n}" for n in range(10)):
        with ThreadPoolExecutor(6) as pool:
            assert sorted(pool.map(create, [1, 2, 3] * 2, [name] * 6)) == ["EntityAlreadyExists"] * 5 + [name]
        assert [user["UserName"] for user in iams[3].list_users()["Users"]].count(name) == 1


def test_a_node_without_a_majority_revokes_and_wins(new_cluster):
    cluster = new_cluster("alone").up()
    root = root_of(cluster)
    keys = {name: reader(cluster, 1, name) for name in ("deleted", "disabled", "user", "iam", "kept")}
    cluster.kill(2, 3)
    for command in (["key", "delete", keys["deleted"][0], "--yes"], ["key", "disable", keys["disabled"][0]], ["user", "disable", "user"]):
        done = cluster.covey(1, *command)
        assert done.returncode == 1 and "stored on this node" in done.stderr
    with pytest.raises(ClientError, match="ServiceUnavailable"):
        client(cluster.endpoint(1), "iam", *root).update_access_key(UserName="iam", AccessKeyId=keys["iam"][0], Status="Inactive")
    states = {key["access_key"]: key["state"] for key in json.loads(cluster.covey(1, "key", "list", "--json").stdout)}
    assert [states.get(key[0]) for key in keys.values()] == [None, "disabled", "user-disabled", "disabled", "active"]
    cluster.kill(1)
    cluster.start_together([2, 3])
    for name in ("deleted", "disabled"):
        wait_until("the others change the key", lambda name=name: cluster.covey(2, "user", "allow", name).returncode == 0)
    cluster.start(1)
    for k in cluster.nodes:
        wait_until("the revocations arrive", lambda k=k: [works(cluster.endpoint(k), *key) for key in keys.values()] == [False] * 4 + [True])


@pytest.mark.long
def test_revocations_hold_on_both_releases_during_an_upgrade(new_cluster):
    def accepted(*credentials):
        return [works(cluster.endpoint(k), *credentials) for k in cluster.nodes]

    cluster = new_cluster("mixed").up(covey=built(named("cae779d")["commit"]))
    root, new, old = root_of(cluster), cluster.endpoint(1), cluster.endpoint(2)
    mc_admin(old, *root).user_add("alice", FIRST)
    mc_admin(old, *root).attach_policy(["readwrite"], user="alice")
    keys = {name: reader(cluster, 2, name) for name in ("delete", "disable")}
    sessions = [new_session(old, "alice", FIRST)]
    cluster.kill(1)
    cluster.start(1)
    cluster.wait_healthy()
    sessions.append(new_session(new, "alice", FIRST))
    assert all(all(accepted(*session)) for session in sessions)
    mc_admin(new, *root).user_add("alice", SECOND)
    for command, key in keys.items():
        assert cluster.covey(1, "key", command, key[0]).returncode == 0
    for credentials in (*sessions, *keys.values(), ("alice", FIRST)):
        wait_until("no node accepts it", lambda credentials=credentials: not any(accepted(*credentials)))
    for url in (new, old):
        wait_until("a new session works", lambda url=url: all(accepted(*new_session(url, "alice", SECOND))))
