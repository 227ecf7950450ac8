---
- name: Wait for quorum
  ansible.builtin.command:
    argv: [ha, wait]
  delegate_to: "{{ linux_ha_seed }}"
  changed_when: false

- name: Get a join token
  ansible.builtin.command: ha token --json --valid 10m
  delegate_to: "{{ linux_ha_seed }}"
  register: linux_ha_token
  changed_when: true
  no_log: true

# Without no_log, Ansible would write the token to the host's journal. It also hides errors.
- name: Join the cluster
  ansible.builtin.command:
    argv: "{{ ['ha', 'join', hostvars[linux_ha_seed].linux_ha_links[0], '--token', (linux_ha_token.stdout | from_json).token] + linux_ha_identity }}"
  register: linux_ha_join
  changed_when: true
  failed_when: false
  no_log: true

- name: Report a failed join
  ansible.builtin.fail:
    msg: "{{ linux_ha_join.stderr | default('') or 'ha join could not be run' }}"
  when: linux_ha_join.rc | default(1) != 0

- name: Wait until the node is online
  ansible.builtin.command:
    argv: [ha, wait, "{{ linux_ha_node }}", online]
  changed_when: false
