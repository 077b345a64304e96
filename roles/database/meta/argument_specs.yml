---
argument_specs:
  main:
    short_description: Replicated PostgreSQL with Patroni and etcd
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
