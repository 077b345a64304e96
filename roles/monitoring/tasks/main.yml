---
- name: Ask which packages there are
  ansible.builtin.import_role: {name: base, tasks_from: list_packages}

- name: Install Prometheus
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: Prometheus
    __base_requested: [prometheus]

# Its user and its promtool come with the package: on a bare host, check mode ends here.
- name: Configure Prometheus
  when: not ansible_check_mode or __base_installed is not changed
  block:
    - name: Copy the alert rules
      ansible.builtin.copy:
        src: javacluster.rules.yml
        dest: /etc/prometheus/javacluster.rules.yml
        owner: root
        group: root
        mode: "0644"
        validate: promtool check rules %s
      notify: Reload Prometheus

    - name: Render the configuration
      ansible.builtin.template:
        src: prometheus.yml.j2
        dest: /etc/prometheus/prometheus.yml
        owner: root
        group: root
        mode: "0644"
        validate: promtool check config %s
      notify: Reload Prometheus

    - name: Set its address and how long it keeps
      ansible.builtin.template:
        src: prometheus.default.j2
        dest: /etc/default/prometheus
        owner: root
        group: root
        mode: "0644"
      notify: Restart Prometheus

    - name: Enable and start it
      ansible.builtin.systemd_service:
        name: prometheus
        enabled: true
        state: started
