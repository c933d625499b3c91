"""The collection as a whole: no machines are needed."""
import os
import subprocess

import pytest
import yaml
from conftest import COLLECTION


@pytest.mark.long
def test_ansible_lint_has_nothing_to_say():
    done = subprocess.run(["ansible-lint", "--offline", "--profile", "production"], cwd=COLLECTION, text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.long
def test_it_can_be_built_and_installed(tmp_path):
    installed = dict(os.environ, ANSIBLE_COLLECTIONS_PATH=str(tmp_path))
    for command in (["ansible-galaxy", "collection", "build", "--output-path", str(tmp_path), COLLECTION],
                    ["ansible-galaxy", "collection", "install", "--offline", "--collections-path", str(tmp_path),
                     str(tmp_path / "covey-cluster-1.2.0.tar.gz")],
                    ["ansible-playbook", "--syntax-check", "-i", os.path.join(COLLECTION, "examples", "three-sites.yml"), "covey.cluster.site"]):
        subprocess.run(command, env=installed, cwd=tmp_path, check=True)


@pytest.mark.parametrize("role", ["covey", "vip"])
def test_argument_specs_tell_of_every_setting_and_its_default(role):
    def read(*path):
        with open(os.path.join(COLLECTION, "roles", role, *path), encoding="utf-8") as f:
            return yaml.safe_load(f)

    settings = read("meta", "argument_specs.yml")["argument_specs"]["main"]["options"]
    defaults = read("defaults", "main.yml")
    assert {name for name, setting in settings.items() if not setting.get("required")} == set(defaults)
    # What follows from other settings is told in words.
    plain = {name: value for name, value in defaults.items() if "{" not in str(value) or value == {}}
    assert {name: setting["default"] for name, setting in settings.items() if "default" in setting} == plain
