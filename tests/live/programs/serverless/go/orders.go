// SPDX-License-Identifier: Apache-2.0

// An order service on AWS's own runtime client.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"time"

	"github.com/aws/aws-lambda-go/events"
	"github.com/aws/aws-lambda-go/lambda"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

func keyOf(id string) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: id}}
}

func main() {
	settings, err := config.LoadDefaultConfig(context.Background(), config.WithRetryMaxAttempts(1))
	if err != nil {
		log.Fatal(err)
	}
	client, table := dynamodb.NewFromConfig(settings), aws.String(os.Getenv("TABLE"))
	lambda.Start(func(ctx context.Context, request events.LambdaFunctionURLRequest) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if request.RawPath == "/health" {
			_, err := client.GetItem(ctx, &dynamodb.GetItemInput{TableName: table, Key: keyOf("health")})
			return "healthy", err
		}
		var order struct{ ID string }
		if err := json.Unmarshal([]byte(request.Body), &order); err != nil {
			return "", err
		}
		_, err := client.PutItem(ctx, &dynamodb.PutItemInput{TableName: table, Item: keyOf(order.ID)})
		return "placed", err
	})
}
