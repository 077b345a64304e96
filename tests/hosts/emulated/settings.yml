---
# Emulated machines are ten to thirty times slower than real ones.
ansible_timeout: 300
# A login can outlast the Vagrantfile's keepalives, and hosts wait minutes for each other.
ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=1800s -o ServerAliveInterval=75
java_library_packages: []  # the image does not have them
javacluster_ready_s: 1800
javacluster_poll_s: 5
javacluster_watchdog_s: 600
javacluster_stop_s: 300
javacluster_settings:
  java: {default: 17, compiler_warmup_rounds: 1}
  limits_max: {wall_s: 120, cpu_s: 120, compile_s: 120}
  limits: {wall_s: 120, cpu_s: 120, compile_s: 120}
  work: {queue_timeout_s: 300, deadline_s: 600, absence_s: 60, ping_s: 10}
  gossip: {interval_s: 2}
  timing: {heartbeat_s: 2, lease_s: 8, guard_s: 8.5, follower_timeout_s: 12, handshake_s: 20, rejoin_s: 30}
