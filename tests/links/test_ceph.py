"""Plain links to a real Ceph."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from ceph_store import Ceph

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def ceph():
    with Ceph() as store:
        yield store


def test_check_goes_on_behind_awkward_keys(third, ceph):
    """Ceph repeats the key at the end of a page without encoding it, also where XML forbids its characters."""
    here, there = third.bucket(versions=False), ceph.bucket()
    keys = [f" C++/ü %41\x01&{number:04} " for number in range(1010)]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda key: third.s3.put_object(Bucket=here, Key=key, Body=b"x"), keys))
    link = third.add(ceph.url, ceph.key, f"{here}={there}", "--plain")
    third.catch_up(link)
    done = third.check(link)
    assert "1010 compared, nothing differs" in done.stdout, done.stdout + done.stderr

    ceph.s3.delete_object(Bucket=there, Key=keys[1005])
    done = third.check(link)
    assert done.returncode == 1 and "1005 : missing there" in done.stdout and "1 difference" in done.stdout
