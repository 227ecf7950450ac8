clone "site" {
  resource = "web"
  meta     = { stateless = true }
}
