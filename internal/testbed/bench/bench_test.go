package bench

import "testing"

func TestMeasurementRanks(t *testing.T) {
	m := newMeasurement("x", 0, []float64{7, 1, 6, 2, 5, 3, 4})
	if m.Median != 4 || m.P90 != 7 || m.Max != 7 || m.Samples[0] != 7 {
		t.Errorf("%+v", m)
	}
	m = newMeasurement("x", 0, []float64{10, 9, 8, 7, 6, 5, 4, 3, 2, 1})
	if m.Median != 5 || m.P90 != 9 || m.Max != 10 {
		t.Errorf("%+v", m)
	}
}

func TestRatiosNeedBothFigures(t *testing.T) {
	var b Bench
	b.add(Result{Contender: Contender{Name: "a"}, Medians: map[string]float64{"crash": 100}})
	b.add(Result{Contender: Contender{Name: "b", Against: "a"}, Medians: map[string]float64{"crash": 50, "cut": 70}})
	if r := b.Results[1].Ratios; len(r) != 1 || r["crash"] != 0.5 {
		t.Errorf("ratios: %v", r)
	}
}
