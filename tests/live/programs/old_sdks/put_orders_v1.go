// SPDX-License-Identifier: Apache-2.0

//lint:file-ignore SA1019 The deprecated SDK is the subject of the test.

// Writes an order for each key on standard input, and prints the outcome. Outside a sandbox it would call AWS.
//
// Argument: REGION
package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"

	"github.com/aws/aws-sdk-go/aws"
	"github.com/aws/aws-sdk-go/aws/awserr"
	"github.com/aws/aws-sdk-go/aws/session"
	"github.com/aws/aws-sdk-go/service/dynamodb"
)

func main() {
	client := dynamodb.New(session.Must(session.NewSession(aws.NewConfig().WithRegion(os.Args[1]).WithMaxRetries(0))))
	for keys := bufio.NewScanner(os.Stdin); keys.Scan(); {
		_, err := client.PutItem(&dynamodb.PutItemInput{
			TableName: aws.String("orders"),
			Item:      map[string]*dynamodb.AttributeValue{"pk": {S: aws.String(keys.Text())}},
		})
		outcome := "written"
		if err != nil {
			outcome = fmt.Sprintf("failed: %q", err)
			for cause := err.(awserr.Error).OrigErr(); cause != nil; cause = errors.Unwrap(cause) {
				outcome += fmt.Sprintf(" %T", cause)
			}
		}
		fmt.Println(outcome)
	}
}
