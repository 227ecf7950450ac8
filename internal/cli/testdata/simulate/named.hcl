# No node blocks, as in most files: the fence device says which nodes there are.
cluster "shop" {}

fence_device "power" {
  agent = "fence_apc"
  hosts = ["alpha", "beta"]
}

resource "web" {
  agent = "systemd:nginx"
}
