"""Real stores to import from: MinIO, SeaweedFS and Garage. Each listens on 127.0.0.1, and keeps its data in a folder of its own."""
import base64
import json
import os
import secrets
import shutil
import signal
import subprocess
import tempfile

import boto3
import botocore.config
import pytest

from local import TREE, take_ports, wait_until
from process import BINARY, covey
from sites import Patient, new_name


def program(name):
    found = shutil.which(name, path=os.pathsep.join([os.path.join(TREE, "build", "old-stores", "bin"), os.environ["PATH"]]))
    if not found:
        pytest.skip(f"there is no {name}: see tests/imports/install")
    return found


def s3_client(url, key, attempts=1, verify=None):
    """`key` has `access_key` and `secret_key`."""
    return boto3.client(
        "s3", endpoint_url=url, aws_access_key_id=key["access_key"], aws_secret_access_key=key["secret_key"], region_name="us-east-1",
        verify=verify, config=botocore.config.Config(
            s3={"addressing_style": "path"}, request_checksum_calculation="when_required", max_pool_connections=32,
            retries={"mode": "standard", "total_max_attempts": attempts}))


class OldStore:
    """As a context manager it runs, and is removed afterwards. `s3` is a client with `key`, which may do everything."""
    kind = "s3"  # the word after `covey import`

    def __init__(self):
        self.dir = tempfile.mkdtemp(prefix=f"covey-old-{type(self).__name__.lower()}-")
        self.port, self.ports_lock = take_ports()
        self.s3_ports, self.url = [self.port], f"http://127.0.0.1:{self.port}"
        self.key = {"access_key": f"root{secrets.token_hex(6)}", "secret_key": secrets.token_hex(16)}
        self.env = {"HOME": self.dir, "TMPDIR": self.dir, "PATH": os.environ["PATH"]}
        self.process, self.ca = None, None

    def __enter__(self):
        try:
            self.s3 = Patient(self.client(self.key))
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.kill()
        self.ports_lock.close()
        shutil.rmtree(self.dir, ignore_errors=True)

    def client(self, key):
        return s3_client(self.url, key, verify=self.ca)

    def launch(self):
        with open(os.path.join(self.dir, "log"), "a") as log:
            self.process = subprocess.Popen(self.command(), env=self.env, cwd=self.dir, stdout=log, stderr=log)

    def start(self):
        self.launch()
        self.wait_ready()

    def wait_ready(self):
        wait_until(f"{type(self).__name__} serves", self.s3.list_buckets)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def hang(self):
        """It takes connections and answers nothing, until go_on()."""
        self.process.send_signal(signal.SIGSTOP)

    def go_on(self):
        self.process.send_signal(signal.SIGCONT)

    def bucket(self, versions=False, lock=False):
        name = new_name(f"old-{secrets.token_hex(3)}")
        self.s3.create_bucket(Bucket=name, **({"ObjectLockEnabledForBucket": True} if lock else {}))
        if versions and not lock:
            self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
        return name

    def write(self, name, text):
        path = os.path.join(self.dir, name)
        with open(path, "w") as f:
            f.write(text)
        return path

    def log_tail(self, lines=25):
        with open(os.path.join(self.dir, "log"), errors="replace") as f:
            return "".join(f.readlines()[-lines:])


class Minio(OldStore):
    """With a key for SSE-S3. `tls`: it speaks HTTPS, as SSE-C demands, and `ca` is the file of its certificate."""
    kind = "minio"
    executable = "minio"

    def __init__(self, tls=False):
        super().__init__()
        self.env |= {"MINIO_ROOT_USER": self.key["access_key"], "MINIO_ROOT_PASSWORD": self.key["secret_key"], "MINIO_BROWSER": "off",
                     "MINIO_UPDATE": "off", "MINIO_KMS_SECRET_KEY": "tests:" + base64.b64encode(os.urandom(32)).decode()}
        if tls:
            self.url, self.ca = f"https://127.0.0.1:{self.port}", os.path.join(self.dir, "public.crt")
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                            "-subj", "/CN=old", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "private.key", "-out", self.ca],
                           cwd=self.dir, check=True, capture_output=True)

    def command(self):
        return [program(self.executable), "server", "--quiet", "--certs-dir", self.dir, "--address", f"127.0.0.1:{self.port}", "data"]

    def mc(self, *args):
        """What mc prints. This MinIO has the alias `old`."""
        host = self.url.replace("://", f"://{self.key['access_key']}:{self.key['secret_key']}@")
        done = subprocess.run([program("mc"), *args], env=self.env | {"MC_HOST_old": host, "SSL_CERT_FILE": self.ca or ""},
                              text=True, capture_output=True, timeout=120)
        assert done.returncode == 0, f"mc {' '.join(args[:3])}: {done.stdout}{done.stderr}"
        return done.stdout

    def policy(self, name, *statements):
        self.mc("admin", "policy", "create", "old", name,
                self.write(f"{name}.json", json.dumps({"Version": "2012-10-17", "Statement": statements})))

    def user(self, name, *policies):
        """Returns its key."""
        key = {"access_key": name, "secret_key": secrets.token_hex(12)}
        self.mc("admin", "user", "add", "old", name, key["secret_key"])
        if policies:
            self.mc("admin", "policy", "attach", "old", *policies, "--user", name)
        return key

    def service_account(self, user, *options):
        made = json.loads(self.mc("admin", "user", "svcacct", "add", "old", user, *options, "--json"))
        return {"access_key": made["accessKey"], "secret_key": made["secretKey"]}


class Minio2023(Minio):
    """The release of 2023-08-23. Its export of users lacks the expiry of service accounts."""
    executable = "minio-2023-08"


class InPlaceOfMinio(Minio):
    executable = BINARY

    def restart_with(self, executable):
        self.kill()
        self.executable = executable
        self.start()

    def covey(self, *args):
        done = covey("--config", os.path.join(self.dir, "data"), *args)
        assert done.returncode == 0, done.stderr
        return done.stdout


class SeaweedFs(OldStore):
    def client(self, key):
        """Of several first writes to a bucket, some can get 500."""
        return s3_client(self.url, key, attempts=5)

    def command(self):
        identity = {"name": "root", "actions": ["Admin", "Read", "Write", "List", "Tagging"],
                    "credentials": [{"accessKey": self.key["access_key"], "secretKey": self.key["secret_key"]}]}
        ports = [f"-{part}.port{kind}={self.port + k + more}" for k, part in enumerate(("s3", "master", "volume", "filer"))
                 for kind, more in (("", 0), (".grpc", 101))]
        return [program("weed"), "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", *ports,
                "-s3.port.iceberg=0", "-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=100",
                "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock",
                "-s3.config=" + self.write("s3.json", json.dumps({"identities": [identity]}))]

    def wait_ready(self):
        """It answers some seconds before it can store a body."""
        super().wait_ready()
        which = {"Bucket": self.bucket(), "Key": "k"}
        wait_until("SeaweedFS stores a body", lambda: self.s3.put_object(Body=bytes(10_000), **which))
        self.s3.delete_object(**which)
        self.s3.delete_bucket(Bucket=which["Bucket"])


class Garage(OldStore):
    engine, copies = "sqlite", 1

    def __init__(self):
        super().__init__()
        self.key = {"access_key": f"GK{secrets.token_hex(12)}", "secret_key": secrets.token_hex(32)}
        self.is_set_up, self.rpc_secret = False, secrets.token_hex(32)

    def members(self):
        return [self]

    def launch(self):
        self.env["GARAGE_CONFIG_FILE"] = self.write("garage.toml", f"""
            metadata_dir = "{self.dir}/meta"
            data_dir = "{self.dir}/data"
            db_engine = "{self.engine}"
            replication_factor = {self.copies}
            rpc_bind_addr = "127.0.0.1:{self.port + 1}"
            rpc_public_addr = "127.0.0.1:{self.port + 1}"
            rpc_secret = "{self.rpc_secret}"
            [s3_api]
            s3_region = "us-east-1"
            api_bind_addr = "127.0.0.1:{self.port}"
            """)
        super().launch()

    def command(self):
        return [program("garage"), "server"]

    def garage(self, *args, check=True):
        return subprocess.run([program("garage"), *args], env=self.env, text=True, capture_output=True, timeout=60, check=check)

    def wait_ready(self):
        if not self.is_set_up:
            for zone, node in enumerate(self.members()):
                wait_until("Garage answers", lambda node=node: node.garage("status", check=False).returncode == 0)
                name = node.garage("node", "id", "--quiet").stdout.strip()
                for earlier in self.members()[:zone]:
                    earlier.garage("node", "connect", name)
                self.garage("layout", "assign", "--zone", f"zone{zone}", "--capacity", "10G", name[:16])
            self.garage("layout", "apply", "--version", "1")
            self.garage("key", "import", "--yes", self.key["access_key"], self.key["secret_key"])
            self.garage("key", "allow", "--create-bucket", self.key["access_key"])
            self.is_set_up = True
        super().wait_ready()
