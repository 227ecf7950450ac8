package witness

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/keys"
)

const (
	maxName     = 128             // bytes of a record's name
	requestTime = 5 * time.Second // for each of the handshake, the request and the response
)

// Serve answers requests on l until ctx ends.
func Serve(ctx context.Context, l net.Listener, store *Store, log *slog.Logger) error {
	h := &handler{store: store, log: log}
	mux := http.NewServeMux()
	mux.Handle("GET /v1/records/{name}", h.route(h.get))
	mux.Handle("PUT /v1/records/{name}", h.route(h.put))
	mux.Handle("DELETE /v1/records/{name}", h.route(h.delete))
	server := &http.Server{
		Handler: mux, ReadTimeout: requestTime, WriteTimeout: 2 * requestTime, MaxHeaderBytes: 4 << 10,
		ConnState: newConnections(log).track,
		ErrorLog:  slog.NewLogLogger(log.Handler(), slog.LevelDebug), // strangers must not fill the disk
	}
	server.SetKeepAlivesEnabled(false)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	err := server.Serve(tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{store.certificate}, MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true}))
	if ctx.Err() != nil {
		return nil
	}
	return err
}

type handler struct {
	store   *Store
	log     *slog.Logger
	failure throttle
}

// request is one with a well-formed token and name.
type request struct {
	*http.Request
	token keys.Token
	name  string
}

func (h *handler) route(serve func(http.ResponseWriter, request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token, err := keys.ParseToken(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		switch name := r.PathValue("name"); {
		case err != nil:
			err = errToken
		case len(name) > maxName:
			err = &refusal{http.StatusBadRequest, fmt.Sprintf("a record's name has at most %d bytes", maxName)}
		default:
			err = serve(w, request{r, token, name})
		}
		if no, refused := errors.AsType[*refusal](err); refused {
			http.Error(w, no.text, no.status)
		} else if err != nil {
			if r.Context().Err() == nil && h.failure.due() {
				h.log.Error("cannot use the witness file", "error", err)
			}
			http.Error(w, "the witness server cannot use its file; see its log", http.StatusInternalServerError)
		}
	}
}

// on makes f a transaction on the records of the request's cluster.
func (r request) on(f func(records) error) func(*bolt.Tx) error {
	return func(tx *bolt.Tx) error {
		rs, err := recordsOf(tx, r.token)
		if err != nil {
			return err
		}
		return f(rs)
	}
}

func (h *handler) get(w http.ResponseWriter, r request) error {
	var found record
	err := h.store.view(r.Context(), r.on(func(rs records) error {
		if found = rs.get(r.name); found.Version == "" {
			return errMissing
		}
		return nil
	}))
	if err == nil {
		w.Header().Set("ETag", `"`+found.Version+`"`)
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = w.Write(found.Data) // the client notices a failure
	}
	return err
}

func (h *handler) put(w http.ResponseWriter, r request) error {
	version := strings.Trim(r.Header.Get("If-Match"), `"`)
	if create := r.Header.Get("If-None-Match") == "*"; create == (version != "") {
		return &refusal{http.StatusPreconditionRequired, "send either If-Match or If-None-Match: *"}
	}
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, tiebreaker.MaxRecord))
	if err != nil {
		return &refusal{http.StatusBadRequest, fmt.Sprintf("the record is incomplete, or larger than %d bytes", tiebreaker.MaxRecord)}
	}
	return h.store.update(r.Context(), r.on(func(rs records) error { return rs.swap(r.name, version, data) }))
}

func (h *handler) delete(_ http.ResponseWriter, r request) error {
	if !isScratch(r.name) {
		return &refusal{http.StatusForbidden, "only the scratch record of a check can be deleted"}
	}
	return h.store.update(r.Context(), r.on(func(rs records) error { return rs.bucket.Delete([]byte(r.name)) }))
}

// throttle limits a log message to one a minute.
type throttle struct{ last atomic.Pointer[time.Time] }

func (t *throttle) due() bool {
	last := t.last.Load()
	return (last == nil || time.Since(*last) > time.Minute) && t.last.CompareAndSwap(last, new(time.Now()))
}
