---
# The authority's key, on the controller, is encrypted with this. Where `secrets/` lies is
# pki_controller_directory's affair; whoever has its content owns the cluster.
pki_passphrase: "{{ vault_pki_passphrase }}"
