"""The same sites with Garage, for comparison. `covey=` names its program."""
import subprocess

from lab import ACCESS_KEY, SECRET, Lab


class GarageLab(Lab):
    def start_cluster(self):
        for site in self.sites:
            home = self.home(site)
            home.mkdir()
            (home / "garage.toml").write_text(f"""
                metadata_dir = "{home}/meta"
                data_dir = "{home}/data"
                replication_factor = 3
                rpc_bind_addr = "0.0.0.0:3901"
                rpc_public_addr = "{self.address(site)}:3901"
                rpc_secret = "{SECRET}"
                [s3_api]
                s3_region = "us-east-1"
                api_bind_addr = "127.0.0.1:3900"
                """)
            with self.inside(site), open(home / "log", "ab") as log:
                self.nodes[site] = self.spawn(self.program, "-c", home / "garage.toml", "server", stdout=log, stderr=log)
        names = [self.garage(site, "node", "id", "--quiet").strip() for site in self.sites]
        for site, name in enumerate(names):
            for other in range(site):
                self.garage(other, "node", "connect", name)
            self.garage(0, "layout", "assign", "--zone", f"site{site}", "--capacity", "10G", name[:16])
        self.garage(0, "layout", "apply", "--version", "1")
        self.garage(0, "key", "import", "--yes", ACCESS_KEY, SECRET)
        self.garage(0, "key", "allow", "--create-bucket", ACCESS_KEY)

    def garage(self, site, *args):
        """Repeats the command until the node is ready for it."""
        def succeeds():
            with self.inside(site):
                done = subprocess.run([self.program, "-c", self.home(site) / "garage.toml", *args], capture_output=True, text=True)
            return done.returncode == 0 and done
        return self.wait(f"garage {args[0]} {args[1]} succeeds", succeeds, within_s=60).stdout
