"""What somebody who sits at a box types there."""
import subprocess

LOG = "/home/log"  # on each box: what its commands in the background print
COLUMNS = 1000  # status and doctor would otherwise wrap at places that depend on IDs and ages


class Terminal:
    """A box has shell(command), the command that runs COMMAND there in a shell, and `path`, where its programs are."""

    def run(self, command, seconds):
        """What a terminal would show, and the exit code. A command that ends with & is left running; it writes to LOG."""
        if command.endswith("&"):
            command = f"({command[:-1]}) >>{LOG} 2>&1 &"
        done = subprocess.run(self.shell(f"cd /home; export COLUMNS={COLUMNS}; {command}"), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", timeout=seconds, check=False,
                              env={"PATH": self.path, "HOME": "/home", "LANG": "C.UTF-8", "TZ": "UTC", "TERM": "dumb"})
        return done.stdout, done.returncode
