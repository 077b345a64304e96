---
# Caddy keeps its account and certificates, because the authority limits how often it issues new ones.
- name: Reset | Remove the gateway's site from Caddy
  caddy_site:
