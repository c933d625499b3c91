# shellcheck shell=bash
# What tests/run counts, the time that it is given, and what it says at its end. Sourced by tests/run.

passed=0 failed=0 failures=() skipped=() rows=()
count() { passed=$((passed + $1)) failed=$((failed + $2)); } # passed failed
# What failed is named once more at the end.
fail() { failures+=("$*"); count 0 1; }
# A line that stands below the last failure there.
explain() { failures+=("    $*"); }

# With --minutes:
minutes='' left_out=()
seconds_left() { echo $((minutes * 60 - SECONDS)); }
out_of_time() { [[ -n $minutes ]] && (($(seconds_left) <= 0)); }
# Runs a command, and ends it when the time is over: then the status is 124, or 137 if it had to be killed. Not for pytest, which lets
# its running tests end (see tests/deadline.py).
within_time() {
  if [[ -z $minutes ]]; then "$@"; return; fi
  if out_of_time; then return 124; fi
  timeout --kill-after=30 "$(seconds_left)" "$@"
}
ended_by_time() { out_of_time && (($1 == 124 || $1 == 137)); } # status
# Counts a command that `within_time` ran by its status.
judge() { # status name
  if (($1 == 0)); then
    count 1 0
  elif ended_by_time "$1"; then
    left_out+=("$2")
  else
    fail "$2"
  fi
}

# With --turn: the suite that the rest begins with.
turn=''
say_turn() { if [[ $turn ]]; then echo "It is the turn of $turn. To take the same turn: tests/run --turn $turn all"; fi; }

section() { printf '\n== %s == (after %d s)\n' "$1" "$SECONDS"; }

# Runs the function of a suite, prints its seconds and keeps them for the table.
timed() { # name function [argument...]
  local name=$1 began=$SECONDS passed_before=$passed failed_before=$failed row
  shift
  "$@"
  printf -v row '%-24s %7d %7d %7d' "$name" $((SECONDS - began)) $((passed - passed_before)) $((failed - failed_before))
  rows+=("$row")
  echo "$name: $((SECONDS - began)) s"
}

list() { # heading item...
  if (($# > 1)); then printf '\n%s:\n' "$1"; printf '  %s\n' "${@:2}"; fi
}
summary() {
  printf '\n%-24s %7s %7s %7s\n' suite seconds passed failed
  printf '%s\n' "${rows[@]}"
  say_turn
  list skipped "${skipped[@]}"
  list "left out, since the $minutes minutes are over" "${left_out[@]}"
  list failed "${failures[@]}"
  printf '\n%d passed, %d failed\n' "$passed" "$failed"
}
