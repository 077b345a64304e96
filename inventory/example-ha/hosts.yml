---
# Five hosts, of which any one may be lost (docs/operate/high-availability.md). Copy this directory, put in
# your machines, and run `ansible-playbook -i inventory/NAME site.yml`.
all:
  vars:
    ansible_user: admin # needs sudo
gateways:
  hosts: # in one subnet
    gateway-1.example.net:
    gateway-2.example.net:
  vars:
    # The one address of all gateways, and its name in your DNS. Certificate, links and LTI use the name.
    javacluster_virtual_address: 192.0.2.20
    javacluster_virtual_name: java.example.net
    javacluster_tls_certificate_file: "{{ inventory_dir }}/secrets/fullchain.pem"
    javacluster_tls_key_file: "{{ inventory_dir }}/secrets/privkey.pem"
    javacluster_role_settings:
      gateway:
        lti: {url: "https://{{ javacluster_virtual_name }}:8888"}
    # A gateway that has a store of its own gets the database only from playbooks/move_store.yml.
peers:
  hosts: &peers
    peer-1.example.net:
    peer-2.example.net:
    peer-3.example.net:
jobs_database: # PostgreSQL, Patroni and etcd: three hosts with the same release of Debian
  hosts: *peers
monitoring: # optional: where Prometheus runs
  hosts:
    gateway-2.example.net:
