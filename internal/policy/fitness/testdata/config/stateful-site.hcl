clone "site" {
  resource = "web"
}
