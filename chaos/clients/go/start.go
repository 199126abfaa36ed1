// SPDX-License-Identifier: Apache-2.0

// Package tidemarktest runs DynamoDB global tables in Go tests. It starts a Tidemark cluster, breaks its links and
// Regions, and reports which writes were lost and how long the failover took.
//
//	tm := tidemarktest.Start(t, tidemarktest.Tables("orders.yaml"))
//	db := dynamodb.NewFromConfig(tm.Config("us-east-1"))
//
// A function that takes a [testing.TB] returns once its effect holds, and otherwise calls Fatal. So call it from the
// test's own goroutine. A result that is unknown or incomplete fails the test too.
package tidemarktest

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const pollInterval = 20 * time.Millisecond

// A Cluster is a running Tidemark cluster. It comes from [Start], [Shared] or [Attach], and is safe for concurrent use.
type Cluster struct {
	options     options
	control     string
	id          string // the same under each of the cluster's addresses
	environment environment
	process     *process // nil if another program has started the cluster
}

// Start starts a cluster on free ports, and stops it when the test ends. A killed test leaves no cluster behind.
//
// Under the command "tidemark explore", Start attaches to that command's cluster instead.
func Start(t testing.TB, opts ...Option) *Cluster {
	t.Helper()
	if underCommand() {
		return Attach(t, "", opts...)
	}
	c, err := start(collect(opts))
	must(t, err)
	t.Cleanup(c.process.stop)
	c.setKeptHomes(t)
	return c
}

// Shared returns a function that gives all tests of a package the same cluster, after a [Cluster.Reset].
// The cluster starts at the first call, and ends with the test binary. It has the working and temporary directories
// of the call of Shared, and the other environment variables of the first test.
//
//	var cluster = tidemarktest.Shared(tidemarktest.Tables("orders.yaml"))
func Shared(opts ...Option) func(testing.TB) *Cluster {
	opts = append(slices.Clip(opts), pinDirectories())
	startOnce := sync.OnceValues(func() (*Cluster, error) { return start(collect(opts)) })
	return func(t testing.TB) *Cluster {
		t.Helper()
		if underCommand() {
			return Attach(t, "", opts...)
		}
		c, err := startOnce()
		must(t, err)
		c.Reset(t)
		return c
	}
}

// Attach waits for a running cluster, resets it as [Cluster.Reset] does, and loads the tables of opts.
// control is the address of its control API. If it is empty, Attach takes TIDEMARK_CONTROL, else 127.0.0.1:8474.
func Attach(t testing.TB, control string, opts ...Option) *Cluster {
	t.Helper()
	c := &Cluster{options: collect(opts)}
	if len(c.options.args) > 0 {
		t.Logf("tidemark: the cluster runs already, so it ignores %q", c.options.args)
	}
	must(t, c.connect(cmp.Or(control, os.Getenv("TIDEMARK_CONTROL"), "127.0.0.1:8474")))
	c.takeTurn(t)
	c.post(t, route("reset"))
	if len(c.options.tables)+len(c.options.items) > 0 {
		c.WithoutFaults(t, func() {
			t.Helper()
			c.loadTables(t)
		})
	}
	c.setKeptHomes(t)
	return c
}

// Reset ends the faults, and restores the tables, items and homes of the start.
//
// It first waits for the test's turn, which lasts until the test ends. So no reset deletes the data of a parallel test
// or package on this machine. The subtests of a test take turns within its turn. Call t.Parallel before Reset.
func (c *Cluster) Reset(t testing.TB) {
	t.Helper()
	c.takeTurn(t)
	c.post(t, route("reset"))
	c.setKeptHomes(t)
}

// setKeptHomes sets the rules of [Homes]. They stay out of the baseline, which other packages may share.
func (c *Cluster) setKeptHomes(t testing.TB) {
	t.Helper()
	for _, h := range c.options.homes {
		c.SetHomes(t, h.table, h.rules, h.params...)
	}
}

func start(o options) (*Cluster, error) {
	p, control, err := startProcess(o)
	if err != nil {
		return nil, err
	}
	c := &Cluster{options: o, process: p}
	if err := c.connect(control); err != nil {
		p.stop()
		return nil, err
	}
	return c, nil
}

// connect waits until the cluster is ready, and reads its settings for SDKs.
// A container's port may refuse connections for a while, and then respond with 503.
func (c *Cluster) connect(control string) error {
	c.control = withScheme(control)
	if u, err := url.Parse(c.control); err != nil || c.control != "http://"+u.Host {
		return fmt.Errorf("%q is no address: expected HOST:PORT or http://HOST:PORT", control)
	}
	var health struct {
		PID        int64
		StartTicks int64 `json:"start_ticks"`
	}
	for deadline := time.Now().Add(c.options.timeout); ; time.Sleep(pollInterval) {
		err := c.send(http.MethodGet, route("health"), nil, &health, 0)
		if err == nil {
			c.id = fmt.Sprintf("%d-%d", health.PID, health.StartTicks)
			return c.readEnvironment()
		}
		starting := errors.As(err, new(*url.Error)) || hasStatus(err, http.StatusServiceUnavailable)
		if !starting || time.Now().After(deadline) {
			return err
		}
	}
}

// loadTables loads the files of the options. Without Tidemark's programs, as on macOS, it sends them as text.
func (c *Cluster) loadTables(t testing.TB) {
	t.Helper()
	o := c.options
	if _, err := findProgram(); err == nil {
		_, address, _ := strings.Cut(c.Endpoint(), "://")
		args := append([]string{"tables", "load", "--endpoint=" + address}, o.loadFlags()...)
		c.commandIn(t, o.dir, append(append(args, "--"), o.tables...))
		return
	}
	read := func(paths []string) map[string]string {
		t.Helper()
		texts := map[string]string{}
		for _, path := range paths {
			texts[path] = readText(t, o.resolve(path))
		}
		return texts
	}
	items := map[string]any{}
	for table, paths := range o.items {
		items[table] = read(paths)
	}
	c.post(t, route("tables"), With("tables", read(o.tables)), With("items", items), With("parameters", o.parameters))
}

func withScheme(address string) string {
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	return strings.TrimSuffix(address, "/")
}

// underCommand reports whether "tidemark explore" has started this program.
func underCommand() bool { return os.Getenv("TIDEMARK_EXPLORE") == "1" }
