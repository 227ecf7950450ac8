---
- name: Compare the package with the installed one
  ansible.builtin.apt:
    deb: /var/cache/linux-ha.deb
  check_mode: true
  register: linux_ha_pending

- name: Let the new version check the cluster
  ansible.builtin.shell: |
    set -e
    new=$(mktemp -d -p /var/cache)
    trap 'rm -rf "$new"' EXIT
    dpkg-deb -x /var/cache/linux-ha.deb "$new"
    "$new/usr/sbin/ha" upgrade check
  changed_when: false
  when: linux_ha_pending is changed and linux_ha_settings.stat.exists

- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/linux-ha.deb
  when: linux_ha_pending is changed

- name: Wait until the node runs the new version
  ansible.builtin.command: ha upgrade wait
  changed_when: false
  when: linux_ha_pending is changed and linux_ha_settings.stat.exists
