---
# A host that was reinstalled must join the others. A second cluster would run every service again.
- name: Choose the node that the others join
  vars:
    members: >-
      {{ ansible_play_batch | map('extract', hostvars) | selectattr('linux_ha_settings.stat.exists')
         | map(attribute='inventory_hostname') | list }}
  ansible.builtin.set_fact:
    linux_ha_seed: "{{ (members + ansible_play_batch) | first }}"
    linux_ha_new: "{{ members | length == 0 }}"
    linux_ha_identity: "{{ ['--json', '--node', linux_ha_node] + linux_ha_links | map('regex_replace', '^', '--link=') | list }}"

- name: Create a cluster only if all its hosts are known to have none
  ansible.builtin.assert:
    that: not linux_ha_new or groups[linux_ha_group] | difference(ansible_play_batch) | length == 0
    fail_msg: Run the play on all hosts of the group {{ linux_ha_group }} at once, or include a host that is a node.
    quiet: true

# On a node, this changes nothing, and fails if the inventory describes another node.
- name: Create the cluster, or verify the node
  ansible.builtin.command:
    argv: "{{ ['ha', 'init', '--name', linux_ha_cluster] + linux_ha_identity }}"
  register: linux_ha_init
  changed_when: linux_ha_init.rc == 0 and (linux_ha_init.stdout | from_json).changed
  no_log: "{{ not linux_ha_settings.stat.exists }}" # the first run prints a join token
  when: linux_ha_settings.stat.exists or inventory_hostname == linux_ha_seed

- name: Join one host at a time
  ansible.builtin.include_tasks: join.yml
  loop: "{{ ansible_play_batch }}"
  loop_control:
    loop_var: linux_ha_turn
  when: inventory_hostname == linux_ha_turn and inventory_hostname != linux_ha_seed and not linux_ha_settings.stat.exists
