resource "web" {
  agent    = "systemd:web"
  validate = "web -t"
  check { http = "/shop" }
  check { http = "/blog" }
}
