---
argument_specs:
  main:
    short_description: Replicated PostgreSQL with Patroni and etcd
    description:
      - >-
        The entry points follow. They omit public variables, and `_name` stands for `__database_name`.
      - >-
        `main` installs and starts etcd, Patroni and PostgreSQL. Needs facts. Sets `_secrets`, the groups
        `database_outdated_…`.
      - >-
        `configure_client` gives a gateway the password. Needs `_secrets` of a database host.
      - >-
        `hand_over` makes another host the primary. Sets `_handed_over`.
      - >-
        `wait_until_replicating` waits for the host and a synchronous standby.
      - >-
        `restart` runs `hand_over`, a restart, `wait_until_replicating`. Sets `_hold_reason`, the group
        `database_held`.
      - >-
        `assess_loss` finds out whether the majority is lost. Sets `_state`, `_is_lost`.
      - >-
        `confirm_loss`, `discard_etcd` ask the operator; delete etcd, so that `main` creates a new one. Needs
        `assess_loss`.
      - >-
        `plan_upgrade` chooses the first stage, and installs the new PostgreSQL. Needs facts. Sets `_upgrade`.
      - >-
        `upgrade` runs the stages. Needs `plan_upgrade`.
      - >-
        `retire`, `reset` remove the host's copy; `retire` first checks the others. Needs
        `database_reachable_hosts` for `retire`.
      - >-
        `secrets.json` has the database's version. It selects PostgreSQL's programs and etcd's API on all
        hosts, whatever their distributions. The locale is C, so a new glibc changes no index. etcd 3.4 and
        3.5 can share a cluster.
      - >-
        `upgrade` follows Patroni's procedure for major versions. filter_plugins/upgrade_plan.py chooses the
        first of its three stages from the hosts' files.
      - >-
        The stage convert stops and disables the standbys, and then the primary. It runs `pg_upgrade` into a
        copy, and writes `upgrade.json` on each host, for which other playbooks stop. After an interruption,
        the old database starts, and the stage begins again with a new backup.
      - >-
        The stage switch moves the old data aside, changes the version, and discards etcd. After an
        interruption, it is completed if any host has moved its data.
      - >-
        The stage start runs the role, which makes a new etcd, the primary, and new copies on the standbys.
        Commits wait for the first of them. After an interruption, it is repeated.
    options:
      database_hosts:
        type: list
        description: The inventory names of the database's hosts, three or more.
        elements: str
        default: '{{ javacluster_database_hosts }}'
      database_clients:
        type: list
        description: The addresses that may log in to PostgreSQL.
        elements: str
        default: >-
          {{ javacluster_members | selectattr('role', 'equalto', 'gateway') | map(attribute='host') }}
      database_restart:
        type: bool
        description: Restart the services of one host after the other, also if nothing has changed.
        default: false
      database_allow_outage:
        type: bool
        description: Stop a host's services even if the database needs them.
        default: '{{ javacluster_allow_outage | default(false) }}'
      database_ready_s:
        type: int
        description: How many seconds a host may take to replicate, after its copy has stopped growing.
        default: 300
      database_accept_loss:
        type: bool
        description: Let recover_majority.yml continue with a copy that may lack the last commits.
        default: false
