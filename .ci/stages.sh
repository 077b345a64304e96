# shellcheck shell=sh
# Runs the stages of the current `job`, and records their times and results. Needs scripts/runs.sh.

# The caller's variables must not change which tests run, or on which hosts.
unset MAKEFLAGS MAKELEVEL PART MARKERS SCENARIO ALL PYTEST_OPTIONS PYTEST_ADDOPTS HOSTS_INVENTORY KEEP
PATH=$PWD/build/helm/bin:$PATH

stage_name=
stage_pid=

check_names() { # check_names KIND KNOWN_NAMES NAME...
  kind=$1 known=$2
  shift 2
  for name; do
    case " $known " in
      *" $name "*) ;;
      *) echo "unknown $kind $name: name one of $known" >&2; exit 64 ;;
    esac
  done
}

begin_reports() { # begin_reports DIRECTORY
  export REPORTS="$PWD/$1"
  rm -rf "$REPORTS"
  mkdir -p "$REPORTS"
}

# The busy time of the whole machine, because nodes and containers are no children that a shell could wait for.
read_cpu_seconds() {
  awk -v tick="$(getconf CLK_TCK)" '$1 == "cpu" { printf "%d\n", ($2 + $3 + $4 + $7 + $8) / tick }' /proc/stat
}

record_stage() { # record_stage RESULT
  printf '%s\t%s\t%s\t%s\t%s\n' "${job:?}" "$stage_name" "$(($(date +%s) - stage_wall))" "$(($(read_cpu_seconds) - stage_cpu))" "$1" \
    >>"${work:?}/stages"
  stage_pid=
}

stage() { # stage NAME SECONDS COMMAND...: no stage may hang
  stage_name=$1 stage_limit=$2 stage_wall=$(date +%s) stage_cpu=$(read_cpu_seconds)
  shift 2
  printf '\n=== %s: %s\n' "$job" "$*"
  # In the background, because a shell runs no trap before its foreground command has ended.
  timeout --kill-after=120 "$stage_limit" "$@" </dev/null &
  stage_pid=$!
  stage_status=0
  wait "$stage_pid" || stage_status=$?
  case $stage_status in
    0) record_stage ok ;;
    124) record_stage "timeout after $stage_limit s" ;;
    *) record_stage "exit status $stage_status" ;;
  esac
  return "$stage_status"
}

interrupt_stage() { # lets the running stage clean up
  if [ -n "$stage_pid" ]; then
    kill -TERM "$stage_pid"
    wait "$stage_pid"
    record_stage interrupted
  fi
}

describe_job() { # describe_job JOB: prints `passed`, `FAILED` or `not run`
  touch "${work:?}/stages"
  awk -F '\t' -v job="$1" '$1 == job { ran = 1; if ($5 != "ok") failed = 1 }
    END { print failed ? "FAILED" : ran ? "passed" : "not run" }' "$work/stages"
}

count_minutes() { # count_minutes JOB...: prints the wall time of their stages, rounded up
  touch "${work:?}/stages"
  awk -F '\t' -v jobs=" $* " 'index(jobs, " " $1 " ") { seconds += $3 } END { print int((seconds + 59) / 60) }' "$work/stages"
}

has_failed() { # has_failed JOB
  [ "$(describe_job "$1")" = FAILED ]
}

remove_machines() { # those of host tests that were killed before they could remove them
  if [ "$(id -u)" = 0 ] && command -v lxc-ls >/dev/null; then
    timeout 600 tests/hosts/remove-leftovers </dev/null || echo 'warning: test machines may be left' >&2
  fi
}

clean_up_job() {
  kill_own_processes
  remove_machines
}

print_stages() {
  touch "${work:?}/stages"
  awk -F '\t' 'BEGIN { format = "%-8s %-45s %8.1f %8.1f  %s\n"
      printf "\n%-8s %-45s %8s %8s  %s\n", "job", "stage", "minutes", "of CPU", "result" }
    { printf format, $1, $2, $3 / 60, $4 / 60, $5; wall += $3; cpu += $4 }
    END { printf "%-54s %8.1f %8.1f\n", "total", wall / 60, cpu / 60 }' "$work/stages"
}
