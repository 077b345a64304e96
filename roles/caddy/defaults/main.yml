---
# The address to which the certificate authority may send notices. Empty: none.
caddy_acme_email: ""
# The ACME server that issues the certificate of a public name. The host must trust its HTTPS certificate.
caddy_acme_directory: https://acme-v02.api.letsencrypt.org/directory
# The addresses of the other gateways with the same public name; the playbook sets it.
caddy_others: []
# How many seconds a playbook waits for the certificate.
caddy_ready_s: 120
