---
# Needs assess_loss.yml.

# In a new etcd, the copy that starts first becomes the primary, and rewinds a newer one.
- name: Loss | Stop if several copies remain # noqa run-once[task]
  ansible.builtin.fail:
    msg: >-
      {{ __database_hosts_with_data | join(' and ') }} each have a copy of the database. Nothing was changed.
      Keep only the newest: see docs/operate/high-availability.md#two-hosts-are-lost
  run_once: true
  when: __database_hosts_with_data | length > 1

# If no copy has etcd's data any more, an earlier run has had the confirmation.
- name: Have the operator accept the loss of recent commits
  when: not database_accept_loss | bool and __database_intact_states | length > 0
  run_once: true
  vars:
    __database_risk: >-
      The database has lost the majority of its hosts. The copy on {{ __database_hosts_with_data | first }}
      lacks all commits since it last replicated, so recent jobs, attempts and grades may be lost.
      If a lost host can still be started, start it instead.
  block:
    - name: Loss | Ask for the confirmation
      ansible.builtin.pause:
        prompt: "{{ __database_risk }} Type `yes` to continue with this copy"
      register: __database_confirmation

    - name: Loss | Stop without the confirmation
      ansible.builtin.fail:
        msg: "{{ __database_risk }} Nothing was changed. To continue, add `-e database_accept_loss=true`"
      when: __database_confirmation.user_input | default('') | trim | lower != 'yes'
