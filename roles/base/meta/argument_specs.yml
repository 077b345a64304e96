---
argument_specs:
  main:
    short_description: The service's user, its directories, the clock
    description:
      - >-
        The entry points follow. They omit public variables, and `_name` stands for `__base_name`.
      - >-
        `list_packages` lists the installed packages, so that roles can skip apt. Sets `_packages_there`,
        `_packages_automatic`.
      - >-
        `install_packages` installs missing packages, and protects all from `autoremove`. Before the first of
        a run, it updates apt's lists, and completes an interrupted installation. Needs `_requested`,
        `_subject`. Sets `_installed`.
      - >-
        `install_clock` installs a time daemon. Needs `list_packages`.
      - >-
        `restrict_needrestart` excludes javacluster's services from automatic restarts.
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
