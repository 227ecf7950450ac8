resource "app" {
  agent    = "systemd:app"
  validate = "app -t"
  meta     = { data = "/srv/app" }
  check { http = "/" }
  check { path = "/srv/app" }
}
