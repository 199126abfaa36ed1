// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"
	"time"
)

var lostAnswers = Search{Faults: []string{"lost-answer"}}

// onFault returns a body that makes one write, and calls react if that fails.
func onFault(c *Cluster, react func(testing.TB)) func(testing.TB) {
	return func(t testing.TB) {
		if add(c, usa, "orders", "a") != nil {
			react(t)
		}
	}
}

func TestABugIsFoundReplayedAndAccepted(t *testing.T) {
	c, out, runs := shared(t), t.TempDir(), 0
	must(t, add(c, usa, "orders", "a"))
	body := func(t testing.TB) {
		runs++
		onFault(c, func(t testing.TB) { must(t, add(c, usa, "orders", "a")) })(t)
		c.WithoutFaults(t, func() { equal(t, count(t, c, usa, "a"), "2") })
	}
	text := fails(t, `1 finding.*explore_test.go:\d+: got 3, want 2`, func(t testing.TB) {
		c.Explore(t, Search{Out: out}, body)
	})
	equal(t, count(t, c, usa, "a"), "1")
	for _, name := range []string{"report.html", "junit.xml", "explore.json"} {
		matches(t, readText(t, filepath.Join(out, name)), "got 3, want 2")
	}

	runs = 0
	story := regexp.MustCompile(`Replay: "(.*)"`).FindStringSubmatch(text)[1]
	fails(t, "got 3, want 2", func(t testing.TB) { c.Explore(t, Search{Replay: story}, body) })
	equal(t, runs, 1)

	accepted := filepath.Join(out, "accepted.txt")
	must(t, os.WriteFile(accepted, []byte(regexp.MustCompile(`accept: (.*)`).FindStringSubmatch(text)[1]), 0o666))
	c.Explore(t, Search{Accept: accepted}, body)
}

func TestALateWriteIsFound(t *testing.T) {
	c := shared(t)
	fails(t, "It took 5.*in eu-west-1 missed it", func(t testing.TB) {
		c.Explore(t, Search{Faults: []string{"lag"}, Lag: 5 * time.Second}, func(t testing.TB) {
			must(t, add(c, usa, "orders", "a"))
			equal(t, count(t, c, europe, "a"), "1")
		})
	})
}

func TestEachEndOfARunFailsTheSearch(t *testing.T) {
	c := shared(t)
	for pattern, react := range map[string]func(testing.TB){
		`1 finding.*explore_test.go:\d+: panic: boom`: func(testing.TB) { panic("boom") },
		"1 finding.*fatal":   func(t testing.TB) { t.Fatalf("fatal \x00\xff%9000s", ".") },
		"1 finding.*Goexit":  func(testing.TB) { runtime.Goexit() },
		"1 finding.*cleanup": func(t testing.TB) { t.Cleanup(func() { t.Fatal("cleanup") }) },
		"was skipped":        func(t testing.TB) { t.SkipNow() },
	} {
		fails(t, pattern, func(t testing.TB) { c.Explore(t, lostAnswers, onFault(c, react)) })
	}
	fails(t, "outer test", func(t testing.TB) { c.Explore(t, lostAnswers, onFault(c, func(testing.TB) { t.Fail() })) })
	fails(t, "Run 1 .*always", func(t testing.TB) { c.Explore(t, Search{}, func(t testing.TB) { t.Error("always") }) })
	equal(t, record(t, func(t testing.TB) { c.Explore(t, Search{}, testing.TB.SkipNow) }).Skipped(), true)
}

func TestEachRunCleansUpWithoutFaults(t *testing.T) {
	c, order := shared(t), ""
	c.Explore(t, lostAnswers, func(t testing.TB) {
		equal(t, os.Getenv("OF_A_RUN"), "")
		t.Setenv("OF_A_RUN", "1")
		t.Chdir("testdata")
		t.Cleanup(func() { order += "c"; must(t, add(c, usa, "carts", "a")) })
		t.Cleanup(func() { order += "b"; equal(t, t.Context().Err() != nil, true) })
		c.Explore(t, Search{}, func(testing.TB) { order += "a" })
		add(c, usa, "orders", "a")
	})
	matches(t, order, "^(abc){3,}$")
}

func TestTheCheckRunsAfterHealing(t *testing.T) {
	c := shared(t)
	fails(t, "1 finding.*got , want 1", func(t testing.TB) {
		check := func(t testing.TB) { equal(t, count(t, c, usa, "a"), "1") }
		c.Explore(t, Search{Faults: []string{"region-outage"}, Check: check}, onFault(c, func(testing.TB) {}))
	})
}

func TestAHungRunEndsTheSearch(t *testing.T) {
	if testing.Short() {
		t.Skip("a run may take 30 s")
	}
	c, release, ended := shared(t), make(chan struct{}), make(chan error)
	fails(t, `lost-answer@\S+ did not end.*stuck`, func(t testing.TB) {
		c.Explore(t, lostAnswers, onFault(c, func(t testing.TB) {
			t.Log("stuck")
			<-release
			t.Error("too late")
			ended <- t.Context().Err()
		}))
	})
	close(release)
	equal(t, <-ended, context.Canceled)
	equal(t, count(t, c, usa, "a"), "")
}
