// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"net/http"
	"testing"
	"time"
)

// A Fault comes from [Cluster.Fault] or [Cluster.RequestFault].
type Fault struct {
	cluster *Cluster
	ids     []string // one for each table
}

// Fault begins any fault, by the verb and the keys that it has in a scenario.
//
//	tm.Fault(t, "client.block", tidemarktest.With("region", "us-east-1"), tidemarktest.With("for", 5*time.Second))
func (c *Cluster) Fault(t testing.TB, verb string, keys ...Param) *Fault {
	t.Helper()
	fault := &Fault{cluster: c}
	for _, one := range perTable(keys) {
		var begun struct{ ID string }
		c.Request(t, http.MethodPost, route("faults"), members(one, With("do", verb)), &begun)
		fault.ids = append(fault.ids, begun.ID)
	}
	return fault
}

// RequestFault injects a fault such as "lost-answer" into the next matching call.
// It takes [OnTable], [OnOperations], "region", "nth", "every" and "unreplicated".
func (c *Cluster) RequestFault(t testing.TB, kind string, keys ...Param) *Fault {
	t.Helper()
	return c.Fault(t, "request", append([]Param{With("kind", kind)}, keys...)...)
}

// End ends the fault. It may be over already.
func (f *Fault) End(t testing.TB) {
	t.Helper()
	for _, id := range f.ids {
		f.cluster.Request(t, http.MethodDelete, route("faults", id), nil, nil)
	}
}

// Hits returns the number of calls that a request fault has hit. It fails the test once the fault has ended.
func (f *Fault) Hits(t testing.TB) int {
	t.Helper()
	var active struct {
		Faults []struct {
			ID   string
			Hits *int
		}
	}
	f.cluster.Request(t, http.MethodGet, route("faults"), nil, &active)
	hits := map[string]*int{}
	for _, fault := range active.Faults {
		hits[fault.ID] = fault.Hits
	}
	sum := 0
	for _, id := range f.ids {
		if hits[id] == nil {
			t.Fatalf("tidemark: the hits of %s are unknown: it has ended, or is no request fault", id)
			return 0
		}
		sum += *hits[id]
	}
	return sum
}

// Cut stops what one Region sends to another. It takes [BothWays].
func (c *Cluster) Cut(t testing.TB, from, to string, params ...Param) {
	t.Helper()
	c.post(t, route("links", from, to, "cut"), params...)
}

// Heal ends a cut. It takes [BothWays].
func (c *Cluster) Heal(t testing.TB, from, to string, params ...Param) {
	t.Helper()
	c.post(t, route("links", from, to, "heal"), params...)
}

// Delay delays what one Region sends to another, and 0 ends the delay. It takes [BothWays] and "jitter_ms".
func (c *Cluster) Delay(t testing.TB, from, to string, delay time.Duration, params ...Param) {
	t.Helper()
	c.post(t, route("links", from, to, "delay"), append([]Param{With("delay_ms", delay)}, params...)...)
}

// Isolate cuts all links of a Region. Its clients still reach it.
func (c *Cluster) Isolate(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "isolate"))
}

// Rejoin ends a Region's isolation.
func (c *Cluster) Rejoin(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "rejoin"))
}

// Kill ends a Region's process. Its data stays.
func (c *Cluster) Kill(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "kill"))
}

// Wipe ends a Region's process, and deletes its data.
func (c *Cluster) Wipe(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "wipe"))
}

// Restart starts a Region's process again.
func (c *Cluster) Restart(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "restart"))
}

// Pause freezes a Region's process, so that requests hang.
func (c *Cluster) Pause(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "pause"))
}

// Resume lets a paused Region go on.
func (c *Cluster) Resume(t testing.TB, region string) {
	t.Helper()
	c.post(t, route("regions", region, "resume"))
}

// Throttle makes a Region throttle requests.
// It takes [OnTable], [OnOperations], "percent", "error", "reason", "index" and "key".
func (c *Cluster) Throttle(t testing.TB, region string, params ...Param) {
	t.Helper()
	c.post(t, route("regions", region, "api-throttle"), params...)
}

// FailAPI makes a Region respond with InternalServerError. It takes [OnTable], [OnOperations], "percent" and "error".
func (c *Cluster) FailAPI(t testing.TB, region string, params ...Param) {
	t.Helper()
	c.post(t, route("regions", region, "api-fail"), params...)
}

// DelayAPI makes a Region's responses come late. It takes [OnTable], [OnOperations], "percent" and "jitter_ms".
func (c *Cluster) DelayAPI(t testing.TB, region string, delay time.Duration, params ...Param) {
	t.Helper()
	c.post(t, route("regions", region, "api-delay"), append([]Param{With("delay_ms", delay)}, params...)...)
}

// HealAPI ends all faults of [Cluster.Throttle], [Cluster.FailAPI] and [Cluster.DelayAPI] in a Region,
// or those that match params.
func (c *Cluster) HealAPI(t testing.TB, region string, params ...Param) {
	t.Helper()
	c.post(t, route("regions", region, "api-heal"), params...)
}

// HealAll ends all faults, and starts dead Regions again. The data stays.
func (c *Cluster) HealAll(t testing.TB) {
	t.Helper()
	c.post(t, route("heal"))
}
