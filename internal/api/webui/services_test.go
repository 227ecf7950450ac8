package webui_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
)

// shop is one service that consists of two top-level resources.
const shop = `
resource "shop" {
  agent  = "ha:process"
  params = { command = "sleep infinity" }
}
clone "shop-clone" {
  resource = "shop"
}
resource "shop-ip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.110/24" }
}
colocation "shop-ip-with-shop" {
  resource = "shop-ip"
  with     = "shop-clone"
  score    = infinity
}
`

// addShop starts the service shop, and returns the node of its address and a function that removes it.
func (v visit) addShop() (holder string, remove func()) {
	usual := v.lab.BaseConfig("normal") + lab.ServiceConfig(lab.WebServer) + services
	must(v.t, v.lab.Apply(v.t.Context(), usual+shop))
	s, err := v.lab.Await(v.t.Context(), patience, "shop has its address", func(s *client.Status) bool { return lab.PlaceOf(s, "shop-ip") != "" })
	must(v.t, err)
	v.atRest()
	return lab.PlaceOf(s, "shop-ip"), func() {
		must(v.t, v.lab.WriteFile(v.t.Context(), "host1", "/tmp/usual.hcl", usual))
		v.ha("host1", "apply", "--yes", "--allow-removal", "/tmp/usual.hcl")
	}
}

func (v visit) oneName() {
	holder, remove := v.addShop()
	defer remove()
	other := "host1"
	if holder == other {
		other = "host2"
	}
	v.signIn("host1")
	v.sees(servicesRow, "^shop shop, shop-ip up host1, host2, host3 10.77.1.110 on "+holder)
	v.sees("main", "Services 3 of 3 up")

	v.press("shop")
	v.sees("aside", "^shop Close up on "+holder+".* Parts shop-clone up on host1, host2, host3 .* shop-ip up on "+holder)
	v.press("Move to " + other + "…")
	v.give("Move shop to " + other)
	v.sees("aside", "Why .*"+other+" holds the address 10.77.1.110, because an administrator has moved it there")
	v.press("shop-ip")
	v.sees("aside", "^shop-ip Close up on "+other+".* is a virtual IP of shop")
	v.sees("main li", "shop has moved from "+holder+" to "+other)

	for screen, row := range map[string]string{
		"now":    "shop shop, shop-ip up",
		"whatif": `shop now up on ` + other + ` .*\d (ms|s) moves to host`,
		"map":    "shop holds 10.77.1.110",
		"time":   "shop .*" + other,
	} {
		v.show(screen)
		v.sees("main :is(tr, li)", "^ ?"+row)
		if links := v.eval("() => [...document.querySelectorAll(':is(tr, li) a')].map((a) => a.innerText)"); strings.Contains(links, "shop-") {
			v.t.Errorf("the screen %s lists a part as a service: %s", screen, links)
		}
	}

	v.show("now?about=service:shop-clone") // a link from 0.7
	v.sees("aside h1", "^shop$")
	v.press("Stop…")
	v.sees("dialog", "This takes shop down")
	v.give("Stop shop")
	v.sees("main h1", `^shop is stopped, as requested\. All other services are up\.$`)
	v.sees("main", "Services 2 of 3 up 1 stopped")
	v.until("() => document.title.includes('shop stopped')")
}

// olderNode hides from the page what a daemon of 0.7 neither sends nor understands.
func (v visit) olderNode() {
	holder, remove := v.addShop()
	defer remove()
	proxy, fragment := v.proxyTo("host1")
	proxy.ModifyResponse = withoutNamedServices
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		query.Del("named")
		r.URL.RawQuery = query.Encode()
		r.Header.Del("Accept-Encoding")
		proxy.ServeHTTP(w, r)
	}))
	defer server.Close()
	v.open(server.URL + "/#" + fragment)
	v.sees("h1", "^Healthy$")
	v.sees(servicesRow, "^shop-clone shop up host1, host2, host3")
	v.sees(servicesRow, "^shop-ip ha:ip up "+holder+" 10.77.1.110")
	v.show("whatif")
	v.sees("tr", `^shop-ip now up on `+holder+` .*\d (ms|s) moves to host`)
	v.show("now?about=service:shop-ip")
	v.sees("aside", "Available .* What if something fails")
}

func withoutNamedServices(response *http.Response) error {
	if response.Request.URL.Path != "/v1/news" {
		return nil
	}
	defer response.Body.Close()
	var news client.News
	if err := json.NewDecoder(response.Body).Decode(&news); err != nil {
		return err
	}
	if news.Status != nil {
		news.Status.Headline, news.Status.NamedServices = "", nil
		news.Status.Label = client.Label{}
		for i := range news.Status.Nodes {
			news.Status.Nodes[i].Label = client.Label{}
		}
		for i := range news.Status.Services {
			news.Status.Services[i].Label = client.Label{}
		}
	}
	body, err := json.Marshal(news)
	response.Body = io.NopCloser(bytes.NewReader(body))
	response.Header.Del("Content-Length")
	return err
}
