package devmapper

import "testing"

func TestATableIsReadAsItIsWritten(t *testing.T) {
	for _, text := range []string{"0 524288 linear 253:0 0", "0 8 error", "0 524200 snapshot Invalid"} {
		if table, err := ParseTable(text + " \n"); err != nil || table.String() != text {
			t.Errorf("%q becomes %q, %v", text, table, err)
		}
	}
}

func TestOnlyATableWithOneTargetIsRead(t *testing.T) {
	for _, text := range []string{"", "\n", "0 many linear", "8 8 error", "0 8 error\n8 8 error\n"} {
		if table, err := ParseTable(text); err == nil {
			t.Errorf("%q is read as %q", text, table)
		}
	}
}
