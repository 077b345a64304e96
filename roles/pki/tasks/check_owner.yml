---
# Reads only. Each host of the play needs its survey. `__pki_proof` is `authority`; or `name`, which reads
# none of the controller's files; or `any`, with which the name suffices if the controller has none.
- name: Owner | Stop at a host of another cluster
  ansible.builtin.fail:
    msg: "{{ __pki_owner_problem }}"
  vars:
    __pki_owner_problem: >-
      {{ __pki_surveys | pki_check_name(pki_cluster)
         or ('' if __pki_proof == 'name' or (__pki_proof == 'any' and __pki_pem_path is not file)
             else __pki_surveys | pki_check_authority(__pki_authority_certificate, __pki_replaced,
                                                      pki_controller_directory)) }}
  run_once: true
  when: __pki_owner_problem | length > 0
