// Package webui serves the web page, which is built from the directory web into this one, and
// relays it to a browser that cannot reach the nodes itself.
package webui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

//go:embed built
var built embed.FS

// file is ready to be sent.
type file struct {
	plain, packed []byte
	etag          string
}

// files are compressed when a browser first asks, and not at each start of the program.
var files = sync.OnceValue(func() map[string]file {
	all := map[string]file{}
	fs.WalkDir(built, "built", func(name string, _ fs.DirEntry, _ error) error {
		if plain, err := built.ReadFile(name); err == nil { // else it is a directory
			var packed bytes.Buffer
			w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
			w.Write(plain)
			w.Close()
			all[strings.TrimPrefix(name, "built")] = file{plain, packed.Bytes(), fmt.Sprintf(`W/"%.8x"`, sha256.Sum256(plain))}
		}
		return nil
	})
	return all
})

// mediaType does not depend on the host's own table: browsers refuse a script of another type.
func mediaType(name string) string {
	types := map[string]string{".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml", ".txt": "text/plain"}
	return types[path.Ext(name)] + "; charset=utf-8"
}

// Mount has mux serve the page, to everybody: its files say nothing of the cluster. Beside its own
// origin the page may talk to those that nodes returns.
func Mount(mux *http.ServeMux, nodes func(*http.Request) []string) {
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		serve(w, r, "/index.html", "no-cache", nodes(r))
	})
	mux.HandleFunc("GET /licences.txt", func(w http.ResponseWriter, r *http.Request) {
		serve(w, r, r.URL.Path, "no-cache", nil)
	})
	mux.HandleFunc("GET /assets/", func(w http.ResponseWriter, r *http.Request) { // their names change with their content
		serve(w, r, r.URL.Path, "max-age=31536000, immutable", nil)
	})
}

func serve(w http.ResponseWriter, r *http.Request, name, caching string, nodes []string) {
	f, found := files()[name]
	if !found {
		http.NotFound(w, r)
		return
	}
	h, body := w.Header(), f.plain
	h.Set("Content-Security-Policy", policy(nodes))
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Type", mediaType(name))
	h.Set("Cache-Control", caching)
	h.Set("ETag", f.etag)
	h.Set("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		body = f.packed
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
}

// policy allows the page's own files and nothing inline. With trusted types no text can become
// markup, even by a mistake in the page.
func policy(nodes []string) string {
	reach := []string{"'self'"}
	for _, origin := range nodes {
		if _, port, ipv6 := strings.Cut(origin, "]"); ipv6 { // a policy has no way to name such an address
			origin = "https://*" + port
		}
		if !slices.Contains(reach, origin) {
			reach = append(reach, origin)
		}
	}
	return "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src " + strings.Join(reach, " ") +
		"; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types svelte-trusted-html"
}
