# In the language of 0.5.0. The lab adds the watchdog and the tie-breaker.
postgres "db" {
  address = "10.77.1.100/24"
  clients = ["10.77.1.0/24"]
}

resource "server" {
  agent  = "ha:web"
  params = { content = "open" }
}

clone "web" {
  resource = "server"
  meta     = { stateless = true }
}

resource "web-ip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.101/24", serves = "web", takeover = "vrrp" }
}
