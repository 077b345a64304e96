---
# The collections that the playbooks need beside ansible-core. The package `ansible` includes them.
collections:
  - name: community.crypto
    version: ">=3.0.5"
