// SPDX-License-Identifier: Apache-2.0

// Writes an order for each key on standard input, and prints the outcome.
//
// Arguments: ENDPOINT REGION [--fail-fast]. Under --sandbox, ENDPOINT can be "aws", which sets none.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

func main() {
	ctx, endpoint, region := context.Background(), os.Args[1], os.Args[2]
	options := []func(*config.LoadOptions) error{config.WithRegion(region)}
	if endpoint != "aws" {
		options = append(options, config.WithBaseEndpoint(endpoint))
	}
	if slices.Contains(os.Args, "--fail-fast") {
		httpClient := awshttp.NewBuildableClient().WithTimeout(500 * time.Millisecond).
			WithDialerOptions(func(dialer *net.Dialer) { dialer.Timeout = 200 * time.Millisecond })
		options = append(options, config.WithRetryMaxAttempts(1), config.WithHTTPClient(httpClient))
	}
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if err != nil {
		log.Fatal(err)
	}
	client := dynamodb.NewFromConfig(cfg)
	for keys := bufio.NewScanner(os.Stdin); keys.Scan(); {
		if err := put(ctx, client, keys.Text()); err != nil {
			fmt.Println("failed:", err, causes(err))
		} else {
			fmt.Println("written")
		}
	}
}

// causes lists the types that errors.As can find in an error.
func causes(err error) (names []string) {
	for ; err != nil; err = errors.Unwrap(err) {
		names = append(names, fmt.Sprintf("%T", err))
	}
	return names
}

func put(ctx context.Context, client *dynamodb.Client, key string) error {
	order := &dynamodb.PutItemInput{
		TableName: aws.String("orders"),
		Item:      map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: key}},
	}
	unit := dynamodb.WithAPIOptions(smithyhttp.SetHeaderValue("x-tidemark-unit", "order-"+key))
	_, err := client.PutItem(ctx, order, unit)
	return err
}
