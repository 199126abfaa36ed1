// SPDX-License-Identifier: Apache-2.0

// Package carts has the bodies of the tests that lib/go_suite.py writes. It needs no SDK.
package carts

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"
)

// call sends a request on the table shop, and sends it again if no response comes.
func call(t *testing.T, operation, members string) string {
	for try := 0; try < 3; try++ {
		body := strings.NewReader(`{"TableName": "shop", ` + members + `}`)
		request, _ := http.NewRequest("POST", os.Getenv("TIDEMARK_ENDPOINT"), body)
		request.Header.Set("X-Amz-Target", "DynamoDB_20120810."+operation)
		request.Header.Set("Content-Type", "application/x-amz-json-1.0")
		request.Header.Set("Authorization",
			"AWS4-HMAC-SHA256 Credential=a/20270101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0")
		if response, err := http.DefaultClient.Do(request); err == nil {
			text, _ := io.ReadAll(response.Body)
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				return string(text)
			}
		}
	}
	t.Fatal(operation, "failed")
	return ""
}

func key(t *testing.T, line int) string {
	return fmt.Sprintf(`"Key": {"pk": {"S": %q}, "sk": {"S": "%d"}}`, t.Name(), line)
}

func update(t *testing.T, line int, expression string) string {
	return call(t, "UpdateItem", key(t, line)+`, "UpdateExpression": "`+expression+
		`", "ExpressionAttributeValues": {":n": {"N": "1"}}, "ReturnValues": "ALL_NEW"`)
}

// Fill writes and reads a cart. It has the bug that the given kind of fault shows, or none.
// It also waits for $PAUSE, which stands for a test's other work, and logs its name in $RAN.
func Fill(t *testing.T, bug string) {
	pause, _ := time.ParseDuration(os.Getenv("PAUSE"))
	time.Sleep(pause)
	if log, err := os.OpenFile(os.Getenv("RAN"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600); err == nil {
		fmt.Fprintln(log, t.Name())
		log.Close()
	}
	for line := 0; line < 4; line++ {
		update(t, line, fmt.Sprintf("SET field%d = :n", line))
	}
	got, want := call(t, "GetItem", fmt.Sprintf(`%s, "ConsistentRead": %t`, key(t, 3), bug != "stale-read")), `"N":"1"`
	switch bug {
	case "lost-answer":
		got = update(t, 4, "ADD n :n")
	case "short-page":
		got, want = call(t, "Query", `"KeyConditionExpression": "pk = :p", "ConsistentRead": true, `+
			fmt.Sprintf(`"ExpressionAttributeValues": {":p": {"S": %q}}`, t.Name())), `"Count":4`
	}
	if !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
