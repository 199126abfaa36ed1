// SPDX-License-Identifier: Apache-2.0

// Command porcupine reads a JSON list of operations on items, and prints whether Porcupine finds
// them linearizable: Ok, Illegal or Unknown. It shares no code with Tidemark's checkers.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// An operation is one request, as its client saw it. The empty value stands for an absent item.
type operation struct {
	Kind       string // get, put, delete, or create: a put if the item is absent
	Key, Value string
	Found      *string // the value before the request; nil if the outcome is unknown
	Start, End int64
}

func step(state, input, _ any) (bool, any) {
	op := input.(operation)
	legal := op.Found == nil || *op.Found == state
	switch {
	case op.Kind == "delete":
		return legal, ""
	case op.Kind == "put", op.Kind == "create" && state == "":
		return legal, op.Value
	}
	return legal, state
}

func byKey(history []porcupine.Operation) [][]porcupine.Operation {
	items := map[string][]porcupine.Operation{}
	for _, op := range history {
		key := op.Input.(operation).Key
		items[key] = append(items[key], op)
	}
	return slices.Collect(maps.Values(items))
}

func main() {
	var operations []operation
	if err := json.NewDecoder(os.Stdin).Decode(&operations); err != nil {
		log.Fatal(err)
	}
	var history []porcupine.Operation
	for _, op := range operations {
		if op.Found == nil { // it may take effect at any later time, or after all others
			op.End = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: op, Call: op.Start, Return: op.End})
	}
	model := porcupine.Model{Partition: byKey, Init: func() any { return "" }, Step: step}
	fmt.Println(porcupine.CheckOperationsTimeout(model, history, time.Minute))
}
