---
# Placeholders. Put in your own, then: ansible-vault encrypt inventory/NAME/group_vars/all/vault.yml
vault_pki_passphrase: change-me
# A token of the tenant that verify.yml and drill.yml are: javacluster keys token verify --file ...
vault_javacluster_token: ""
# Optional: the PostgreSQL database in which the gateways share jobs (docs/operate/high-availability.md).
vault_javacluster_jobs_database: ""
# Optional: the key that signs callbacks (docs/reference/http/jobs.md#callbacks): openssl rand -hex 32
vault_javacluster_callback_key: ""
