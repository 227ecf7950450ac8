package report

import (
	"fmt"
	"testing"
)

func TestEachServiceShowsItsLikeliestGaps(t *testing.T) {
	var app, dns Service
	for _, rank := range []Rank{RankRare, RankLimit, RankConfiguration, RankData, RankUntried} {
		AddUnverified(&app, Unverified{Text: fmt.Sprint("app ", rank), Rank: rank})
	}
	AddUnverified(&dns, Unverified{Text: "dns limit", Rank: RankLimit}, Unverified{Text: "dns rare", Rank: RankRare})
	shown, omitted := Likeliest([]Service{app, dns})
	var ranks []Rank
	for _, u := range shown {
		ranks = append(ranks, u.Rank)
	}
	want := []Rank{RankData, RankUntried, RankConfiguration, RankRare}
	if fmt.Sprint(ranks) != fmt.Sprint(want) || omitted != 3 {
		t.Errorf("it shows %v, and omits %d", shown, omitted)
	}
}
