---
argument_specs:
  main:
    short_description: The service's user, its directories, the clock
    options:
      base_packages:
        type: list
        description: Packages that every host needs beside those of the other roles.
        elements: str
        default:
          - ca-certificates
          - procps
      base_packages_ahead:
        type: list
        description: Packages of other roles that are installed with these, in one run of apt.
        elements: str
        default: []
      base_time_package:
        type: str
        description: Keeps the clock, by which certificates end. Empty where something else does.
        default: "{{ '' if __base_has_clock else 'systemd-timesyncd' }}"
      base_user:
        type: str
        description: The service's own user and group.
        default: javacluster
      base_directory:
        type: str
        description: Where its configuration and secrets are, readable for that group only.
        default: /etc/javacluster
