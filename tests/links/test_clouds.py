"""Plain links to stores that refuse something: a header, uneven parts, or one object. A proxy in front of Covey does the refusing."""
import json
import os
import types

import pytest

from clouds import B2, R2, Cloud, EvenParts
from local import running, wait_until
from proxy import Answer, Proxy, refusal
from release import built, named
from sites import MIB, Site, has, objects, put_in_parts, set_tags

UNEVEN = [6 * MIB, 5 * MIB, 7]


@pytest.fixture
def proxy(core):
    with Proxy(types.SimpleNamespace(port=core.port(1), kind="s3", key=core.key)) as made:
        made.bucket, made.s3 = core.bucket(versions=False), core.s3
        yield made


def fill(s3, bucket):
    s3.put_object(Bucket=bucket, Key="tagged", Body=b"1", Tagging="a=b", ContentType="text/plain")
    s3.put_object(Bucket=bucket, Key="redirect", Body=b"2", WebsiteRedirectLocation="/tagged", ContentType="text/plain")
    put_in_parts(s3, bucket, "uneven", UNEVEN, Tagging="in=parts", ContentType="video/mp4")


def without_tags(found):
    return {key: one | {"tags": {}} for key, one in found.items()}


def open_uploads(proxy):
    return proxy.s3.list_multipart_uploads(Bucket=proxy.bucket).get("Uploads", [])


def status(site, link):
    return json.loads(site.link("status", link, "--json"))[0]


@pytest.mark.parametrize("cloud", [R2, B2])
def test_add_says_what_is_left_out_and_the_rest_arrives(edge, proxy, cloud):
    proxy.answer, here = cloud(), edge.bucket(versions=False)
    said = edge.try_add("cloud", proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain").stdout
    assert "does not support tags, website redirects, so objects are replicated without them" in said
    assert objects(proxy.s3, proxy.bucket) == {} and open_uploads(proxy) == [], "the trial leaves nothing"
    assert "omitted    tags, website redirects" in edge.link("status", "cloud")

    proxy.answer = cloud()
    fill(edge.s3, here)
    set_tags(edge.s3, here, "redirect", set="later")
    edge.catch_up("cloud")
    assert objects(proxy.s3, proxy.bucket) == without_tags(objects(edge.s3, here))
    assert proxy.answer.refused == [], "the link remembers"
    assert proxy.answer.part_bytes < sum(UNEVEN) + MIB and open_uploads(proxy) == []
    assert edge.check("cloud").returncode == 0

    proxy.answer = Cloud()
    assert "without them" not in edge.try_add("cloud", proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain").stdout
    edge.link("resync", "cloud")
    wait_until("a store that has learnt tags gets them", lambda: objects(proxy.s3, proxy.bucket) == objects(edge.s3, here), pause=0.5)


def test_a_store_that_only_wants_even_parts_gets_them(edge, proxy):
    proxy.answer, here = EvenParts(), edge.bucket(versions=False)
    fill(edge.s3, here)
    link = edge.add(proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain")
    edge.catch_up(link)
    assert objects(proxy.s3, proxy.bucket) == objects(edge.s3, here)
    assert proxy.answer.refused == [("POST", "uneven")] and open_uploads(proxy) == []
    assert status(edge, link)["left_out"] == []


def test_tags_are_not_dropped_for_a_right_that_the_key_lacks(edge, proxy):
    proxy.answer = lambda request: refusal(403, "AccessDenied") if "x-amz-tagging" in request.headers else request.forward()
    here = edge.bucket(versions=False)
    said = edge.try_add("denied", proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain").stdout
    assert "objects with tags will fail to replicate: the remote store returned 403 AccessDenied" in said and "without them" not in said
    proxy.answer = Cloud()
    edge.s3.put_object(Bucket=here, Key="tagged", Body=b"1", Tagging="a=b")
    edge.catch_up("denied")
    assert objects(proxy.s3, proxy.bucket)["tagged"]["tags"] == {"a": "b"}


def test_a_key_for_one_prefix_makes_a_link_that_finds_out_later(edge, proxy):
    r2, here = R2(), edge.bucket(versions=False)
    proxy.answer = lambda request: refusal(403, "AccessDenied") if request.key and not request.key.startswith("ours/") else r2(request)
    said = edge.try_add("prefix", proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain", "--prefix", "ours/").stdout
    assert "test upload to covey-link-test failed" in said and "without them" not in said
    edge.s3.put_object(Bucket=here, Key="ours/tagged", Body=b"1", Tagging="a=b")
    edge.catch_up("prefix")
    assert has(proxy.s3, proxy.bucket, "ours/tagged")
    assert status(edge, "prefix")["left_out"] == ["tags", "website redirects"]


@pytest.mark.long
def test_a_link_of_the_last_release_goes_on(request, proxy):
    """It remembers nothing of the store, and has left an upload with its label inside."""
    old_program, r2 = built(named("0a131fa")["commit"]), R2()
    proxy.answer = lambda one: refusal(503, "SlowDown") if one.query.get("partNumber") == "2" else r2(one)
    for site in running(request, Site("old-link", nodes=1), covey=old_program):
        site.program, here = old_program, site.bucket(versions=False)
        link = site.add(proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain")
        fill(site.s3, here)
        wait_until("all three have failed", lambda site=site, link=link: site.report(link).get("failed") == 3)
        site.s3.put_object(Bucket=here, Key="unfinished", Body=os.urandom(9 * MIB), ContentType="video/mp4")
        wait_until("its upload has a label", lambda: any(9999 in parts for parts in list(r2.parts.values())))
        site.tool("down")
        site.program, proxy.answer = None, r2
        site.up().wait_healthy()
        site.catch_up(link)
        assert objects(proxy.s3, proxy.bucket) == without_tags(objects(site.s3, here))
        assert status(site, link)["left_out"] == ["tags", "website redirects"]
        assert open_uploads(proxy) == []


def hang_up():
    raise ConnectionResetError


TROUBLES = {"signature": lambda: refusal(403, "SignatureDoesNotMatch"), "firewall": lambda: Answer(403, {}, b"<html>blocked</html>"),
            "unavailable": lambda: refusal(503, "SlowDownWrite"), "too large": lambda: refusal(507, "StorageFull"), "hang-up": hang_up}


@pytest.mark.parametrize("trouble", [name if name == "signature" else pytest.param(name, marks=pytest.mark.long) for name in TROUBLES])
def test_one_object_holds_up_no_other(edge, proxy, trouble):
    """It is the first of all keys, so it stands before others both in the first copy and among later changes."""
    proxy.answer = lambda request: TROUBLES[trouble]() if (request.command, request.key) == ("PUT", "0-bad") else request.forward()
    here, before, after = edge.bucket(versions=False), [f"before-{n}" for n in range(40)], [f"after-{n}" for n in range(20)]
    for key in ["0-bad", *before]:
        edge.s3.put_object(Bucket=here, Key=key, Body=b"x")
    link = edge.add(proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain")
    edge.catch_up(link, failed=1)
    for key in ["0-bad", *after]:
        edge.s3.put_object(Bucket=here, Key=key, Body=b"y")
    report = edge.catch_up(link, failed=1)
    assert sorted(objects(proxy.s3, proxy.bucket)) == sorted(before + after)
    assert [one["key"] for one in report["some_failed"]] == ["0-bad"] and report["failures"] > 0
    said = edge.link("status", link)
    assert "0-bad" in said and " 0 failures" not in said and "secret key" not in said

    proxy.answer = Cloud()
    edge.link("retry", link)
    edge.catch_up(link)
    assert has(proxy.s3, proxy.bucket, "0-bad")


def test_a_store_that_refuses_every_signature_fails_no_object(edge, proxy):
    here = edge.bucket(versions=False)
    link = edge.add(proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain")
    edge.catch_up(link)
    proxy.answer = lambda _: refusal(403, "SignatureDoesNotMatch")
    edge.s3.put_object(Bucket=here, Key="key", Body=b"x")
    wait_until("it was tried again", lambda: edge.report(link).get("failures", 0) >= 3)
    report = edge.report(link)
    assert report["failed"] == 0 and "Check the secret key" in report["error"]


def test_no_class_goes_unless_a_rule_names_one(edge, proxy):
    here = edge.bucket(versions=False)
    link = edge.add(proxy.url, proxy.key, f"{here}={proxy.bucket}", "--plain")
    rules = [{"ID": name, "Status": "Enabled", "Priority": priority, "Filter": {"Prefix": name}, "DeleteMarkerReplication": {"Status": "Disabled"},
              "Destination": {"Bucket": f"arn:covey:s3::{link}:{proxy.bucket}", **more}}
             for priority, (name, more) in enumerate({"named": {"StorageClass": "GLACIER_IR"}, "unnamed": {}}.items())]
    edge.s3.put_bucket_replication(Bucket=here, ReplicationConfiguration={"Role": "", "Rules": rules})
    for key in ("named", "unnamed"):
        edge.s3.put_object(Bucket=here, Key=key, Body=b"x", StorageClass="STANDARD_IA")
    edge.catch_up(link)
    listed = proxy.s3.list_objects_v2(Bucket=proxy.bucket)["Contents"]
    assert {one["Key"]: one["StorageClass"] for one in listed} == {"named": "GLACIER_IR", "unnamed": "STANDARD"}
