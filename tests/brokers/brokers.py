"""Real brokers as processes of the test. Each has a port with TLS and one without, and wants a password on both.

prepare(topic) makes the place where messages are kept, read(topic) returns all that have arrived there, in their order.
"""
import base64
import contextlib
import hashlib
import json
import logging
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import time

import confluent_kafka
import confluent_kafka.admin
import paho.mqtt.client as paho
import pika
import redis
from local import SETTLES_WITHIN_S, TREE
from site_of_servers import PASSWORD, USER

INSTALLED = pathlib.Path(TREE, "build", "brokers")
WITHIN_S = 60  # of one question to a broker that runs
logging.getLogger("pika").setLevel(logging.CRITICAL)  # or it fills pages while RabbitMQ starts


class Broker:
    name, schemes = "", ("", "")
    ends_by = signal.SIGKILL
    not_yet = (OSError,)  # what ask() raises while the broker starts

    def __init__(self, site):
        self.site, self.host = site, site.host
        self.port, self.tls_port = next(site.ports), next(site.ports)
        self.dir = site.dir / self.name
        self.dir.mkdir()
        self.process = None
        self.kept = {}  # topic: what has been read

    def spawn(self, command, **environment):
        with open(self.dir / "log", "ab") as log:
            return subprocess.Popen(command, env={**os.environ, **environment}, cwd=self.dir, stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=log, start_new_session=True)

    def start(self):
        self.process = self.launch()
        end = time.monotonic() + 2 * SETTLES_WITHIN_S
        while self.process.poll() is None and time.monotonic() < end:
            with contextlib.suppress(*self.not_yet):
                return self.ask()
            time.sleep(0.2)
        raise AssertionError(f"{self.name} does not start:\n{(self.dir / 'log').read_text(errors='replace')[-3000:]}")

    def kill(self):
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, self.ends_by)
            self.process.wait()

    def close(self):
        self.kill()

    def options(self, topic, tls, host=None):
        """Of `covey event target add`, without those for the password and the authority."""
        return [f"--{self.schemes[0]}", f"{self.schemes[tls]}://{host or self.host}:{self.tls_port if tls else self.port}", "--topic", topic]

    def read(self, topic):
        kept = self.kept.setdefault(topic, [])
        kept += self.read_more(topic, len(kept))
        return list(kept)


class Redis(Broker):
    name, schemes = "redis", ("redis", "rediss")
    not_yet = (redis.RedisError,)

    def launch(self):
        site = self.site
        return self.spawn([INSTALLED / "usr/bin/redis-server", site.file("redis.conf", f"""
            bind {self.host}
            port {self.port}
            tls-port {self.tls_port}
            tls-cert-file {site.certificate}
            tls-key-file {site.key}
            tls-auth-clients no
            requirepass {PASSWORD}
            user {USER} on >{PASSWORD} ~* +@all
            stream-node-max-entries 10
            appendonly yes
            appendfsync no
            save ""
            """)])

    def client(self, db=0):
        return redis.Redis(self.host, self.port, db, password=PASSWORD, socket_timeout=WITHIN_S)

    def ask(self):
        self.client().dbsize()

    def prepare(self, topic):
        """XADD makes the stream."""

    def read_more(self, topic, have):
        return [fields[b"event"] for _, fields in self.client().xrange(topic)[have:]]


class Mosquitto(Broker):
    name, schemes = "mqtt", ("mqtt", "mqtts")
    ends_by = signal.SIGTERM  # it writes what it has acknowledged only now and then, and as it ends

    def launch(self):
        site, salt = self.site, os.urandom(12)
        hashed = b"$".join(base64.b64encode(part) for part in (salt, hashlib.sha512(PASSWORD.encode() + salt).digest())).decode()
        passwords = site.file("mosquitto.passwords", f"{USER}:$6${hashed}\n")
        rights = site.file("mosquitto.acl", f"user {USER}\ntopic deny forbidden\ntopic readwrite #\n")
        lines = ["user root", f"password_file {passwords}", f"acl_file {rights}", "persistence true", f"persistence_location {self.dir}/",
                 "max_queued_messages 10000000", "set_tcp_nodelay true", f"listener {self.port} {self.host}",
                 f"listener {self.tls_port} {self.host}", f"certfile {site.certificate}", f"keyfile {site.key}"]
        return self.spawn([INSTALLED / "usr/sbin/mosquitto", "-c", site.file("mosquitto.conf", "\n".join(lines) + "\n")])

    def ask(self):
        socket.create_connection((self.host, self.tls_port)).close()

    def prepare(self, topic):
        """The broker keeps messages for a session that has subscribed."""
        self.read(topic)

    def read_more(self, topic, have):
        """Reads up to a message of its own, which comes after all that the broker has kept."""
        got, mark = [], os.urandom(8).hex().encode()
        client = paho.Client(paho.CallbackAPIVersion.VERSION2, f"reader-{topic}", clean_session=False)
        client.username_pw_set(USER, PASSWORD)
        client.on_message = lambda _client, _data, message: got.append(message.payload)
        client.connect(self.host, self.port)
        client.subscribe(topic, qos=1)
        client.publish(topic, mark, qos=1)
        while mark not in got[-1:]:
            assert client.loop(WITHIN_S) == paho.MQTT_ERR_SUCCESS
        # When this is acknowledged, the broker has read the reader's acknowledgements and will not send their messages again.
        last = client.publish("nobody", b"", qos=1)
        while not last.is_published():
            assert client.loop(WITHIN_S) == paho.MQTT_ERR_SUCCESS
        client.disconnect()
        return [body for body in got if body.startswith(b"{")]


class Nats(Broker):
    """It has one port, which wants TLS."""
    name, schemes = "nats", ("nats", "tls")
    secure = True

    def launch(self):
        site = self.site
        self.tls_port = self.port
        tls = f'tls {{ cert_file: "{site.certificate}", key_file: "{site.key}", timeout: {WITHIN_S} }}'
        return self.spawn([INSTALLED / "usr/sbin/nats-server", "-c", site.file(f"{self.name}.conf", f"""
            listen: "{self.host}:{self.port}"
            jetstream {{ store_dir: "{self.dir}" }}
            {tls if self.secure else ""}
            authorization {{
              timeout: {WITHIN_S}
              users: [{{ user: "{USER}", password: "{PASSWORD}", permissions: {{ publish: {{ deny: "forbidden" }} }} }}]
            }}
            """)])

    def connection(self):
        connection = socket.create_connection((self.host, self.port), WITHIN_S)
        with connection.makefile("rb") as greeting:
            greeting.readline()
        if not self.secure:
            return connection
        return ssl.create_default_context(cafile=self.site.ca).wrap_socket(connection, server_hostname=self.host)

    def requests(self, subject, questions):
        with self.connection() as connection, connection.makefile("rb") as lines:
            text = f"CONNECT {json.dumps({'user': USER, 'pass': PASSWORD, 'verbose': False})}\r\nSUB answers 1\r\n"
            for question in map(json.dumps, questions):
                text += f"PUB $JS.API.{subject} answers {len(question)}\r\n{question}\r\n"
            connection.sendall(text.encode())
            answers = []
            while len(answers) < len(questions):
                line = lines.readline()
                if not line:
                    raise ConnectionResetError("nats-server hung up")
                if line.startswith(b"MSG"):
                    answers.append(json.loads(lines.read(int(line.split()[-1]) + 2)))
            assert not [answer for answer in answers if "error" in answer]
            return answers

    def ask(self):
        self.requests("STREAM.NAMES", [{}])

    def prepare(self, topic, **settings):
        self.requests(f"STREAM.CREATE.{topic}", [{"name": topic, "subjects": [topic], "storage": "file", **settings}])

    def read_more(self, topic, have):
        last = self.requests(f"STREAM.INFO.{topic}", [{}])[0]["state"]["last_seq"]
        numbers, messages = range(have + 1, last + 1), []
        for at in range(0, len(numbers), 500):
            messages += [answer["message"] for answer in self.requests(f"STREAM.MSG.GET.{topic}", [{"seq": n} for n in numbers[at:at + 500]])]
        return [base64.b64decode(message["data"]) for message in sorted(messages, key=lambda message: message["seq"])]


class PlainNats(Nats):
    name, secure = "plain-nats", False


class Rabbit(Broker):
    name, schemes = "amqp", ("amqp", "amqps")
    not_yet = (OSError, pika.exceptions.AMQPError)

    def __init__(self, site):
        super().__init__(site)
        self.erlang_port, self.mapper_port = next(site.ports), next(site.ports)
        # Erlang would start this as a daemon that outlives the test.
        self.mapper = self.spawn(["epmd", "-port", str(self.mapper_port), "-address", "127.0.0.1"])

    def launch(self):
        site = self.site
        settings = site.file("rabbitmq.conf", f"""
            listeners.tcp.1 = {self.host}:{self.port}
            listeners.ssl.1 = {self.host}:{self.tls_port}
            ssl_options.certfile = {site.certificate}
            ssl_options.keyfile = {site.key}
            distribution.listener.interface = 127.0.0.1
            default_user = {USER}
            default_pass = {PASSWORD}
            """)
        return self.spawn(
            [INSTALLED / "usr/lib/rabbitmq/bin/rabbitmq-server"], HOME=str(self.dir), ERL_EPMD_PORT=str(self.mapper_port),
            RABBITMQ_ALLOW_INPUT="1", RABBITMQ_NODENAME="covey@localhost", RABBITMQ_DIST_PORT=str(self.erlang_port),
            RABBITMQ_CONFIG_FILE=settings, RABBITMQ_MNESIA_BASE=str(self.dir), RABBITMQ_LOG_BASE=str(self.dir), RABBITMQ_LOGS="-",
            RABBITMQ_ENABLED_PLUGINS_FILE=site.file("rabbitmq.plugins", "[]."),
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-noinput +S 1 +sbwt none +sbwtdcpu none +sbwtdio none")

    def close(self):
        self.kill()
        self.mapper.kill()
        self.mapper.wait()

    def connection(self):
        return pika.BlockingConnection(pika.ConnectionParameters(self.host, self.port, credentials=pika.PlainCredentials(USER, PASSWORD)))

    def ask(self):
        self.connection().close()

    def prepare(self, topic):
        with self.connection() as connection:
            connection.channel().queue_declare(topic, durable=True)

    def read_more(self, topic, have):
        with self.connection() as connection:
            channel, got = connection.channel(), []
            channel.basic_qos(prefetch_count=1000)
            messages = channel.consume(topic, inactivity_timeout=WITHIN_S)
            for _ in range(channel.queue_declare(topic, passive=True).method.message_count):
                delivery, properties, body = next(messages)
                assert properties.delivery_mode == pika.DeliveryMode.Persistent.value
                channel.basic_ack(delivery.delivery_tag)
                got.append(body)
            return got


class Kafka(Broker):
    """One process is broker and controller. The test itself uses a third port, without a password."""
    name, schemes = "kafka", ("kafka", "kafkas")
    not_yet = (OSError, confluent_kafka.KafkaException)
    PARTITIONS = 3

    def __init__(self, site):
        super().__init__(site)
        self.own_port, self.controller_port = next(site.ports), next(site.ports)
        self.client_settings = {"bootstrap.servers": f"127.0.0.1:{self.own_port}", "log_level": 0}
        self.offsets = {}  # (topic, partition): the next to read
        self.keys = {}  # topic: the keys of what has been read

    def launch(self):
        site, module = self.site, "org.apache.kafka.common.security"
        plain = f'{module}.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'
        settings = site.file("kafka.properties", f"""
            process.roles=broker,controller
            node.id=1
            log.dirs={self.dir}/data
            controller.quorum.voters=1@127.0.0.1:{self.controller_port}
            controller.listener.names=CONTROLLER
            inter.broker.listener.name=OWN
            listeners=OPEN://{self.host}:{self.port},TLS://{self.host}:{self.tls_port},OWN://127.0.0.1:{self.own_port},\\
              CONTROLLER://127.0.0.1:{self.controller_port}
            listener.security.protocol.map=OPEN:SASL_PLAINTEXT,TLS:SASL_SSL,OWN:PLAINTEXT,CONTROLLER:PLAINTEXT
            sasl.enabled.mechanisms=PLAIN
            listener.name.open.plain.sasl.jaas.config={plain}
            listener.name.tls.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
            listener.name.tls.plain.sasl.jaas.config={plain}
            listener.name.tls.scram-sha-512.sasl.jaas.config={module}.scram.ScramLoginModule required;
            ssl.keystore.type=PEM
            ssl.keystore.location={site.key_and_certificate}
            auto.create.topics.enable=false
            offsets.topic.replication.factor=1
            log.cleaner.dedupe.buffer.size=2000000
            broker.heartbeat.interval.ms=500
            broker.session.timeout.ms=4000
            """)
        java = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{INSTALLED}/kafka/*"]
        if not (self.dir / "data").exists():
            self.spawn([*java, "kafka.tools.StorageTool", "format", "--config", settings, "--cluster-id", "Y292ZXktdGVzdC1rYWZrYQ",
                        "--add-scram", f"SCRAM-SHA-512=[name={USER},password={PASSWORD}]"]).wait()
        return self.spawn([*java, "kafka.Kafka", settings])

    def ask(self):
        socket.create_connection(("127.0.0.1", self.own_port)).close()
        if not confluent_kafka.admin.AdminClient(self.client_settings).list_topics(timeout=5).brokers:
            raise ConnectionRefusedError("the broker has not joined yet")

    def prepare(self, topic, **settings):
        admin = confluent_kafka.admin.AdminClient(self.client_settings)
        admin.create_topics([confluent_kafka.admin.NewTopic(topic, self.PARTITIONS, config=settings)])[topic].result(WITHIN_S)

    def read_more(self, topic, have):
        consumer = confluent_kafka.Consumer({**self.client_settings, "group.id": "unused", "enable.auto.commit": False,
                                             "enable.partition.eof": True, "fetch.wait.max.ms": 10})
        unread, got = set(range(self.PARTITIONS)), []
        consumer.assign([confluent_kafka.TopicPartition(topic, p, self.offsets.get((topic, p), 0)) for p in unread])
        while unread and (message := consumer.poll(WITHIN_S)) is not None:
            if message.error():
                unread.discard(message.partition())
                continue
            self.offsets[topic, message.partition()] = message.offset() + 1
            self.keys.setdefault(topic, []).append(message.key().decode())
            got.append(message.value())
        consumer.close()
        return got
