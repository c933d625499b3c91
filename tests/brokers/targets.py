"""Targets and rules, made as an operator and the owner of a bucket make them."""
import json

from local import wait_until
from site_of_servers import PASSWORD, USER


def add_target(cluster, server, name, *more, tls=True, host=None, user=USER, password=PASSWORD, ca=None):
    """The topic has the target's name. Returns what the command prints."""
    options = [*server.options(name, tls, host), *(["--user", user] if user else []), *(["--ca", ca or server.site.ca] if tls else [])]
    done = cluster.covey(1, "event", "target", "add", name, *options, "--password-stdin", "--all-owners", "--replace", "--json", *more,
                         stdin=password + "\n")
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def complaint(cluster, name):
    """Why the target does not take a test event; "" if it does."""
    done = cluster.covey(1, "event", "target", "test", name)
    return "" if done.returncode == 0 else done.stdout + done.stderr


def report_of(cluster, name):
    listed = json.loads(cluster.covey(1, "event", "target", "list", "--json").stdout or "[]")
    return next((target for target in listed if target["name"] == name), {})


def make_bucket(cluster, name, targets, versions=False):
    """Every creation and removal in it goes to all of these targets."""
    s3 = cluster.client(1, timeout=60)
    wait_until("a bucket can be made", lambda: s3.create_bucket(Bucket=name))
    if versions:
        s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
    rules = [{"Id": target["name"], "QueueArn": target["arn"], "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]} for target in targets]
    wait_until("the rules are taken", lambda: s3.put_bucket_notification_configuration(
        Bucket=name, NotificationConfiguration={"QueueConfigurations": rules}))
    return s3


def records(bodies):
    """Without test events."""
    return [record for body in bodies for record in json.loads(body).get("Records", [])]


def wait_for_keys(server, topic, keys):
    """Returns the records."""
    def arrived():
        got = records(server.read(topic))
        return set(keys) <= {record["s3"]["object"]["key"] for record in got} and got

    return wait_until(f"{server.name} has an event for each of {len(keys)} keys", arrived, pause=0.3)
