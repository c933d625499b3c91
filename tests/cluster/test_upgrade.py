"""Nodes of an earlier release are replaced by this tree's under load, one after the other; one goes back in between."""
import pytest

from load import Load
from local import LocalCluster, running
from release import RELEASES, built, name_of, named

pytestmark = pytest.mark.long  # the program of the old release has to be built

WITHOUT_LINKS = named("e842b0b")  # and without imports: its level is lower than this tree's


@pytest.fixture(scope="module", params=[RELEASES[0], named("a058018"), named("0a131fa"), WITHOUT_LINKS], ids=name_of)
def release(request):
    return request.param


@pytest.fixture(scope="module")
def old(release):
    return built(release["commit"])


@pytest.fixture
def mixed(request, old):
    yield from running(request, LocalCluster("upgrade"), covey=old)


def check_links_and_imports_refused(mixed, tmp_path):
    early = mixed.covey(1, "link", "accept", "edge", "--bucket", "upgraded", "--yes")
    assert early.returncode == 1
    assert "does not support links; upgrade them" in early.stderr
    secret = tmp_path / "secret"
    secret.write_text(mixed.env["AWS_SECRET_ACCESS_KEY"])
    secret.chmod(0o600)
    early = mixed.covey(1, "import", "s3", mixed.endpoint(3), "--key", mixed.env["AWS_ACCESS_KEY_ID"], "--secret-file", str(secret), "--yes")
    assert early.returncode == 1
    assert "does not support imports; upgrade them" in early.stderr


def test_an_upgrade_under_load(mixed, release, old, tmp_path):
    client = mixed.client(1)
    client.create_bucket(Bucket="upgraded")
    client.put_object(Bucket="upgraded", Key="before", Body=b"x" * 3_000_000)
    level = mixed.status(1)["layout"]["level"]
    assert level == release["level"]
    with Load(mixed, "upgraded") as load:
        def restart(k, covey=None):
            mixed.kill(k)
            mixed.start(k, covey=covey)
            mixed.wait_healthy()
            for each in mixed.nodes:
                load.wait_for(10, each)

        restart(1)
        restart(2)
        assert mixed.status(1)["layout"]["level"] == level
        if release is WITHOUT_LINKS:
            check_links_and_imports_refused(mixed, tmp_path)
        restart(2, covey=old)
        for k in (2, 3):
            restart(k)
    load.check()
    assert mixed.client(3).get_object(Bucket="upgraded", Key="before")["Body"].read() == b"x" * 3_000_000
