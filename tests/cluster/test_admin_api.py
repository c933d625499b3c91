"""The admin API: its declarations, wrong requests, and commands and nodes of different releases."""
import json
import pathlib
import shutil
import subprocess

import interface
import process
import pytest
import release
from local import TREE
from process import OwnNode


def curl(node, method, path, body=""):
    done = subprocess.run(["curl", "-s", "--noproxy", "*", "--unix-socket", f"{node.dir}/meta/admin.sock", "-X", method, "-d", body,
                           "-w", "%{http_code}", "http://covey" + path], capture_output=True, text=True, check=True)
    return int(done.stdout[-3:]), json.loads(done.stdout[:-3])


def test_a_wrong_request_is_refused_and_changes_nothing(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start().client(node.new_key("alice")).create_bucket(Bucket="photos")
        secret = curl(node, "GET", "/v1/secret")
        status, said = curl(node, "POST", "/v1/keys", '{"name": "bob", "create_buckets": "false"}')
        assert (status, said["message"]) == (400, 'the field "create_buckets" must be true or false')
        for body in ('{"show": "true"}', "{show: true}", "[" * 30000):
            assert curl(node, "POST", "/v1/secret", body)[0] == 400
        assert curl(node, "DELETE", "/v1/buckets/photos/quota")[0] == 404
        for words in (("user", "show", ""), ("user", "policy", "get", "alice", ""), ("bucket", "delete", "photos/quota")):
            assert node.covey(*words).returncode == 2, words
        assert curl(node, "GET", "/v1/secret") == secret
        assert [key["name"] for key in curl(node, "GET", "/v1/keys")[1]] == ["alice"]
        assert curl(node, "GET", "/v1/buckets/photos", '{"of_a_later_release": 1}')[0] == 200


@pytest.mark.parametrize("right, wrong, said", [
    (" [(sensitive) = true]", "", "KeyPair.secret_key needs (sensitive)"),
    ('console_fields: "name user policy', 'console_fields: "name usr policy', "CreateKey names the field usr"),
    (' action: "covey:ListUsers"', "", "ListKeys needs both"),
    ('"POST /v1/keys"', '"GET /v1/keys"', "CreateKey is hidden by an earlier call"),
])
def test_a_wrong_declaration_stops_the_build(tmp_path, right, wrong, said):
    folder = shutil.copytree(pathlib.Path(TREE, "proto"), tmp_path / "proto") / "admin"
    (folder / "users.proto").write_text((folder / "users.proto").read_text().replace(right, wrong))
    done = subprocess.run([folder / "generate"], capture_output=True, text=True, check=False)
    assert done.returncode == 1 and said in done.stderr


def printed(monkeypatch, folder, nodes, commands):
    """(command, what it prints with --json) of all commands, where nodes and commands are these programs."""
    folder.mkdir()
    program = folder / "covey"
    program.write_text(f'#!/bin/sh\ncase " $* " in *" serve "* | " init "*) exec "{nodes}" "$@" ;; esac\nexec "{commands}" "$@"\n')
    program.chmod(0o755)
    for module in (process, interface):
        monkeypatch.setattr(module, "BINARY", str(program))
    with OwnNode(folder / "node") as node:
        key = node.start().new_key("alice")
        client = node.client(key)
        return [*interface.told(node, client, key[0]), *interface.told_since_level_8(node, client, folder)]


def assert_alike(old, new, place):
    """The members that both have stand in the same order, and numbers are of the same kind. test_releases.py finds those that are gone."""
    assert None in (old, new) or type(old) is type(new), place
    if isinstance(old, dict) and new:
        common = [name for name in old if name in new]
        assert common == [name for name in new if name in old], place
        for name in common:
            assert_alike(old[name], new[name], f"{place}.{name}")
    elif isinstance(old, list) and new:
        for pair in zip(old, new, strict=False):
            assert_alike(*pair, place + "[]")


@pytest.mark.long  # the program of the old release has to be built
def test_commands_and_nodes_of_two_releases_understand_each_other(tmp_path_factory, monkeypatch):
    old, new = release.built(release.named("0a131fa")["commit"]), process.BINARY
    folder = tmp_path_factory.mktemp("mixed")
    then = printed(monkeypatch, folder / "old", old, old)
    for name, nodes, commands in (("a", old, new), ("b", new, old)):
        now = printed(monkeypatch, folder / name, nodes, commands)
        assert [command for command, _ in now] == [command for command, _ in then]
        for (command, before), (_, after) in zip(then, now, strict=True):
            assert_alike(before, after, command)
