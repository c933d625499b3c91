"""Single sign-on, through a real provider."""

import json
import pathlib
import subprocess
import time

import pytest
from browsing import Bucket, expect
from local import TREE, port_is_free, take_ports, wait_until

pytestmark = pytest.mark.long
SECRET = "a secret: 100% & more"
HERE = pathlib.Path(__file__).parent


def sso(cluster, *words, stdin=""):
    done = cluster.covey(2, "sso", *words, stdin=stdin)
    assert done.returncode == 0, done.stderr
    time.sleep(2)  # it may end the sessions of the next second, too
    return done.stdout


@pytest.fixture(scope="module")
def provider(cluster):
    subprocess.run([HERE / "install-provider"], check=True)
    port, lock = take_ports()
    redirect = f"http://127.0.0.1:{cluster.port(1, 'console')}/-/sso"
    with lock, subprocess.Popen(["node", HERE / "provider.mjs", str(port), redirect], cwd=f"{TREE}/build/oidc") as process:
        try:
            wait_until("the provider listens", lambda: process.poll() is not None or not port_is_free(port))
            yield f"http://127.0.0.1:{port}"
        finally:
            process.kill()


@pytest.fixture
def visit(cluster, provider, new_tab):
    """Opens the console at the loopback address, which counts as secure."""
    sso(cluster, "set", "--issuer", provider, "--client-id", "covey", "--secret-stdin", "--scope", "groups", "--label", "Home",
        "--claim", "groups", "--group", "admins=covey-admin", "--group", "readers=readonly", stdin=SECRET)

    def open_tab():
        tab = new_tab(host="127.0.0.1", others=(provider, "https://fonts."))  # its pages ask for a font in vain
        tab.page.goto(tab.url)
        return tab

    return open_tab


def sign_in(tab, name):
    tab.click("Sign in with Home")
    tab.page.locator("[name=login]").fill(name)
    tab.page.locator("[name=password]").fill("any")
    tab.click("Sign-in", "Continue")
    return tab


def test_members_get_the_policies_of_their_group(cluster, carol, visit):
    Bucket(carol, "reports").put("may.txt", b"figures")
    tab = visit()
    expect(tab.control("Sign in with Home")).to_be_visible()
    tab.check_looks("sign-in-sso")
    sign_in(tab, "admins.ada").shows("sso/admins.ada on node1")
    assert "code=" not in tab.page.url
    tab.page.reload()
    tab.shows("sso/admins.ada on node1")
    tab.open("users", user="carol")
    tab.click("New key")
    tab.shows("Copy the secret now")

    reader = sign_in(visit(), "readers.rob")
    reader.click("Users")
    reader.shows("Your groups' policies do not include the action covey:ListUsers")
    reader.open("files", bucket="reports", file="may.txt")
    expect(reader.main.locator("pre")).to_have_text("figures")
    assert SECRET not in sso(cluster, "show", "--json") + cluster.log(1) + cluster.log(2)

    sso(cluster, "set", "--group", "readers=readonly")
    tab.shows("Sign in again")


def test_a_user_outside_the_groups_is_refused(cluster, visit):
    tab = sign_in(visit(), "guests.eve")
    tab.shows("is not in any group that has access to this cluster")
    assert tab.page.evaluate("sessionStorage.length") == 0
    assert 'denied for guests.eve: claim `groups` contains ["everybody","guests"]' in cluster.log(1)
    sso(cluster, "set", "--claim", "roles")
    sign_in(visit(), "admins.ada").shows("returned no groups")
    assert '"realm_access.roles"' in cluster.log(1).partition("claim `roles` is missing")[2]


@pytest.mark.parametrize(("algorithm", "claim"), [("PS256", "realm_access.roles"), ("EdDSA", "urn:zitadel:iam:org:project:roles")])
def test_nested_claims_and_other_signatures(cluster, visit, algorithm, claim):
    sso(cluster, "set", "--client-id", algorithm, "--no-secret", "--claim", claim)
    sign_in(visit(), "admins.ada").shows("sso/admins.ada on node1")
    sign_in(visit(), "guests.eve").shows("is not in any group")


def test_a_slow_provider_is_waited_for(visit):
    tab, began = visit(), time.monotonic()
    with tab.page.expect_response("**/sso-finish", timeout=120_000):
        sign_in(tab, "admins.slow")
    tab.shows("sso/admins.slow on node1")
    assert time.monotonic() - began > 12


def test_an_email_address_counts_only_if_it_is_verified(cluster, visit):
    sso(cluster, "set", "--claim", "email", "--group", "ada@example.net=covey-admin")
    sign_in(visit(), "guests.eve").shows("has not verified the email")
    sign_in(visit(), "guests.ada").shows("sso/guests.ada on node1")


def test_a_public_client_needs_no_secret_and_a_wrong_one_is_told(cluster, visit):
    sso(cluster, "set", "--secret-stdin", stdin="another")
    sign_in(visit(), "admins.ada").shows("invalid_client")
    sso(cluster, "set", "--client-id", "public", "--no-secret")
    sign_in(visit(), "admins.ada").shows("sso/admins.ada on node1")


def test_a_code_works_once_and_only_in_the_tab_that_asked(visit):
    tab = visit()
    with tab.page.expect_request("**/-/sso?*") as back, tab.page.expect_request("**/sso-finish") as finish:
        sign_in(tab, "admins.ada")
    tab.shows("sso/admins.ada on node1")
    other = visit()
    other.page.goto(back.value.url)
    other.shows("was not started in this tab")
    again = other.page.request.post(finish.value.url, data=finish.value.post_data)
    assert again.status == 400 and "invalid_grant" in json.loads(again.text())["message"]


def test_it_is_not_offered_without_encryption_or_when_it_is_off(cluster, visit, new_tab):
    plain = new_tab()
    plain.page.goto(plain.url)
    plain.shows("Single sign-on requires the console to use HTTPS")
    tab = sign_in(visit(), "admins.ada")
    tab.shows("sso/admins.ada on node1")
    sso(cluster, "off")
    tab.click("Sign in again")
    expect(tab.control("Sign in")).to_be_visible()
    assert "sso" not in tab.page.request.get(f"{tab.url}/-/api/hello").json()
