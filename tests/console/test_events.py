"""A bucket's rules for events, and the targets as an administrator sees them."""
import contextlib

from browsing import Bucket, User, expect
from hook import Hook
from test_settings import save


def add_target(cluster, name, *options):
    done = cluster.covey(1, "event", "target", "add", name, *options)
    assert done.returncode == 0, done.stderr


def test_the_form_stores_a_rule_and_keeps_what_it_cannot_show(cluster, new_tab):
    user = User(cluster)
    bucket, tab = Bucket(user), new_tab().sign_in(user.key)
    label = tab.page.get_by_label
    add_target(cluster, "of-others", "--queue", "--owner", User(cluster).name)
    tab.open("settings", bucket=bucket.name)
    tab.shows("No event target is available to your buckets")
    assert user.api("events").status_code == 403

    for name in ("jobs", "thumbs"):
        add_target(cluster, name, "--queue", "--owner", user.name)
    kept = {"Id": "by hand", "TopicArn": "arn:aws:sns:us-east-1:000000000000:jobs", "Events": ["s3:ObjectAcl:Put"],
            "Filter": {"Key": {"FilterRules": [{"Name": "prefix", "Value": "a b/"}]}}}
    bucket.call("put_bucket_notification_configuration", NotificationConfiguration={"TopicConfigurations": [kept]})
    before = bucket.call("get_bucket_notification_configuration")["TopicConfigurations"]
    tab.click("Home")
    expect(tab.page.locator(".hero")).to_be_visible()
    tab.open("settings", bucket=bucket.name)
    expect(label("s3:ObjectAcl:Put", exact=True)).to_be_checked()
    tab.click("Add event rule")
    expect(label("Send to")).to_have_count(2)
    expect(label("Send to").first.locator("option")).to_have_text(["jobs (queue)", "thumbs (queue)"])
    label("Send to").first.select_option(label="thumbs (queue)")
    label("A file is deleted").first.check()
    label("Name ends with").first.fill(".jpg")
    tab.check_looks("events")
    save(tab)
    stored = bucket.call("get_bucket_notification_configuration")
    [rule] = stored["QueueConfigurations"]
    assert (rule["QueueArn"], rule["Events"]) == ("arn:covey:sqs::thumbs:queue", ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"])
    assert [(one["Name"].lower(), one["Value"]) for one in rule["Filter"]["Key"]["FilterRules"]] == [("suffix", ".jpg")]
    assert stored["TopicConfigurations"] == before

    tab.click("Remove this rule")
    expect(label("Send to")).to_have_count(1)
    tab.click("Remove this rule")
    save(tab)
    assert set(bucket.call("get_bucket_notification_configuration")) == {"ResponseMetadata"}


def test_an_administrator_sees_what_waits_and_why(cluster, tab, bucket):
    with contextlib.closing(Hook()) as hook:
        add_target(cluster, "kitchen", "--webhook", hook.url + "?token=s3cr3t", "--owner", "carol")
        rule = {"QueueArn": "arn:covey:sqs::kitchen:webhook", "Events": ["s3:ObjectCreated:*"]}
        bucket.call("put_bucket_notification_configuration", NotificationConfiguration={"QueueConfigurations": [rule]})
        hook.away = True
        bucket.put("cat")
        tab.click("Buckets")
        expect(tab.row("kitchen")).to_contain_text("503")
        expect(tab.row("kitchen").get_by_role("cell").last).to_contain_text("1for")
        expect(tab.main).not_to_contain_text("s3cr3t")
        tab.check_looks("targets")
        hook.away = False
        expect(tab.row("kitchen")).to_contain_text("no error")
