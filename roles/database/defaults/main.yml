---
# The inventory names of the database's hosts. Each has a literal javacluster_address.
database_hosts: "{{ javacluster_database_hosts }}"
# The addresses that may log in to PostgreSQL.
database_clients: >-
  {{ javacluster_members | selectattr('role', 'equalto', 'gateway') | map(attribute='host') }}
# Restart the services of one host after the other, also if nothing has changed.
database_restart: false
# Stop a host's services even if the database needs them.
database_allow_outage: "{{ javacluster_allow_outage | default(false) }}"
# How many seconds a host may take to replicate. A new one gets as long as its copy of the database grows.
database_ready_s: 300
# Let recover_majority.yml continue with a copy that may lack the last commits, without asking.
database_accept_loss: false
