package httpstore

import (
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
)

// The example "GET Object" of Amazon's documentation of Signature Version 4.
func TestSignature(t *testing.T) {
	r := httptest.NewRequest("GET", "https://examplebucket.s3.amazonaws.com/test.txt", nil)
	r.Header.Set("Range", "bytes=0-9")
	s3{"us-east-1", "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}.sign(r, nil, time.Date(2013, 5, 24, 0, 0, 0, 0, time.UTC))
	if got := r.Header.Get("Authorization"); !strings.HasSuffix(got, "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41") {
		t.Error(got)
	}
}

// ignoring is a server for one object that ignores one condition.
func ignoring(condition string) http.HandlerFunc {
	var object []byte
	var mu sync.Mutex
	return func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		etag, match := fmt.Sprintf("%x", md5.Sum(object)), r.Header.Get("If-Match")
		broken := ""
		switch {
		case r.Header.Get("If-None-Match") != "" && object != nil:
			broken = "If-None-Match"
		case match != "" && object == nil:
			broken = "If-Match on a missing object"
		case match != "" && match != etag:
			broken = "If-Match"
		}
		switch {
		case broken != "" && broken != condition:
			w.WriteHeader(http.StatusPreconditionFailed)
		case r.Method == http.MethodPut:
			object, _ = io.ReadAll(r.Body)
		case object == nil:
			http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		default:
			w.Header().Set("ETag", `"`+etag+`"`)
			_, _ = w.Write(object)
		}
	}
}

func TestCheckRejectsIgnoredConditions(t *testing.T) {
	for _, condition := range []string{"", "If-None-Match", "If-Match", "If-Match on a missing object"} {
		server := httptest.NewServer(ignoring(condition))
		defer server.Close()
		err := OpenS3(tiebreaker.S3{URL: server.URL + "/votes"}, nil, time.Minute).Check(t.Context(), "r")
		if (err == nil) != (condition == "") || err != nil && !strings.Contains(err.Error(), "ignores "+condition+",") {
			t.Errorf("a server that ignores %q: %v", condition, err)
		}
	}
}

// The server tests the condition, and takes a while to write without holding a lock.
func TestCheckRejectsTwoWinners(t *testing.T) {
	origin := ignoring("")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		current := httptest.NewRecorder()
		origin(current, httptest.NewRequest(http.MethodGet, "/", nil))
		if current.Header().Get("ETag") == `"`+r.Header.Get("If-Match")+`"` {
			r.Header.Del("If-Match")
			time.Sleep(20 * time.Millisecond)
		}
		origin(w, r)
	}))
	defer server.Close()
	err := OpenS3(tiebreaker.S3{URL: server.URL + "/votes"}, nil, time.Minute).Check(t.Context(), "r")
	if !errors.Is(err, ErrTwoWinners) {
		t.Errorf("got %v", err)
	}
}

// caching is a proxy that keeps the first object that it gets.
func caching(origin http.Handler, revalidates bool) http.HandlerFunc {
	var kept *httptest.ResponseRecorder
	return func(w http.ResponseWriter, r *http.Request) {
		got := kept
		if got == nil || r.Method != http.MethodGet || revalidates && r.Header.Get("Cache-Control") == "no-cache" {
			got = httptest.NewRecorder()
			origin.ServeHTTP(got, r)
		}
		if r.Method == http.MethodGet && got.Code == http.StatusOK {
			kept = got
		}
		w.Header().Set("ETag", got.Header().Get("ETag"))
		w.WriteHeader(got.Code)
		_, _ = w.Write(got.Body.Bytes())
	}
}

func TestCheckRejectsStaleReads(t *testing.T) {
	for _, revalidates := range []bool{false, true} {
		server := httptest.NewServer(caching(ignoring(""), revalidates))
		defer server.Close()
		err := OpenS3(tiebreaker.S3{URL: server.URL + "/votes"}, nil, time.Minute).Check(t.Context(), "r")
		if (err == nil) != revalidates || err != nil && !strings.Contains(err.Error(), "without a cache") {
			t.Errorf("revalidates = %v: %v", revalidates, err)
		}
	}
}

func TestSwapIsSentOnce(t *testing.T) {
	for want, respond := range map[string]http.HandlerFunc{
		"redirects": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		},
		"closed the connection": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		var puts atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if puts.Add(1) > 1 {
				respond(w, r)
			}
		}))
		defer server.Close()
		r := OpenS3(tiebreaker.S3{URL: server.URL + "/votes"}, nil, time.Minute)
		// net/http resends only on a connection that has been used before.
		if err := r.Swap(t.Context(), "r", "", []byte("one")); err != nil {
			t.Fatal(err)
		}
		err := r.Swap(t.Context(), "r", "etag", []byte("two"))
		if !strings.Contains(fmt.Sprint(err), want) || errors.Is(err, register.ErrConflict) || puts.Load() != 2 {
			t.Errorf("got %v after %d requests, want %q after 2", err, puts.Load(), want)
		}
	}
}

func TestARefusedConnectionNamesTheAddress(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close()
	_, _, err := OpenS3(tiebreaker.S3{URL: server.URL + "/votes"}, nil, time.Minute).Read(t.Context(), "web")
	if want := server.Listener.Addr().String() + ": connect: connection refused"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
