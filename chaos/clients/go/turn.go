// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"
)

var (
	turns    sync.Map       // a *turn for each cluster's id
	lockDir  = os.TempDir() // read before a test can change TMPDIR
	errInUse = errors.New("the cluster is in use")
)

// A turn is the right to reset a cluster. While a test has it, a file lock keeps other processes out.
type turn struct {
	mu      sync.Mutex
	holders []string // the names of a test, its subtest, and so on
	unlock  func()
}

// takeTurn waits until only t and its parents use the cluster, and keeps other tests out until t ends.
func (c *Cluster) takeTurn(t testing.TB) {
	t.Helper()
	entry, _ := turns.LoadOrStore(c.id, new(turn))
	u, path := entry.(*turn), filepath.Join(lockDir, "tidemark-"+c.id+".lock")
	for deadline := time.Now().Add(c.options.turnTimeout); ; time.Sleep(pollInterval) {
		err := u.tryTake(t, path)
		if !errors.Is(err, errInUse) {
			must(t, err)
			t.Cleanup(func() { u.release(t.Name()) })
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("tidemark: after the TurnTimeout of %v, %v. A test keeps its turn while it or a subtest waits "+
				"in t.Parallel: see docs/reference/go.md#share-a-cluster", c.options.turnTimeout, err)
		}
	}
}

func (u *turn) tryTake(t testing.TB, path string) (err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.holders) == 0 {
		if u.unlock, err = tryLock(path); err != nil {
			return fmt.Errorf("%w (the lock is %s)", err, path)
		}
	} else if last := u.holders[len(u.holders)-1]; !isWithin(t, last) {
		return fmt.Errorf("%w by %s", errInUse, last)
	}
	u.holders = append(u.holders, t.Name())
	return nil
}

func (u *turn) release(test string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	i := slices.Index(u.holders, test)
	if u.holders = slices.Delete(u.holders, i, i+1); len(u.holders) == 0 {
		u.unlock()
	}
}
