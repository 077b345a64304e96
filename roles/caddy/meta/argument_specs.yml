---
argument_specs:
  main:
    short_description: Caddy in front of a gateway, with a certificate for its public name
    description:
      - >-
        The entry points follow. All but `reset` need `__javacluster_https` of the role javacluster.
      - >-
        `main` installs Caddy, and adds the gateway's site to its configuration.
      - >-
        `preflight` checks that the host can run Caddy, and changes nothing.
      - >-
        `verify` waits until the site responds with a valid certificate.
      - >-
        `reset` removes the site, and stops Caddy unless it has other sites.
    options:
      caddy_acme_email:
        type: str
        description: The address to which the certificate authority may send notices. Empty means none.
        default: ""
      caddy_acme_directory:
        type: str
        description: The ACME server that issues the certificate of a public name.
        default: https://acme-v02.api.letsencrypt.org/directory
      caddy_others:
        type: list
        elements: str
        description: The addresses of the other gateways with the same public name; the playbook sets it.
        default: []
      caddy_ready_s:
        type: int
        description: How many seconds a playbook waits for the certificate.
        default: 120
