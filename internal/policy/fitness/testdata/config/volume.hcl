resource "data" { agent = "ocf:test:volume" }
clone "data-clone" {
  resource = "data"
  meta     = { promotable = true }
}
