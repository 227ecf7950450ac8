resource "job" { agent = "systemd:job" }
colocation "job-with-site" {
  resource = "job"
  with     = "site"
  score    = infinity
}
