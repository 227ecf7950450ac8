package sites

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	nginxFile  = regexp.MustCompile(`(?m)^# configuration file (.*):$`)
	nginxToken = regexp.MustCompile(`#.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[;{}]|(?:\$\{\w+\}|\\.|[^\s;{])+`)
)

// nginxReader follows the output of 'nginx -T', which has each file once, the main one first.
type nginxReader struct {
	nodes          []string
	paths, texts   []string
	blocks         []string // that are open
	listens, names []string // of the open server block
	Reading
}

func nginxHosts(dump string, nodes []string) Reading {
	r := nginxReader{nodes: nodes}
	for _, match := range nginxFile.FindAllStringSubmatch(dump, -1) {
		r.paths = append(r.paths, match[1])
	}
	if r.paths != nil {
		r.texts = nginxFile.Split(dump, -1)[1:]
		r.read([]int{0})
	}
	if len(r.blocks) > 0 {
		r.cannotRead("ha cannot find the end of a block in its configuration")
	}
	return r.Reading
}

// read reads the last of some files, each of which includes the next.
func (r *nginxReader) read(files []int) {
	var words []string
	for _, token := range nginxToken.FindAllString(r.texts[files[len(files)-1]], -1) {
		inServer := slices.Equal(r.blocks, []string{"http", "server"})
		switch {
		case token[0] == '#':
			continue
		case token == "{":
			r.blocks = append(r.blocks, strings.Join(words, " "))
		case token == "}" && len(r.blocks) == 0:
			r.cannotRead("ha cannot find the beginning of a block in its configuration")
		case token == "}":
			if r.blocks = r.blocks[:len(r.blocks)-1]; inServer {
				r.endServer()
			}
		case token != ";":
			words = append(words, strings.Trim(token, `"'`))
			continue
		case len(words) < 2:
		case words[0] == "include":
			r.include(words[1], files)
		case inServer && words[0] == "listen":
			r.listens = append(r.listens, words[1])
		case inServer && words[0] == "server_name":
			r.names = append(r.names, words[1:]...)
		}
		words = nil
	}
}

func (r *nginxReader) include(pattern string, files []int) {
	if !filepath.IsAbs(pattern) {
		pattern = filepath.Join(filepath.Dir(r.paths[0]), pattern)
	}
	for i, path := range r.paths {
		if matches, _ := filepath.Match(filepath.Clean(pattern), filepath.Clean(path)); matches && !slices.Contains(files, i) {
			r.read(append(files, i))
		}
	}
}

func (r *nginxReader) endServer() {
	if r.listens == nil {
		r.listens = []string{"80"}
	}
	r.Hosts = append(r.Hosts, r.virtualHosts(strconv.Itoa(len(r.Hosts)), r.listens, r.names, r.nodes)...)
	r.listens, r.names = nil, nil
}
