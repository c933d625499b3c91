"""A node that `covey serve FOLDER` sets up and runs, with nothing but its command line and environment."""
import os
import subprocess
import urllib.request

import boto3
import botocore.config
from local import take_ports, wait_until
from process import BINARY, ENDS_WITHIN_S, covey

ROOT = {"COVEY_ACCESS_KEY": "me", "COVEY_SECRET_KEY": "its-first-secret"}
NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups") if os.geteuid() == 0 else ()


class FolderNode:
    """As a context manager it ends its process. It serves S3 on a loopback address."""

    def __init__(self, folder):
        self.folder = str(folder)
        self.port, self.lock = take_ports()
        self.address = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.address}"
        self.output = f"{self.folder}.out"
        self.process = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process:
            self.process.kill()
            self.process.wait()
        self.lock.close()

    def launch(self, *options, env=ROOT, command=(BINARY, "serve"), with_address=True):
        if with_address:
            options = ("--address", self.address, *options)
        with open(self.output, "w") as output:
            self.process = subprocess.Popen([*command, self.folder, *options], env=env | {"PATH": os.environ["PATH"]},
                                            stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        return self

    def start(self, *options, **how):
        self.launch(*options, **how)
        wait_until("the node is ready", self.is_ready, pause=0.002)
        return self

    def refused(self, *options, **how):
        """The exit status and the output of a start that must fail."""
        return self.launch(*options, **how).process.wait(ENDS_WITHIN_S), self.said()

    def is_ready(self):
        assert self.process.poll() is None, self.said()
        try:
            with urllib.request.urlopen(f"{self.url}/minio/health/ready", timeout=ENDS_WITHIN_S):
                return True
        except OSError:
            return False

    def stop(self):
        self.process.terminate()
        assert self.process.wait(ENDS_WITHIN_S) == 0, self.said()

    def said(self):
        with open(self.output) as f:
            return f.read()

    def covey(self, *args):
        done = covey("--config", self.folder, *args)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def client(self, access_key=ROOT["COVEY_ACCESS_KEY"], secret_key=ROOT["COVEY_SECRET_KEY"], service="s3", **options):
        return boto3.client(service, endpoint_url=self.url, aws_access_key_id=access_key, aws_secret_access_key=secret_key,
                            config=botocore.config.Config(retries={"total_max_attempts": 1}), **{"region_name": "us-east-1"} | options)
