// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

var firstParent = os.Getppid()

// runnerEnded reports whether "go test" has started this binary, and has ended since. It always passes that flag.
// A binary that a shell has started may outlive its parent on purpose.
func runnerEnded() bool {
	f := flag.Lookup("test.paniconexit0")
	return os.Getppid() != firstParent && f != nil && f.Value.String() == "true"
}

// trackInputs visits files that only the cluster reads, so that "go test" drops its cached result when they change.
// It leaves errors to the cluster.
func (o options) trackInputs(paths []string) {
	for _, path := range paths {
		path = o.resolve(path)
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			// The slash makes Walk follow a link.
			_ = filepath.Walk(path+"/", func(string, os.FileInfo, error) error { return nil })
		}
	}
}

// isWithin reports whether t is the named test, or a subtest of it at any depth.
//
// Names cannot decide that, because "GET /orders/42" may be a sibling of "GET /orders". The package testing does not
// export a test's parent, so this reads its fields. For a testing.TB that lacks them, the names decide.
func isWithin(t testing.TB, name string) bool {
	test := reflect.ValueOf(t)
	for field(test, "TB").IsValid() {
		test = field(test, "TB")
	}
	test = field(test, "common")
	if field(test, "name").String() != t.Name() || !field(test, "parent").IsValid() {
		return strings.HasPrefix(t.Name()+"/", name+"/")
	}
	for test.IsValid() && field(test, "name").String() != name {
		test = field(test, "parent")
	}
	return test.IsValid()
}

// field returns a field of the struct that v is or points to, or else the zero Value.
func field(v reflect.Value, name string) (found reflect.Value) {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if v.Kind() == reflect.Struct {
		if f, ok := v.Type().FieldByName(name); ok {
			found, _ = v.FieldByIndexErr(f.Index)
		}
	}
	return found
}
