"""What programs hold on to, as a binary itself tells it: commands and their options, settings and the values they take,
metrics, members of --json. This lists it for a release that test_releases.py compares with:

    COVEY=PATH python3 tests/cluster/interface.py >tests/cluster/releases/NAME.txt
"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading

import pythonpath  # noqa: F401
from hook import Hook
from local import served, wait_until
from process import BINARY, OwnNode, certificate, covey

SECTION = re.compile(r"(?P<name>\w[\w ,]*):$")
ENTRY = re.compile(r"  (?P<names>[^\s]+)(?: |$)")
SAMPLE = re.compile(r"(?P<name>\w+)(?:\{(?P<labels>.*)\})? \S+$")
LABEL = re.compile(r'(\w+)="(?:[^"\\]|\\.)*"')
# What a problem is about differs from one to the next.
LABELS_VARY = ("covey_problem",)

# Values that are right for each setting, the least ones among them. A release's list has those that it took.
VALUES = {
    "name": ['"pi-1.home_A"'],
    "zone": ['"attic"'],
    "role": ['"gateway"', '"data"', '"arbiter"'],
    "capacity": ['"100MB"', "100000000", '"200GB"', '"1TB"', '"1.5TiB"', '"900TB"'],
    "meta_dir": ['"meta"', '"/var/lib/covey/meta"'],
    "data_dirs": ['["data"]', '["/mnt/a", "/mnt/b"]', '["data", { path = "/mnt/usb", tier = "slow" }]'],
    "cache_dir": ['"/mnt/nvme/covey-cache"'],
    "cache_size": ['"200GB"'],
    "journal": ['"data"', '"meta"'],
    "secret_file": ['"secret"'],
    "secret_file_key": ['"credential:covey"', '"fd:3"'],
    "seeds": ["[]", '["192.0.2.7:3901", "[2001:db8::7]:3901", "pi2.local:3901"]'],
    "auto_layout": ["true", "false"],
    "broadcast": ["true", "false"],
    "tls_for_blocks": ["true", "false"],
    "advertise": ['"192.0.2.7"', '"2001:db8::7"'],
    "s3_listen": ['"0.0.0.0:3900"', '"[::]:3900"'],
    "gossip_listen": ['"0.0.0.0:3901"', '"[::]:3901"'],
    "rpc_listen": ['"0.0.0.0:3902"', '"[::]:3902"'],
    "admin_listen": ['"127.0.0.1:3903"', '"[::1]:3903"'],
    "console_listen": ['"0.0.0.0:3903"', '"[::]:3903"', '"off"'],
    "region": ['"us-east-1"', '"garage"'],
    "any_region": ["true", "false"],
    "ignore_acls": ["true", "false"],
    "any_role": ["true", "false"],
    "cors_origins": ["[]", '["*"]', '["https://*.example.net"]'],
    "s3_domain": ['"s3.example.net"'],
    "new_buckets": ['"open"', '"closed"'],
    "encrypt_folders": ["true", "false"],
    "encryption": ['"auto"', '"aes-256-gcm"', '"xchacha20-poly1305"', '"off"'],
    "tls_certificate": ['"tls.crt"'],
    "tls_key": ['"tls.key"'],
    "kms_url": ['"https://vault.example.net:8200/v1/transit"'],
    "kms_token_file": ['"token"'],
    "kms_certificate": ['"kms.crt"'],
    "kms_key": ['"kms.key"'],
    "kms_ca": ['"ca.crt"'],
    "kms_cache": ['"1s"', '"5m"', '"24h"'],
    "upload_expiry": ['"1h"', '"7d"'],
    "event_backlog": ['"1MiB"', '"1GiB"'],
    "memory_cap": ['"64MiB"', "67108864", '"256MiB"'],
    "gateway_loops": ["0", "4", "64"],
    "disk_warning": ["10", "90", "100"],
    "reclaim_delay": ['"1s"', '"10m"'],
    "lifecycle_day": ['"1s"', '"24h"'],
    "scrub_interval": ['"1h"', '"7d"'],
    "scrub_hours": ['"01:00-06:00"', '"22:00-06:00"', '"all"'],
    "repair_bandwidth": ['"256kbit"', '"5Mbit"', '"2MB"', '"unlimited"'],
    "repair_bandwidth_hours": ['"08:00-22:00"', '"22:00-06:00"', '"all"'],
    "metadata_check_interval": ['"10s"', '"1h"'],
    "snapshot_interval": ['"1m"', '"24h"'],
    "log_level": ['"debug"', '"info"', '"warn"', '"error"', '"off"'],
    "access_log": ['"off"', '"errors"', '"writes"', '"all"'],
    "access_log_file": ['"stderr"', '"/var/log/covey/access.log"'],
    "access_log_size": ['"1MiB"', '"64MiB"'],
    "access_log_old_files": ["0", "4", "1000"],
    "audit_log": ["true", "false"],
    "bucket_log_interval": ['"1s"', '"5m"'],
    "gossip_profile": ['"lan"', '"wan"', '"edge"'],
}
# Settings that are not taken without these.
TOGETHER = {
    "cache_dir": ["cache_size", "role"], "cache_size": ["cache_dir", "role"],
    "tls_certificate": ["tls_key"], "tls_key": ["tls_certificate"],
    "kms_url": ["kms_token_file"], "kms_token_file": ["kms_url"], "kms_ca": ["kms_url", "kms_token_file"],
    "kms_certificate": ["kms_key", "kms_url", "kms_token_file"], "kms_key": ["kms_certificate", "kms_url", "kms_token_file"],
}


def commands(path=()):
    """Every command below PATH with its options, from its --help."""
    shown = covey(*path, "--help").stdout
    section, below = "", []
    for line in shown.splitlines():
        if found := SECTION.match(line):
            section = found["name"]
        entry = ENTRY.match(line)
        if not entry:
            continue
        if section.title() == "Options":
            yield from (f"option covey {' '.join((*path, name))}" for name in entry["names"].split(","))
        elif section.title() in ("Positionals", "Arguments"):
            yield f"argument covey {' '.join((*path, entry['names'].lower()))}"
        elif section and not section.startswith("Example"):
            below.append(entry["names"])
    for name in below:
        yield f"command covey {' '.join((*path, name))}"
        yield from commands((*path, name))


def settings_fault(folder, text):
    """What the binary says of these settings; "" when it takes them."""
    config = os.path.join(folder, "tried.toml")
    with open(config, "w") as f:
        f.write(text)
    done = covey("--config", config, "status")
    return done.stderr if done.returncode == 2 else ""


def settings(folder):
    for name, values in VALUES.items():
        others = "".join(f"{other} = {VALUES[other][0]}\n" for other in TOGETHER.get(name, []))
        for value in values:
            if not settings_fault(folder, f"{name} = {value}\n{others}"):
                yield f"setting {name} = {value}"


def check_all_known(folder):
    """A setting that has no values here would be missing in the list."""
    said = settings_fault(folder, "there_is_no_setting_that_is_called_so = 1\n")
    known = re.search(r"valid settings are (.*)", said)[1].split(", ")
    assert set(known) <= set(VALUES), f"VALUES lacks {set(known) - set(VALUES)}"


def metrics(text):
    for line in text.splitlines():
        found = SAMPLE.match(line)
        if not found or line.startswith("#"):
            continue
        labels = "" if found["name"] in LABELS_VARY else ",".join(sorted(LABEL.findall(found["labels"] or "")))
        yield f"metric {found['name']}{{{labels}}}"


def members(value, path=""):
    """The members of a JSON value, each with its type. What is null now may be anything."""
    if isinstance(value, dict):
        yield f"{path or '.'} object"
        for name, one in value.items():
            # This estimate is null until bodies have a pace, and so differs from run to run.
            yield from members(0 if name == "seconds_left" and one is None else one, f"{path}.{name}")
    elif isinstance(value, list):
        yield f"{path or '.'} list"
        for one in value:
            yield from members(one, f"{path}[]")
    elif value is not None:
        yield f"{path or '.'} {'truth' if isinstance(value, bool) else 'text' if isinstance(value, str) else 'number'}"


def told(node, client, key):
    """What each command with --json prints on a box that is alone, by the command's name."""
    client.create_bucket(Bucket="photos")
    client.put_object(Bucket="photos", Key="small", Body=b"x")
    client.put_object(Bucket="photos", Key="large", Body=bytes(100_000))
    client.create_multipart_upload(Bucket="photos", Key="unfinished")
    other = node.new_key("bob")[0]
    limits = ("--bytes", "1G", "--objects", "100")
    steps = [
        ("invite",), ("status",), ("status --jobs",), ("doctor",), ("node list",), ("node check", node.name),
        ("layout show",), ("layout plan",), ("repair status",), ("repair start",), ("repair pause",), ("repair resume",),
        ("meta snapshot",), ("meta snapshot --list",),
        ("key create", "--name", "carol"), ("key list",), ("key show", key),
        ("key import", "--access-key", "CVIMPORTEDIMPORTED22", "--name", "dave", "--secret-key-stdin"),
        ("bucket create", "dogs", "--key", other), ("bucket list",), ("bucket allow", "photos", "--key", other, "--read"),
        ("bucket quota", "photos", *limits), ("bucket show", "photos"), ("bucket conflicts", "photos"),
        ("bucket give", "dogs", "--user", "carol"), ("bucket delete", "dogs"),
        ("user quota", "bob", *limits), ("user allow", "bob", "--create-buckets"), ("user policy put", "bob", "readonly"),
        ("user policy list", "bob"), ("user policy get", "bob", "readonly"), ("user show", "bob"), ("user list",),
        ("access explain", "--user", "bob", "s3:GetObject", "photos/small"), ("user policy delete", "bob", "readonly"),
        ("user end-sessions", "bob"),
        ("kms create", "album"), ("kms rotate", "album"), ("kms disable", "album"), ("kms enable", "album"), ("kms list",),
        ("kms delete", "album", "--yes"),
        ("key delete", other), ("secret status",), ("secret rotate",),
    ]
    for command, *words in steps:
        done = node.covey(*command.split(), *words, "--json", stdin="s" * 40 + "\n")
        try:
            yield command, json.loads(done.stdout)
        except ValueError:
            print(f"no JSON from covey {command}: {done.stderr.strip()}", file=sys.stderr)
    if line := first_line(node, ["trace"], lambda: client.head_object(Bucket="photos", Key="small")):
        yield "trace", json.loads(line)


def first_line(node, words, request):
    """Of a command that follows what happens, while `request` is made again and again; "" where there is no such command."""
    seen = threading.Event()

    def ask():
        while not seen.wait(0.1):
            served(request)

    asks = threading.Thread(target=ask)
    asks.start()
    with subprocess.Popen([BINARY, "--config", node.config, *words, "--json"], stdout=subprocess.PIPE, text=True) as follows:
        line = follows.stdout.readline()
        follows.kill()
    seen.set()
    asks.join()
    return line


def said(node, command, *words):
    """The command, and what it prints with --json."""
    done = node.covey(*command.split(), *words, "--json")
    assert done.stdout, f"covey {command}: {done.stderr}"
    return command, json.loads(done.stdout)


def said_once(node, command, holds):
    """Likewise, as soon as `holds` is true of it: which members there are depends on how far the work is."""
    return wait_until(f"covey {command} shows the work", lambda: holds((answer := said(node, command))[1]) and answer)


def wait_for_metric(node, name):
    wait_until(f"/metrics has {name}", lambda: f"\n{name}{{" in node.get("/metrics")[2])


def told_of_classes(node):
    yield said(node, "class set", "GLACIER_IR", "--coded", "--slow")
    yield said(node, "class default", "photos", "STANDARD_IA")
    for command in ("class pause", "class resume", "class list"):
        yield said(node, command)


def told_of_events(node, client):
    with contextlib.closing(Hook()) as hook:
        hook.refuses = {"refused"}
        yield said(node, "event target add", "jobs", "--queue", "--owner", "alice", "--reader", "alice")
        yield said(node, "event target add", "hook", "--webhook", hook.url)
        yield said(node, "event target allow", "hook", "--owner", "alice")
        yield said(node, "event target test", "hook")
        client.create_bucket(Bucket="told")
        client.put_bucket_notification_configuration(Bucket="told", NotificationConfiguration={"QueueConfigurations": [
            {"QueueArn": "arn:covey:sqs::hook:webhook", "Events": ["s3:ObjectCreated:*"]}]})
        client.put_object(Bucket="told", Key="refused", Body=b"x")
        yield said_once(node, "event list", lambda targets: any(one["aside"] for one in targets))
        wait_for_metric(node, "covey_events_waiting")
        yield said(node, "event target list")
        yield said(node, "event retry", "hook")
        yield said(node, "event forget", "hook", "--yes")
        yield said(node, "event target remove", "hook", "--yes")
    yield "watch", json.loads(first_line(node, ["watch", "told"], lambda: client.put_object(Bucket="told", Key="watched", Body=b"x")))


def way_to(other, access_key, secret_key):
    """The words with which a link or an import reaches the node `other`."""
    secret = pathlib.Path(other.dir, "secret-of-key")
    secret.touch(0o600)
    secret.write_text(secret_key)
    return f"http://127.0.0.1:{other.port('s3')}", "--key", access_key, "--secret-file", secret


def told_of_links(node, other):
    command, key = said(other, "link accept", "edge", "--bucket", "photos", "--yes")
    yield command, key
    yield said(node, "link add", "core", *way_to(other, key["access_key"], key["secret_key"]), "--bucket", "photos", "--yes")
    yield said(node, "link set", "core", "--bandwidth", "20Mbit", "--owner", "alice")
    yield said_once(node, "link status", lambda links: [(one["waiting"], one["walking"]) for one in links[0]["buckets"]] == [(0, 0)])
    wait_for_metric(node, "covey_link_waiting")
    for command in ("link check", "link pause", "link resume", "link retry", "link resync"):
        yield said(node, command, "core")
    yield said(node, "link forget", "core", "--yes")
    yield said(node, "link remove", "core", "--yes")


def told_of_imports(node, other, key):
    def has_bodies(now):
        return now["counted"] and now["far_versions"] == 0

    client = other.client(key)
    client.create_bucket(Bucket="moved")
    client.put_object(Bucket="moved", Key="large", Body=bytes(100_000))
    begin = (*way_to(other, *key), "--bucket", "moved", "--owner", "alice", "--fast")
    yield "import s3 --dry-run", said(node, "import s3", *begin, "--dry-run")[1]
    for last_steps in (["import back", "import cancel"], ["import finish"]):
        yield said(node, "import s3", *begin, "--yes")
        yield said_once(node, "import status", lambda now: now["phase"] == "following" and has_bodies(now))
        yield said(node, "import pause")
        yield said(node, "import set", "--bandwidth", "20Mbit")
        yield said(node, "import resume")
        yield said(node, "import switch", "--yes")
        yield said_once(node, "import status", lambda now: now["phase"] == "open" and has_bodies(now))
        yield "status", {"import": said(node, "status")[1]["import"]}
        yield said(node, "import check")
        for command in last_steps:
            yield said(node, command, "--yes")
        yield said_once(node, "import status", lambda now: now["phase"] == "none")
    files = pathlib.Path(other.dir, "files")
    files.mkdir()
    (files / "notes.txt").write_text("notes")
    yield said(node, "import folder", files, "--bucket", "scans", "--owner", "alice")


def told_since_level_8(node, client, folder):
    """A second node is the other side of the link, and the old store of the import."""
    yield from told_of_classes(node)
    yield from told_of_events(node, client)
    with OwnNode(os.path.join(folder, "other"), name="other") as other:
        key = other.start().new_key("olga")
        yield from told_of_links(node, other)
        yield from told_of_imports(node, other, key)


def interface(folder):
    """All of it, one line each."""
    lines = {*commands(), *settings(folder)}
    cert, key = certificate(folder, "covey")
    with OwnNode(os.path.join(folder, "node"), tls_certificate=f'"{cert}"', tls_key=f'"{key}"') as node:
        node.start()
        key = node.new_key("alice")
        client = node.client(key, scheme="https", verify=str(cert))
        for command, value in told(node, client, key[0]):
            lines |= {f"json {command} {member}" for member in members(value)}
        if "command covey import" in lines:
            for command, value in told_since_level_8(node, client, folder):
                lines |= {f"json {command} {member}" for member in members(value)}
                lines |= set(metrics(node.get("/metrics")[2]))  # those of a link or an import end with it
        lines |= set(metrics(node.get("/metrics")[2]))
    return sorted(lines)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="covey-interface-") as made:
        check_all_known(made)
        print("\n".join(interface(made)))
