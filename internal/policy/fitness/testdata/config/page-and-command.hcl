resource "web" {
  agent    = "systemd:web"
  validate = "web -t"
  check { http = "/" }
  check { command = "/usr/bin/selftest" }
}
