---
- name: Manage the cluster
  any_errors_fatal: true
  block:
    - name: Find the hosts that are nodes already
      ansible.builtin.stat:
        path: /etc/ha/node.json
      register: linux_ha_settings

    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ linux_ha_package }}"
        dest: /var/cache/linux-ha.deb
        mode: "0644"

    - name: Install or upgrade one host at a time
      ansible.builtin.include_tasks: install.yml
      loop: "{{ ansible_play_batch }}"
      loop_control:
        loop_var: linux_ha_turn
      when: inventory_hostname == linux_ha_turn

    - name: Form the cluster
      ansible.builtin.import_tasks: form.yml

    - name: Configure the cluster
      ansible.builtin.include_tasks: configure.yml
      when: linux_ha_config | length > 0 and inventory_hostname == linux_ha_seed
