# shellcheck shell=bash
# Runs the tests that are written in Python. Sourced by tests/run, after report.sh.

venv=$PWD/build/venv
# Each worker and each script imports the same modules. They are compiled once, when they are first used, and not into the tree.
export PYTHONPYCACHEPREFIX=$PWD/build/pycache
unset PYTHONDONTWRITEBYTECODE

python_tools() { # [suite with a requirements.txt]
  local wanted=tests/${1:-s3}/requirements.txt ready=$venv/ready${1:+-$1}
  if [[ ! -x $venv/bin/python || ! -f $ready || $wanted -nt $ready ]]; then
    if ! { [[ -x $venv/bin/pip ]] || python3 -m venv "$venv"; } ||
      ! "$venv/bin/pip" install --quiet --disable-pip-version-check --no-compile -r "$wanted"; then
      fail "the Python packages of $wanted could not be installed"
      return 1
    fi
    touch "$ready"
  fi
}

# Prints the pytest expression that selects a form; tests/pytest.ini says what is long.
marker() { # [short|extended|long]
  case ${1:-} in
    short) echo 'not extended and not long and not slow' ;;
    extended) echo 'extended and not long and not slow' ;;
    long) echo 'long and not slow' ;;
  esac
}

pytest_suite() { # folder [pytest options]
  local folder=$1
  shift
  section "$folder"
  local report=build/pytest-report.xml deadline=
  if [[ -n $minutes ]]; then deadline=$(($(date +%s) + $(seconds_left))); fi
  rm -f "$report"
  PATH=$venv/bin:$PATH PYTHONPATH=$PWD/tests COVEY_TESTS_UNTIL=$deadline \
    "$venv/bin/python" -m pytest -q -p no:cacheprovider -p deadline -p early_failures --junitxml="$report" "$@" "$folder"
  local status=$?
  local good=0 bad=0 verdict name
  while read -r verdict name; do
    case $verdict in
      good) good=$name ;;
      late) if ((name)); then left_out+=("$folder: $name tests"); fi ;;
      skipped) skipped+=("$name") ;;
      bad) bad=$((bad + 1)); fail "$name" ;;
      why) explain "$name" ;;
    esac
  done < <(python3 - "$report" <<'PY'
import re, sys, xml.etree.ElementTree as tree
LINES, PLACES, WIDTH = 3, 3, 300

def why(trouble):
    """The start of its message, and where it happened: the test's own line and the last calls from there, without libraries."""
    said = [line.strip() for line in trouble.get("message", "").splitlines() if line.strip()]
    places = re.findall(r"^(\S+\.py:\d+):(?: |$)", trouble.text or "", re.MULTILINE)
    own = [place for place in places if not re.search(r"lib/python\d", place)]
    own = own[:1] + own[1:][1 - PLACES:]
    return [line[:WIDTH] for line in said[:LINES]] + (["at " + " > ".join(own)] if own else [])

good = late = 0
for case in tree.parse(sys.argv[1]).getroot().iter("testcase"):
    name = case.get("classname", "") + "::" + case.get("name", "")
    outcomes = {child.tag: child.get("message", "") for child in case}
    if "failure" in outcomes or "error" in outcomes:
        print("bad", name)
        for line in why(next(child for child in case if child.tag in ("failure", "error"))):
            print("why", line)
    elif "skipped" not in outcomes:
        good += 1
    elif outcomes["skipped"] == "no time left":
        late += 1
    else:
        print("skipped", name + ":", " ".join(outcomes["skipped"].split()))
print("good", good)
print("late", late)
PY
)
  count "$good" 0
  # An empty or broken run is a failure, too.
  if ((status != 0 && bad == 0)); then fail "$folder ended with status $status"; fi
}
