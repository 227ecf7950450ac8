clone "site" {
  resource = "web"
  meta     = { stateless = true, clone_max = 1 }
}
