package sites

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"linuxha/client"
)

const (
	// controlPage is requested from the directory of a page. No site has it.
	controlPage = "ha-no-such-page"
	// comparedBytes is as much as a check reads.
	comparedBytes = 64 << 10
)

// tryControl finds out whether a site's page could pass without a back end. The survey has just requested
// that page, so a cache has it now.
func tryControl(ctx context.Context, site *client.Site) {
	c := *site.Check
	page, err := requestBytes(ctx, c, comparedBytes)
	if err != nil {
		return
	}
	site.Cached = isCached(page.Header)

	c.HTTP = page.Request.URL.ResolveReference(&url.URL{Path: controlPage}).String()
	control, err := requestBytes(ctx, c, comparedBytes)
	site.Fallback = err == nil && control.StatusCode == page.StatusCode && bytes.Equal(control.body, page.body)
}

// isCached reports whether a response's header shows a hit. Varnish also sends "Age: 0" with what it has only
// passed on, but then names a single transaction.
func isCached(header http.Header) bool {
	age, _ := strconv.Atoi(header.Get("Age"))
	if age > 0 || len(strings.Fields(header.Get("X-Varnish"))) > 1 {
		return true
	}
	for _, name := range []string{"Cache-Status", "X-Cache", "X-Cache-Status", "X-Proxy-Cache"} {
		words := strings.FieldsFunc(strings.ToLower(header.Get(name)), func(r rune) bool { return !unicode.IsLetter(r) })
		if slices.Contains(words, "hit") {
			return true
		}
	}
	return false
}
