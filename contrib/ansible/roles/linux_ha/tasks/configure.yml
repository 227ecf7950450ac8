---
- name: Copy the configuration
  ansible.builtin.copy:
    src: "{{ linux_ha_config }}"
    dest: /etc/ha/ansible.hcl
    mode: "0600"
  diff: false

- name: Copy the values of its variables
  ansible.builtin.copy:
    # In HCL's JSON form, these two sequences would begin a template.
    content: "{{ linux_ha_variables | to_nice_json | replace('${', '$${') | replace('%{', '%%{') | string }}\n"
    dest: /etc/ha/ansible.vars.json
    mode: "0600"
  diff: false

- name: Wait for quorum
  ansible.builtin.command: ha wait
  changed_when: false

- name: Apply the configuration
  ansible.builtin.command: ha apply --yes --json --var-file /etc/ha/ansible.vars.json /etc/ha/ansible.hcl
  register: linux_ha_apply
  changed_when: linux_ha_apply.rc == 0 and (linux_ha_apply.stdout | from_json).applied
