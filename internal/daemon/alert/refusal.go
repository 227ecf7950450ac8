package alert

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// maxRetryAfter bounds how long a server can make its messages wait.
const maxRetryAfter = 10 * time.Minute

// busyError is a failure after which the server has asked for a pause.
type busyError struct {
	error
	pause time.Duration
}

// refusal is the error for a response that is no success.
func refusal(response *http.Response, params settings.Values) error {
	err := fmt.Errorf("%s answered %d %s", response.Request.URL.Host, response.StatusCode, http.StatusText(response.StatusCode))
	if response.StatusCode/100 == 4 { // the reason for a client error names what to correct
		if text := reason(response, params); text != "" {
			err = fmt.Errorf("%w: %s", err, text)
		}
	}
	switch response.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return finalError{err} // this message must not block those behind it
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return busyError{err, retryAfter(response.Header.Get("Retry-After"))}
	}
	return err
}

// retryAfter reads seconds or a date; anything else is no pause.
func retryAfter(value string) time.Duration {
	if date, err := http.ParseTime(value); err == nil {
		return min(time.Until(date), maxRetryAfter)
	}
	seconds, _ := strconv.ParseUint(value, 10, 32)
	return min(time.Duration(seconds)*time.Second, maxRetryAfter)
}

// reason returns a short response body. Viewers see it, so one that quotes a credential or a
// part of the URL is withheld, and so is a longer one, which may end in the middle of either.
func reason(response *http.Response, params settings.Values) string {
	const longest, shortestSecret = 1000, 6
	body, err := io.ReadAll(io.LimitReader(response.Body, longest+1))
	if err != nil || len(body) > longest {
		return ""
	}
	request := response.Request
	_, credentials, _ := strings.Cut(request.Header.Get("Authorization"), " ")
	password, _ := request.URL.User.Password()
	secrets := []string{credentials, password}
	for part := range strings.FieldsFuncSeq(request.URL.RequestURI(), func(r rune) bool { return strings.ContainsRune("/?&=", r) }) {
		if plain, _ := url.PathUnescape(part); len(part) >= shortestSecret {
			secrets = append(secrets, part, plain)
		}
	}
	for name, value := range params {
		if cluster.SecretName(name) {
			secrets = append(secrets, value)
		}
	}
	text := string(body)
	var decoded any
	_ = json.Unmarshal(body, &decoded) // JSON may spell a secret with escapes
	searched := text + fmt.Sprint(decoded)
	for _, secret := range secrets {
		if secret != "" && strings.Contains(searched, secret) {
			return ""
		}
	}
	return text
}
