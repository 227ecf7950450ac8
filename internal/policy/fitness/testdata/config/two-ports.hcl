resource "web" {
  agent    = "systemd:web"
  validate = "web -t"
  check { http = "/" }
  check { tcp = 443 }
}
