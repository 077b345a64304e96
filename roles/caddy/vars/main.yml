---
__caddy_name: "{{ __javacluster_https.site }}"
__caddy_uses_acme: "{{ __javacluster_https.source == 'acme' }}"
# Where the role pki has put the gateway's certificate, its key and the authority.
__caddy_certificate: "{{ __javacluster_https.settings.tls_certificate_file }}"
__caddy_key: "{{ __javacluster_https.settings.tls_key_file }}"
__caddy_authority: "{{ __caddy_certificate | dirname }}/authority.pem"
