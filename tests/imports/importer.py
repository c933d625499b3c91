"""A cluster with the commands of `covey import`."""
import json
import os
import time

from local import SETTLES_WITHIN_S, wait_until
from old_stores import s3_client
from sites import Patient, Site

COMMAND_S = 3600  # ends a command that would wait for ever


class Importer(Site):
    def live(self):
        return [k for k in self.nodes if self.pid(k)]

    def try_import(self, *args, stdin=""):
        """`covey import ARGS`, on the last node that runs."""
        return self.covey(self.live()[-1], "import", *args, stdin=stdin, timeout=COMMAND_S)

    def imports(self, *args):
        """What `covey import ARGS` prints. It has to succeed."""
        done = self.try_import(*args)
        assert done.returncode == 0, f"covey import {' '.join(args)}: {done.stdout}{done.stderr}"
        return done.stdout

    def refusal_of(self, *args):
        done = self.try_import(*args)
        assert done.returncode != 0, f"covey import {' '.join(args)}: {done.stdout}"
        return done.stdout + done.stderr

    def try_begin(self, old, *options, url=None, key=None, kind=None):
        """`covey import minio|s3`. `url`, `key`, `kind`: others than the store's own."""
        key = key or old.key
        secret = os.path.join(self.dir, "import-secret")
        with open(os.open(secret, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as f:
            f.write(key["secret_key"])
        done = self.try_import(kind or old.kind, url or old.url, "--key", key["access_key"], "--secret-file", secret, "--yes",
                               *(["--ca", old.ca] if old.ca else []), *options)
        assert key["secret_key"] not in done.stdout + done.stderr
        return done

    def begin(self, old, *options, **others):
        done = self.try_begin(old, *options, **others)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def progress(self):
        """Of `covey import status --json`; empty while the node cannot tell."""
        try:
            return json.loads(self.try_import("status", "--json").stdout)
        except ValueError:
            return {}

    def reach(self, what, check):
        """Waits until the progress passes `check`, and returns it. It waits as long as the counts move."""
        counts, moved = None, time.monotonic()
        while not ((now := self.progress()) and check(now)):
            if (latest := [now.get(name) for name in ("phase", "fetched_bytes")] + [now.get("phase") == "names" and now["versions"]]) != counts:
                counts, moved = latest, time.monotonic()
            assert time.monotonic() < moved + 2 * SETTLES_WITHIN_S, f"waited in vain: {what}; last: {now}"
            time.sleep(0.3)
        return now

    def wait_for_names(self):
        return self.reach("the names are here", lambda now: now["phase"] == "following")

    def wait_for_bodies(self):
        """After the switch."""
        return self.reach("the bodies are here", lambda now: now["phase"] == "open" and now["counted"] and now["far_versions"] == 0)

    def switch(self, *options):
        """For an old store that takes no writes."""
        self.wait_for_names()
        return self.imports("switch", "--yes", *options)

    def finish(self):
        self.wait_for_bodies()
        self.imports("finish", "--yes")
        wait_until("the import is gone", lambda: self.progress() == {"phase": "none"})

    def s3_of(self, key, k=1):
        """A client with a key of the old store."""
        return Patient(s3_client(self.endpoint(k), key))
