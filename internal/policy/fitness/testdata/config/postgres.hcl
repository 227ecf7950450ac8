postgres "pg" {}
