"""The wheel, installed in a new virtual environment outside the checkout."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def test_a_project_uses_the_wheel_as_documented(wheel, tmp_path):
    subprocess.run([sys.executable, "-m", "venv", tmp_path / "venv"], check=True)
    programs = tmp_path / "venv/bin"
    subprocess.run([programs / "pip", "install", "--quiet", "--no-compile", wheel, "boto3", "pytest"], check=True)
    assert subprocess.check_output([programs / "covey", "version"], text=True).startswith("covey ")

    examples = re.findall(r"```python\n(.*?)```", (HERE / "../../docs/guide/python.md").read_text(), re.DOTALL)
    (tmp_path / "test_manual.py").write_text("\n".join(examples))
    shutil.copy(HERE / "wheel_project.py", tmp_path / "test_project.py")
    # The developer's own settings must not reach the store or its clients.
    settings = {"PATH": os.defpath, "HOME": str(tmp_path), "AWS_PROFILE": "work", "AWS_SESSION_TOKEN": "expired", "COVEY_BUCKET": "other",
                "http_proxy": "http://127.0.0.1:0"}
    done = subprocess.run([programs / "pytest"], cwd=tmp_path, env=settings, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "test_manual.py ." in done.stdout, done.stdout + done.stderr
