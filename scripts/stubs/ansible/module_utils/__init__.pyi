# Ansible ships a role's module_utils to the hosts in this package.
