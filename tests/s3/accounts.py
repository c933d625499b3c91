"""Clients of STS and IAM, sessions, and a small issuer of web identities."""

import base64
import contextlib
import http.server
import json
import threading
import time
import uuid

import boto3
from botocore.config import Config
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature

from conftest import ADMIN, ENDPOINTS, MAIN, REGION, make_client


def client(service, keys=MAIN, endpoint=ENDPOINTS[0] if ENDPOINTS else "", token=None):
    config = Config(retries={"total_max_attempts": 1}, connect_timeout=5, read_timeout=30)
    return boto3.client(service, endpoint_url=endpoint, region_name=REGION, aws_access_key_id=keys[0],
                        aws_secret_access_key=keys[1], aws_session_token=token, config=config)


def admin(service="iam", endpoint=ENDPOINTS[0] if ENDPOINTS else ""):
    return client(service, ADMIN, endpoint)


def with_session(credentials, service="s3", endpoint=ENDPOINTS[0] if ENDPOINTS else "", **options):
    """A client that has what STS gave."""
    keys = (credentials["AccessKeyId"], credentials["SecretAccessKey"])
    if service != "s3":
        return client(service, keys, endpoint, credentials["SessionToken"])
    return make_client(endpoint, keys, token=credentials["SessionToken"], **options)


def document(*statements):
    full = [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"} | statement for statement in statements or ({},)]
    return json.dumps({"Version": "2012-10-17", "Statement": full})


def trust(principal, action="sts:AssumeRole", **condition):
    statement = {"Effect": "Allow", "Principal": principal, "Action": action}
    if condition:
        statement["Condition"] = condition
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


@contextlib.contextmanager
def role(iam, trust_policy, *policies, **options):
    """A role with these policies of its own, for as long as the block lasts."""
    name = f"role-{uuid.uuid4().hex[:12]}"
    made = iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust_policy, **options)["Role"]
    for number, policy in enumerate(policies):
        iam.put_role_policy(RoleName=name, PolicyName=f"p{number}", PolicyDocument=policy)
    try:
        yield made
    finally:
        for policy in iam.list_role_policies(RoleName=name)["PolicyNames"]:
            iam.delete_role_policy(RoleName=name, PolicyName=policy)
        iam.delete_role(RoleName=name)


def b64url(raw):
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()


def number(value, size=None):
    return b64url(value.to_bytes(size or (value.bit_length() + 7) // 8, "big"))


# What each is made of, its name in a key set, and the bytes of each of its two numbers.
CURVES = {"ES256": (ec.SECP256R1, "P-256", 32), "ES384": (ec.SECP384R1, "P-384", 48), "ES512": (ec.SECP521R1, "P-521", 66)}
EDWARDS = {"EdDSA": (ed25519.Ed25519PrivateKey, "Ed25519"), "Ed448": (ed448.Ed448PrivateKey, "Ed448")}


class Issuer:
    """Signs tokens, and tells its public keys by HTTP as OpenID Connect has it."""

    def __init__(self):
        self.keys, self.asked = {}, 0
        issuer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                issuer.asked += 1
                answer = {"/id/.well-known/openid-configuration": issuer.discovery, "/id/keys": issuer.key_set}.get(self.path)
                body = json.dumps(answer()).encode() if answer else b"no"
                self.send_response(200 if answer else 404)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.host = f"127.0.0.1:{self.server.server_port}/id"
        self.url = f"http://{self.host}"
        self.new_key("RS256")

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def new_key(self, algorithm):
        """The next tokens are signed by it; the others are forgotten."""
        if algorithm in EDWARDS:
            key = EDWARDS[algorithm][0].generate()
        else:
            key = ec.generate_private_key(CURVES[algorithm][0]()) if algorithm in CURVES else rsa.generate_private_key(65537, 2048)
        self.keys = {uuid.uuid4().hex[:8]: (algorithm, key)}

    def discovery(self):
        return {"issuer": self.url, "jwks_uri": f"{self.url}/keys"}

    def key_set(self):
        keys = []
        for name, (algorithm, key) in self.keys.items():
            if algorithm in EDWARDS:
                keys.append({"kty": "OKP", "crv": EDWARDS[algorithm][1], "kid": name, "x": b64url(key.public_key().public_bytes_raw())})
                continue
            public = key.public_key().public_numbers()
            if algorithm not in CURVES:
                keys.append({"kty": "RSA", "kid": name, "use": "sig", "n": number(public.n), "e": number(public.e)})
                continue
            _, curve, size = CURVES[algorithm]
            keys.append({"kty": "EC", "crv": curve, "kid": name, "x": number(public.x, size), "y": number(public.y, size)})
        return {"keys": keys}

    def token(self, header=None, **claims):
        """For aud "covey" and sub "job", ending in five minutes, unless the claims say otherwise; None leaves one out."""
        name, (algorithm, key) = next(iter(self.keys.items()))
        now = int(time.time())
        full = {"iss": self.url, "aud": "covey", "sub": "job", "iat": now, "nbf": now, "exp": now + 300} | claims
        full = {claim: value for claim, value in full.items() if value is not None}
        head = {"alg": algorithm, "kid": name, "typ": "JWT"} | (header or {})
        text = ".".join(b64url(json.dumps(part).encode()) for part in (head, full))
        if algorithm in EDWARDS:
            return f"{text}.{b64url(key.sign(text.encode()))}"
        digest = getattr(hashes, f"SHA{algorithm[2:]}")()
        if algorithm in CURVES:
            size = CURVES[algorithm][2]
            signature = b"".join(half.to_bytes(size, "big") for half in decode_dss_signature(key.sign(text.encode(), ec.ECDSA(digest))))
        else:
            scheme = padding.PSS(padding.MGF1(digest), digest.digest_size) if algorithm.startswith("PS") else padding.PKCS1v15()
            signature = key.sign(text.encode(), scheme, digest)
        return f"{text}.{b64url(signature)}"
