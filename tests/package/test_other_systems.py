"""The archive and the sources on systems that are newer than the one that built them."""
import json
import os
import subprocess
from pathlib import Path

import pytest
from conftest import TREE
from folder_node import ROOT, FolderNode
from hook import Hook


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done


@pytest.fixture(scope="module")
def debian_13(tmp_path_factory):
    if os.geteuid() != 0:
        pytest.skip("unpacking a Debian needs root")
    root = tmp_path_factory.mktemp("debian") / "root"
    run("mmdebstrap", "--quiet", "--variant=extract", "--include=base-files,libc6,libnss-myhostname,libjemalloc2", "trixie", root)
    (root / "etc/nsswitch.conf").write_text("hosts: myhostname\n")
    return root


@pytest.mark.long
def test_it_uses_the_nss_modules_and_preloaded_libraries_of_a_newer_host(bundle, debian_13, tmp_path):
    program = ["bwrap", "--die-with-parent", "--bind", debian_13, "/", "--proc", "/proc", "--dev", "/dev", "--ro-bind", bundle, "/opt/a: $LIB",
               "--bind", tmp_path, tmp_path]
    covey = "/opt/a: $LIB/covey"
    assert run(*program, "--setenv", "LD_PRELOAD", "libnss_myhostname.so.2", covey, "version").stderr == ""
    with FolderNode(tmp_path / "node") as node:
        node.start(command=(*program, covey, "serve"), env=ROOT)
        [child] = Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children").read_text().split()
        assert Path(f"/proc/{child}/comm").read_text() == "covey\n"
        hook = Hook()
        try:  # only the NSS module knows this name
            url = hook.url.replace("127.0.0.1", "localhost.localdomain")
            run(*program, covey, "--config", node.folder, "event", "target", "add", "target", "--webhook", url)
            run(*program, covey, "--config", node.folder, "event", "target", "test", "target")
        finally:
            hook.close()


def test_a_preloaded_library_that_cannot_be_loaded_is_ignored(bundle, tmp_path):
    library = tmp_path / "preloaded.so"
    for source, usable in (("int missing(void); int (*used)(void) = missing;", False), ("int unused;", True)):
        run("gcc", "-shared", "-fPIC", "-xc", "-", "-o", library, input=source)
        done = run(bundle / "covey", "version", env={"LD_PRELOAD": str(library)})
        assert done.stdout.startswith("covey ")
        assert ("ignoring LD_PRELOAD" not in done.stderr) == usable


def test_it_compiles_with_the_longer_tcp_info_of_glibc_2_43(tmp_path):
    (tmp_path / "netinet").mkdir()
    header = Path("/usr/include/netinet/tcp.h").read_text()
    assert "tcpi_total_retrans;" in header
    (tmp_path / "netinet/tcp.h").write_text(header.replace("tcpi_total_retrans;", "tcpi_total_retrans; uint64_t later[18];"))
    run("g++", "-std=c++23", "-fsyntax-only", "-isystem", tmp_path, "-I", TREE, TREE / "base/os/tcp_counters.cpp")


def test_the_sources_of_copyleft_libraries_are_collected(bundle, tmp_path):
    """A mock of apt-get records what is requested, and then lacks a version."""
    apt = tmp_path / "apt-get"
    apt.write_text('#!/bin/sh\nfor last; do :; done\ntouch "$last"\n')
    apt.chmod(0o755)
    command = [TREE / "deploy/packaging/sources", bundle / "sbom.cdx.json", tmp_path / "out"]
    env = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    run(*command, env=env)
    requested = dict(file.name.split("=") for file in (tmp_path / "out").iterdir())
    shipped = {one["name"]: one["version"] for one in json.loads((bundle / "sbom.cdx.json").read_text())["components"]}
    assert requested["glibc"] == shipped["libc6"]
    assert {"gnutls28", "libunistring"} <= set(requested) and "linux" not in requested

    apt.write_text("#!/bin/sh\nexit 100\n")
    done = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "cannot download" in done.stderr
