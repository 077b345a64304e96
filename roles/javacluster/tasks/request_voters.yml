---
# Sends `PUT /v1/voters` with `__javacluster_query` to the leader until it is done. Each request makes one
# step, and needs a new signature of the controller, so this file includes itself.
- name: Voters | Find the leader
  javacluster_await:
    state: led
    member: "{{ __javacluster_running_me }}"
    timeout_s: 60
    poll_s: "{{ javacluster_poll_s }}"
  register: __javacluster_led

- name: Ask the leader for the next step
  ansible.builtin.include_role:
    name: pki
    tasks_from: send_request
  vars:
    __pki_leader: >-
      {{ __javacluster_peers.widen[inventory_hostname]
         | selectattr('id', 'in', [__javacluster_led.leader, __javacluster_led.leader | string]) | first }}
    __pki_call:
      url: >-
        http://{{ '[' ~ __pki_leader.host ~ ']' if ':' in __pki_leader.host else __pki_leader.host }}:{{
        __pki_leader.http }}
      method: PUT
      target: /v1/voters?{{ __javacluster_query }}
      statuses: [200, 409, 401, 503, -1] # the last three: another peer leads by now

- name: Use the response
  vars:
    __javacluster_response: "{{ __pki_challenge if __pki_response is skipped else __pki_response }}"
    __javacluster_step: "{{ __javacluster_response.json | default({}) }}"
    __javacluster_is_done: "{{ __javacluster_step.done | default(false) }}"
  block:
    - name: Voters | Note the step
      ansible.builtin.set_fact:
        __javacluster_requests: "{{ __javacluster_requests | default(0) + 1 }}"
      changed_when: __javacluster_response.status == 200 and not __javacluster_is_done

    - name: Voters | Show the step
      ansible.builtin.debug:
        msg: >-
          {{ 'voters: ' ~ __javacluster_step.voters.ids | join(', ') if __javacluster_is_done
             else __javacluster_step.step | default(__javacluster_step.detail)
                  | default(__javacluster_response.msg) }}
      failed_when: >-
        __javacluster_response.status == 409
        or (__javacluster_requests >= __javacluster_requests_max and not __javacluster_is_done)

    - name: Voters | Continue
      ansible.builtin.include_tasks: request_voters.yml
      when: not __javacluster_is_done
