package sites

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// haproxyText joins the files that the options -f name.
func haproxyText(options []string) string {
	var all []string
	for i := 1; i < len(options); i += 2 {
		all = append(all, readAll(options[i], "*.cfg")...)
	}
	return strings.Join(all, "\n")
}

// readAll reads a file, or the matching files of a directory.
func readAll(path, pattern string) (texts []string) {
	files, _ := filepath.Glob(filepath.Join(path, pattern))
	for _, file := range append(files, path) {
		if text, err := os.ReadFile(file); err == nil {
			texts = append(texts, string(text))
		}
	}
	return texts
}

var (
	haproxyComment   = regexp.MustCompile(`#.*`)
	haproxySection   = regexp.MustCompile(`(?m)^\s*(?:frontend|listen|backend|peers|defaults)\s`)
	haproxyBase      = regexp.MustCompile(`(?m)^\s*crt-base\s+(\S+)`)
	haproxyBind      = regexp.MustCompile(`(?m)^\s*bind\s+(\S+).*`)
	haproxyCrt       = regexp.MustCompile(`\scrt\s+(\S+)`)
	haproxyName      = regexp.MustCompile(`(?i)(?:hdr(?:_dom)?\(host\)|ssl_fc_sni|req[._]ssl_sni)(?:,\S+)?(?: +-i| +-m +(?:str|dom))*((?: +[\w-]+\.[\w.-]+)+)`)
	haproxyInlineACL = regexp.MustCompile(`\{[^}]*\}`)
)

// haproxyHosts returns the default site of each frontend, the names that its rules compare with
// and, if there are none, those of its certificates. If any other rule selects a back end, the
// default site gets the pattern "~", like a regular expression of nginx.
func haproxyHosts(text string, nodes []string) (r Reading) {
	text = strings.ReplaceAll(haproxyComment.ReplaceAllString(text, ""), "\t", " ")
	kinds := append([]string{"global"}, haproxySection.FindAllString(text, -1)...)
	var defaults string
	for i, section := range haproxySection.Split(text, -1) {
		kind := strings.TrimSpace(kinds[i])
		if kind == "defaults" {
			defaults = section
		}
		hasServers := kind != "peers" && hasDirective(defaults+"\n"+section, "server", "server-template", "use_backend", "default_backend")
		isHTTP := hasDirective(defaults+"\n"+section, "mode http") && !hasDirective(section, "mode tcp")
		hasStatistics := hasDirective(section, "stats", "monitor-uri", "http-request use-service")
		rules := haproxyName.FindAllStringSubmatch(section, -1)
		var patterns []string
		if !routesOnlyByName(section) {
			patterns = []string{"~"}
		}
		for _, bind := range haproxyBind.FindAllStringSubmatch(section, -1) {
			sites := [][]string{patterns}
			for _, rule := range rules {
				sites = append(sites, strings.Fields(rule[1]))
			}
			for _, crt := range haproxyCrt.FindAllStringSubmatch(bind[0], -1) {
				if base := haproxyBase.FindStringSubmatch(text); base != nil && !filepath.IsAbs(crt[1]) {
					crt[1] = filepath.Join(base[1], crt[1])
				}
				if rules == nil {
					sites = append(sites, certificateNames(crt[1])...)
				}
			}
			for _, names := range sites {
				for _, h := range r.virtualHosts(strconv.Itoa(i), strings.Split(bind[1], ","), names, nodes) {
					h.forwards = hasServers && !isHTTP
					h.statistics = hasStatistics && !hasServers
					r.Hosts = append(r.Hosts, h)
				}
			}
		}
	}
	return r
}

// routesOnlyByName reports whether each condition that selects a back end in a section compares the
// host with names that haproxyName finds.
func routesOnlyByName(section string) bool {
	comparesName := map[string]bool{"if": true, "unless": true, "or": true, "||": true}
	var rules []string
	for line := range strings.Lines(section) {
		words := strings.Fields(line)
		switch {
		case len(words) < 2:
		case words[0] == "acl":
			soFar, isDefined := comparesName[words[1]]
			comparesName[words[1]] = (soFar || !isDefined) && haproxyName.MatchString(line)
		case words[0] == "use_backend" && strings.Contains(words[1], "%["):
			return false
		case words[0] == "use_backend", words[0] == "use-server":
			rules = append(rules, strings.Join(words[2:], " "))
		}
	}
	for _, rule := range rules {
		for _, inline := range haproxyInlineACL.FindAllString(rule, -1) {
			if !haproxyName.MatchString(inline) {
				return false
			}
		}
		for term := range strings.FieldsSeq(haproxyInlineACL.ReplaceAllString(rule, "")) {
			if acl := strings.TrimPrefix(term, "!"); acl != "" && !comparesName[acl] {
				return false
			}
		}
	}
	return true
}

// hasDirective reports whether a line begins with the words of one of the directives.
func hasDirective(section string, directives ...string) bool {
	for line := range strings.Lines(section) {
		words := strings.Join(strings.Fields(line), " ") + " "
		if slices.ContainsFunc(directives, func(d string) bool { return strings.HasPrefix(words, d+" ") }) {
			return true
		}
	}
	return false
}

// certificateNames returns the names of each certificate in a file or directory.
func certificateNames(path string) (names [][]string) {
	for _, text := range readAll(path, "*") {
		for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
			if c, err := x509.ParseCertificate(block.Bytes); err == nil {
				names = append(names, c.DNSNames)
				break
			}
		}
	}
	return names
}
