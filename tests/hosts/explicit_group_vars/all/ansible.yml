---
# How Ansible logs in; the user needs sudo.
ansible_user: admin
