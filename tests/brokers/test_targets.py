"""Each kind of target against its real server: what arrives, and what the operator is told when nothing can."""
import contextlib
import json
import os
import pathlib
import resource
import socket
import threading
import time

import confluent_kafka
import pytest
from brokers import Kafka, Mosquitto, Nats, PlainNats, Rabbit, Redis
from local import LocalCluster, running, wait_until
from receiver import Receiver, signed_by
from site_of_servers import PASSWORD, Site
from targets import add_target, complaint, make_bucket, records, report_of, wait_for_keys

KINDS = ["webhook", "kafka", "mqtt", "nats", "amqp", "redis"]


@pytest.fixture(scope="module")
def servers():
    with Site() as site:
        yield site.start([Receiver, Kafka, Mosquitto, Nats, PlainNats, Rabbit, Redis])


@pytest.fixture(scope="module")
def cluster(request, servers):
    yield from running(request, LocalCluster("targets", nodes=1))


@pytest.fixture
def name(request, cluster):
    """Of the test's target, topic and bucket."""
    made = f"t{time.monotonic_ns()}"
    yield made
    with contextlib.suppress(cluster.client(1).exceptions.NoSuchBucket):
        cluster.client(1).put_bucket_notification_configuration(Bucket=made, NotificationConfiguration={})
    cluster.covey(1, "event", "target", "remove", made)


def put(s3, bucket, keys):
    for key in keys:
        s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
    return keys


def numbered(prefix, count):
    return [f"{prefix}-{n}" for n in range(count)]


@pytest.mark.parametrize("kind", KINDS)
def test_events_arrive_over_tls_and_outlast_the_death_of_the_server(cluster, servers, name, kind):
    server = servers[kind]
    server.prepare(name)
    s3 = make_bucket(cluster, name, [add_target(cluster, server, name, "--timeout", "3s")])
    keys = put(s3, name, numbered("before", 20))
    wait_for_keys(server, name, keys[:1])
    server.kill()
    try:
        keys += put(s3, name, numbered("meanwhile", 20))
        wait_until("the list says why events wait", lambda: report_of(cluster, name).get("error"))
    finally:
        server.start()
    for record in wait_for_keys(server, name, keys + put(s3, name, ["after"])):
        told = record["s3"]
        assert (record["eventName"], told["bucket"]["name"], told["object"]["size"]) == ("ObjectCreated:Put", name, len(told["object"]["key"]))


@pytest.mark.parametrize("kind", ["webhook", "kafka", "mqtt", "plain-nats", "amqp", "redis"])
def test_without_tls_and_by_the_name_of_the_host(cluster, servers, name, kind):
    servers[kind].prepare(name)
    add_target(cluster, servers[kind], name, tls=False, host="localhost")
    assert complaint(cluster, name) == ""
    assert [json.loads(body)["Event"] for body in servers[kind].read(name)] == ["s3:TestEvent"]


@pytest.mark.parametrize("kind", KINDS)
def test_a_wrong_password_is_named_and_not_shown(cluster, servers, name, kind):
    servers[kind].prepare(name)
    add_target(cluster, servers[kind], name, password="not-the-right-one")
    said = complaint(cluster, name)
    assert ("ACCESS_REFUSED" if kind == "amqp" else "password") in said
    assert "not-the-right-one" not in said + cluster.log(1)
    assert servers[kind].read(name) == []


@pytest.mark.parametrize("wrong", ["authority", "host"])
@pytest.mark.parametrize("kind", KINDS)
def test_a_certificate_that_does_not_fit_is_refused(cluster, servers, name, kind, wrong):
    server = servers[kind]
    server.prepare(name)
    add_target(cluster, server, name, **({"ca": server.site.other_ca} if wrong == "authority" else {"host": "localhost"}))
    assert "certificate" in complaint(cluster, name)
    assert server.read(name) == []


@pytest.mark.parametrize(("kind", "words"), [("kafka", "Unknown topic"), ("nats", "no JetStream stream"), ("amqp", "no queue matches")])
def test_an_event_that_nothing_would_keep_is_not_confirmed(cluster, servers, name, kind, words):
    add_target(cluster, servers[kind], name, "--timeout", "3s")
    wait_until("the test names what is missing", lambda: words in complaint(cluster, name))
    servers[kind].prepare(name)
    wait_until("the target takes an event", lambda: complaint(cluster, name) == "")


@pytest.mark.parametrize(("kind", "options", "words"), [("mqtt", ["--mqtt5"], "Not authorized"), ("nats", [], "allowed to publish")])
def test_a_topic_that_the_user_may_not_write_to(cluster, servers, kind, options, words):
    add_target(cluster, servers[kind], "forbidden", *options)
    assert words in complaint(cluster, "forbidden")


@pytest.mark.parametrize("kind", ["webhook", "mqtt", "nats", "redis"])
def test_an_idle_connection_that_the_server_closed_is_no_failure(cluster, servers, name, kind):
    server = servers[kind]
    server.prepare(name)
    s3 = make_bucket(cluster, name, [add_target(cluster, server, name)])
    wait_for_keys(server, name, put(s3, name, ["first"]))
    wait_until("nothing is under way", lambda: report_of(cluster, name).get("sent"))
    server.kill()
    server.start()
    wait_for_keys(server, name, put(s3, name, ["second"]))
    assert report_of(cluster, name)["failures"] == 0


def test_a_node_with_over_a_thousand_open_files(cluster, servers, name):
    """A library that waits with select() fails there."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for kind in KINDS:
        servers[kind].prepare(name)
    with contextlib.ExitStack() as clients:
        for _ in range(1100):
            clients.enter_context(socket.create_connection((cluster.host(1), cluster.port(1))))
        wait_until("the node has accepted them", lambda: len(os.listdir(f"/proc/{cluster.pid(1)}/fd")) > 1100)
        for kind in KINDS:
            add_target(cluster, servers[kind], name)
            assert complaint(cluster, name) == ""


def test_mqtt_5(cluster, servers, name):
    servers["mqtt"].prepare(name)
    s3 = make_bucket(cluster, name, [add_target(cluster, servers["mqtt"], name, "--mqtt5")])
    assert len(wait_for_keys(servers["mqtt"], name, put(s3, name, numbered("key", 30)))) >= 30


@pytest.mark.parametrize(("kind", "limit"), [("kafka", {"max.message.bytes": 1400}), ("nats", {"max_msg_size": 1400})])
def test_an_event_that_is_too_large_is_set_aside(cluster, servers, name, kind, limit):
    servers[kind].prepare(name, **limit)
    s3 = make_bucket(cluster, name, [add_target(cluster, servers[kind], name)])
    put(s3, name, ["k" * 1000])
    wait_until("it is refused", lambda: report_of(cluster, name).get("refused") == 1)
    assert len(wait_for_keys(servers[kind], name, put(s3, name, ["small"]))) >= 1
    if kind == "kafka":
        assert servers[kind].keys[name][-1] == f"{name}/small"


def test_scram_with_a_recent_librdkafka(servers, tmp_path, monkeypatch, new_cluster):
    """Debian 12's library cannot do SCRAM with Kafka 4. The Python client brings one that can."""
    libraries = pathlib.Path(confluent_kafka.__file__).parent.with_name("confluent_kafka.libs")
    (tmp_path / "librdkafka.so.1").symlink_to(next(libraries.glob("librdkafka*")))
    monkeypatch.setenv("LD_LIBRARY_PATH", f"{tmp_path}:{libraries}")
    box = new_cluster("scram", nodes=1)
    servers["kafka"].prepare("scram")
    add_target(box.up(), servers["kafka"], "scram", "--sasl", "scram-sha-512")
    assert complaint(box, "scram") == ""


def test_redis_with_a_database_a_password_alone_and_a_length(cluster, servers, name):
    server = servers["redis"]
    done = cluster.covey(1, "event", "target", "add", name, "--redis", f"redis://{server.host}:{server.port}/3", "--topic", name,
                         "--max-length", "5", "--password-stdin", "--all-owners", "--json", stdin=PASSWORD)
    put(make_bucket(cluster, name, [json.loads(done.stdout)]), name, numbered("key", 60))
    wait_until("all are sent", lambda: report_of(cluster, name).get("sent", 0) >= 60)
    entries = server.client(3).xrange(name)
    assert 5 <= len(entries) < 30
    fields = entries[-1][1]
    assert fields[b"key"].decode() == f"{name}/{records([fields[b'event']])[0]['s3']['object']['key']}"


def test_a_webhook_is_signed_and_keeps_its_id_and_its_connection(cluster, servers, name):
    receiver, tries = servers["webhook"], []
    target = add_target(cluster, receiver, name, "--connections", "1", user=None)
    s3 = make_bucket(cluster, name, [target])

    def away_at_first(handler, _):
        tries.append(handler.headers["webhook-id"])
        return 503 if len(tries) == 1 else 200

    receiver.scripts[name] = away_at_first
    wait_for_keys(receiver, name, put(s3, name, ["first"]))
    assert tries[0] == tries[1]
    wait_for_keys(receiver, name, put(s3, name, numbered("key", 10)))
    requests = receiver.requests[name]
    for headers, body, _ in requests:
        assert signed_by(target["signing_key"], headers, body)
        assert abs(int(headers["webhook-timestamp"]) - time.time()) < 600
        assert headers["Authorization"] == f"Bearer {PASSWORD}"
    assert len({headers["webhook-id"] for headers, _, _ in requests}) >= 11
    assert len({sender for _, _, sender in requests}) < len(requests) / 2


def test_one_bad_record_does_not_hold_up_its_batch(cluster, servers, name):
    receiver, opened, sizes = servers["webhook"], threading.Event(), []
    s3 = make_bucket(cluster, name, [add_target(cluster, receiver, name, "--batch", "10", "--connections", "1")])

    def answer(_, body):
        if not opened.is_set():
            return 503
        sizes.append(len(records([body])))
        return 422 if b"poison" in body else 200

    receiver.scripts[name] = answer
    put(s3, name, ["poison"])
    good = put(s3, name, numbered("key", 100))
    opened.set()
    wait_for_keys(receiver, name, good)
    wait_until("the bad one alone is set aside", lambda: report_of(cluster, name).get("refused") == 1)
    assert 1 < max(sizes) <= 10


def answering(*parts, then=b"", pause=0.0):
    """A script that writes these bytes, and `then` until the node hangs up."""
    def script(handler, _):
        handler.close_connection = True
        for part in parts:
            handler.wfile.write(part)
        while then:
            handler.wfile.write(then)
            time.sleep(pause)

    return script


@pytest.mark.parametrize(("script", "words"), [
    pytest.param(lambda *_: 302, "redirect", id="redirect"),
    pytest.param(answering(b"SSH-2.0\r\n"), "not valid HTTP", id="other protocol"),
    pytest.param(answering(), "closed the connection", id="no answer"),
    pytest.param(answering(b"HTTP/1.1 200 OK\r\nA: ", then=b"a", pause=0.1), "no response within", id="dripping"),
    pytest.param(answering(b"HTTP/1.1 200 OK\r\n", then=b"A: b\r\n" * 1000), "too long", id="endless headers"),
    pytest.param(answering(b"HTTP/1.1 200 OK\r\nContent-Length: 999999999999\r\n\r\n", then=b"a" * 1000), "", id="endless body"),
    pytest.param(answering(b"HTTP/1.1 100 Continue\r\n\r\n", b"HTTP/1.1 204 No Content\r\n\r\n"), "", id="two answers"),
    pytest.param(answering(b"HTTP/1.1 202 Accepted\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n"), "", id="chunks"),
    pytest.param(answering(b"HTTP/1.0 200 OK\r\n\r\nok"), "", id="HTTP 1.0"),
])
def test_odd_answers_of_a_webhook(cluster, servers, name, script, words):
    servers["webhook"].scripts[name] = script
    add_target(cluster, servers["webhook"], name, "--timeout", "2s" if "within" in words else "10s")
    said = complaint(cluster, name)
    assert words in said if words else said == ""
    assert "elsewhere" not in servers["webhook"].requests


def test_no_library_has_written_into_the_log(cluster):
    """After all the failures above."""
    log = cluster.log(1)
    assert PASSWORD not in log
    assert [line for line in log.splitlines() if not line.startswith("[20")] == []
