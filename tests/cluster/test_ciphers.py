"""Processors without AES instructions: the ciphers of TLS, read on the wire, and the cipher at rest."""
import contextlib
import json
import os
import re
import socket
import ssl

import pytest

from local import served, wait_until
from process import OwnNode, certificate, set_lines
from tap import Tap, tapped

# OpenSSL then does AES in software, and so does a node.
WITHOUT_AES = ["env", "OPENSSL_ia32cap=~0x200000200000000:~0x0", "OPENSSL_armcap=0x1"]
AES, CHACHA = "aes-256-gcm", "xchacha20-poly1305"

with open("/proc/cpuinfo") as cpuinfo:
    pytestmark = pytest.mark.skipif("aes" not in cpuinfo.read().split(), reason="this processor has no AES instructions to hide")


def made(stack, folder, name, has_aes, inviter=None, options=(), **settings):
    how = ("join", json.loads(inviter.covey("invite", "--json").stdout)["token"], *options) if inviter else ("init",)
    node = stack.enter_context(OwnNode(folder / name, made=how, name=name, zone=f'"{name}"', broadcast="false", **settings))
    node.wrapper = [] if has_aes else WITHOUT_AES
    return node


@pytest.fixture
def stack():
    with contextlib.ExitStack() as one:
        yield one


def write_and_read(writer, reader, key):
    body = os.urandom(300_000)
    served(writer.client(key).create_bucket, Bucket="pets")
    served(writer.client(key).put_object, Bucket="pets", Key="cat", Body=body)
    assert served(reader.client(key).get_object, Bucket="pets", Key="cat")["Body"].read() == body


@pytest.mark.parametrize("first_has, second_has, cipher", [(True, True, "aes"), (True, False, "chacha"), (False, False, "chacha")])
def test_between_nodes(stack, tmp_path, first_has, second_has, cipher):
    """Each of the two dials the other."""
    first = made(stack, tmp_path, "first", first_has)
    taps = [tapped(stack, first)]
    key = first.start().new_key("me")
    second = made(stack, tmp_path, "second", second_has, first)
    taps.append(tapped(stack, second))
    write_and_read(first, second.start(), key)
    wait_until("both have dialled", lambda: all(tap.ciphers for tap in taps))
    assert [set(tap.ciphers) for tap in taps] == [{cipher}, {cipher}]


def cipher_for(port, version, chacha_first=False):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode, context.maximum_version = False, ssl.CERT_NONE, version
    context.set_ciphers("ECDHE+CHACHA20:ECDHE+AESGCM" if chacha_first else "ECDHE+AESGCM:ECDHE+CHACHA20")  # of TLS 1.2
    with socket.create_connection(("127.0.0.1", port)) as plain, context.wrap_socket(plain) as tls:
        return re.search("AES|CHACHA", tls.cipher()[0])[0]


@pytest.mark.parametrize("has_aes", [True, False])
def test_s3_the_console_and_outgoing_clients(stack, tmp_path, has_aes):
    cert, key = certificate(tmp_path, "s3")
    node = made(stack, tmp_path, "box", has_aes, tls_certificate=f'"{cert}"', tls_key=f'"{key}"')
    console = node.port("admin") + 1
    set_lines(node.config, console_listen=f'"127.0.0.1:{console}"')
    node.start()
    for port in (node.port("s3"), console):
        for version in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2):
            assert cipher_for(port, version) == ("AES" if has_aes else "CHACHA")
        assert cipher_for(port, ssl.TLSVersion.TLSv1_2, chacha_first=True) == "CHACHA"

    with Tap(node.port("s3")) as tap:
        node.covey("doctor", "--endpoint", f"https://127.0.0.2:{tap.port}", wrapper=WITHOUT_AES)
    assert set(tap.ciphers) == {"chacha"}


def cipher_of(node):
    return re.findall(r'^covey_cipher_info\{cipher="(.*)"\} 1$', node.get("/metrics")[2], re.MULTILINE)


def doctor_says(node):
    findings = json.loads(node.covey("doctor", "--json").stdout)["findings"]
    return {one["node"]: one["what"] for one in findings if one["check"] == "cipher"}


def test_the_cipher_at_rest_follows_the_weakest_node(stack, tmp_path):
    nuc = made(stack, tmp_path, "nuc", True).start()
    key = nuc.new_key("me")
    served(nuc.client(key).create_bucket, Bucket="pets")
    bodies = {}

    def write_with(cipher, step):
        wait_until(f"{step}: new objects get {cipher}", lambda: cipher_of(nuc) == [cipher])
        for size in (100, 300_000):
            name = f"{step} {size}"
            bodies[name] = os.urandom(size)
            served(nuc.client(key).put_object, Bucket="pets", Key=name, Body=bodies[name])

    def read_all(node):
        for name, body in bodies.items():
            assert served(node.client(key).get_object, Bucket="pets", Key=name)["Body"].read() == body

    write_with(AES, "alone")
    pi = made(stack, tmp_path, "pi", False, nuc, ["--gateway"]).start()
    write_with(CHACHA, "with the pi")
    read_all(pi)
    assert doctor_says(nuc) == {"nuc": f"new objects use {CHACHA}, because pi does not support AES instructions",
                                "pi": f"new objects use {CHACHA}, because this node does not support AES instructions"}

    pi.stop(), nuc.stop()
    set_lines(nuc.config, encryption=f'"{AES}"')
    nuc.start()
    write_with(AES, "set")
    nuc.stop()
    set_lines(nuc.config, encryption='"auto"')
    assert cipher_of(nuc.start()) == [CHACHA]  # although the pi is off

    pi.wrapper = []
    pi.start()
    write_with(AES, "the pi has moved to another box")
    pi.stop()
    pi.wrapper = WITHOUT_AES
    pi.start()
    write_with(CHACHA, "and back")
    read_all(pi)

    pi.stop()
    wait_until("the pi is removed", lambda: nuc.covey("node", "remove", "pi", "--yes").returncode == 0)
    write_with(AES, "without the pi")
    read_all(nuc)
