package webui_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

// patience is how long anything may take on a busy machine.
const patience = 90 * time.Second

// browser is a headless Chromium whose only network, beside the loopback, is that of a lab's client.
type browser struct {
	t   *testing.T
	ctx context.Context
	// slow makes its line one of 400 kbit/s.
	slow atomic.Bool
}

func chromium(t *testing.T) string {
	for _, name := range []string{"chromium-headless-shell", "chromium"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("Chromium is not installed: chromium-headless-shell")
	return ""
}

// newBrowser fails the test, at its end, if the page has thrown an error or broken its own policy.
func newBrowser(t *testing.T, l *lab.Lab) *browser {
	b := &browser{t: t}
	proxy := httptest.NewServer(b.tunnel(l))
	t.Cleanup(proxy.Close)
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(chromium(t)), chromedp.ProxyServer(proxy.URL),
		chromedp.IgnoreCertErrors, chromedp.DisableGPU, chromedp.WindowSize(1440, 900), chromedp.Flag("disable-component-update", true))
	allocator, end := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(end)
	b.ctx, end = chromedp.NewContext(allocator)
	b.do()
	messages, read := chromedp.Console(b.ctx), make(chan struct{})
	go func() {
		defer close(read)
		for m, err := range messages {
			if err == nil && !strings.Contains(m.Text, "Failed to load resource") && m.Type != "verbose" && m.Type != "debug" {
				t.Errorf("in the browser's console: %s", m.Text)
			}
		}
	}()
	t.Cleanup(func() {
		end()
		<-read
	})
	return b
}

// tunnel is a proxy that leads to the nodes, and nowhere else.
func (b *browser) tunnel(l *lab.Lab) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || !strings.HasPrefix(r.Host, "10.77.1.") {
			http.NotFound(w, r)
			return
		}
		far, err := l.Dial(r.Context(), r.Host)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer far.Close()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			io.Copy(line{near, &b.slow}, far)
			near.Close()
		}()
		io.Copy(far, near)
	}
}

type line struct {
	net.Conn
	slow *atomic.Bool
}

func (l line) Write(data []byte) (int, error) {
	if l.slow.Load() {
		time.Sleep(time.Duration(len(data)) * time.Second / 50_000)
	}
	return l.Conn.Write(data)
}

func (b *browser) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	must(b.t, chromedp.Do(b.ctx, steps...))
}

// eval calls a function in the page, and returns its result as text.
func (b *browser) eval(function string, args ...any) string {
	b.t.Helper()
	list, _ := json.Marshal(append([]any{}, args...))
	result, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](fmt.Sprintf("Promise.resolve((%s)(...%s)).then(String)", function, list), chromedp.EvalAwaitPromise))
	must(b.t, err)
	return result
}

func (b *browser) until(function string, args ...any) {
	b.t.Helper()
	for end := time.Now().Add(patience); b.eval(function, args...) != "true"; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			b.t.Fatalf("still not: %s with %q; the page says:\n%s", function, args, b.eval("() => document.body.innerText"))
		}
	}
}

func (b *browser) open(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate("about:blank"), chromedp.Navigate(url))
}

// show goes to a screen, and waits until it has all its answers.
func (b *browser) show(screen string) {
	b.t.Helper()
	b.eval("(screen) => new Promise((drawn) => { location.hash = '/' + screen; requestAnimationFrame(() => requestAnimationFrame(drawn)) })", screen)
	b.lacks("[aria-busy=true]")
}

// sees waits until the text of some element matches a regular expression.
func (b *browser) sees(selector, pattern string) {
	b.t.Helper()
	b.until(`(s, p) => [...document.querySelectorAll(s)].some((e) => RegExp(p).test(e.innerText.replace(/\s+/g, ' ')))`, selector, pattern)
}

func (b *browser) lacks(selector string) {
	b.t.Helper()
	b.until("(s) => !document.querySelector(s)", selector)
}

// tabTo presses Tab until the control with that name has the focus. No test here has a mouse.
func (b *browser) tabTo(name string) {
	b.t.Helper()
	const is = `(e) => !e.disabled && (e.labels?.[0] ?? e.ariaLabelledByElements?.[0] ?? e).textContent.trim() === name`
	b.until(`(name) => [...document.querySelectorAll('a, button, input, textarea')].some(`+is+`)`, name)
	for end := time.Now().Add(patience); time.Now().Before(end); {
		if b.eval(`(name) => [...document.querySelectorAll(':is(a, button, input, textarea):focus')].some(`+is+`)`, name) == "true" {
			return
		}
		b.types(kb.Tab)
	}
	b.t.Fatalf("the keyboard does not reach %q", name)
}

func (b *browser) types(keys string) {
	b.t.Helper()
	b.do(chromedp.KeyEvent(keys))
}

// press tries again if the control has gone before the key came: orders do while a node is silent.
func (b *browser) press(name string) {
	b.t.Helper()
	b.eval("() => { window.pressed = false; addEventListener('click', () => (window.pressed = true), { once: true, capture: true }) }")
	labtest.Eventually(b.t, patience, name+" is pressed", func() bool {
		b.tabTo(name)
		b.types(kb.Enter)
		return b.eval("() => window.pressed") == "true"
	})
}

// give agrees to the order of the open dialog.
func (b *browser) give(order string) {
	b.t.Helper()
	b.press(order)
	b.lacks("dialog")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
