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

# The token is passed on standard input, so that errors can be shown without it.
- name: Join the cluster
  ansible.builtin.command:
    argv: "{{ ['sh', '-c', 'exec ha join --token \"$(cat)\" \"$@\"', 'sh', hostvars[linux_ha_seed].linux_ha_links[0]] + linux_ha_identity }}"
    stdin: "{{ (linux_ha_token.stdout | from_json).token }}"
  changed_when: true

- name: Wait until the node is online
  ansible.builtin.command:
    argv: [ha, wait, "{{ linux_ha_node }}", online]
  changed_when: false
