# shellcheck shell=sh
# Lets a test script remove what it left behind, also after SIGKILL. Scripts source this file.
#
# A run's id is the process id and the start time of its shell. The id is in the environment of each process of the
# run, and in the name of its work directory. So a later run can prove who made them, and that their owner is dead.
# There is no lock that could become stale.

# Ids of other PID namespaces can't be looked up in /proc, so their processes are left alone.
pid_namespace=$(stat --dereference --format %i /proc/self/ns/pid)

read_run_id() { # read_run_id PID: prints nothing for a zombie or a missing process
  sed -n "s/.*) [^ZX] \([^ ]* \)\{18\}\([0-9]*\) .*/$1-\2/p" "/proc/$1/stat" 2>/dev/null || true
}

is_dead() { # is_dead ID: false for text that is no id
  printf '%s\n' "$1" | grep -Eqx '[0-9]+-[0-9]+' && [ "$(read_run_id "${1%-*}")" != "$1" ]
}

format_marker() { # format_marker ID: a variable for each run, because runs are nested
  printf 'JAVACLUSTER_RUN_%s_%s=%s\n' "${1%-*}" "${1#*-}" "$pid_namespace"
}

kill_processes() { # kill_processes ID: repeats until none is left, because they may fork meanwhile
  for _ in $(seq 100); do
    marked=$(grep -lsxzF "$(format_marker "$1")" /proc/[0-9]*/environ | cut -d / -f 3)
    if [ -z "$marked" ]; then return; fi
    # shellcheck disable=SC2086 # a list of process ids
    kill -KILL $marked 2>/dev/null || true
    sleep 0.1
  done
  echo "warning: these processes of run $1 survive SIGKILL: $marked" >&2
}

list_marked_runs() { # list_marked_runs ENVIRON_FILE...
  grep -hsxzE "JAVACLUSTER_RUN_[0-9]+_[0-9]+=$pid_namespace" "$@" | tr '\0' '\n' |
    sed 's/JAVACLUSTER_RUN_\(.*\)_\(.*\)=.*/\1-\2/' | sort -u
}

kill_dead_runs() {
  for id in $(list_marked_runs /proc/[0-9]*/environ); do
    if is_dead "$id" && ! list_marked_runs "/proc/$$/environ" | grep -qxF "$id"; then
      echo "killing the processes of the dead run $id"
      kill_processes "$id"
    fi
  done
}

list_dead_files() { # list_dead_files DIRECTORY PREFIX: this user's entries PREFIX.ID whose run is dead
  find "$1/" -maxdepth 1 -user "$(id -u)" -name "$2.*" | while read -r path; do
    if is_dead "${path##*/"$2".}"; then printf '%s\n' "$path"; fi
  done
}

remove_dead_work() { # remove_dead_work NAME
  list_dead_files "${TMPDIR:-/tmp}" "javacluster-$1" | while read -r path; do rm -rf --one-file-system "$path"; done
}

begin_run() { # begin_run NAME: sets `run_id` and `work`, and marks all processes that start from now on
  kill_dead_runs
  run_id=$(read_run_id $$)
  work=${TMPDIR:-/tmp}/javacluster-$1.$run_id
  mkdir -m 700 "$work"
  export "$(format_marker "$run_id")"
}

kill_own_processes() (
  unset "$(format_marker "$run_id" | cut -d = -f 1)" # or the search would find itself
  kill_processes "$run_id"
)

end_run() {
  kill_own_processes
  rm -rf --one-file-system "$work"
}
