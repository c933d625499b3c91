"""Commands that change the same thing at the same time must take effect or fail."""
import json
from concurrent.futures import ThreadPoolExecutor

from sites import new_name


def run_together(site, commands):
    with ThreadPoolExecutor(len(commands)) as pool:
        for done in pool.map(lambda command: site.covey(1, *command, timeout=120), commands):
            assert done.returncode == 0, done.stdout + done.stderr


def linked_by(site, bucket):
    rules = site.s3.get_bucket_replication(Bucket=bucket)["ReplicationConfiguration"]["Rules"]
    return sorted(rule["Destination"]["Bucket"].split(":")[-2] for rule in rules)


def test_concurrent_commands_keep_all_replication_rules(edge, core, line_to, tmp_path):
    bucket, links, commands = edge.bucket(), sorted(new_name("to") for _ in range(3)), []
    line = line_to(core, round_trip_ms=200)  # so that each command reads the rules before another one stores them
    for link in links:
        key = core.accept(f"for-{link}")
        secret = tmp_path / link
        secret.touch(0o600)
        secret.write_text(key["secret_key"])
        commands.append(["link", "add", link, line.url, "--key", key["access_key"], "--secret-file", str(secret),
                         "--bucket", f"{bucket}=for-{link}", "--yes"])
    run_together(edge, commands)
    assert linked_by(edge, bucket) == links
    run_together(edge, [["link", "remove", link, "--yes"] for link in links[1:]])
    assert linked_by(edge, bucket) == links[:1]


def test_concurrent_commands_keep_both_quotas(edge):
    bucket = edge.bucket()
    for limit in range(1000, 1010):
        run_together(edge, [["bucket", "quota", bucket, option, str(limit)] for option in ("--bytes", "--objects")])
        quota = json.loads(edge.covey(1, "bucket", "show", bucket, "--json").stdout)["quota"]
        assert quota == {"bytes": limit, "objects": limit}


def test_concurrent_commands_on_three_nodes_keep_every_acknowledged_owner(core):
    users = {k: new_name("user") for k in core.nodes}
    assert len(users) == 3
    run_together(core, [["key", "create", "--name", user] for user in users.values()])
    for _ in range(10):
        target = new_name("queue")
        run_together(core, [["event", "target", "add", target, "--queue"]])
        with ThreadPoolExecutor(len(users)) as pool:
            results = {user: pool.submit(core.covey, k, "event", "target", "allow", target, "--owner", user) for k, user in users.items()}
        acknowledged = {user for user, done in results.items() if done.result().returncode == 0}
        assert acknowledged
        [listed] = [one for one in json.loads(core.covey(1, "event", "target", "list", "--json").stdout) if one["name"] == target]
        assert {owner["name"] for owner in listed["owners"]} == acknowledged
