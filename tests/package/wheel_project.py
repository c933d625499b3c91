"""The tests of a project that uses the wheel. test_wheel.py runs them."""
import socket

import boto3
import covey_store
import pytest


@pytest.mark.parametrize("turn", range(2))
def test_each_test_gets_an_empty_store(covey, turn):
    s3 = boto3.client("s3")
    assert [bucket["Name"] for bucket in s3.list_buckets()["Buckets"]] == [covey.bucket]
    assert s3.list_objects_v2(Bucket=covey.bucket)["KeyCount"] == 0
    s3.put_object(Bucket=covey.bucket, Key=str(turn), Body=b"")


def test_a_restart_keeps_the_data_and_the_address(covey):
    s3 = covey.client()
    s3.put_object(Bucket=covey.bucket, Key="kept", Body=b"data")
    covey.stop()
    with pytest.raises(covey_store.StoreError):
        covey.run("bucket", "list")
    covey.start()
    assert s3.get_object(Bucket=covey.bucket, Key="kept")["Body"].read() == b"data"


def test_a_failed_start_reports_the_error_of_the_server(tmp_path):
    with pytest.raises(covey_store.StoreError, match="Not Valid"):
        covey_store.Store(tmp_path, bucket="Not Valid").start()


def test_a_port_that_was_taken_meanwhile_is_replaced(tmp_path, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        ports = iter([taken.getsockname()[1], *(covey_store._free_port() for _ in range(4))])
        monkeypatch.setattr(covey_store, "_free_port", lambda: next(ports))
        with covey_store.Store(tmp_path) as store:
            assert store.bucket in store.run("bucket", "list")
