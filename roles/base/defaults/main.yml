---
# Packages that every host needs beside those of the other roles.
base_packages: [ca-certificates, procps]
# Packages of other roles that are installed with these, in one run of apt.
base_packages_ahead: []
# Keeps the clock, since certificates are valid between two dates. Empty: something else does. A container
# has its host's clock, and apt would remove an installed time daemon, such as chrony, to install another.
base_time_package: "{{ '' if __base_has_clock else 'systemd-timesyncd' }}"
# The service's own user and group.
base_user: javacluster
# Where its configuration and secrets are: readable for that group only.
base_directory: /etc/javacluster
