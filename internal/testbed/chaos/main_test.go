package chaos

import (
	"os"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }
