# In the language of the first release.
cluster "shop" { detection = "patient" }

fence_device "power" {
  agent = "fence_lab"
  hosts = ["host1", "host2", "host3"]
}

resource "address" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24" }
}

resource "web" {
  agent  = "ha:web"
  params = { content = "open" }
}

resource "unit" { agent = "systemd:shop" }

group "site" { members = ["address", "web", "unit"] }

resource "worker" {
  agent  = "ha:process"
  params = { command = "/bin/sleep infinity" }
}

resource "script" {
  agent  = "ocf:heartbeat:Dummy"
  params = { state = "/run/script.state", fake = "one" }
  op "monitor" { interval = "5s" }
}

resource "spare" { agent = "ocf:heartbeat:Dummy" }

ticket "here" {
  ticket   = "here"
  resource = "spare"
}

ticket "mixed" {
  ticket   = "mixed"
  resource = "spare"
}
