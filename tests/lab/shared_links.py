"""Uploads on shared and lossy links beside plain TCP, and requests after a pause."""
import concurrent.futures
import contextlib
import os
import socket
import statistics
import threading
import time

import trials

UPLINK_MBIT = 20
STREAM_S_MAX = 600
PLAIN_S_MAX = 20
SETTLE_S = 3


class TcpStream:
    """One TCP connection that sends as fast as it can while the context lasts."""

    def __init__(self, lab, source, target, congestion="cubic"):
        self.received, self.over = 0, threading.Event()
        with lab.inside(target), socket.create_server((lab.address(target), 0)) as listener:
            with lab.inside(source):
                self.sender = socket.create_connection(listener.getsockname())
            self.receiver = listener.accept()[0]
        if congestion != "cubic":
            self.sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, congestion.encode())
        self.pool = concurrent.futures.ThreadPoolExecutor()

    def __enter__(self):
        self.began = time.monotonic()
        self.ends = [self.pool.submit(self.repeat, self.sender, self.send), self.pool.submit(self.repeat, self.receiver, self.receive)]
        return self

    def __exit__(self, *_):
        self.over.set()
        with self.pool, self.sender, self.receiver:
            for end in self.ends:
                end.result()

    def repeat(self, end, step):
        end.settimeout(0.2)
        while not self.over.is_set() and time.monotonic() < self.began + STREAM_S_MAX:
            with contextlib.suppress(TimeoutError):
                step()

    def send(self):
        self.sender.send(bytes(1 << 16))

    def receive(self):
        self.received += len(self.receiver.recv(1 << 20))


def mbit(size, began):
    return round(size * 8e-6 / (time.monotonic() - began), 1)


def plain_tcp(lab, congestion):
    """Mbit/s of one file from the first site to the second."""
    with TcpStream(lab, 0, 1, congestion) as stream:
        while stream.received < trials.FILE_BYTES and time.monotonic() < stream.began + PLAIN_S_MAX:
            time.sleep(0.05)
        return mbit(stream.received, stream.began)


def upload(lab, others=(), plain=(), size=trials.FILE_BYTES, **link):
    """One PUT at the first site, with one try. `others` are the (source, target) of competing streams.

    `plain` names the congestion controls with which a plain stream is measured first. `link` is for Lab.shape.
    """
    body = os.urandom(size)
    trials.put(lab, 0, "small", b"x" * 4000)
    lab.shape(UPLINK_MBIT, **link)
    lab.lines[lab.outside].up_mbit = lab.lines[lab.outside].down_mbit = 0
    with contextlib.ExitStack() as stack:
        for source, target in others:
            stack.enter_context(TcpStream(lab, source, target))
        seen = {}
        for congestion in plain:
            time.sleep(SETTLE_S)
            seen[f"{congestion}_mbit"] = plain_tcp(lab, congestion)
        time.sleep(SETTLE_S)
        s3 = lab.client()
        gets = trials.Probe(lab, 0, lambda s3, _: s3.get_object(Bucket=lab.bucket, Key="small")["Body"].read())
        puts = trials.Probe(lab, 0, lambda s3, n: s3.put_object(Bucket=lab.bucket, Key=f"small{n}", Body=os.urandom(16_000)), pause_s=1)
        try:
            with lab.inside(0):
                began = time.monotonic()
                s3.put_object(Bucket=lab.bucket, Key="file", Body=body)
            seen["covey_mbit"] = mbit(size, began)
        finally:
            seen |= {"small_gets": gets.end(), "small_puts": puts.end()}
    lab.shape(0)
    return seen | {"whole": all(trials.get(lab, site, "file") == body for site in lab.sites)}


def after_pauses(lab, pauses_s):
    """Round trips of each request after each pause, and their median."""
    s3, large = lab.client(), os.urandom(3_000_000)
    requests = {
        "PUT 4 KiB": lambda: s3.put_object(Bucket=lab.bucket, Key="small", Body=large[:4096]),
        "GET 4 KiB": lambda: s3.get_object(Bucket=lab.bucket, Key="small")["Body"].read(),
        "PUT 16 KiB": lambda: s3.put_object(Bucket=lab.bucket, Key="block", Body=large[:16384]),
        "PUT 3 MB": lambda: s3.put_object(Bucket=lab.bucket, Key="large", Body=large),
    }
    seen = {}
    with lab.inside(0):
        for name, request in requests.items():
            for _ in range(4):
                request()
            round_trips = []
            for pause in pauses_s:
                time.sleep(pause)
                began = time.monotonic()
                request()
                round_trips.append(round((time.monotonic() - began) * 1000 / lab.round_trip_ms, 2))
            seen[name] = {"median": statistics.median(round_trips), "each": round_trips}
    return seen
