package cluster

import (
	"slices"
	"testing"
)

func TestWordsOfTheAttributeData(t *testing.T) {
	for value, want := range map[string][]string{
		`/srv/a  !/srv/b`:                   {"/srv/a", "!/srv/b"},
		`/srv/o'brien /srv/d'arcy /srv/a\b`: {"/srv/o'brien", "/srv/d'arcy", `/srv/a\b`},
		`'/srv/My Data' /srv/b`:             {"/srv/My Data", "/srv/b"},
		`/srv/b !"/srv/My Data"`:            {"/srv/b", "!/srv/My Data"},
		`'/srv/unclosed /srv/b`:             {"'/srv/unclosed", "/srv/b"},
	} {
		if got := DataWords(value); !slices.Equal(got, want) {
			t.Errorf("%s is split into %q, want %q", value, got, want)
		}
	}
	for _, words := range [][]string{
		{"/srv/o'brien", `/srv/a\b`},
		{"/srv/o'brien", `/srv/a\b`, "!/srv/o' brien"},
		{"/srv/wide\u3000space"},
	} {
		if got := DataWords(DataValue(words...)); !slices.Equal(got, words) {
			t.Errorf("%q is written as %s, and read as %q", words, DataValue(words...), got)
		}
	}
}
