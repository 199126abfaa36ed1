// SPDX-License-Identifier: Apache-2.0

// Package suite is a user's tests with the real SDK. tests/live/sdks/go_test.py chooses among them.
package suite

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"tidemark.invalid/tidemarktest"
)

var (
	tables = tidemarktest.Tables("orders.yaml")
	shared = tidemarktest.Shared(tables)
)

// countTo raises a counter from 0 to n. It has a bug: the SDK's retry of an update adds again.
func countTo(t testing.TB, cfg aws.Config, n int) {
	db := dynamodb.NewFromConfig(cfg, func(o *dynamodb.Options) {
		o.Retryer = retry.AddWithMaxBackoffDelay(o.Retryer, time.Millisecond)
	})
	if endpoint := aws.ToString(db.Options().BaseEndpoint); !strings.Contains(endpoint, "://127.0.0.1:") {
		t.Fatalf("the endpoint is %q", endpoint)
	}
	for i := 1; i <= n; i++ {
		out, err := db.UpdateItem(t.Context(), &dynamodb.UpdateItemInput{
			TableName:                 aws.String("orders"),
			Key:                       map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: "a"}},
			UpdateExpression:          aws.String("ADD n :n"),
			ExpressionAttributeValues: map[string]types.AttributeValue{":n": &types.AttributeValueMemberN{Value: "1"}},
			ReturnValues:              types.ReturnValueAllNew,
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := out.Attributes["n"].(*types.AttributeValueMemberN).Value; got != fmt.Sprint(i) {
			t.Fatalf("the counter is %s, not %d", got, i)
		}
	}
}

func TestTLS(t *testing.T) {
	tm := tidemarktest.Start(t, tables, tidemarktest.TLS())
	t.Log(tm.Endpoint())
	countTo(t, tm.Config("eu-west-1"), 1)
	tm.Reset(t)
	tm.Setenv(t)
	cfg, err := config.LoadDefaultConfig(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	countTo(t, cfg, 1)
}

func TestCountStarted(t *testing.T) {
	t.Parallel()
	countTo(t, tidemarktest.Start(t, tables).Config(""), 1)
}

func TestCountShared(t *testing.T) {
	t.Parallel()
	countTo(t, shared(t).Config(""), 1)
}

// TestAttached needs a twin in another package. Both begin together, so that they compete for the cluster.
func TestAttached(t *testing.T) {
	meeting := os.Getenv("MEETING")
	if meeting == "" {
		t.Skip("MEETING names no directory")
	}
	if _, err := os.MkdirTemp(meeting, ""); err != nil {
		t.Fatal(err)
	}
	for arrived := []os.DirEntry{}; len(arrived) < 2; arrived, _ = os.ReadDir(meeting) {
		time.Sleep(10 * time.Millisecond)
	}
	countTo(t, tidemarktest.Attach(t, "", tables).Config(""), 300)
}

func TestFailsByUnknownFigure(t *testing.T) {
	if shared(t).Report(t).Missing() != 0 {
		t.Error("a write is missing")
	}
}

func TestFailsByRouting(t *testing.T) {
	tm := shared(t)
	tm.SetHomes(t, "orders", []string{"us-east-1"})
	countTo(t, tm.Config("eu-west-1"), 1)
	tm.AssertRouted(t)
}

func TestFailsBySearch(t *testing.T) {
	tm := shared(t)
	tm.Explore(t, tidemarktest.Search{}, func(t testing.TB) { countTo(t, tm.Config(""), 1) })
}

func TestUntilKilled(t *testing.T) {
	tidemarktest.Start(t)
	shared(t)
	fmt.Println("started", os.Getpid())
	time.Sleep(time.Hour)
}

func TestConfigFile(t *testing.T) {
	countTo(t, tidemarktest.Start(t, tidemarktest.ConfigFile("infra/cluster.yaml")).Config(""), 1)
}
