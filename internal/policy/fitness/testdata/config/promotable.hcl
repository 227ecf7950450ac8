resource "db" { agent = "ocf:test:db" }
clone "dbs" {
  resource = "db"
  meta     = { promotable = true }
}
