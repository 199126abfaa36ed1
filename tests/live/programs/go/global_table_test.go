// SPDX-License-Identifier: Apache-2.0

// AWS's SDK for Go, as Debian ships it, unchanged but for the endpoint: a global table over two Regions with an index,
// transactions, and each Region's stream. clients/go_test.py starts the cluster and runs this file with `go test`.
package global_table

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/expression"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/dynamodbstreams"
	streams "github.com/aws/aws-sdk-go-v2/service/dynamodbstreams/types"
)

// Song is what the table holds, in the SDK's own notation.
type Song struct {
	Artist string `dynamodbav:"artist"`
	Title  string `dynamodbav:"title"`
	Genre  string `dynamodbav:"genre,omitempty"`
	Year   int    `dynamodbav:"year,omitempty"`
	Plays  int    `dynamodbav:"plays"`
}

const table = "go-songs"

var (
	ctx     = context.Background()
	regions = strings.Split(os.Getenv("TIDEMARK_REGIONS"), ",")
)

func configure(t *testing.T, region string) aws.Config {
	resolve := func(service, region string, _ ...interface{}) (aws.Endpoint, error) {
		return aws.Endpoint{URL: os.Getenv("AWS_ENDPOINT_URL"), SigningRegion: region}, nil
	}
	settings, err := config.LoadDefaultConfig(ctx, config.WithRegion(region),
		config.WithEndpointResolverWithOptions(aws.EndpointResolverWithOptionsFunc(resolve)))
	must(t, err)
	return settings
}

func client(t *testing.T, region string) *dynamodb.Client {
	return dynamodb.NewFromConfig(configure(t, region))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal(t *testing.T, what string, got, want interface{}) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%s: %v, not %v", what, got, want)
	}
}

func eventually(t *testing.T, what string, condition func() (bool, error)) {
	t.Helper()
	seconds, err := time.ParseDuration(os.Getenv("TIDEMARK_DEADLINE") + "s")
	must(t, err)
	for end := time.Now().Add(seconds); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		done, err := condition()
		must(t, err)
		if done {
			return
		}
	}
	t.Fatalf("Waited %s in vain: %s", seconds, what)
}

func key(hash, sort string) []types.KeySchemaElement {
	return []types.KeySchemaElement{{AttributeName: &hash, KeyType: types.KeyTypeHash},
		{AttributeName: &sort, KeyType: types.KeyTypeRange}}
}

func makeTable(t *testing.T) {
	home := client(t, regions[0])
	names := map[string]types.ScalarAttributeType{"artist": "S", "title": "S", "genre": "S", "year": "N"}
	var attributes []types.AttributeDefinition
	for name, kind := range names {
		attributes = append(attributes, types.AttributeDefinition{AttributeName: aws.String(name), AttributeType: kind})
	}
	_, err := home.CreateTable(ctx, &dynamodb.CreateTableInput{
		TableName: aws.String(table), BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: attributes, KeySchema: key("artist", "title"),
		GlobalSecondaryIndexes: []types.GlobalSecondaryIndex{{
			IndexName: aws.String("by-genre"), KeySchema: key("genre", "year"),
			Projection: &types.Projection{ProjectionType: types.ProjectionTypeInclude, NonKeyAttributes: []string{"plays"}},
		}},
		StreamSpecification: &types.StreamSpecification{
			StreamEnabled: aws.Bool(true), StreamViewType: types.StreamViewTypeNewAndOldImages},
	})
	must(t, err)
	described := &dynamodb.DescribeTableInput{TableName: aws.String(table)}
	quickly := func(options *dynamodb.TableExistsWaiterOptions) { options.MinDelay = 100 * time.Millisecond }
	must(t, dynamodb.NewTableExistsWaiter(home).Wait(ctx, described, time.Minute, quickly))
	for _, region := range regions[1:] {
		_, err = home.UpdateTable(ctx, &dynamodb.UpdateTableInput{TableName: aws.String(table),
			ReplicaUpdates: []types.ReplicationGroupUpdate{{
				Create: &types.CreateReplicationGroupMemberAction{RegionName: aws.String(region)}}}})
		must(t, err)
		eventually(t, region+" is a member", func() (bool, error) {
			shown, err := home.DescribeTable(ctx, described)
			return err == nil && shown.Table.TableStatus == types.TableStatusActive && len(shown.Table.Replicas) > 0 &&
				shown.Table.Replicas[0].ReplicaStatus == types.ReplicaStatusActive, err
		})
		must(t, dynamodb.NewTableExistsWaiter(client(t, region)).Wait(ctx, described, time.Minute, quickly))
	}
}

// Titles of a genre since a year, newest first, two a page.
func titlesByGenre(t *testing.T, region, genre string, since int) ([]string, error) {
	built, err := expression.NewBuilder().WithKeyCondition(expression.Key("genre").Equal(expression.Value(genre)).
		And(expression.Key("year").GreaterThanEqual(expression.Value(since)))).Build()
	must(t, err)
	pages := dynamodb.NewQueryPaginator(client(t, region), &dynamodb.QueryInput{
		TableName: aws.String(table), IndexName: aws.String("by-genre"), Limit: aws.Int32(2),
		KeyConditionExpression: built.KeyCondition(), ExpressionAttributeNames: built.Names(),
		ExpressionAttributeValues: built.Values(), ScanIndexForward: aws.Bool(false),
	})
	titles := []string{}
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		var songs []Song
		must(t, attributevalue.UnmarshalListOfMaps(page.Items, &songs))
		for _, song := range songs {
			titles = append(titles, song.Title)
		}
	}
	return titles, nil
}

func TestPutAndQueryByIndex(t *testing.T) {
	makeTable(t)
	home := client(t, regions[0])
	for year := 1990; year < 1997; year++ {
		item, err := attributevalue.MarshalMap(Song{"The Tides", fmt.Sprintf("Song of %d", year), "folk", year, 0})
		must(t, err)
		_, err = home.PutItem(ctx, &dynamodb.PutItemInput{TableName: aws.String(table), Item: item,
			ConditionExpression: aws.String("attribute_not_exists(artist)")})
		must(t, err)
	}
	want := []string{"Song of 1996", "Song of 1995", "Song of 1994", "Song of 1993", "Song of 1992"}
	for _, region := range regions {
		eventually(t, "the index of "+region+" holds all songs", func() (bool, error) {
			titles, err := titlesByGenre(t, region, "folk", 1992)
			return reflect.DeepEqual(titles, want), err
		})
	}
}

// One play more of a song, if it has exactly so many.
func play(t *testing.T, title string, plays int) types.TransactWriteItem {
	built, err := expression.NewBuilder().
		WithUpdate(expression.Add(expression.Name("plays"), expression.Value(1))).
		WithCondition(expression.Name("plays").Equal(expression.Value(plays))).Build()
	must(t, err)
	key, err := attributevalue.MarshalMap(map[string]string{"artist": "The Tides", "title": title})
	must(t, err)
	return types.TransactWriteItem{Update: &types.Update{TableName: aws.String(table), Key: key,
		UpdateExpression: built.Update(), ConditionExpression: built.Condition(),
		ExpressionAttributeNames: built.Names(), ExpressionAttributeValues: built.Values()}}
}

func TestTransactWriteItems(t *testing.T) {
	home := client(t, regions[0])
	both := &dynamodb.TransactWriteItemsInput{ClientRequestToken: aws.String("two-plays"),
		TransactItems: []types.TransactWriteItem{play(t, "Song of 1990", 0), play(t, "Song of 1991", 0)}}
	for try := 0; try < 2; try++ { // The second is recognised by its token: else its conditions would fail.
		_, err := home.TransactWriteItems(ctx, both)
		must(t, err)
	}
	_, err := home.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
		TransactItems: []types.TransactWriteItem{play(t, "Song of 1990", 1), play(t, "Song of 1991", 7)}})
	var canceled *types.TransactionCanceledException
	if !errors.As(err, &canceled) {
		t.Fatalf("The transaction was not cancelled: %v", err)
	}
	codes := []string{}
	for _, reason := range canceled.CancellationReasons {
		codes = append(codes, aws.ToString(reason.Code))
	}
	equal(t, "reasons", codes, []string{"None", "ConditionalCheckFailed"})
	read, err := home.TransactGetItems(ctx, &dynamodb.TransactGetItemsInput{TransactItems: []types.TransactGetItem{
		{Get: &types.Get{TableName: aws.String(table), Key: play(t, "Song of 1990", 0).Update.Key}},
		{Get: &types.Get{TableName: aws.String(table), Key: play(t, "Song of 1991", 0).Update.Key}}}})
	must(t, err)
	for _, response := range read.Responses {
		var song Song
		must(t, attributevalue.UnmarshalMap(response.Item, &song))
		equal(t, song.Title, song.Plays, 1)
	}
}

// The records of a Region's stream that its shards hold now, oldest first in each.
func records(t *testing.T, region string) []streams.Record {
	shown, err := client(t, region).DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: aws.String(table)})
	must(t, err)
	reader := dynamodbstreams.NewFromConfig(configure(t, region))
	arn := shown.Table.LatestStreamArn
	found := []streams.Record{}
	var last *string
	for {
		described, err := reader.DescribeStream(ctx, &dynamodbstreams.DescribeStreamInput{
			StreamArn: arn, ExclusiveStartShardId: last})
		must(t, err)
		for _, shard := range described.StreamDescription.Shards {
			begun, err := reader.GetShardIterator(ctx, &dynamodbstreams.GetShardIteratorInput{StreamArn: arn,
				ShardId: shard.ShardId, ShardIteratorType: streams.ShardIteratorTypeTrimHorizon})
			must(t, err)
			// An open shard has no end: an empty page is where this reader stops.
			for next := begun.ShardIterator; next != nil; {
				page, err := reader.GetRecords(ctx, &dynamodbstreams.GetRecordsInput{ShardIterator: next})
				must(t, err)
				if found, next = append(found, page.Records...), page.NextShardIterator; len(page.Records) == 0 {
					break
				}
			}
		}
		if last = described.StreamDescription.LastEvaluatedShardId; last == nil {
			return found
		}
	}
}

func TestStreams(t *testing.T) {
	for _, region := range regions {
		var found []streams.Record
		eventually(t, "the stream of "+region+" holds seven songs and two plays", func() (bool, error) {
			found = records(t, region)
			return len(found) >= 9, nil
		})
		inserted, played := 0, 0
		for _, record := range found {
			equal(t, "Region", aws.ToString(record.AwsRegion), region)
			var before, after Song
			must(t, attributevalue.UnmarshalMap(attributes(t, record.Dynamodb.NewImage), &after))
			if record.EventName == streams.OperationTypeInsert {
				equal(t, "old image of an insertion", len(record.Dynamodb.OldImage), 0)
				inserted++
				continue
			}
			must(t, attributevalue.UnmarshalMap(attributes(t, record.Dynamodb.OldImage), &before))
			equal(t, "plays of "+after.Title, []int{before.Plays, after.Plays}, []int{0, 1})
			played++
		}
		equal(t, "records of "+region, []int{inserted, played}, []int{7, 2})
	}
}

// The streams' attribute values as the table's: the SDK has a type for each.
func attributes(t *testing.T, image map[string]streams.AttributeValue) map[string]types.AttributeValue {
	converted, err := attributevalue.FromDynamoDBStreamsMap(image)
	must(t, err)
	return converted
}
