# Fails unless the cluster gets healthy.
- name: Wait for a healthy cluster
  ansible.builtin.include_tasks: wait.yml

- name: Report the cluster's health
  ansible.builtin.assert:
    that: covey_healthy
    fail_msg: "Timed out after {{ covey_wait }} s: {{ covey_summary }}. For details, run `covey status` on {{ inventory_hostname }}."
    success_msg: "{{ covey_summary }}"
