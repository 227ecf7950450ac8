resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "site", claim = "claim-it", verify = "verify-it" }
}
