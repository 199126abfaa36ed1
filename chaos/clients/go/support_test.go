// SPDX-License-Identifier: Apache-2.0

package tidemarktest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
)

const usa, europe = "us-east-1", "eu-west-1"

var (
	tables = Tables("testdata/tables.yaml")
	usual  = []Option{Regions(usa, europe), tables, Items("orders", "testdata/items.json"), Args("--durability=os")}
	shared = Shared(usual...)
)

// call makes one attempt at a DynamoDB call. The SDK's own client would be a further dependency of this module.
func call(c *Cluster, region, operation, body string) ([]byte, error) {
	return callWith(c.Config(region), operation, body)
}

func callWith(config aws.Config, operation, body string) ([]byte, error) {
	request, _ := http.NewRequest(http.MethodPost, *config.BaseEndpoint, strings.NewReader(body))
	request.Close = true
	request.Header.Set("Content-Type", "application/x-amz-json-1.0")
	request.Header.Set("X-Amz-Target", "DynamoDB_20120810."+operation)
	request.Header.Set("Authorization",
		"AWS4-HMAC-SHA256 Credential=a/20260101/"+config.Region+"/dynamodb/aws4_request, SignedHeaders=host, Signature=0")
	response, err := config.HTTPClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s", text)
	}
	return text, err
}

// add adds 1 to an item's counter.
func add(c *Cluster, region, table, id string) error {
	_, err := call(c, region, "UpdateItem", fmt.Sprintf(`{"TableName": %q, "Key": {"id": {"S": %q}},
		"UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "1"}}}`, table, id))
	return err
}

// count returns the counter of an item of orders, or "" if there is no such item.
func count(t testing.TB, c *Cluster, region, id string) string {
	t.Helper()
	text, err := call(c, region, "GetItem",
		fmt.Sprintf(`{"TableName": "orders", "Key": {"id": {"S": %q}}, "ConsistentRead": true}`, id))
	must(t, err)
	var response struct{ Item map[string]map[string]string }
	must(t, json.Unmarshal(text, &response))
	return response.Item["n"]["N"]
}

func equal[T comparable](t testing.TB, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func matches(t testing.TB, got any, pattern string) {
	t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(fmt.Sprint(got)) {
		t.Errorf("want a match of %q in:\n%v", pattern, got)
	}
}

// named gives a test another name. It also hides a recorder's type, by which Explore recognises a nested search.
type named struct {
	testing.TB
	name string
}

func (n named) Name() string { return n.name }

func record(t testing.TB, test func(testing.TB)) *recorder {
	r := newRecorder(t)
	<-r.spawn(func(testing.TB) { test(named{r, t.Name()}) })
	r.cleanUp()
	return r
}

// fails requires that test fails with output that matches pattern, and returns that output.
func fails(t testing.TB, pattern string, test func(testing.TB)) string {
	t.Helper()
	r := record(t, test)
	equal(t, r.Failed(), true)
	matches(t, &r.log, pattern)
	t.Log(&r.log)
	return r.log.String()
}
