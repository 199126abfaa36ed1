// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// direct uses no proxy, and leaves no idle connection for a leak detector to find.
var direct = &http.Transport{DisableKeepAlives: true}

// A Param is an optional member of a request to the control API. Of two with the same name, the later counts,
// except that each [OnTable] and each threshold, such as "max_rpo_count", applies.
type Param struct {
	name  string
	value any
}

// With returns any Param, by its name in the control API. A [time.Duration] or [time.Time] gets the API's form.
func With(name string, value any) Param {
	switch v := value.(type) {
	case time.Time:
		value = v.UnixMilli()
	case time.Duration:
		if value = v.Milliseconds(); !strings.HasSuffix(name, "_ms") {
			value = fmt.Sprint(value, "ms")
		}
	}
	return Param{name, value}
}

// OnTable limits a fault, a wait or an assertion to one table. Repeat it for several tables.
func OnTable(name string) Param { return With("table", name) }

// OnOperations limits a fault to operations such as "PutItem".
func OnOperations(names ...string) Param { return With("operations", names) }

// BothWays extends [Cluster.Cut], [Cluster.Heal] or [Cluster.Delay] to the link's other direction.
func BothWays() Param { return With("both", true) }

// Request calls any route of the control API, such as "/v1/status", and fails the test unless the status is 2xx.
// It sends body as JSON, and decodes the response into result. Both may be nil.
//
// Decode numbers into pointers: an unknown one is null, which leaves an int at 0.
func (c *Cluster) Request(t testing.TB, method, path string, body, result any) {
	t.Helper()
	must(t, c.send(method, path, body, result, 0))
}

func (c *Cluster) post(t testing.TB, path string, params ...Param) {
	t.Helper()
	for _, one := range perTable(params) {
		var body any
		if len(one) > 0 {
			body = members(one)
		}
		c.Request(t, http.MethodPost, path, body, nil)
	}
}

// send makes one request. wait is how long the route itself may wait.
func (c *Cluster) send(method, path string, body, result any, wait time.Duration) error {
	if !strings.HasPrefix(path, "/") {
		return fmt.Errorf("%q is no path: expected one such as /v1/status", path)
	}
	var content bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&content).Encode(body); err != nil {
			return err
		}
	}
	request, err := http.NewRequest(method, c.control+path, &content)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Transport: direct, Timeout: c.options.timeout + wait}).Do(request)
	if err != nil {
		return fmt.Errorf("the cluster does not respond: %w\n%s", err, c.Log())
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		r := &refusal{request: method + " " + path, status: response.StatusCode, Reason: string(text)}
		_ = json.Unmarshal(text, r) // without JSON, the whole text is the reason
		return r
	}
	if err == nil && result != nil {
		err = json.Unmarshal(text, result)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

type refusal struct {
	request string
	status  int
	Reason  string `json:"error"`
}

func (r *refusal) Error() string {
	if r.status == http.StatusExpectationFailed { // a failed assertion, in the cluster's words
		return r.Reason
	}
	return fmt.Sprintf("%s: %s (status %d)", r.request, r.Reason, r.status)
}

func hasStatus(err error, status int) bool {
	var r *refusal
	return errors.As(err, &r) && r.status == status
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("tidemark: %v", err)
	}
}

func route(segments ...string) string {
	path := "/v1"
	for _, segment := range segments {
		path += "/" + url.PathEscape(segment)
	}
	return path
}

// members merges a caller's params with a method's defaults.
func members(params []Param, defaults ...Param) map[string]any {
	merged := map[string]any{}
	for _, p := range append(defaults, params...) {
		merged[p.name] = p.value
	}
	return merged
}

// perTable returns the params of one request for each distinct [OnTable], for routes that take a single table.
func perTable(params []Param) [][]Param {
	var requests [][]Param
	others := slices.DeleteFunc(slices.Clone(params), func(p Param) bool { return p.name == "table" })
	seen := map[string]bool{}
	for _, p := range params {
		if name := fmt.Sprint(p.value); p.name == "table" && !seen[name] {
			seen[name] = true
			requests = append(requests, append([]Param{p}, others...))
		}
	}
	if requests == nil {
		return [][]Param{params}
	}
	return requests
}

func query(params []Param, defaults ...Param) string {
	values := url.Values{}
	for _, p := range append(defaults, params...) {
		if list, ok := p.value.([]string); ok {
			p.value = strings.Join(list, ",")
		}
		if p.name != "table" && !strings.HasPrefix(p.name, "max_") {
			values.Del(p.name)
		}
		values.Add(p.name, fmt.Sprint(p.value))
	}
	return "?" + strings.ReplaceAll(values.Encode(), "+", "%20")
}

// waitOf returns the milliseconds of the named Param as a duration, by default 30 s.
func waitOf(params []Param, name string) time.Duration {
	if ms, err := strconv.Atoi(fmt.Sprint(members(params)[name])); err == nil {
		return time.Duration(ms) * time.Millisecond
	}
	return 30 * time.Second
}
