"""Synthetic logs, JSON lines and CSV files. The same seed gives the same bytes."""
import datetime
import json
import random

START = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC)
PATHS = ("/api/items", "/api/users", "/static/app.js", "/search", "/login", "/api/orders")
AGENTS = ("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "curl/8.14.1", "python-requests/2.32.4")
CITIES = ("Lisbon", "Oslo", "Nairobi", "Osaka", "Quito", "Tallinn", "Toronto", "Perth")


def log_line(rng, time):
    return (f'10.{rng.randrange(4)}.{rng.randrange(16)}.{rng.randrange(256)} - - [{time:%d/%b/%Y:%H:%M:%S %z}] '
            f'"GET {rng.choice(PATHS)}/{rng.randrange(5000)} HTTP/1.1" {rng.choice((200, 200, 200, 304, 404))} '
            f'{rng.randrange(20_000)} "-" "{rng.choice(AGENTS)}"')


def json_line(rng, time):
    return json.dumps({"time": time.isoformat(timespec="milliseconds"), "level": rng.choice(("info", "info", "warning")),
                       "service": "checkout", "region": rng.choice(CITIES), "path": rng.choice(PATHS), "user_id": rng.randrange(100_000),
                       "request_id": f"{rng.getrandbits(48):012x}", "duration_ms": round(rng.expovariate(0.02), 1)})


def csv_line(rng, time):
    return f"{time:%Y-%m-%d %H:%M:%S},sensor-{rng.randrange(200):03},{rng.choice(CITIES)},{rng.gauss(18, 6):.2f},{rng.randrange(100)},ok"


KINDS = {"logs": log_line, "JSON lines": json_line, "CSV": csv_line}


def text_file(kind, size, seed=0):
    rng, time, data = random.Random(seed), START, bytearray()
    while len(data) < size:
        time += datetime.timedelta(milliseconds=rng.randrange(200))
        data += KINDS[kind](rng, time).encode() + b"\n"
    return bytes(data[:size])
