---
# Sends the request `__pki_call` (url, method, target, statuses) from the host, as an operator. Only the
# signature comes from the controller, which therefore needs no access to the node's HTTP port.
- name: Request | Ask for a challenge
  ansible.builtin.uri:
    url: "{{ __pki_call.url }}{{ __pki_call.target }}"
    method: "{{ __pki_call.method }}"
    headers: {Authorization: Operator}
    status_code: "{{ [401] + __pki_call.statuses }}"
    use_proxy: false
  register: __pki_challenge

- name: Request | Send the signed request
  ansible.builtin.uri:
    url: "{{ __pki_call.url }}{{ __pki_call.target }}"
    method: "{{ __pki_call.method }}"
    headers:
      Authorization: >-
        {{ __pki_challenge.www_authenticate | pki_sign_request(__pki_call.method, __pki_call.target,
           key=__pki_authority_key, passphrase=pki_passphrase) }}
    status_code: "{{ __pki_call.statuses }}"
    use_proxy: false
  register: __pki_response
  when: __pki_challenge.status == 401
