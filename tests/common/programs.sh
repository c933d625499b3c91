# shellcheck shell=bash
# Builds and runs test programs. Sourced by tests/run, after report.sh.

# Fails when the targets are not there afterwards: a build that breaks is a failure, one that had no time is left out.
build() { # kind what-for target...
  local kind=$1 what=$2 log=build/$1-build.log
  shift 2
  within_time deploy/build "$kind" "$@" >"$log" 2>&1
  local status=$?
  if ((status == 0)); then return; fi
  if ended_by_time "$status"; then
    left_out+=("$what: the time ended while it was built")
  else
    # The first error of the compiler, or what else ended the build.
    grep -E -A12 'FAILED|error' "$log" | head -n 60 | grep . || tail -n 60 "$log"
    fail "$what"
  fi
  return 1
}
# The program that the suites of whole nodes run; a build that fails counts as a failure.
need_node() { # [kind]
  local kind=${1:-release}
  build "$kind" "the $kind build of the node" node/covey
}

# The programs of a suite, as ninja targets with the names of their tests. The Meson suites `extended` and `long` select a form.
suite_targets() { # kind suite form only
  meson introspect --tests "build/$1" | python3 -c '
import json, os, re, sys
folder, suite, form, only = sys.argv[1:]
for test in json.load(sys.stdin):
    suites = {s.split(":")[-1] for s in test["suite"]}
    if suite in suites and re.fullmatch(only, test["name"]) and form in {"whole", *(suites & {"extended", "long"} or {"short"})}:
        print(os.path.relpath(test["cmd"][0], folder), test["name"])
' "$PWD/build/$1" "$2" "$3" "$4"
}

# Builds and runs the tests of one suite in one kind of build; counts what meson counts.
meson_suite() { # kind suite [short|extended|long|whole [pattern of test names]]
  local kind=$1 suite=$2 form=${3:-whole} only=${4:-.*} targets names
  section "$suite ($kind)"
  build "$kind" "the $kind build folder" --configure || return
  mapfile -t targets < <(suite_targets "$kind" "$suite" "$form" "$only" | cut -d' ' -f1 | sort -u)
  mapfile -t names < <(suite_targets "$kind" "$suite" "$form" "$only" | cut -d' ' -f2)
  # Without names, ninja and meson would take everything.
  if ((${#names[@]} == 0)); then fail "$suite ($kind) has no tests"; return; fi
  build "$kind" "the $kind build of the suite $suite" "${targets[@]}" || return
  local results=build/$kind/meson-logs/testlog-all.json verdict name
  rm -f "$results"
  within_time meson test -C "build/$kind" --no-rebuild --setup all --print-errorlogs "${names[@]}" | grep -v '^$'
  if [[ ! -s $results ]] && ! out_of_time; then fail "$suite ($kind) did not run"; return; fi
  while read -r verdict name; do
    case $verdict in
      ok) count 1 0 ;;
      skip) skipped+=("$name ($kind)") ;;
      interrupt | missing) if out_of_time; then left_out+=("$name ($kind)"); else fail "$name ($kind) $verdict"; fi ;;
      *) fail "$name ($kind) $verdict" ;;
    esac
  done < <(python3 - "$results" "${names[@]}" <<'PY'
import json, os, sys
results, names = sys.argv[1], set(sys.argv[2:])
if os.path.exists(results):
    for line in open(results):
        test = json.loads(line)
        name = test["name"].split(" / ")[-1]
        names.discard(name)
        print(test["result"].lower(), name)
for name in sorted(names):
    print("missing", name)
PY
)
}

# Runs a command whose last line is `N passed, N failed`.
counted() {
  local said
  # Not /dev/stderr: to open it again would empty the file that it may be.
  said=$(within_time "$@" | tee >(cat >&2) | tail -n 1)
  if [[ $said =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]]; then
    count "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
    if ((BASH_REMATCH[2])); then failures+=("$*"); fi
  elif out_of_time; then
    left_out+=("$*: the time ended while it ran")
  else
    fail "$*"
  fi
}
