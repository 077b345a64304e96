---
# A cluster of four hosts (docs/operate/ansible.md#inventory). Copy this directory, put in your machines, and
# run `ansible-playbook -i inventory/NAME site.yml`. The first run writes the secrets beside this file.
all:
  vars:
    ansible_user: admin # needs sudo
    javacluster_public_name: java.example.net # the gateway's name for clients
gateways:
  hosts:
    gateway.example.net:
peers: # an odd number: three survive the loss of one, five of two
  hosts:
    peer-1.example.net:
    peer-2.example.net:
    peer-3.example.net:
workers: {} # work, and never vote
monitoring: # optional: where Prometheus runs
  hosts:
    gateway.example.net:
