postgres "pg" { never_primary = ["b"] }
