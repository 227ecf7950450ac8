b-inc
