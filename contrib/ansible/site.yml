---
- name: Linux-HA cluster
  hosts: linux_ha
  become: true
  gather_facts: false
  roles: [linux_ha]
