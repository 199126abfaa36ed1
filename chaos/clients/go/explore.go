// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
)

const (
	messageBytesMax = 4000            // the report keeps fewer
	hungRunGrace    = 5 * time.Second // for a hung run to notice its cancelled context
	runWaitMax      = 240 * time.Hour // the cluster ends the wait for a run
)

var storyLine = regexp.MustCompile(`(?m)^( +)story: (\S+)$`)

// A Search has the options of [Cluster.Explore]. A zero field has the default of the command "tidemark explore".
type Search struct {
	Faults []string      // kinds of faults, or the groups "requests", "regions", "replication" and "all"
	Depth  int           // the most faults in one run
	Runs   int           // the budget of runs
	Time   time.Duration // the budget of time
	Lag    time.Duration // how late a write is in the group "replication"
	Replay string        // a story to run alone
	Accept string        // the path of a file of accepted findings
	Strict bool          // a hazard fails the search
	Out    string        // a directory for report.html, junit.xml and explore.json

	// Check runs after each run that passed, once all Regions are back and have converged.
	Check func(t testing.TB)
}

// Explore runs body again and again, with faults at its calls. It fails the test if the search has a finding or no
// verdict, and logs the report otherwise. Each run begins with the data that the cluster has now.
//
// body must use its own t, which records the failures of one run. A panic fails the run too. A run that hangs ends
// the search, because nothing can stop its goroutine. Within another search, Explore runs body and Check once.
func (c *Cluster) Explore(t testing.TB, search Search, body func(t testing.TB)) {
	t.Helper()
	if _, nested := t.(*recorder); nested || underCommand() {
		body(t)
		if search.Check != nil && !t.Failed() {
			c.WithoutFaults(t, func() { search.Check(t) })
		}
		return
	}
	c.takeTurn(t)
	c.Request(t, http.MethodPost, route("explore"), search.request(t), nil)
	defer c.Request(t, http.MethodDelete, route("explore"), nil, nil)
	c.runAll(t, body, search.Check)

	var result struct {
		Text, HTML, JUnit string
		Report            json.RawMessage
		ExitCode          *int `json:"exit_code"`
	}
	c.Request(t, http.MethodGet, route("explore")+"?format=all", nil, &result)
	t.Log(storyLine.ReplaceAllString(result.Text, `${1}again: tidemarktest.Search{Replay: "$2"}`))
	if search.Out != "" {
		must(t, os.MkdirAll(search.Out, 0o777))
		must(t, os.WriteFile(filepath.Join(search.Out, "report.html"), []byte(result.HTML), 0o666))
		must(t, os.WriteFile(filepath.Join(search.Out, "junit.xml"), []byte(result.JUnit), 0o666))
		must(t, os.WriteFile(filepath.Join(search.Out, "explore.json"), result.Report, 0o666))
	}
	if result.ExitCode == nil || *result.ExitCode != 0 {
		t.FailNow()
	}
}

// WithoutFaults calls part, during which a search injects no fault into any client. It is for setup and assertions.
func (c *Cluster) WithoutFaults(t testing.TB, part func()) {
	t.Helper()
	c.post(t, route("explore", "pause"))
	defer func() {
		if err := c.send(http.MethodPost, route("explore", "resume"), nil, nil, 0); err != nil {
			t.Errorf("tidemark: %v", err) // Fatal would swallow a panic of part
		}
	}()
	part()
}

func (s Search) request(t testing.TB) map[string]any {
	t.Helper()
	body := map[string]any{
		"test": t.Name(), "faults": s.Faults, "depth": s.Depth, "runs": s.Runs,
		"time_ms": s.Time.Milliseconds(), "lag_ms": s.Lag.Milliseconds(), "replay": s.Replay, "strict": s.Strict,
	}
	maps.DeleteFunc(body, func(_ string, value any) bool { return reflect.ValueOf(value).IsZero() })
	if s.Accept != "" {
		body["accept"] = readText(t, s.Accept)
	}
	return body
}

// A plan is the cluster's description of the next run.
type plan struct {
	Done      bool
	Run       int
	Story     string
	TimeoutMS int `json:"timeout_ms"`
}

func (p plan) timeout() time.Duration { return time.Duration(p.TimeoutMS) * time.Millisecond }

// runAll performs the runs that the cluster plans. It logs the first failed run, and a hung one, in full.
func (c *Cluster) runAll(t testing.TB, body, check func(testing.TB)) {
	t.Helper()
	failedBefore, logged := t.Failed(), false
	for {
		var p plan
		if c.Request(t, http.MethodPost, route("explore", "next"), nil, &p); p.Done {
			return
		}
		r := newRecorder(t)
		end := c.runOnce(t, p, r, body, check)
		if t.Failed() && !failedBefore {
			t.Fatalf("tidemark: run %d (story %q) has failed the outer test: use the t that Explore passes", p.Run, p.Story)
		}
		if r.Skipped() && end == "passed" {
			if p.Run == 1 {
				t.Skip(&r.log)
			}
			t.Errorf("tidemark: run %d (story %q) was skipped, so the search is incomplete:\n%s", p.Run, p.Story, &r.log)
			return
		}
		message := strings.ReplaceAll(strings.TrimSpace(r.failures.String()), "\x00", "\uFFFD") // the API takes no NUL
		c.post(t, route("explore", "result"), With("end", end), With("message", message[:min(len(message), messageBytesMax)]))
		if end == "timed_out" {
			t.Errorf("tidemark: run %d (story %q) did not end within %v, so the search has ended:\n%s",
				p.Run, p.Story, p.timeout(), &r.log)
			return
		}
		if end != "passed" && !logged {
			t.Logf("Run %d (story %q) was the first to fail:\n%s", p.Run, p.Story, &r.log)
			logged = true
		}
	}
}

// runOnce runs the body, the check and the cleanups, and returns how the run has ended.
func (c *Cluster) runOnce(t testing.TB, p plan, r *recorder, body, check func(testing.TB)) (end string) {
	t.Helper()
	end = "passed"
	step := func(part func(testing.TB), failure string) {
		if !c.await(p, r, part) {
			end = "timed_out"
		} else if r.Failed() && end == "passed" {
			end = failure
		}
	}
	defer step(func(testing.TB) { r.cleanUp() }, "failed")
	step(body, "failed")
	if end == "passed" && check != nil && !r.Skipped() {
		must(t, c.send(http.MethodPost, route("explore", "heal"), nil, nil, p.timeout()))
		step(check, "check_failed")
	}
	c.post(t, route("explore", "pause")) // for the cleanups; it ends with the run
	return end
}

// await runs part, and reports whether it has ended in time. After the timeout it also waits for the cluster,
// which does not count the time in which an SDK retries a dead Region.
func (c *Cluster) await(p plan, r *recorder, part func(testing.TB)) bool {
	done, overdue := r.spawn(part), make(chan struct{})
	timer := time.AfterFunc(p.timeout(), func() {
		path := fmt.Sprintf("%s?run=%d", route("explore", "wait"), p.Run)
		_ = c.send(http.MethodGet, path, nil, nil, runWaitMax) // the next request meets the same error
		close(overdue)
	})
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-overdue:
	}
	r.cancel()
	select {
	case <-done:
	case <-time.After(hungRunGrace):
	}
	return false
}
