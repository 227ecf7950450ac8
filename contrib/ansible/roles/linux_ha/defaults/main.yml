---
# Required: linux_ha_package (the .deb, on the controller), linux_ha_cluster (its name), and for
# each host linux_ha_links (its address on each network, the most important first).

# The inventory group that holds all nodes of the cluster.
linux_ha_group: linux_ha
linux_ha_node: "{{ inventory_hostname_short }}"

# An HCL file on the controller, and the values of its variables. Without a file, the running
# configuration stays.
linux_ha_config: ""
linux_ha_variables: {}
