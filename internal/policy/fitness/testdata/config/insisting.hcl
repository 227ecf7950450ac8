resource "web" {
  agent    = "systemd:web"
  validate = "web -t"
  check {
    http    = "/shop"
    on_fail = "restart"
  }
  check { http = "/blog" }
}
