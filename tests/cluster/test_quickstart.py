"""deploy/quickstart with a package that somebody has built."""
import os
import pathlib
import shutil
import subprocess

import pytest

from local import TREE, take_ports
from process import BINARY

QUICKSTART = os.path.join(TREE, "deploy", "quickstart")


def package(folder, name="covey", architecture=None):
    root = folder / "root"
    (root / "DEBIAN").mkdir(parents=True)
    (root / "usr/bin").mkdir(parents=True)
    shutil.copy(BINARY, root / "usr/bin/covey")
    architecture = architecture or subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    (root / "DEBIAN/control").write_text(f"Package: {name}\nVersion: 1\nArchitecture: {architecture}\nDepends: libc6 (>= 2.34)\n"
                                         "Maintainer: Covey\nDescription: Covey\n")
    subprocess.run(["dpkg-deb", "-Znone", "--build", root, folder / "my package.deb"], check=True, capture_output=True)
    return "my package.deb"


def quickstart(folder, *words, port=0):
    env = {**os.environ, "COVEY_DIR": str(folder / "cluster"), "COVEY_S3_PORT": str(port)}
    return subprocess.run([QUICKSTART, *words], cwd=folder, env=env, capture_output=True, text=True, timeout=600, check=False)


def test_the_nodes_run_the_program_of_the_package(tmp_path):
    port, lock = take_ports()
    try:
        done = quickstart(tmp_path, "--package", package(tmp_path), port=port)
        assert done.returncode == 0, done.stderr
        assert done.stdout.startswith("This takes about")
        assert "the contents match" in done.stdout
        pid = (tmp_path / "cluster/node1/pid").read_text().split()[0]
        assert pathlib.Path(f"/proc/{pid}/exe").resolve() == tmp_path / "cluster/package/usr/bin/covey"
    finally:
        subprocess.run([os.path.join(TREE, "deploy", "local-cluster"), "down", "--dir", tmp_path / "cluster"], check=False)
        lock.close()


@pytest.mark.parametrize(("words", "said"), [
    (lambda folder: ["--package", "none.deb"], "file 'none.deb' not found"),
    (lambda folder: ["--package", QUICKSTART], "is not a Debian package of Covey"),
    (lambda folder: ["--package", package(folder, name="other")], "is not a Debian package of Covey"),
    (lambda folder: ["--package", package(folder, architecture="s390x")], "is for s390x"),
    (lambda folder: ["--package"], "the only option is --package FILE"),
])
def test_a_wrong_package_starts_nothing(tmp_path, words, said):
    done = quickstart(tmp_path, *words(tmp_path))
    assert (done.returncode, done.stdout) == (2, "")
    assert said in done.stderr
    assert not (tmp_path / "cluster").exists()
