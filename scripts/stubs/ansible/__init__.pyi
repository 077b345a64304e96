# For mypy, whose result must not depend on whether Ansible is installed. Its other modules are untyped.
