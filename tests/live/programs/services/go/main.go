// SPDX-License-Identifier: Apache-2.0

// Visits records visits. It always listens on port 8080.
package main

import (
	"context"
	"log"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

func main() {
	settings, err := config.LoadDefaultConfig(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	client, table := dynamodb.NewFromConfig(settings), aws.String("visits")
	http.HandleFunc("/visits/{id}", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()
		key := map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: r.PathValue("id")}}
		var err error
		if r.Method == http.MethodPost {
			_, err = client.PutItem(ctx, &dynamodb.PutItemInput{TableName: table, Item: key})
		} else {
			_, err = client.GetItem(ctx, &dynamodb.GetItemInput{TableName: table, Key: key})
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
