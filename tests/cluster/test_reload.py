"""Settings that change while a node runs: `covey reload` takes over what it can, and `covey status` knows what is not in use."""
import json
import shutil
import signal

import pytest
from local import wait_until
from process import OwnNode, certificate, set_lines
from test_serve import shown_certificate

pytestmark = pytest.mark.extended


def reloaded(node):
    done = node.covey("reload", "--json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def kinds(node):
    return {problem["kind"]: problem["what"] for problem in json.loads(node.covey("status", "--json").stdout)["problems"]}


def test_a_reloaded_event_backlog_is_the_limit_that_the_node_reports(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        set_lines(node.config, event_backlog='"1MiB"')
        assert reloaded(node)["taken"] == ["event_backlog"]
        assert "\ncovey_event_backlog_limit_bytes 1048576\n" in node.get("/metrics")[2]


def test_reload_says_what_is_in_use_now_and_what_needs_a_restart(tmp_path):
    with OwnNode(tmp_path) as node:
        node.start()
        assert node.covey("reload").stdout == "no settings have changed\n"
        set_lines(node.config, log_level='"debug"', region='"eu-west-1"')
        wait_until("status knows both", lambda: {"settings-want-reload", "settings-want-restart"} <= set(kinds(node)))
        assert reloaded(node) == {"taken": ["log_level"], "restart": ["region"]}
        assert "region" in kinds(node)["settings-want-restart"] and "settings-want-reload" not in kinds(node)
        assert "systemctl" not in node.covey("reload").stdout  # no service runs here
        assert node.stop() == 0
        node.start()
        assert reloaded(node) == {"taken": [], "restart": []} and not any("settings" in kind for kind in kinds(node))


def test_settings_with_a_mistake_are_refused_and_told_before_the_next_start(tmp_path):
    cert, key = certificate(tmp_path, "one")
    _, other = certificate(tmp_path, "two")
    with OwnNode(tmp_path / "node", tls_certificate=f'"{cert}"', tls_key=f'"{key}"') as node:
        node.start()
        set_lines(node.config, tls_key=f'"{other}"')
        refused = node.covey("reload")
        assert refused.returncode == 1 and str(other) in refused.stderr
        set_lines(node.config, tls_key=f'"{key}"', memory_cap='"1MiB"')
        assert "memory_cap" in node.covey("status").stderr  # commands read that file as well
        wait_until("the other nodes and monitoring are told", lambda: "memory_cap" in node.get("/health")[2])


def test_tls_needs_a_restart_and_a_renewed_certificate_needs_nothing(tmp_path):
    cert, key = certificate(tmp_path, "one")
    new_cert, new_key = certificate(tmp_path, "two")
    with OwnNode(tmp_path / "node") as node:
        node.start()
        set_lines(node.config, tls_certificate=f'"{cert}"', tls_key=f'"{key}"')
        assert reloaded(node) == {"taken": [], "restart": ["tls_certificate", "tls_key"]}
        assert node.get("/-/health", "s3")[0] == 200  # plain text, as before
        assert node.stop() == 0
        node.start()
        assert shown_certificate(node) == cert.read_text()
        shutil.copy(new_key, key)
        shutil.copy(new_cert, cert)
        wait_until("new connections get the renewed one", lambda: shown_certificate(node) == new_cert.read_text())
        shutil.copy(certificate(tmp_path, "three")[1], key)
        shutil.copy(tmp_path / "three.crt", cert)
        node.covey("reload")
        assert shown_certificate(node) == (tmp_path / "three.crt").read_text()


def test_a_node_that_starts_takes_sighup(tmp_path):
    with OwnNode(tmp_path) as node:
        node.launch()
        wait_until("it has begun", lambda: "starting node " in node.log(), pause=0.001)
        for _ in range(20):
            node.signal(signal.SIGHUP)
        wait_until("it serves", node.serves)
