z-inc
