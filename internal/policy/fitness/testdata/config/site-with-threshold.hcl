clone "site" {
  resource = "web"
  meta     = { stateless = true, migration_threshold = 2 }
}
