# shellcheck shell=sh disable=SC2154 # tests/hosts/run sets the variables
# Saves an installed cluster in the directory `copy`, and starts later runs from it. Needs machines.sh.
# A copy takes several GB, so only the last one is kept.

containers=/var/lib/lxc

describe_installation() { # prints the layout, and a digest of the files that an installation can depend on
  echo "$PEERS $WORKERS $HA $DEBIAN"
  {
    scripts/list-files | grep -zvE '^(\.ci/|\.github/|docs/|tests/|[A-Z]+\.md$)' | xargs -0 sha256sum
    cat tests/hosts/run tests/hosts/copies.sh
  } | sha256sum
}

has_copy() { # has_copy DESCRIPTION: after a day, Debian may have other packages
  [ -n "$(find "$copy/description" -mtime 0 2>/dev/null)" ] && [ "$(cat "$copy/description")" = "$1" ]
}

save_copy() { # save_copy DESCRIPTION: stops the machines
  rm -f "$copy/description"
  install -d -m 0700 "$copy"
  list_machines "$HOSTS_MACHINE_PREFIX-" | xargs -n 1 -P 0 lxc-stop --name
  list_machines "$HOSTS_MACHINE_PREFIX-" |
    tar -C "$containers" --numeric-owner --xattrs --acls --exclude='*.deb' -cf "$copy/machines.tar" --files-from=-
  tar -C "$work" -cf "$copy/vagrant.tar" vagrant state
  tar -cf "$copy/controller.tar" inventory/vagrant/current.yml inventory/vagrant/secrets dist/wheels
  echo "$run_id" >"$copy/run-id"
  echo "$1" >"$copy/description" # last, as it marks a complete copy
}

restore_copy() { # the machines' names and the work directory get this run's id
  rename="s/$(cat "$copy/run-id")/$run_id/g"
  tar -C "$containers" --numeric-owner --xattrs --xattrs-include='*' --acls --transform="$rename" -xf "$copy/machines.tar"
  tar -C "$work" -xf "$copy/vagrant.tar"
  tar -xf "$copy/controller.tar"
  find "$containers/$HOSTS_MACHINE_PREFIX"-*/config "$work/state" "$work/vagrant/data" -type f -exec sed -i "$rename" {} +
}
