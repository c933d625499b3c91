"""Put and GetBucketNotificationConfiguration, and the record of each kind of change."""

import contextlib
import datetime
import re
import urllib.parse

import pytest

from conftest import ALT, ENDPOINTS, REGION, make_client
from helpers import fails, md5
from targets import Webhook, covey, needs_operator, put_rules, queue_for, rule, target
from test_lifecycle import short_days

pytestmark = needs_operator
EVERYTHING = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectTagging:*", "s3:ObjectAcl:Put", "s3:ObjectRetention:Put",
              "s3:ObjectLegalHold:Put", "s3:LifecycleExpiration:*", "s3:LifecycleTransition"]
TAGS = {"TagSet": [{"Key": "a", "Value": "b"}]}
UNABLE = "Unable to validate the following destination configurations"


@pytest.fixture
def queue(s3, bucket):
    with queue_for(s3, bucket) as made:
        yield made


@pytest.fixture
def hook():
    with contextlib.closing(Webhook()) as made:
        yield made


def shown(s3, bucket):
    answer = s3.get_bucket_notification_configuration(Bucket=bucket)
    del answer["ResponseMetadata"]
    return answer


def name_and_key(record):
    return record["eventName"], urllib.parse.unquote_plus(record["s3"]["object"]["key"])


# ---- rules

def test_rules_come_back_as_they_were_put(s3, other, bucket, queue):
    name = queue.name
    rules = {
        "QueueConfigurations": [rule(queue.arn, name="a <&>", prefix=" in/ü&", suffix=".jpg"),
                                rule(f"arn:minio:sqs:eu-1:{name}:queue", "s3:ObjectAccessed:*", "s3:ObjectCreated:Put", name="b"),
                                rule(f"arn:aws:sqs:{REGION}:123456789012:{name}", name="overlaps")],
        "TopicConfigurations": [{"Id": "t", "TopicArn": f"arn:aws:sns:{REGION}:123456789012:{name}", "Events": ["s3:ObjectRemoved:*"]}],
        "LambdaFunctionConfigurations": [{"Id": "l", "LambdaFunctionArn": f"arn:aws:lambda:{REGION}:123456789012:function:{name}",
                                          "Events": ["s3:LifecycleTransition"]}]}
    s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration=rules)
    assert shown(other, bucket) == rules
    put_rules(other, bucket)
    assert shown(s3, bucket) == {}


def test_ids_are_made_up(s3, bucket, queue):
    put_rules(s3, bucket, rule(queue.arn), rule(queue.arn))
    assert len({one["Id"] for one in shown(s3, bucket)["QueueConfigurations"] if one["Id"]}) == 2


def test_every_name_of_aws_is_taken(s3, bucket, queue):
    names = s3.meta.service_model.shape_for("Event").enum
    put_rules(s3, bucket, rule(queue.arn, *names))
    assert shown(s3, bucket)["QueueConfigurations"][0]["Events"] == names


def filtered(arn, *pairs):
    return rule(arn) | {"Filter": {"Key": {"FilterRules": [{"Name": name, "Value": value} for name, value in pairs]}}}


def test_rules_that_are_refused(s3, bucket, queue):
    arn = queue.arn
    put_rules(s3, bucket, rule(arn, name="stays"))
    for rules, said in [
        ([rule(arn, "s3:ObjectCreated:Sneeze")], "The event is not supported"),
        ([rule(arn, "s3:*")], "The event is not supported"),
        ([rule(arn, name="x"), rule(arn, name="x")], "IDs must be unique"),
        ([rule(arn, name="x" * 256)], "255"),
        ([filtered(arn, ("infix", "a"))], "either prefix or suffix"),
        ([filtered(arn, ("prefix", "a"), ("Prefix", "b"))], "more than one prefix"),
        ([rule(arn, suffix="é" * 513)], "1024 bytes"),
        ([rule("http://example.invalid/hook")], "not well formed"),
        ([rule(f"arn:aws:s3:::{queue.name}")], "not well formed"),
        ([rule(f"arn:covey:sqs::{queue.name}:kafka")], f"The correct ARN is {arn}"),
        ([rule("arn:covey:sqs::nowhere:queue")], "covey event target add nowhere"),
        ([rule(arn)] * 101, "at most 100 notification rules"),
        ([rule(arn, prefix="p" * 1000)] * 40, "fewer rules or shorter filters"),
    ]:
        with fails("InvalidArgument", 400) as refused:
            put_rules(s3, bucket, *rules)
        assert said in str(refused.value)
    with fails("NotImplemented", 501):
        s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={"EventBridgeConfiguration": {}})
    assert shown(s3, bucket) == {"QueueConfigurations": [rule(arn, name="stays")]}


@pytest.mark.parametrize("inside", [
    "<Other/>",
    "<QueueConfiguration><Queue>arn:covey:sqs::a:queue</Queue></QueueConfiguration>",
    "<QueueConfiguration><Topic>arn:covey:sqs::a:queue</Topic><Event>s3:ObjectCreated:*</Event></QueueConfiguration>",
    "<QueueConfiguration><Queue>arn:covey:sqs::a:queue</Queue><Queue>arn:covey:sqs::b:queue</Queue>"
    "<Event>s3:ObjectCreated:*</Event></QueueConfiguration>",
])
def test_malformed_documents(wire, bucket, inside):
    body = f"<NotificationConfiguration>{inside}</NotificationConfiguration>".encode()
    answer = wire.request("PUT", f"/{bucket}", [("notification", "")], body=body)
    assert (answer.status, answer.code) == (400, "MalformedXML")


def test_an_operator_allows_a_target_for_an_owner(s3, alt, bucket):
    with target("--queue", "--owner", "alt") as added:
        with fails("InvalidArgument", 400, ArgumentName1=added["arn"]) as refused:
            put_rules(s3, bucket, rule(added["arn"]))
        command = re.search("covey (event target allow .*)", str(refused.value))[1].split()
        assert command[3:] == [added["name"], "--owner", "main"]
        covey("bucket", "allow", bucket, "--user", "alt", "--owner")
        with fails("InvalidArgument", 400):  # the bucket's owner counts, not the sender
            put_rules(alt, bucket, rule(added["arn"]))
        covey(*command)
        put_rules(s3, bucket, rule(added["arn"]))
        put_rules(s3, bucket)


def test_rules_are_the_owner_s(alt, bucket, queue):
    covey("bucket", "allow", bucket, "--user", "alt", "--read", "--write")
    with fails("AccessDenied", 403):
        put_rules(alt, bucket, rule(queue.arn))
    with fails("AccessDenied", 403):
        shown(alt, bucket)


def test_available_buckets_have_no_events(s3, wire, queue, new_bucket):
    maker = make_client(ENDPOINTS[0])
    maker.meta.events.register("before-sign.s3.CreateBucket", lambda request, **_: request.headers.add_header("x-covey-consistency", "available"))
    name = new_bucket(client=maker)
    with fails("NotImplemented", 501):
        put_rules(s3, name, rule(queue.arn))
    put_rules(s3, name)
    assert shown(s3, name) == {}
    assert wire.request("GET", f"/{name}", [("events", "s3:ObjectCreated:*")]).status == 501


# ---- the test event

def test_a_new_queue_gets_a_test_event(s3, bucket, queue):
    put_rules(s3, bucket, rule(queue.arn), rule(queue.arn, "s3:ObjectRemoved:*"), test=True)
    message = queue.take()
    assert set(message) == {"Service", "Event", "Time", "Bucket", "RequestId", "HostId"}
    assert (message["Service"], message["Event"], message["Bucket"]) == ("Amazon S3", "s3:TestEvent", bucket)
    put_rules(s3, bucket, rule(queue.arn), test=True)
    assert queue.is_empty()


def test_a_target_must_take_the_test_event(s3, bucket, hook):
    with target("--webhook", hook.url, "--all-owners") as added:
        hook.status = 500
        with fails("InvalidArgument", 400) as refused:
            put_rules(s3, bucket, rule(added["arn"]), test=True)
        assert UNABLE in str(refused.value) and "127.0.0.1" not in str(refused.value.response["Error"])
        assert hook.take()["Event"] == "s3:TestEvent"
        assert shown(s3, bucket) == {}
        put_rules(s3, bucket, rule(added["arn"]), test=False)
        assert hook.bodies.empty()
        put_rules(s3, bucket)
        hook.status = 200
        put_rules(s3, bucket, rule(added["arn"]), test=True)
        s3.put_object(Bucket=bucket, Key="k")
        assert hook.take()["Event"] == "s3:TestEvent"
        assert name_and_key(hook.take()["Records"][0]) == ("ObjectCreated:Put", "k")
        put_rules(s3, bucket)


# ---- records

def test_the_record_of_a_put(s3, other, bucket, queue):
    put_rules(s3, bucket, rule(queue.arn, name="mine"))
    request_id = other.put_object(Bucket=bucket, Key="a b/ü+=\"\\.txt", Body=b"12345")["ResponseMetadata"]["RequestId"]
    record = queue.record()
    told = datetime.datetime.strptime(record.pop("eventTime"), "%Y-%m-%dT%H:%M:%S.%f%z")
    assert abs(datetime.datetime.now(datetime.timezone.utc) - told) < datetime.timedelta(minutes=10)
    assert re.fullmatch("[0-9A-F]{64}", record["s3"]["object"].pop("sequencer"))
    assert record == {
        "eventVersion": "2.1", "eventSource": "aws:s3", "awsRegion": REGION, "eventName": "ObjectCreated:Put",
        "userIdentity": {"principalId": "main"}, "requestParameters": {"sourceIPAddress": "127.0.0.1"},
        "responseElements": {"x-amz-request-id": request_id, "x-amz-id-2": request_id},
        "s3": {"s3SchemaVersion": "1.0", "configurationId": "mine",
               "bucket": {"name": bucket, "ownerIdentity": {"principalId": s3.list_buckets()["Owner"]["ID"]}, "arn": f"arn:aws:s3:::{bucket}"},
               "object": {"key": "a+b/%C3%BC%2B%3D%22%5C.txt", "size": 5, "eTag": md5(b"12345")}}}


def test_every_way_to_create_and_delete(s3, wire, bucket, queue):
    put_rules(s3, bucket, rule(queue.arn, *EVERYTHING))
    s3.put_bucket_acl(Bucket=bucket, ACL="public-read-write")
    assert wire.form(f"/{bucket}", [("key", "form")], b"123").status == 204
    record = queue.record()
    assert (*name_and_key(record), record["userIdentity"]["principalId"]) == ("ObjectCreated:Post", "form", "Anonymous")
    make_client(ENDPOINTS[1], ALT).put_object(Bucket=bucket, Key="guest")
    assert queue.record()["userIdentity"]["principalId"] == "alt"
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/form")
    record = queue.record()
    assert (*name_and_key(record), record["s3"]["object"]["size"]) == ("ObjectCreated:Copy", "copy", 3)
    upload = {"Bucket": bucket, "Key": "parts", "UploadId": s3.create_multipart_upload(Bucket=bucket, Key="parts")["UploadId"]}
    part = s3.upload_part(**upload, PartNumber=1, Body=b"1234")
    done = s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
    made = queue.record()
    assert name_and_key(made) == ("ObjectCreated:CompleteMultipartUpload", "parts")
    assert (made["s3"]["object"]["eTag"], made["userIdentity"]["principalId"]) == (done["ETag"].strip('"'), "main")
    s3.delete_object(Bucket=bucket, Key="parts")
    gone = queue.record()
    assert name_and_key(gone) == ("ObjectRemoved:Delete", "parts")
    assert set(gone["s3"]["object"]) == {"key", "sequencer"}
    assert gone["s3"]["object"]["sequencer"] > made["s3"]["object"]["sequencer"]
    s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "copy"}, {"Key": "form"}]})
    both = [queue.record(), queue.record()]
    assert sorted(map(name_and_key, both)) == [("ObjectRemoved:Delete", "copy"), ("ObjectRemoved:Delete", "form")]
    assert {one["userIdentity"]["principalId"] for one in both} == {"main"}
    assert queue.is_empty()


def change_all_of_a_version(s3, bucket, take):
    """Yields the record of each change, and the version that it must name."""
    where = {"Bucket": bucket, "Key": "k"}
    version = s3.put_object(**where, Body=b"x")["VersionId"]
    yield take(), version
    until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
    for change, options in [(s3.put_object_tagging, {"Tagging": TAGS}), (s3.delete_object_tagging, {}),
                            (s3.put_object_acl, {"ACL": "public-read"}),
                            (s3.put_object_retention, {"Retention": {"Mode": "GOVERNANCE", "RetainUntilDate": until}}),
                            (s3.put_object_legal_hold, {"LegalHold": {"Status": "ON"}}),
                            (s3.put_object_legal_hold, {"LegalHold": {"Status": "OFF"}})]:
        change(**where, **options)
        yield take(), version
    marker = s3.delete_object(**where)["VersionId"]
    yield take(), marker
    s3.delete_object(**where, VersionId=version, BypassGovernanceRetention=True)
    yield take(), version


@pytest.mark.parametrize("form,names", [
    ("aws", ["ObjectCreated:Put", "ObjectTagging:Put", "ObjectTagging:Delete", "ObjectAcl:Put", "ObjectRetention:Put", "ObjectLegalHold:Put",
             "ObjectLegalHold:Put", "ObjectRemoved:DeleteMarkerCreated", "ObjectRemoved:Delete"]),
    ("minio", ["s3:ObjectCreated:Put", "s3:ObjectCreated:PutTagging", "s3:ObjectCreated:DeleteTagging", "s3:ObjectAcl:Put",
               "s3:ObjectCreated:PutRetention", "s3:ObjectCreated:PutLegalHold", "s3:ObjectCreated:PutLegalHold",
               "s3:ObjectRemoved:DeleteMarkerCreated", "s3:ObjectRemoved:Delete"])])
def test_every_change_of_a_version(s3, new_bucket, form, names):
    bucket = new_bucket(ObjectLockEnabledForBucket=True)
    with queue_for(s3, bucket, "--format", form) as queue:
        put_rules(s3, bucket, rule(queue.arn, *EVERYTHING))
        told = list(change_all_of_a_version(s3, bucket, queue.record))
    assert [record["eventName"] for record, _ in told] == names
    assert [record["s3"]["object"]["versionId"] for record, _ in told] == [version for _, version in told]
    assert {record["userIdentity"]["principalId"] for record, _ in told} == {"main"}


@short_days
def test_what_lifecycle_rules_do(s3, bucket, queue):
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
    put_rules(s3, bucket, rule(queue.arn, "s3:LifecycleExpiration:*", "s3:LifecycleTransition", "s3:ObjectRemoved:*"))
    s3.put_object(Bucket=bucket, Key="old")
    s3.put_object(Bucket=bucket, Key="cold", Body=b"x" * 200_000)
    s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [
        {"Status": "Enabled", "Filter": {"Prefix": "old"}, "Expiration": {"Days": 1}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1}},
        {"Status": "Enabled", "Filter": {"Prefix": "cold"}, "Transitions": [{"Days": 1, "StorageClass": "GLACIER_IR"}]}]})
    records = {}
    while len(records) < 3:
        record = queue.record()
        records[name_and_key(record)] = record
    assert set(records) == {("LifecycleExpiration:DeleteMarkerCreated", "old"), ("LifecycleExpiration:Delete", "old"), ("LifecycleTransition", "cold")}
    assert {(one["eventVersion"], one["userIdentity"]["principalId"]) for one in records.values()} == {("2.3", "s3.amazonaws.com")}
    assert records["LifecycleTransition", "cold"]["lifecycleEventData"] == {"transitionEventData": {"destinationStorageClass": "GLACIER_IR"}}


def test_minio_s_format(s3, bucket):
    with queue_for(s3, bucket, "--format", "minio") as queue:
        put_rules(s3, bucket, rule(queue.arn), test=True)  # MinIO has no test event
        make_client(ENDPOINTS[1], user_agent="camera " + "x" * 300).put_object(
            Bucket=bucket, Key="in/a b", Body=b"12", ContentType="image/png", Metadata={"camera-id": 'a"b'})
        message = queue.take()
    assert (message["EventName"], message["Key"]) == ("s3:ObjectCreated:Put", f"{bucket}/in/a b")
    record, = message["Records"]
    assert (record["eventVersion"], record["eventSource"]) == ("2.0", "minio:s3")
    assert record["source"] == {"host": "127.0.0.1", "port": "", "userAgent": "camera " + "x" * 193}
    del record["s3"]["object"]["sequencer"]
    assert record["s3"]["object"] == {"key": "in%2Fa+b", "size": 2, "eTag": md5(b"12"), "contentType": "image/png",
                                      "userMetadata": {"content-type": "image/png", "X-Amz-Meta-Camera-Id": 'a"b'}}


def test_filters_and_names_choose(s3, bucket, queue):
    put_rules(s3, bucket, rule(queue.arn, name="photos", prefix="in/", suffix=".jpg"), rule(queue.arn, name="all jpg", suffix=".jpg"),
              rule(queue.arn, "s3:ObjectRemoved:Delete", name="gone", prefix="tmp/"))
    for key in ("in/a.png", "tmp/x", "in/a.jpg"):
        s3.put_object(Bucket=bucket, Key=key)
    told = [queue.record()]
    s3.put_object_tagging(Bucket=bucket, Key="in/a.jpg", Tagging=TAGS)  # creates nothing
    s3.put_object(Bucket=bucket, Key="out/b.jpg")
    s3.delete_object(Bucket=bucket, Key="in/a.png")
    s3.delete_object(Bucket=bucket, Key="tmp/x")
    told += [queue.record(), queue.record()]
    assert {one["s3"]["object"]["key"]: one["s3"]["configurationId"] for one in told} == {"in/a.jpg": "photos", "out/b.jpg": "all jpg", "tmp/x": "gone"}
    assert queue.is_empty()
