"""A cluster and an old store of its own for each test, since a cluster has one import at a time."""
import pytest

pytest.register_assert_rewrite("applications", "holdings", "importer", "moving")
from importer import Importer  # noqa: E402
from line import Line  # noqa: E402
from old_stores import InPlaceOfMinio, Minio  # noqa: E402


def running(nodes):
    made = Importer("import", nodes=nodes)
    try:
        yield made.up()
    finally:
        made.down()


@pytest.fixture
def cluster():
    yield from running(3)


@pytest.fixture
def single():
    """A cluster of one node, which starts sooner."""
    yield from running(1)


def filled(kind):
    with kind() as made:
        for bucket in ("photos", "other"):
            made.s3.create_bucket(Bucket=bucket)
            made.s3.put_object(Bucket=bucket, Key="k", Body=b"x" * 1000)
        yield made


@pytest.fixture(params=[InPlaceOfMinio, pytest.param(Minio, marks=pytest.mark.long)], ids=["covey", "minio"])
def store(request):
    yield from filled(request.param)


@pytest.fixture
def ours():
    yield from filled(InPlaceOfMinio)


@pytest.fixture
def minio():
    with Minio() as store:
        yield store


@pytest.fixture
def line(minio):
    """A way to `minio` that counts its bytes and can be cut."""
    made = Line(minio.s3_ports)
    yield made
    made.close()
