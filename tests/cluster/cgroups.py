"""Limits for a node, as a container has them."""
import os
import pathlib
import shlex


class Cgroups:
    """As a context manager it removes the cgroups that it has made."""

    def __init__(self):
        self.made = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for folder in reversed(self.made):
            folder.rmdir()

    def limit(self, controller, v1, v2, name=""):
        """Makes a cgroup with a limit below this process's own, and one without a limit in it. Returns a command that enters the inner one."""
        groups = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
        hierarchy = next((names for names in groups if controller in names.split(",")), "")
        outer = pathlib.Path("/sys/fs/cgroup", hierarchy, groups[hierarchy].lstrip("/"), f"covey-test-{os.getpid()}{name}")
        file, limit = v1 if hierarchy else v2
        for folder in (outer, outer / "inner"):
            if folder not in self.made:
                folder.mkdir()
                self.made.append(folder)
        (outer / file).write_text(limit)
        return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', outer / "inner" / "cgroup.procs"]

    def small_program(self, program, path, mebibytes):
        """Writes a script that runs the program with so much memory, page cache included. Returns its path."""
        limit = str(mebibytes << 20)
        enter = self.limit("memory", ("memory.limit_in_bytes", limit), ("memory.max", limit), os.path.basename(path))
        pathlib.Path(path).write_text(f'#!/bin/sh\nexec {shlex.join(map(str, [*enter, os.path.abspath(program)]))} "$@"\n')
        os.chmod(path, 0o755)
        return path
