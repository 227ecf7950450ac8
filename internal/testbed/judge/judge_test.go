package judge

import (
	"path/filepath"
	"reflect"
	"testing"
	"time"
)

// truthful is an outage about which ha says everything that it should.
func truthful() *story {
	return newStory().fails(10, 50).says(12, 51, needsYou).records("", 10, 38, 41).
		sends(15, Down, "web is down.").alerts(15, 300, "down").
		sends(54, Up, "web is up. It was down for 40.0 s: a was lost.").alerts(54, 51, "down")
}

func TestTruthfulRecordsPass(t *testing.T) {
	for _, s := range []*story{newStory(), truthful()} {
		if findings := Judge(&s.Record); findings != nil {
			t.Errorf("%q\n%s", findings, s.Timeline())
		}
	}
}

func TestSavedRecordGivesTheSameVerdict(t *testing.T) {
	original := truthful().says(30, 31, atRisk).takes(Step{Forecast: map[string]time.Duration{"web": 0}})
	path := filepath.Join(t.TempDir(), "record.json")
	if err := original.Save(path); err != nil {
		t.Fatal(err)
	}
	loaded, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := Judge(loaded), Judge(&original.Record); len(want) != 2 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want the two findings %q", got, want)
	}
}

func TestNoFalseUp(t *testing.T) {
	outage := func(sites ...string) *story { return newStory().fails(10, 30, sites...) }
	allAreUp := func(status *Status) { status.Headline = "All services are up. web is at risk." }
	greenCheck := func(at float64) func(*Record) {
		return func(r *Record) { r.Checks = []Report{{At: sec(at), Done: sec(at), Green: true}} }
	}
	cases{
		"short outage":          {newStory().fails(10, 13.9), ""},
		"reported in time":      {outage().says(14, 30, down), ""},
		"reported late":         {outage().says(15, 30, down), "false-up/status"},
		"up in between":         {outage().says(12, 20, down).says(21, 30, down), "false-up/status"},
		"one node says up":      {outage().says(12, 30, down, "a"), "false-up/status"},
		"up without quorum":     {outage().says(12, 30, down, "a").lacksQuorum(12, 30, "b"), "false-up/status"},
		"only at risk":          {outage().says(12, 30, atRisk), "false-up/status"},
		"unknown":               {outage().says(12, 30, unknown), ""},
		"no answer":             {outage().isSilent(10, 30), ""},
		"site reported":         {outage("shop").says(12, 30, someSites), ""},
		"site not reported":     {outage("shop"), "false-up/status"},
		"no site is served":     {outage().says(12, 30, someSites), "false-up/some-sites"},
		"only the headline":     {outage().says(12, 30, down).statuses(20, 21, nil, allAreUp), "false-up/status"},
		"early check":           {outage().says(12, 30, down).with(greenCheck(13)), ""},
		"late check":            {outage().says(12, 30, down).with(greenCheck(20)), "false-up/check"},
		"check of a stop":       {outage().says(10, 30, stopped).with(greenCheck(20)), ""},
		"slow detection":        {outage().takes(Step{Detection: sec(20)}), ""},
		"listed as unverified":  {outage().takes(Step{Unverified: true}), ""},
		"after the listed part": {newStory().fails(50, 70).takes(Step{Unverified: true}), "false-up/status"},
		"previous trial":        {outage().with(func(r *Record) { r.Begin = sec(40) }), ""},
	}.judge(t, NoFalseUp)
}

func TestNoFalseDown(t *testing.T) {
	misses := func(node string) func(*Status) { return func(status *Status) { status.Absent = []string{node} } }
	cases{
		"recovery shown in time": {newStory().fails(10, 20).says(12, 25, down), ""},
		"recovery shown late":    {newStory().fails(10, 20).says(12, 26, down), "false-down/down"},
		"never failed":           {newStory().says(12, 13, down, "b"), "false-down/down"},
		"requests waited":        {newStory().waits(10, 13).says(12, 14, down), ""},
		"without quorum":         {newStory().says(12, 30, down, "b").lacksQuorum(12, 30, "b"), ""},
		"unknown without cause":  {newStory().says(12, 30, unknown), "false-down/unknown"},
		"unknown without quorum": {newStory().says(12, 30, unknown).lacksQuorum(12, 30), ""},
		"holder is lost":         {newStory().says(12, 30, unknown, "b").statuses(13, 30, nil, misses("a")), ""},
		"spare is lost":          {newStory().says(12, 30, unknown, "a").statuses(12, 30, nil, misses("b")), "false-down/unknown"},
	}.judge(t, NoFalseDown)
}

func TestNeedsYou(t *testing.T) {
	planned := Step{Planned: true}
	aboutProblem := func(status *Status) { status.Headline = "All services are up, but a problem needs you." }
	announced := Step{Planned: true, Preview: map[string][]State{"web": {Down}}}
	cases{
		"recovering":        {newStory().takes(planned).says(11, 13, down), ""},
		"calls":             {newStory().takes(planned).says(12, 13, needsYou, "b"), "needs-you"},
		"only the headline": {newStory().takes(planned).statuses(12, 13, nil, aboutProblem), "needs-you"},
		"fault or refusal":  {newStory().takes(Step{}).says(11, 13, needsYou), ""},
		"announced outage":  {newStory().takes(announced).says(11, 60, needsYou), ""},
		"failing before":    {newStory().takes(planned).says(5, 13, needsYou), ""},
		"later":             {newStory().takes(planned).says(41, 60, needsYou), ""},
	}.judge(t, NeedsYou)
}

func TestPages(t *testing.T) {
	outage := func() *story { return newStory().fails(10, 40) }
	secondSite := func() *story { return newStory().fails(10, 90, "shop").alerts(15, 300, "one").fails(50, 90, "blog") }
	warning := func(r *Record) { r.Alerts[0].Labels["severity"] = "warning" }
	cases{
		"short outage":           {newStory().fails(10, 28), ""},
		"silence":                {outage(), "messages/no-page"},
		"silence about a site":   {newStory().fails(10, 40, "shop"), "messages/no-page"},
		"in time":                {outage().alerts(28, 300, "down"), ""},
		"late":                   {outage().alerts(30, 300, "down"), "messages/no-page"},
		"only a warning":         {outage().alerts(15, 300, "down").with(warning), "messages/no-page"},
		"repeated alert":         {outage().alerts(15, 300, "down").alerts(20, 300, "down"), ""},
		"resolved and reopened":  {outage().alerts(15, 300, "down").alerts(18, 18, "down").alerts(20, 300, "down"), "messages/paged-twice"},
		"same labels":            {secondSite().alerts(55, 300, "one"), "messages/no-page"},
		"new labels":             {secondSite().alerts(55, 300, "two"), ""},
		"relapse under the page": {outage().alerts(15, 300, "down").fails(42, 90), ""},
		"relapse after its end":  {outage().alerts(15, 300, "down").alerts(44, 41, "down").fails(50, 90), "messages/no-page"},
		"stopped":                {outage().says(10, 40, stopped), ""},
		"blackout":               {outage().isSilent(10, 35), ""},
		"long after a blackout":  {newStory().fails(10, 70).isSilent(10, 35), "messages/no-page"},
	}.judge(t, Messages)
}

func TestMessages(t *testing.T) {
	twice := func() *story { return newStory().sends(10, Up, "web is up on b.").sends(12, Up, "web is up on b.") }
	risk := func() *story { return newStory().says(10, storyEnd, atRisk) }
	answerLate := func(status *Status) { status.Done += sec(0.3) }
	cases{
		"down after a failure":   {newStory().fails(10, 14).sends(14, Down, "down").sends(18, Up, "up"), ""},
		"down without a failure": {newStory().sends(14, Down, "down").sends(18, Up, "up"), "messages/false-down"},
		"repeated delivery":      {twice().with(func(r *Record) { r.Messages[1].ID = r.Messages[0].ID }), ""},
		"two IDs":                {twice(), "messages/duplicate"},
		"told in time":           {risk().sends(44, AtRisk, "at risk"), ""},
		"told late":              {risk().sends(47, AtRisk, "at risk"), "messages/stale"},
		"end never told":         {newStory().says(10, 20, atRisk).sends(13, AtRisk, "at risk"), "messages/stale"},
		"need never told":        {risk().sends(13, AtRisk, "at risk").says(20, storyEnd, someSites), "messages/stale"},
		"changed during a read":  {newStory().isSilent(0, storyEnd, "a").says(90, storyEnd, atRisk, "b").statuses(90, 91, []string{"a"}, answerLate), ""},
		"not settled":            {newStory().says(90, storyEnd, atRisk), ""},
	}.judge(t, Messages)
}

func TestRecordedDowntime(t *testing.T) {
	outage := func(sites ...string) *story { return newStory().fails(10, 30, sites...) }
	cases{
		"exact":                 {outage().records("", 10, 20, 20), ""},
		"within the tolerance":  {outage().records("", 10.4, 19.5, 19.5), ""},
		"range":                 {outage().records("", 9, 18, 22), ""},
		"in two parts":          {outage().records("", 10, 5, 5).records("", 15, 15, 15), ""},
		"halved":                {outage().records("", 20, 10, 10), "downtime/too-short"},
		"a second short":        {outage().records("", 11, 19, 19), "downtime/too-short"},
		"too long":              {outage().records("", 10, 21, 21), "downtime/too-long"},
		"invented":              {newStory().records("", 10, 19, 19), "downtime/too-long"},
		"between two requests":  {newStory().records("", 10, 0.05, 0.05), ""},
		"requests waited":       {newStory().waits(10, 12.5).records("", 10, 2.5, 2.5), ""},
		"missing":               {outage(), "downtime/unrecorded"},
		"at another time":       {outage().records("", 50, 20, 20), "downtime/too-long downtime/unrecorded"},
		"shorter than D":        {newStory().fails(10, 13), ""},
		"wide":                  {outage().records("", 9, 17, 22), "downtime/too-wide"},
		"wide but unknown":      {outage().records("", 9, 5, 22).recordsUnknown(14, 31).lacksQuorum(14, 31), ""},
		"unknown":               {outage().recordsUnknown(10, 30).lacksQuorum(10, 30), ""},
		"unknown for no reason": {outage().recordsUnknown(10, 30), "downtime/unrecorded"},
		"a fault in doubt":      {outage().recordsUnknown(10, 30).takes(Step{InDoubt: true}), ""},
		"only partly unknown":   {outage().recordsUnknown(20, 30).lacksQuorum(20, 30), "downtime/unrecorded"},
		"site":                  {outage("shop").records("shop", 10, 20, 20), ""},
		"wrong site":            {outage("shop").records("blog", 10, 20, 20), "downtime/too-long downtime/unrecorded"},
		"site as whole service": {outage("shop").records("", 10, 20, 20), "downtime/too-long"},
		"site and service":      {outage("shop").fails(20, 25).records("shop", 10, 20, 20).records("", 20, 5, 5), ""},
		"no history":            {newStory().with(func(r *Record) { r.History = nil }), "downtime/no-history"},
	}.judge(t, Downtime)
}

func TestReportedDowntime(t *testing.T) {
	// Two outages of 20 and 3 s precede the message.
	reports := func(length string) *story {
		return newStory().fails(10, 30).fails(32, 35).records("", 10, 20, 20).records("", 32, 3, 3).
			sends(15, Down, "web is down.").sends(38, Up, "web is up. It was down for "+length+": a was lost.")
	}
	cases{
		"total":          {reports("23.0 s"), ""},
		"range":          {reports("21.0 s to 24.5 s"), ""},
		"upper limit":    {reports("up to 1.2 min"), ""},
		"only the last":  {reports("3.0 s"), "downtime/message-too-short"},
		"milliseconds":   {reports("46 ms"), "downtime/message-too-short"},
		"too long":       {reports("68.2 s"), "downtime/message-too-long"},
		"other words":    {reports("a while"), "downtime/message-unreadable"},
		"invented":       {newStory().sends(38, Up, "It was down for 19.0 s: b was lost."), "downtime/message-too-long"},
		"reported twice": {reports("23.0 s").sends(60, Up, "up").sends(90, Up, "It was down for 23.0 s: why."), "downtime/message-too-long"},
	}.judge(t, Downtime)
}

func TestPreviews(t *testing.T) {
	previews := func(states ...State) *story {
		return newStory().takes(Step{Preview: map[string][]State{"web": states}})
	}
	cases{
		"no change":             {previews(Up), ""},
		"short interruption":    {previews(Up).fails(11, 13).says(11, 14, down), ""},
		"new risk":              {previews(Up).says(12, 60, atRisk), "previews"},
		"announced risk":        {previews(AtRisk).says(12, 60, atRisk), ""},
		"unannounced outage":    {previews(Up, AtRisk).fails(11, 60).says(12, 60, needsYou), "previews"},
		"announced outage":      {previews(Down).fails(11, 60).says(12, 60, needsYou), ""},
		"false warning":         {previews(Down), "previews"},
		"client fails":          {previews(Up).fails(11, 60), "previews"},
		"client is served":      {previews(Down).says(12, 60, down), "previews"},
		"minority sees another": {previews(Up).says(12, 60, unknown, "b").lacksQuorum(12, 60, "b"), ""},
		"nobody answers":        {previews(Up).isSilent(12, 60), "previews"},
	}.judge(t, Previews)
}

func TestForecasts(t *testing.T) {
	// The service is due at 11 s, plus twice 2 s, plus 5 s.
	loss := func() *story { return newStory().takes(Step{Forecast: map[string]time.Duration{"web": sec(2)}}) }
	cases{
		"in time":       {loss().fails(10, 20), ""},
		"late":          {loss().fails(10, 20.2), "forecasts"},
		"one site":      {loss().fails(10, 60, "shop"), "forecasts"},
		"fails later":   {loss().fails(30, 60), "forecasts"},
		"not promised":  {newStory().takes(Step{}).fails(10, 60), ""},
		"stopped":       {loss().fails(2, 60).says(3, 60, Service{State: Stopped}), ""},
		"stopped by it": {loss().fails(10, 60).says(11, 60, Service{State: Stopped}), "forecasts"},
		"never watched": {loss().with(func(r *Record) { r.Steps[1].Settled = sec(15) }), "forecasts"},
	}.judge(t, Forecasts)
}

func TestRaces(t *testing.T) {
	race := func() *story { return newStory().takes(Step{Race: true}) }
	cases{
		"one is refused":   {race().fails(11, 12).says(13, 60, atRisk), ""},
		"both pass":        {race().fails(11, 60).says(13, 60, needsYou), "races"},
		"and it is hidden": {race().fails(11, 60), "races"},
		"down before":      {race().fails(2, 60).says(4, 60, needsYou), ""},
	}.judge(t, Races)
}

func TestAgainstReference(t *testing.T) {
	held := func() *story { return newStory().with(func(r *Record) { r.Held = sec(20) }) }
	fails := func(x *Request) { x.ReferenceError = "refused" }
	cases{
		"one failover":         {held().fails(0, 5), ""},
		"slow failover":        {held().fails(0, 6, "shop"), "worse-than-one-host"},
		"two failovers":        {held().fails(0, 3).fails(10, 13), "worse-than-one-host"},
		"both are down":        {held().fails(0, 20).requests(0, 20, nil, fails), ""},
		"down at another time": {held().fails(10, 17).requests(0, 10, nil, fails), "worse-than-one-host"},
		"after the fault":      {held().fails(20, 40), ""},
	}.judge(t, NoWorse)
}

func TestRecovery(t *testing.T) {
	// The fault is undone at 20 s, and the reports are green from the given times.
	undone := func(check, ready float64) *story {
		return newStory().with(func(r *Record) {
			r.Undone, r.Crashed = sec(20), sec(100)
			for at := time.Duration(0); at < r.End; at += time.Second {
				r.Checks = append(r.Checks, Report{At: at, Done: at, Green: at >= sec(check)})
				r.Readies = append(r.Readies, Report{At: at, Done: at, Green: at >= sec(ready)})
			}
		})
	}
	cases{
		"in time":            {undone(80, 80).fails(20, 50).fails(100.1, 105), ""},
		"served late":        {undone(0, 0).fails(20, 51), "recovery"},
		"relapse":            {undone(0, 0).fails(60, 62), "recovery"},
		"OK late":            {undone(81, 0), "recovery"},
		"ready late":         {undone(0, 81), "recovery"},
		"beside a dead host": {undone(0, 81).with(func(r *Record) { r.BesideDeadHost = true }), ""},
		"no evidence":        {undone(0, 0).with(func(r *Record) { r.Clients = nil }), "recovery"},
	}.judge(t, Recovers)
}

func TestBestNode(t *testing.T) {
	// Each site fails in some seconds at the cluster's address, on the first node, and on the second.
	type failures [3]func(at float64) bool
	always := func(float64) bool { return true }
	never := func(float64) bool { return false }
	until := func(end float64) func(float64) bool { return func(at float64) bool { return at < end } }
	twice := func(at float64) bool { return at < 10 || at >= 30 && at < 40 }
	works := failures{never, never, never}
	compares := func(shop, blog failures) *story {
		s := newStory()
		s.Held = time.Minute
		for at := range 60 {
			answers := func(site failures) Answers {
				of := func(i int) string { return map[bool]string{true: "refused"}[site[i](float64(at))] }
				return Answers{Cluster: of(0), Nodes: map[string]string{"a": of(1), "b": of(2)}}
			}
			s.Comparisons = append(s.Comparisons, Comparison{sec(float64(at)), map[string]Answers{"shop": answers(shop), "blog": answers(blog)}})
		}
		return s
	}
	cases{
		"moved in time":            {compares(failures{until(15), always, never}, works), ""},
		"moved late":               {compares(failures{until(16), always, never}, works), "worse-than-best-node"},
		"moved back":               {compares(failures{twice, always, never}, works), "worse-than-best-node"},
		"shared fault":             {compares(works, failures{always, always, always}), ""},
		"masked by a shared fault": {compares(failures{always, always, never}, failures{always, always, always}), "worse-than-best-node"},
		"all nodes withdrawn":      {compares(failures{always, never, never}, failures{always, always, always}), "worse-than-best-node"},
		"no node is best":          {compares(failures{always, always, never}, failures{never, never, always}), ""},
	}.judge(t, BestNode)
}

// An observer that stopped watching too early would let the rules hold trivially.
func TestObserverWaitsForEachRule(t *testing.T) {
	last := func(step Step) *story {
		step.At, step.Done = sec(115), sec(116)
		return newStory().with(func(r *Record) { r.Steps = append(r.Steps, step) })
	}
	isBusy := func(r *Record) bool { return !r.IsQuiet(sec(6)) }
	for name, c := range map[string]struct {
		story  *story
		awaits func(*Record) bool
		want   bool
	}{
		"page is owed":       {newStory().fails(110, storyEnd), (*Record).AwaitsPage, true},
		"page has rung":      {newStory().fails(110, storyEnd).alerts(115, 300, "down"), (*Record).AwaitsPage, false},
		"page is overdue":    {newStory().fails(90, storyEnd), (*Record).AwaitsPage, false},
		"message is owed":    {newStory().says(86, storyEnd, atRisk), (*Record).AwaitsMessage, true},
		"message has come":   {newStory().says(110, storyEnd, atRisk).sends(113, AtRisk, ""), (*Record).AwaitsMessage, false},
		"message is overdue": {newStory().says(70, storyEnd, atRisk), (*Record).AwaitsMessage, false},
		"forecast":           {last(Step{Forecast: map[string]time.Duration{"web": 0}}), (*Record).AwaitsOutcome, true},
		"preview is not met": {last(Step{Preview: map[string][]State{"web": {AtRisk}}}), (*Record).AwaitsOutcome, true},
		"preview is met":     {last(Step{Preview: map[string][]State{"web": {Up}}}), (*Record).AwaitsOutcome, false},
		"recovering":         {newStory().fails(90, storyEnd).says(90, storyEnd, down), isBusy, true},
		"state has changed":  {newStory().says(117, storyEnd, atRisk, "b"), isBusy, true},
		"request has failed": {newStory().fails(116, 117), isBusy, true},
		"stays down":         {newStory().fails(90, storyEnd).says(90, storyEnd, needsYou), isBusy, false},
	} {
		if got := c.awaits(&c.story.Record); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
