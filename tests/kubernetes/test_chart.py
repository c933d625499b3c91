"""What Helm and the API server say of the chart."""

import json
import tomllib

import pytest
import yaml
from control_plane import CHART

EVERYTHING = {
    "ingress": {"enabled": True, "className": "traefik", "s3Host": "s3.example.org",
                "consoleHost": "console.example.org", "tlsSecret": "tls"},
    "rootKey": {"existingSecret": "root"}, "clusterSecret": {"existingSecret": "shared"},
    "clusterFile": '[bucket.photos]\nquota = "1GiB"\n', "clusterFileSecrets": ["app.keys"],
    "settings": 'region = "home"\n', "spread": {"hosts": "preferred"},
    "persistence": {"storageClass": "local"}, "priorityClassName": "storage",
    "podLabels": {"team": "data"}, "podAnnotations": {"note": "a: b"},
    "extraEnv": [{"name": "TZ", "value": "UTC"}], "extraEnvFrom": [{"secretRef": {"name": "more"}}],
    "extraVolumes": [{"name": "spare", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "spare", "mountPath": "/spare"}],
}


def rendered(release, **values):
    done = release.helm("template", **values)
    assert done.returncode == 0, done.stderr
    return done.stdout


def by_kind(text):
    return {one["kind"]: one for one in yaml.safe_load_all(text) if one}


@pytest.mark.parametrize("values", [{}, {"replicas": 1}, EVERYTHING], ids=["usual", "one", "everything"])
def test_helm_and_the_api_server_take_it_without_a_warning(plane, release, values):
    linted = plane.run("helm", "lint", "--strict", CHART, "--values", "-", stdin=json.dumps(values))
    assert linted.returncode == 0, linted.stdout
    judged = plane.run("kubectl", "-n", release.namespace, "apply", "--dry-run=server", "--validate=strict",
                       "--warnings-as-errors", "-f", "-", stdin=rendered(release, **values))
    assert judged.returncode == 0, judged.stderr


def test_the_api_server_would_refuse_a_pod_that_runs_as_root(plane, release):
    text = rendered(release, podSecurityContext={"runAsUser": 0, "runAsNonRoot": False})
    judged = plane.run("kubectl", "-n", release.namespace, "apply", "--dry-run=server",
                       "--warnings-as-errors", "-f", "-", stdin=text)
    assert judged.returncode != 0 and "PodSecurity" in judged.stderr


def test_existing_secrets_leave_none_to_make(release):
    assert "Secret" not in by_kind(rendered(release, **EVERYTHING))
    assert set(by_kind(rendered(release, rootKey={"existingSecret": "root"}))["Secret"]["data"]) == {"cluster-secret"}


def test_the_route_and_the_monitor_name_the_services_ports(release):
    route = {"enabled": True, "parentRefs": [{"name": "gate"}], "s3Host": "s3.example.org"}
    made = by_kind(rendered(release, httpRoute=route, serviceMonitor={"enabled": True}, service={"s3Port": 80}))
    assert made["HTTPRoute"]["spec"]["rules"] == [{"backendRefs": [{"name": "covey", "port": 80}]}]
    services = [one for one in yaml.safe_load_all(rendered(release)) if one and one["kind"] == "Service"]
    wanted = made["ServiceMonitor"]["spec"]
    (watched,) = [one for one in services if wanted["selector"]["matchLabels"].items() <= one["metadata"]["labels"].items()]
    assert wanted["endpoints"][0]["port"] in [port["name"] for port in watched["spec"]["ports"]]


def test_the_cluster_file_may_be_yaml(release):
    tables = {"bucket": {"my.logs": {"lifecycle": [{"expire_days": 30}]}}}
    assert tomllib.loads(by_kind(rendered(release, clusterFile=tables))["ConfigMap"]["data"]["cluster.toml"]) == tables


@pytest.mark.parametrize(("size", "settings", "capacity"), [
    ("20Gi", "", "20401094656B"), ("1.5T", "", "1425000000000B"), ("1e9", "# capacity = 1", "950000000B"),
    ("50Mi", "", None), ("20Gi", 'region = "home"\n capacity="5GB"', "5GB")])
def test_the_size_of_the_volume_sets_the_capacity(release, size, settings, capacity):
    pod = by_kind(rendered(release, persistence={"size": size}, settings=settings))["StatefulSet"]["spec"]["template"]
    (text,) = [one["value"] for one in pod["spec"]["containers"][0]["env"] if one["name"] == "COVEY_SETTINGS"]
    assert tomllib.loads(text).get("capacity") == capacity


def test_only_the_upgrade_guard_needs_a_role(release):
    assert "Role" in by_kind(rendered(release, upgradeGuard=None))
    assert "Role" not in by_kind(rendered(release, upgradeGuard={"enabled": False}))


@pytest.mark.parametrize(("values", "said"), [
    ({"replica": 3}, "replica"), ({"replicas": 0}, "replicas"), ({"ingress": {"enabled": True}}, "s3Host"),
    ({"fullnameOverride": "a.b"}, "fullnameOverride"), ({"httpRoute": {"enabled": True}}, "parentRefs")])
def test_wrong_values_are_named(release, values, said):
    done = release.helm("template", **values)
    assert done.returncode != 0 and said in done.stderr
