"""Lets checks compile sources without a build. Paths are relative to the root of the tree."""
import os
import re
import subprocess

from . import tree

WORK = os.path.join("build", "lint")
# Those of the build, for all files.
COMPILE = ["-xc++", "-std=c++23", "-w", "-I.", f"-I{WORK}/generated",
           "-isystem/usr/share/include/llhttp", "-DSPDLOG_SHARED_LIB", "-DSPDLOG_COMPILED_LIB", "-DSPDLOG_FMT_EXTERNAL"]


def generate_messages():
    os.makedirs(f"{WORK}/generated", exist_ok=True)
    protos = sorted(path for path in tree.files() if re.fullmatch(r"proto/(?!admin)\w+\.proto", path))
    subprocess.run(["protoc", "--proto_path=.", f"--cpp_out={WORK}/generated", *protos], check=True)
    subprocess.run(["proto/admin/generate", "--cpp", f"{WORK}/generated/proto"], check=True)
