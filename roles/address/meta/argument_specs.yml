---
argument_specs:
  main:
    short_description: A virtual IP address for the gateways, with keepalived
    description:
      - >-
        The entry points follow. They omit public variables, and `_name` stands for `__address_name`.
      - >-
        `reset` removes keepalived's unit and rules.
    options:
      address_ip:
        type: str
        description: The IP address that moves between the gateways.
        default: '{{ javacluster_virtual_address }}'
      address_gateways:
        type: list
        description: The gateways' own addresses.
        elements: str
        default: >-
          {{ javacluster_members | selectattr('role', 'equalto', 'gateway') | map(attribute='host') }}
      address_router_id:
        type: int
        description: VRRP's virtual router id, from 1 to 255.
        default: 88
