resource "web" {
  agent  = "ha:container"
  params = { image = "r.example/shop:1@sha256:1111111111111111111111111111111111111111111111111111111111111111" }
  check { http = "/" }
}
