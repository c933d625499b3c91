"""The SQS API on the S3 port: boto3 speaks its JSON protocol, raw requests its query protocol."""

import json
import time
import urllib.parse
import xml.etree.ElementTree as ET

import pytest

from accounts import admin, client, document, role, trust, with_session
from conftest import ALT, ENDPOINTS, MAIN, REGION
from helpers import fails, md5, put_all
from targets import WITHIN_S, covey, needs_operator, put_rules, queue_for, rule, user

pytestmark = needs_operator
NO_QUEUE = "AWS.SimpleQueueService.NonExistentQueue"
NAMES = {"": "http://queue.amazonaws.com/doc/2012-11-05/"}


@pytest.fixture
def queue(s3, bucket):
    with queue_for(s3, bucket) as made:
        put_rules(s3, bucket, rule(made.arn))
        yield made


def key_of(body):
    return json.loads(body)["Records"][0]["s3"]["object"]["key"]


def wait_for_counts(queue, waiting, held):
    names, until = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"], time.monotonic() + WITHIN_S
    while (told := queue.sqs.get_queue_attributes(QueueUrl=queue.url, AttributeNames=names)["Attributes"]) != {names[0]: str(waiting), names[1]: str(held)}:
        assert time.monotonic() < until, told
        time.sleep(0.2)


def test_finding_a_queue(s3, bucket, queue):
    sqs = queue.sqs
    assert sqs.get_queue_url(QueueName=queue.name)["QueueUrl"] == queue.url
    assert sqs.list_queues(QueueNamePrefix=queue.name)["QueueUrls"] == [queue.url]
    with queue_for(s3, bucket) as second:
        pages = list(sqs.get_paginator("list_queues").paginate(PaginationConfig={"PageSize": 1}))
        assert {queue.url, second.url} <= {url for page in pages for url in page.get("QueueUrls", [])}
        assert max(len(page.get("QueueUrls", [])) for page in pages) == 1
    attributes = sqs.get_queue_attributes(QueueUrl=queue.url, AttributeNames=["All"])["Attributes"]
    assert (attributes["QueueArn"], attributes["VisibilityTimeout"]) == (f"arn:aws:sqs:{REGION}:000000000000:{queue.name}", "30")
    put_rules(s3, bucket, rule(attributes["QueueArn"]))
    assert "Attributes" not in sqs.get_queue_attributes(QueueUrl=queue.url, AttributeNames=["RedrivePolicy"])


def test_a_message_is_hidden_until_its_time_is_up(s3, bucket, queue):
    s3.put_object(Bucket=bucket, Key="k")
    wait_for_counts(queue, 1, 0)
    first, = queue.receive(MessageSystemAttributeNames=["All"])
    assert first["MD5OfBody"] == md5(first["Body"].encode())
    assert first["Attributes"]["ApproximateReceiveCount"] == "1"
    assert abs(int(first["Attributes"]["SentTimestamp"]) / 1000 - time.time()) < 600
    assert queue.is_empty()
    wait_for_counts(queue, 0, 1)
    elsewhere = client("sqs", MAIN, ENDPOINTS[0])
    elsewhere.change_message_visibility(QueueUrl=queue.url, ReceiptHandle=first["ReceiptHandle"], VisibilityTimeout=0)
    queue.receive(VisibilityTimeout=1)
    last, = queue.receive(AttributeNames=["ApproximateReceiveCount", "ApproximateFirstReceiveTimestamp"])
    assert (last["MessageId"], last["Body"]) == (first["MessageId"], first["Body"])
    assert last["Attributes"] == {"ApproximateReceiveCount": "3",
                                  "ApproximateFirstReceiveTimestamp": first["Attributes"]["ApproximateFirstReceiveTimestamp"]}
    for _ in range(2):
        elsewhere.delete_message(QueueUrl=queue.url, ReceiptHandle=last["ReceiptHandle"])
    with pytest.raises(queue.sqs.exceptions.MessageNotInflight):
        queue.sqs.change_message_visibility(QueueUrl=queue.url, ReceiptHandle=last["ReceiptHandle"], VisibilityTimeout=0)
    wait_for_counts(queue, 0, 0)


def test_a_long_poll_waits(queue):
    began = time.monotonic()
    assert queue.is_empty()
    assert time.monotonic() - began > 1.9


def test_batches(s3, bucket, queue):
    keys = [f"k{number}" for number in range(9)]
    put_all(s3, bucket, keys)

    def entries(**more):
        messages = queue.receive(len(keys))
        assert sorted(key_of(one["Body"]) for one in messages) == keys
        return [{"Id": key_of(one["Body"]), "ReceiptHandle": one["ReceiptHandle"], **more} for one in messages]

    shown = queue.sqs.change_message_visibility_batch(QueueUrl=queue.url, Entries=entries(VisibilityTimeout=0))
    assert (sorted(one["Id"] for one in shown["Successful"]), shown["Failed"]) == (keys, [])
    gone = queue.sqs.delete_message_batch(QueueUrl=queue.url, Entries=[*entries(), {"Id": "bad", "ReceiptHandle": "nonsense"}])
    assert sorted(one["Id"] for one in gone["Successful"]) == keys
    assert [(one["Id"], one["Code"], one["SenderFault"]) for one in gone["Failed"]] == [("bad", "ReceiptHandleIsInvalid", True)]
    wait_for_counts(queue, 0, 0)


def test_errors(queue):
    sqs, at = queue.sqs, {"QueueUrl": queue.url}
    with pytest.raises(sqs.exceptions.QueueDoesNotExist) as missing:
        sqs.get_queue_url(QueueName="nowhere")
    assert missing.value.response["Error"]["Code"] == NO_QUEUE

    def batch(*ids):
        return at | {"Entries": [{"Id": one, "ReceiptHandle": "r"} for one in ids]}

    for call, options, code in [
        (sqs.receive_message, {"QueueUrl": queue.url + "x"}, NO_QUEUE),
        (sqs.receive_message, at | {"MaxNumberOfMessages": 11}, "InvalidParameterValue"),
        (sqs.receive_message, at | {"WaitTimeSeconds": 21}, "InvalidParameterValue"),
        (sqs.receive_message, at | {"VisibilityTimeout": -1}, "InvalidParameterValue"),
        (sqs.delete_message, at | {"ReceiptHandle": "nonsense"}, "ReceiptHandleIsInvalid"),
        (sqs.delete_message, at | {"ReceiptHandle": ""}, "MissingParameter"),
        (sqs.delete_message_batch, batch(), "AWS.SimpleQueueService.EmptyBatchRequest"),
        (sqs.delete_message_batch, batch(*map(str, range(11))), "AWS.SimpleQueueService.TooManyEntriesInBatchRequest"),
        (sqs.delete_message_batch, batch("a", "a"), "AWS.SimpleQueueService.BatchEntryIdsNotDistinct"),
        (sqs.delete_message_batch, batch("a b"), "AWS.SimpleQueueService.InvalidBatchEntryId"),
        (sqs.get_queue_attributes, at | {"AttributeNames": ["Colour"]}, "InvalidAttributeName"),
        (sqs.send_message, at | {"MessageBody": "x"}, "AWS.SimpleQueueService.UnsupportedOperation"),
        (sqs.create_queue, {"QueueName": "new"}, "AWS.SimpleQueueService.UnsupportedOperation"),
    ]:
        with fails(code, 400):
            call(**options)


@pytest.mark.parametrize("body", [b"{", b"[]", b"[" * 60_000, b'{"QueueName": "\xff"}'], ids=["cut", "array", "deep", "not UTF-8"])
def test_malformed_json(wire, body):
    answer = wire.request("POST", "/", headers=[("x-amz-target", "AmazonSQS.GetQueueUrl")], body=body, service="sqs")
    assert (answer.status, json.loads(answer.body)["__type"]) == (400, "com.amazonaws.sqs#InvalidParameterValue")


def test_the_query_protocol(s3, wire, bucket, queue):
    def ask(action, path=f"/000000000000/{queue.name}", status=200, **fields):
        form = urllib.parse.urlencode({"Action": action, "Version": "2012-11-05", **fields}).encode()
        answer = wire.request("POST", path, headers=[("content-type", "application/x-www-form-urlencoded")], body=form, service="sqs")
        assert answer.status == status, answer
        return ET.fromstring(answer.body).find(f"{action}Result" if status == 200 else "Error", NAMES)

    def texts(node, path):
        return [one.text for one in node.findall(path, NAMES)]

    url, = texts(ask("GetQueueUrl", "/", QueueName=queue.name), "QueueUrl")
    assert texts(ask("ListQueues", "/", QueueNamePrefix=queue.name), "QueueUrl") == [url]
    assert texts(ask("GetQueueAttributes", "/", QueueUrl=url, **{"AttributeName.1": "VisibilityTimeout"}), "Attribute/*") == ["VisibilityTimeout", "30"]
    s3.put_object(Bucket=bucket, Key="k")
    wait_for_counts(queue, 1, 0)
    message = ask("ReceiveMessage", WaitTimeSeconds=20, VisibilityTimeout=600, **{"AttributeName.1": "ApproximateReceiveCount"}).find("Message", NAMES)
    body, receipt = message.findtext("Body", None, NAMES), message.findtext("ReceiptHandle", None, NAMES)
    assert (key_of(body), texts(message, "MD5OfBody")) == ("k", [md5(body.encode())])
    assert texts(message, "Attribute/*") == ["ApproximateReceiveCount", "1"]
    ask("ChangeMessageVisibility", ReceiptHandle=receipt, VisibilityTimeout=500)
    entries = {"1.Id": "good", "1.ReceiptHandle": receipt, "2.Id": "bad", "2.ReceiptHandle": "nonsense"}
    done = ask("DeleteMessageBatch", **{f"DeleteMessageBatchRequestEntry.{name}": value for name, value in entries.items()})
    assert texts(done, "DeleteMessageBatchResultEntry/Id") == ["good"]
    assert texts(done, "BatchResultErrorEntry/*")[:3] == ["bad", "true", "ReceiptHandleIsInvalid"]
    assert texts(ask("ReceiveMessage"), "Message") == []
    assert texts(ask("ReceiveMessage", "/000000000000/nowhere", 400), "*")[:2] == ["Sender", NO_QUEUE]
    by_get = wire.request("GET", "/", [("Action", "GetQueueUrl"), ("QueueName", queue.name)], service="sqs")
    assert texts(ET.fromstring(by_get.body), "GetQueueUrlResult/QueueUrl") == [url]


def test_a_bucket_may_have_the_name_of_an_account(s3, new_bucket):
    name = new_bucket(f"{time.time_ns() % 10**12:012}")
    assert s3.create_multipart_upload(Bucket=name, Key="queue")["UploadId"]


# ---- rights

def test_only_readers_read(wire, queue):
    stranger = client("sqs", ALT)
    for sqs in (stranger, admin("sqs")):  # a policy that allows everything makes no reader
        with fails("AccessDenied", 403) as refused:
            sqs.receive_message(QueueUrl=queue.url)
        assert f"covey event target allow {queue.name} --reader" in str(refused.value)
    assert "QueueUrls" not in stranger.list_queues(QueueNamePrefix=queue.name)
    with fails("SignatureDoesNotMatch", 403):
        client("sqs", (MAIN[0], "wrong")).receive_message(QueueUrl=queue.url)
    with fails("InvalidClientTokenId", 403):
        client("sqs", ("CVNOBODY", "wrong")).receive_message(QueueUrl=queue.url)
    unsigned = wire.plain("POST", "/", headers=[("x-amz-target", "AmazonSQS.ReceiveMessage")], body=json.dumps({"QueueUrl": queue.url}).encode())
    assert (unsigned.status, json.loads(unsigned.body)["__type"]) == (403, "com.amazonaws.sqs#MissingAuthenticationToken")
    covey("event", "target", "allow", queue.name, "--reader", "alt")
    assert client("sqs", ALT, ENDPOINTS[-1]).get_queue_url(QueueName=queue.name)["QueueUrl"] == queue.url


def test_policies_still_bind_a_reader(queue):
    arn = f"arn:aws:sqs:{REGION}:000000000000:{queue.name}"
    with user({"Effect": "Deny", "Action": "sqs:DeleteMessage", "Resource": arn}) as (name, keys):
        covey("event", "target", "allow", queue.name, "--reader", name)
        sqs = client("sqs", keys)
        assert "Messages" not in sqs.receive_message(QueueUrl=queue.url)
        with fails("AccessDenied", 403):
            sqs.delete_message_batch(QueueUrl=queue.url, Entries=[{"Id": "a", "ReceiptHandle": "r"}])


def test_a_role_reads_within_the_limits_of_its_session(queue):
    sts = client("sts")
    with role(admin(), trust({"AWS": sts.get_caller_identity()["Arn"]})) as made:
        def session(**limits):
            return with_session(sts.assume_role(RoleArn=made["Arn"], RoleSessionName="worker", **limits)["Credentials"], "sqs")

        with fails("AccessDenied", 403) as refused:  # the user who assumes it is a reader, the role is not
            session().receive_message(QueueUrl=queue.url)
        covey(*str(refused.value).partition(": covey ")[2].split())
        assert "Messages" not in session().receive_message(QueueUrl=queue.url)
        limited = session(Policy=document({"Action": "sqs:GetQueueUrl"}))
        assert limited.get_queue_url(QueueName=queue.name)["QueueUrl"].endswith(queue.name)
        with fails("AccessDenied", 403):
            limited.receive_message(QueueUrl=queue.url)
