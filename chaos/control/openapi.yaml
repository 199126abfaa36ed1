# SPDX-License-Identifier: Apache-2.0
# Describes the parameters, bodies and answers of the control API, and the JSON that commands print. openapi.c joins
# this file with the table in routes.c, and serves the result as GET /v1/openapi.json.
#
# The file is OpenAPI 3.1, except that `routes` stands in place of `paths`. It has an operation for each row of the
# table. The row gives the summary, the parameters of the path and the status of success. Five keys are short forms:
#
#   body     the schema of the request's JSON
#   answer   the schema of the answer's JSON
#   page     the schema of an answer in HTML
#   errors   the cause of each status with which only this route refuses
#   fails    when `assert=true` fails, if the row has an assertion
#
# Objects are open, because a later release may add members. tests/live/harness/openapi_answers_test.py closes them, and
# validates the answers of a real cluster.

openapi: 3.1.0
info:
  title: The control API of Tidemark
  version: "1"
  description: |-
    The commands of `tidemark` and the console use this API, and your tests can too. It has no password. A route answers
    when its work is done. With `--json`, a command prints the answer of its route, unless it has a schema of its own
    whose name ends in `Output`. `tidemark link --both` prints an array of two answers.

    A point in time that ends in `_ms` is Unix time in milliseconds. Later releases may add members.
servers: [url: /]

routes:
  # ---- Reading ----

  GET /v1/status:
    description: It waits a second at most for each running Region.
    answer: {$ref: "#/components/schemas/Status"}

  GET /v1/regions:
    answer: {type: array, items: {$ref: "#/components/schemas/Region"}}

  GET /v1/links:
    answer: {type: array, items: {$ref: "#/components/schemas/Link"}}

  GET /v1/console:
    parameters:
      - name: seconds
        in: query
        schema: {type: integer, minimum: 1, maximum: 900, default: 60}
        description: Count a service's requests in each of the last N seconds.
    answer: {$ref: "#/components/schemas/Console"}

  GET /v1/conflicts:
    description: Each overwritten write comes once, in the order of detection. A Region notes a conflict only when it
      has both writes.
    parameters:
      - name: newest
        in: query
        schema: {type: integer, minimum: 1, maximum: 1000}
        description: Only the last N, without `missing`. It must be the only parameter.
    answer: {type: array, items: {$ref: "#/components/schemas/Conflict"}}
    errors:
      503: A running Region has not told its ledger, or there are too many conflicts to merge.
    responses:
      200:
        headers:
          x-tidemark-note: {schema: {type: string}, description: Names the Regions that could not be asked.}
          x-tidemark-silent: {schema: {type: string}, description: Says since when they have not answered.}
    fails: The list is incomplete.

  GET /v1/events:
    parameters:
      - name: after
        in: query
        schema: {type: integer, minimum: 0}
        description: Only the events after the one with this id.
      - {name: newest, in: query, schema: {type: integer, minimum: 1, maximum: 10000}, description: Only the last N.}
    answer: {$ref: "#/components/schemas/Events"}

  GET /v1/traffic:
    parameters:
      - name: seconds
        in: query
        schema: {type: integer, minimum: 1, maximum: 900, default: 300}
        description: Only the last N seconds.
    answer: {$ref: "#/components/schemas/Traffic"}

  GET /v1/triggers:
    parameters:
      - {name: regions, in: query, schema: {type: string}, description: "Only the mappings of these Regions: A,B."}
      - name: counts
        in: query
        schema: {type: integer, minimum: 0, maximum: 1, default: 1}
        description: With 0, `functions` and `discarded` are left out.
    answer: {$ref: "#/components/schemas/Triggers"}

  GET /v1/converged:
    description: The status is 200 whatever `converged` says. A Region that hangs can delay the answer by 5 s.
    parameters:
      - $ref: "#/components/parameters/only_table"
      - {name: regions, in: query, schema: {type: string}, description: "Only these Regions, with commas between them."}
      - name: timeout_ms
        in: query
        schema: {type: integer, minimum: 0, maximum: 3600000, default: 30000}
        description: The longest wait. With 0, it looks once.
    answer: {$ref: "#/components/schemas/Convergence"}
    errors:
      503: 64 requests to this route and `/v1/rpo` are open.
    fails: The Regions have not converged, or that is unknown.

  GET /v1/rpo:
    parameters:
      - {name: from, in: query, schema: {type: string}, description: "Only these Regions, with commas between them."}
      - $ref: "#/components/parameters/only_table"
    answer: {$ref: "#/components/schemas/WritesAtRisk"}
    errors:
      503: 64 requests to this route and `/v1/converged` are open.

  GET /v1/diff:
    description: The key ranges are read at different times, so the result is no snapshot.
    parameters:
      - {name: table, in: query, required: true, schema: {type: string}, description: The table's name.}
      - {name: a, in: query, required: true, schema: {type: string}, description: A Region.}
      - {name: b, in: query, required: true, schema: {type: string}, description: Another Region.}
      - name: limit
        in: query
        schema: {type: integer, minimum: 0, maximum: 10000, default: 100}
        description: The most keys to list.
      - name: timeout_ms
        in: query
        schema: {type: integer, minimum: 0, maximum: 3600000, default: 600000}
        description: The longest time for the comparison.
    answer: {$ref: "#/components/schemas/Diff"}
    errors:
      503: Four comparisons are running.

  GET /v1/lost:
    description: The answer covers every write that the front door acknowledged before the call.
    parameters:
      - name: from
        in: query
        schema: {type: string}
        description: Judge only the writes that were made in these Regions, with commas between them.
      - $ref: "#/components/parameters/only_table"
      - $ref: "#/components/parameters/since"
      - $ref: "#/components/parameters/since_ms"
      - $ref: "#/components/parameters/until"
      - $ref: "#/components/parameters/until_ms"
      - $ref: "#/components/parameters/units"
    answer: {$ref: "#/components/schemas/MissingWrites"}
    errors:
      404: The cluster has no such table or Region.
      409: The journal is off, the cluster has more than 8 Regions, or the run has a built-in workload or has not begun.
      503: 64 reports are waiting. They are made one at a time.
    fails: The list is incomplete, or no write was judged. A complete list of missing writes is no failure.

  GET /v1/item:
    description: Give either `key`, or `partition_key` and the `sort_key` if the table has one. A key that nobody has
      written is no error. The call adds nothing to the journal or the metrics.
    parameters:
      - {name: table, in: query, required: true, schema: {type: string}, description: The table's name.}
      - {name: key, in: query, schema: {type: string}, description: The whole key in DynamoDB's JSON.}
      - {name: partition_key, in: query, schema: {type: string}, description: "Its text, number or base64."}
      - {name: sort_key, in: query, schema: {type: string}, description: "Its text, number or base64."}
      - name: limit
        in: query
        schema: {type: integer, minimum: 1, maximum: 1000, default: 50}
        description: The most writes to list, and the most strays. The newest are listed.
      - $ref: "#/components/parameters/since"
      - $ref: "#/components/parameters/since_ms"
    answer: {$ref: "#/components/schemas/ItemHistory"}
    errors:
      404: The cluster has no such table.
      409: As for `/v1/lost`.
      503: As for `/v1/lost`.

  GET /v1/live-report:
    description: Each parameter `max_KEY` is a threshold of `tidemark report`, on the measurement KEY. It is a whole
      number, or a time such as `5s`. Repeat a threshold or `table` to apply each. The answer has a note for each
      threshold. A broken one changes its `exit_code`, and without `assert` the status is still 200.
    parameters:
      - name: format
        in: query
        schema: {type: string, enum: [html, json, both], default: html}
        description: With `both`, the JSON has the page in the member `html`.
      - $ref: "#/components/parameters/since"
      - $ref: "#/components/parameters/since_ms"
      - $ref: "#/components/parameters/until"
      - $ref: "#/components/parameters/until_ms"
      - $ref: "#/components/parameters/units"
      - {name: max_missing, in: query, schema: {type: integer}, description: As `--missing`.}
      - {name: max_rpo_count, in: query, schema: {type: integer}, description: As `--rpo`.}
      - {name: max_strays, in: query, schema: {type: integer}, description: As `--strays`.}
      - {name: routed, in: query, schema: {type: boolean, const: true}, description: As `--routed`.}
      - {name: table, in: query, schema: {type: string}, description: As `--table`.}
      - {name: max_rpo_seconds, in: query, schema: {type: string}, description: As `--rpo` with a time.}
      - {name: max_at_risk_count, in: query, schema: {type: integer}, description: As `--at-risk`.}
      - {name: max_at_risk_seconds, in: query, schema: {type: string}, description: As `--at-risk` with a time.}
      - {name: max_failover, in: query, schema: {type: string}, description: As `--failover`.}
      - {name: max_error_span, in: query, schema: {type: string}, description: As `--error-span`.}
      - {name: max_user_outage, in: query, schema: {type: string}, description: As `--user-outage`.}
      - {name: max_both_wrote, in: query, schema: {type: string}, description: As `--both-wrote`.}
      - {name: title, in: query, schema: {type: string}, description: As `--title`.}
      - {name: no_values, in: query, schema: {type: boolean, default: false}, description: As `--no-values`.}
    answer: {$ref: "#/components/schemas/LiveReport"}
    page: {type: string}
    errors:
      409: As for `/v1/lost`.
      503: As for `/v1/lost`.
    fails: A threshold is broken or unknown. Without a threshold, or with `format=html`, the status is 400.

  POST /v1/operations:
    description: It takes all lines of the body or none. A report that is asked for after the response has them, and a
      reset forgets them.
    parameters:
      - name: now_ms
        in: query
        schema: {type: integer, minimum: 1000000000000, maximum: 10000000000000}
        description: The present time by the clock of the lines. Without it, that clock must be the cluster's.
    requestBody:
      required: true
      content:
        application/x-ndjson:
          schema:
            type: string
            description: Lines of JSON as in the file `TIDEMARK_OPERATIONS`, each of at most 64 KiB.
    answer:
      type: object
      required: [ended, open]
      properties:
        ended: {type: integer, description: The operations that have ended since the start or the last reset.}
        open: {type: integer, description: The operations that have begun and not ended.}
    errors:
      400: The body has no line, or a line that cannot be read. The refusal's `line` is the number of the first.
      409: More than 4,096 operations would be open, or 1,048,576 kept. Or the cluster belongs to a run.
      413: The body has more than 1 MiB.

  GET /v1/journal:
    description: The answer is a page of about 4 MiB. All pages show the journal as it was at the first call.
    parameters:
      - {name: since, in: query, schema: {type: string}, description: "Only the requests that have ended in this time back
          from now, such as `10m`. It does not go with `since_ms`."}
      - {name: since_ms, in: query, schema: {type: integer}, description: Only those that have ended since this time.}
      - name: bad
        in: query
        schema: {type: boolean, default: false}
        description: Only the requests that are bad, or have a bad item. Gaps are listed all the same.
      - name: cursor
        in: query
        schema: {type: string}
        description: The `next` of the page before. It works once, and the other parameters are then ignored.
    answer: {$ref: "#/components/schemas/JournalPage"}
    errors:
      409: As for `/v1/lost`.
      410: The cursor was used, it is older than 10 minutes, 8 newer listings are open, or the cluster was reset.
      503: As for `/v1/lost`.

  GET /v1/runs:
    description: These are the newest 20 in `runs/`, in the directory where `tidemark up` was started. The newest comes
      first.
    answer: {type: array, items: {$ref: "#/components/schemas/Run"}}

  GET /v1/runs/{name}/{time}:
    description: The page cannot call this API.
    page: {type: string}
    errors:
      404: There is no such run.

  GET /v1/report:
    description: The page cannot call this API. `/v1/live-report` has the page of the running cluster.
    page: {type: string}
    errors:
      404: No run has left a report.

  GET /v1/openapi.json:
    answer: {type: object}

  # ---- Faults by the verbs of scenarios ----

  GET /v1/faults:
    description: It lists those of verbs, of commands and of a run's scenario.
    answer: {$ref: "#/components/schemas/Faults"}

  POST /v1/faults:
    description: It answers once the fault holds. A verb that is over at once is answered when it is done.
    body:
      description: A fault of a scenario, in at most 2,048 bytes. `tidemark chaos schema` describes the keys of each
        verb. The keys `at`, `id` and `lose_unsynced` are only for scenarios, and so are the verbs of disks and stores.
      type: object
      required: [do]
      properties:
        do: {type: string, description: "The verb, such as `client.block`."}
        for:
          type: string
          description: How long the fault holds, such as `5s`. Without it, the fault holds until it is ended.
      additionalProperties: true
    answer: {$ref: "#/components/schemas/Fault"}
    errors:
      409: 32 faults of this route hold, the fault had no effect, or the cluster has more than 8 Regions.
      503: The cluster is starting, or the fault did not hold within 10 s and was ended.

  DELETE /v1/faults:
    description: It answers with the faults that it has ended, once they are over.
    answer: {$ref: "#/components/schemas/Faults"}

  DELETE /v1/faults/{id}:
    description: The list is empty if a fault of `POST /v1/faults` was over already.
    answer: {$ref: "#/components/schemas/Faults"}
    errors:
      404: No fault has this id.
      409: The fault is a disabled KMS key, or the death of a forgotten Region.

  POST /v1/heal:
    description: It takes no body, and answers when the Regions run and the replicas have caught up. If they have not
      after 10 s, a note says so. Dead Regions start again, but a forgotten one does not.
      Clocks are put back, and links get the delays of the configuration. A hold of TTL stays.
    answer:
      type: object
      required: [regions, notes]
      properties:
        regions:
          type: array
          items: {$ref: "#/components/schemas/Region"}
          description: All Regions, witnesses included.
        notes:
          type: array
          items: {type: string}
          description: What is left of earlier faults, such as a forgotten Region or versions from a clock that was ahead.
    errors:
      409: The cluster belongs to a run, or another such request is under way.
      503: A Region does not serve after 30 s, or the cluster is starting, stopping or being reset.

  # ---- Faults of links ----

  POST /v1/links/{from}/{to}/cut:
    requestBody: {required: false}
    body:
      type: object
      properties:
        both: {type: boolean, default: false, description: Also change the link back.}
    answer: {$ref: "#/components/schemas/ChangedLinks"}

  POST /v1/links/{from}/{to}/heal:
    description: The link stays cut while one of its Regions is isolated.
    requestBody: {required: false}
    body:
      type: object
      properties:
        both: {type: boolean, default: false, description: Also change the link back.}
    answer: {$ref: "#/components/schemas/ChangedLinks"}

  POST /v1/links/{from}/{to}/delay:
    body:
      type: object
      required: [delay_ms]
      properties:
        delay_ms:
          type: integer
          minimum: 0
          maximum: 3600000
          description: How much longer each byte takes. 0 ends the delay.
        jitter_ms: {type: integer, minimum: 0, maximum: 3600000, default: 0, description: How far the delay may vary.}
        both: {type: boolean, default: false, description: Also change the link back.}
    answer: {$ref: "#/components/schemas/ChangedLinks"}

  # ---- Faults of Regions ----

  POST /v1/regions/{region}/kill:
    description: It answers once the process is gone.
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is dead, and no start is due.

  POST /v1/regions/{region}/pause:
    description: It answers once the process has stopped.
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is dead or starting.

  POST /v1/regions/{region}/resume:
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is dead.

  POST /v1/regions/{region}/restart:
    description: It answers once the process takes requests. A Region that was wiped gets its tables back later.
      `/v1/converged` waits for that.
    body:
      type: object
      properties:
        discard_damaged_store: {type: boolean, description: "Set a damaged store aside, and start empty."}
        empty: {type: boolean, description: "Set the data of a forgotten Region aside, and start with a new store."}
    requestBody: {required: false}
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is forgotten and `empty` is not set, or the reverse. Or `discard_damaged_store` is set for rows in
        PostgreSQL.
      500: The process ended before it was ready. Its log says why.

  POST /v1/regions/{region}/isolate:
    answer: {allOf: [$ref: "#/components/schemas/Region", $ref: "#/components/schemas/Effective"], type: object}

  POST /v1/regions/{region}/rejoin:
    answer:
      allOf: [$ref: "#/components/schemas/Region", $ref: "#/components/schemas/Effective"]
      type: object
      required: [cut]
      properties:
        cut:
          description: The Region's links that stay cut.
          type: array
          items:
            type: object
            required: [from, to, held_by]
            properties:
              from: {type: string, description: The Region that sends.}
              to: {type: string, description: The Region that receives.}
              held_by:
                type: [string, "null"]
                description: The Region that keeps the link cut by being isolated, if there is one.
              fault: {type: string, description: The id of a fault of `/v1/faults` that holds the link.}

  POST /v1/regions/{region}/wipe:
    description: It answers once the data is deleted.
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The cluster belongs to a run. Use `disk.wipe` in the scenario.
      500: The Region is dead, but its data could not all be deleted.

  POST /v1/regions/{region}/forget:
    description: Forgetting takes effect at once, and cannot be undone. You can repeat the request until the Region is
      started again.
    parameters:
      - name: wait_ms
        in: query
        schema: {type: integer, minimum: 0, maximum: 3600000, default: 30000}
        description: The longest wait for the survivors to exchange its writes.
    answer: {$ref: "#/components/schemas/ForgetReport"}
    errors:
      409: The Region's process runs, it is a witness or the last Region, or it is being forgotten. Or the cluster
        belongs to a run.

  POST /v1/regions/{region}/api-fail:
    body:
      allOf: [$ref: "#/components/schemas/ApiFaultScope", $ref: "#/components/schemas/ApiFaultShare"]
      type: object
      properties:
        error: {type: string, default: InternalServerError, description: The name of an error of DynamoDB.}
    requestBody: {required: false}
    answer: {$ref: "#/components/schemas/RegionWithApiFaults"}
    errors:
      409: The Region has 16 such faults, is paused or starting, or is a witness.
      503: The Region gave no answer, so the change may not hold yet.

  POST /v1/regions/{region}/api-throttle:
    body:
      allOf:
        - $ref: "#/components/schemas/ApiFaultScope"
        - $ref: "#/components/schemas/ApiFaultShare"
        - $ref: "#/components/schemas/ThrottleScope"
      type: object
      properties:
        error:
          type: string
          enum: [ProvisionedThroughputExceededException, ThrottlingException]
          description: The error, by default the first. It does not go with `reason`, `index` or `key`.
    requestBody: {required: false}
    answer: {$ref: "#/components/schemas/RegionWithApiFaults"}
    errors:
      409: As for `api-fail`.
      503: As for `api-fail`.

  POST /v1/regions/{region}/api-delay:
    description: The Region carries each request out at once, and the front door holds its response.
    body:
      allOf: [$ref: "#/components/schemas/ApiFaultScope", $ref: "#/components/schemas/ApiFaultShare"]
      type: object
      required: [delay_ms]
      properties:
        delay_ms: {type: integer, minimum: 1, maximum: 3600000, description: How long a response is held.}
        jitter_ms:
          type: integer
          minimum: 0
          maximum: 3600000
          default: 0
          description: Each delay is longer or shorter by up to this time.
    answer: {$ref: "#/components/schemas/RegionWithApiFaults"}
    errors:
      409: As for `api-fail`.
      503: As for `api-fail`.

  POST /v1/regions/{region}/api-heal:
    description: It ends the faults that were set with all the values of the body. Without a body, it ends all.
    body:
      allOf: [$ref: "#/components/schemas/ApiFaultScope", $ref: "#/components/schemas/ThrottleScope"]
      type: object
      properties:
        error: {type: string, description: The name of an error of DynamoDB.}
    requestBody: {required: false}
    answer: {$ref: "#/components/schemas/RegionWithApiFaults"}
    errors:
      409: The Region is paused or starting, or is a witness.
      503: As for `api-fail`.

  POST /v1/regions/{region}/clock:
    body:
      description: One of the two members, or both. Two zeros put the clock right.
      type: object
      properties:
        offset_ms:
          type: integer
          description: How far the clock is ahead of the machine's. It is at most a hundred years, either way.
        rate_ppm:
          type: integer
          minimum: -1000000
          maximum: 1000000
          description: The microseconds that it gains in each second. The minimum stops the clock.
    answer:
      allOf: [$ref: "#/components/schemas/Region"]
      type: object
      properties:
        versions_ahead_ms:
          type: integer
          description: How far the Region's versions stay ahead of the true time, after its clock has been ahead. Only a
            running Region tells it.
    errors:
      409: The Region is paused or starting, or is a witness. Or the cluster belongs to a run.

  POST /v1/regions/{region}/ttl-sweep:
    description: It ignores a hold and `ttl-delay-ms`, and answers when the deletions are durable.
    body:
      type: object
      properties:
        table: {type: string, description: Only this table.}
    requestBody: {required: false}
    answer:
      allOf: [$ref: "#/components/schemas/Region"]
      type: object
      required: [deleted, complete, tables]
      properties:
        deleted: {type: integer, description: The number of items that this sweep has deleted.}
        complete:
          type: boolean
          description: False if expired items may be left. That happens if the disk is full, an item cannot be read, or
            a replica is being created or deleted.
        tables:
          description: The tables that were swept. Empty if none has TTL.
          type: array
          items:
            type: object
            required: [table, deleted, complete]
            properties:
              table: {type: string, description: The table's name.}
              deleted: {type: integer, description: The same for this table.}
              complete: {type: boolean, description: The same for this table.}
    errors:
      409: The Region is not running, or is a witness.
    fails: No selected table has TTL, or expired items may be left.

  POST /v1/regions/{region}/ttl-hold:
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is paused or starting, or is a witness.

  POST /v1/regions/{region}/ttl-release:
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is paused or starting, or is a witness.

  GET /v1/dax:
    answer: {$ref: "#/components/schemas/DaxClusters"}

  POST /v1/regions/{region}/dax-flush:
    answer: {$ref: "#/components/schemas/DaxClusters"}
    errors:
      400: There is a body.
      409: The Region has no DAX cluster.

  POST /v1/regions/{region}/service-kill:
    answer: {$ref: "#/components/schemas/ServiceCopy"}
    errors:
      400: There is a body.
      409: The Region has no instance of a service.

  POST /v1/regions/{region}/service-restart:
    answer: {$ref: "#/components/schemas/ServiceCopy"}
    errors:
      400: There is a body.
      409: The Region has no instance of a service, or does not run.
      500: The copy ended, or did not answer in time.

  POST /v1/regions/{region}/route-on:
    answer: {$ref: "#/components/schemas/ServiceCopy"}
    errors:
      400: There is a body.
      409: The Region has no instance of a service.

  POST /v1/regions/{region}/route-off:
    answer: {$ref: "#/components/schemas/ServiceCopy"}
    errors:
      400: There is a body.
      409: The Region has no instance of a service, or is the last that is on.

  POST /v1/regions/{region}/index-delay:
    body:
      type: object
      required: [ms]
      properties:
        ms:
          type: integer
          minimum: 0
          maximum: 3600000
          description: How much later the indexes follow their tables. 0 ends the delay.
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/zone-stop:
    body:
      type: object
      required: [zone]
      properties:
        zone: {type: string, enum: [a, b, c], description: The zone.}
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness. Or this is its last zone.

  POST /v1/regions/{region}/zone-start:
    body:
      type: object
      required: [zone]
      properties:
        zone: {type: string, enum: [a, b, c], description: The zone.}
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/zone-wipe:
    body:
      type: object
      required: [zone]
      properties:
        zone: {type: string, enum: [a, b, c], description: The zone.}
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or has one copy. Or no other running zone is whole.

  POST /v1/regions/{region}/scrub:
    answer:
      type: object
      required: [region, equal, scrub]
      properties:
        region: {type: string, description: The Region's name.}
        equal:
          type: [boolean, "null"]
          description: Whether all four members are equal. Null if none was wrong, but one was not compared.
        scrub: {$ref: "#/components/schemas/Scrub"}
    errors:
      409: The Region is not running, or has one copy.

  POST /v1/regions/{region}/metadata-stop:
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/metadata-start:
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/read-delay:
    body:
      type: object
      required: [ms]
      properties:
        ms:
          type: integer
          minimum: 0
          maximum: 3600000
          description: How far the reads of tables and local indexes lag. 0 ends the delay.
        percent:
          type: integer
          minimum: 1
          maximum: 100
          description: The share of keys and pages that lag. The default is 100.
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/stream-split:
    body:
      type: object
      required: [table]
      properties:
        table: {type: string, description: The table's name.}
    answer:
      allOf: [$ref: "#/components/schemas/Region"]
      type: object
      required: [table, shards]
      properties:
        table: {type: string, description: The table's name.}
        shards: {type: integer, description: The number of shards that were closed. Only those with records are.}
    errors:
      404: The Region has no such table, or its stream is off.
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/range-split:
    description: The answer comes when the cuts are durable. A partition has at most 16 ranges.
    body:
      type: object
      required: [table]
      properties:
        table: {type: string, description: The table's name.}
        key:
          type: string
          description: The partition key before which to cut; binary in base64. Without it, each range is halved.
    answer:
      type: object
      required: [region, table, split]
      properties:
        region: {type: string, description: The Region's name.}
        table: {type: string, description: The table's name.}
        split: {type: integer, description: The number of ranges that were split.}
        why: {type: string, description: "If none was: the reason."}
    errors:
      404: The Region has no such table.
      409: The Region is not running or is a witness, its disk is full, its copies have no quorum, or its metadata
        service is stopped.

  GET /v1/regions/{region}/ranges/{table}:
    answer:
      type: object
      required: [region, table, ranges]
      properties:
        region: {type: string, description: The Region's name.}
        table: {type: string, description: The table's name.}
        ranges:
          description: In the order of a Scan.
          type: array
          items:
            type: object
            required: [id, hash]
            properties:
              id: {type: string, description: "The partition and the range's ordinal in it, such as `2.1`."}
              leader: {type: string, description: The zone that leads it. Absent while none does.}
              hash: {type: string, description: "The hash at which the range begins, in hexadecimal."}
              key:
                type: object
                additionalProperties: true
                description: The key or partition key at which it begins, if any, in DynamoDB JSON.
              cause:
                type: string
                enum: [command, throughput, heat, size]
                description: Why it was split off. The first range of a partition has none.
              read_units:
                type: integer
                description: The units a second that it served or throttled in the last window. Only under
                  `--capacity ranges`, and not during the first window after idleness or a split.
              write_units: {type: integer, description: The same for writes.}
              unsplit:
                type: string
                enum: [one_item, local_index, uneven, limit, metadata]
                description: Why it was not split when it was last hot.
              why: {type: string, description: That reason in words.}
    errors:
      404: The Region has no such table.
      409: The Region is not running, or is a witness.

  POST /v1/regions/{region}/kms-disable:
    body:
      type: object
      required: [table]
      properties:
        table: {type: string, description: The table's name.}
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      404: The Region has no such table.
      409: The table has no key of the user's, or the key is pending deletion, or the Region is not running.

  POST /v1/regions/{region}/kms-enable:
    body:
      type: object
      required: [table]
      properties:
        table: {type: string, description: The table's name.}
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      404: The Region has no such table.
      409: The table has no key of the user's, or the key is pending deletion, or the Region is not running.

  POST /v1/regions/{region}/transaction-hold:
    body:
      type: object
      required: [ms]
      properties:
        ms:
          type: integer
          minimum: 0
          maximum: 3600000
          description: How long transactions keep their items at least. 0 ends the hold.
    answer: {$ref: "#/components/schemas/Region"}
    errors:
      409: The Region is not running, or is a witness.

  # ---- Home Regions ----

  GET /v1/homes:
    answer: {$ref: "#/components/schemas/Homes"}

  GET /v1/homes/{table}:
    answer: {$ref: "#/components/schemas/Homes"}
    fails: The counts are not exact.

  PUT /v1/homes/{table}:
    description: The counts go on, and all earlier moves end. The table need not exist yet.
    body:
      type: object
      required: [rules]
      properties:
        rules:
          type: array
          items: {type: string}
          description: Up to 10,000 rules, such as `PK=CUST#eu-*:eu-west-1`. The first one that fits gives an item its
            home.
        map_rules:
          type: integer
          minimum: 0
          description: How many of the first rules count as a map. For these, `routed` needs only one write for each
            Region.
        mode: {$ref: "#/components/schemas/HomeMode", description: The default is `observe`.}
        settle_ms:
          type: integer
          minimum: 0
          maximum: 3600000
          default: 10000
          description: How long writes count as `settling` after an outage or a move.
        moves:
          type: array
          items: {$ref: "#/components/schemas/NewMove"}
          description: Up to 256 moves that apply to the homes of the rules, oldest first.
    answer: {$ref: "#/components/schemas/Homes"}
    errors:
      409: A move of the table is under way, 1,000 tables have rules, or the rules could not be stored.

  DELETE /v1/homes/{table}:
    description: It also drops the table's counts.
    answer: {$ref: "#/components/schemas/Homes"}
    errors:
      409: A move of the table is under way, or the change could not be stored.

  POST /v1/homes/{table}/move:
    description: The status is 200 also if the move has failed. The move fails if the client hangs up.
    body:
      allOf: [$ref: "#/components/schemas/NewMove"]
      type: object
      properties:
        wait_ms:
          type: integer
          minimum: 0
          maximum: 3600000
          default: 30000
          description: The longest wait for the old home and for the drain.
        now: {type: boolean, default: false, description: "Switch at once, without a fence and a drain."}
    answer: {$ref: "#/components/schemas/MoveResult"}
    errors:
      409: Another move of the table is under way.
    fails: The home has not moved.

  GET /v1/strays:
    parameters:
      - $ref: "#/components/parameters/only_table"
      - $ref: "#/components/parameters/rows_since_ms"
      - $ref: "#/components/parameters/after"
    answer: {$ref: "#/components/schemas/Strays"}
    fails: The counts are not exact, or no write had a home. A stray is no failure.

  GET /v1/strays/late:
    parameters:
      - $ref: "#/components/parameters/only_table"
      - $ref: "#/components/parameters/rows_since_ms"
      - $ref: "#/components/parameters/after"
    answer: {$ref: "#/components/schemas/LateWrites"}

  POST /v1/strays/reset:
    parameters:
      - $ref: "#/components/parameters/only_table"
    answer: {$ref: "#/components/schemas/Homes"}
    errors:
      409: The change could not be stored.

  GET /v1/console/homes:
    answer: {$ref: "#/components/schemas/ConsoleHomes"}

  # ---- Keys and access patterns ----

  GET /v1/keys:
    parameters:
      - name: table
        in: query
        schema: {type: string}
        description: The table's name. Without it, `counts` is empty.
      - name: limit
        in: query
        schema: {type: integer, minimum: 0, maximum: 10000, default: 10}
        description: The most keys to list for each rule.
    answer: {$ref: "#/components/schemas/KeyCounts"}

  GET /v1/schemas:
    answer: {$ref: "#/components/schemas/KeySchemas"}

  POST /v1/watch:
    answer: {$ref: "#/components/schemas/Watch"}

  PUT /v1/watch:
    parameters:
      - $ref: "#/components/parameters/watch"
    answer: {$ref: "#/components/schemas/Watch"}
    errors:
      409: The watch has been ended. A cluster has one watch at a time.

  DELETE /v1/watch:
    parameters:
      - $ref: "#/components/parameters/watch"
    answer: {$ref: "#/components/schemas/WatchReport"}
    errors:
      409: As for PUT.

  # ---- The search for failures ----

  POST /v1/explore:
    description: It replaces an earlier search. It waits until no request is under way at the front door, and keeps the
      data of that moment as the start of each run. Then call `next` and `result` in turn, until `next` says `done`.
    body:
      type: object
      properties:
        faults:
          type: array
          items: {type: string}
          description: Kinds of faults, and the groups `requests`, `regions`, `replication` and `all`.
            The default is `requests`.
        depth: {type: integer, minimum: 1, maximum: 4, default: 1, description: The most faults in one run.}
        runs: {type: integer, minimum: 1, maximum: 1000000, default: 1000, description: The budget of runs.}
        time_ms: {type: integer, minimum: 1, default: 600000, description: The budget of time.}
        lag_ms: {type: integer, minimum: 1, maximum: 5000, default: 1500, description: How late a late write is.}
        shard: {$ref: "#/components/schemas/SearchShard"}
        replay:
          type: string
          description: A story. It is then the only run, unless named tests fail. A run without a fault follows then.
        accept: {type: string, description: "The text of a file of accepted findings, of at most 256 KiB."}
        test: {type: string, description: "The test's name for `accept`, if the search runs one test."}
        strict: {type: boolean, description: A hazard fails the search.}
        count_calls: {type: boolean, description: "At the end, run each test of a finding alone, for its `call_count`."}
        restarts:
          type: boolean
          description: The caller can kill the program and start it again. The fault `crash` needs that.
        again:
          description: The words of the command that replays a story, before and behind `--replay STORY`.
          type: object
          required: [before, after]
          properties:
            before: {type: array, items: {type: string}, description: The first words.}
            after: {type: array, items: {type: string}, description: The last words.}
    answer: {$ref: "#/components/schemas/SearchProgress"}
    errors:
      409: The cluster cannot be reset, or requests were under way for 10 s.
      500: The data could not be kept.

  GET /v1/explore:
    parameters:
      - name: format
        in: query
        schema: {type: string, enum: [all]}
        description: With `all`, the answer also has the report in its other forms.
    answer:
      anyOf:
        - $ref: "#/components/schemas/Search"
        - type: object
          required: [report, exit_code, warn, text, html, junit]
          properties:
            report: {$ref: "#/components/schemas/Search"}
            exit_code: {type: integer, description: That of `tidemark explore`.}
            warn: {type: boolean, description: The text is worth showing even if the search has passed.}
            text: {type: string, description: What the command prints.}
            html: {type: string, description: The content of `report.html`.}
            junit: {type: string, description: The content of `junit.xml`.}
    errors:
      409: No search is under way.

  DELETE /v1/explore:
    description: Later resets go to the cluster's own baseline again.
    answer:
      type: object
      required: [ended]
      properties:
        ended: {type: boolean, description: Whether there was a search.}

  POST /v1/explore/next:
    answer:
      type: object
      required: [done]
      properties:
        done: {type: boolean, description: "The search is over, and the other members are absent."}
        run: {type: integer, description: "The run's number, from 1."}
        story: {type: string, description: The run's faults. It is empty for a run without a fault.}
        timeout_ms: {type: integer, description: "How long the run may take, apart from retries."}
        only:
          type: array
          items: {type: string}
          description: Run only these groups of tests. They come from `group` in earlier results.
        tests:
          type: array
          items: {type: string}
          description: With `only`, it is enough to run these tests of the groups. Without, run this one test alone, so
            that its calls can be counted. If you cannot, run nothing, and send only the end `passed`.
    errors:
      409: No search is under way, or the last run has no result yet.
      500: The reset has failed.

  GET /v1/explore/wait:
    parameters:
      - {name: run, in: query, schema: {type: integer}, description: The run's number. The default is the newest.}
    answer:
      type: object
      required: [event]
      properties:
        event:
          type: string
          enum: [crash, timeout, over]
          description: After `crash`, kill the program, start it again and wait again. After `timeout`, end it and send
            the result `timed_out`.
    errors:
      409: A later request waits for the same run.

  POST /v1/explore/pause:
    description: It is for fixtures and assertions. Pauses nest, and end with the run. Outside a run it does nothing.
    answer: {$ref: "#/components/schemas/SearchPauses"}

  POST /v1/explore/resume:
    answer: {$ref: "#/components/schemas/SearchPauses"}

  POST /v1/explore/heal:
    description: Call it before a check of the data. Dead Regions start again, and no later call of the run gets a fault.
    answer:
      type: object
      required: [waited_ms]
      properties:
        waited_ms: {type: integer, description: The wait for the Regions to converge.}
    errors:
      409: No run is under way.
      503: The Regions did not start or converge in time.

  POST /v1/explore/result:
    body:
      type: object
      required: [end]
      properties:
        end: {type: string, enum: [passed, failed, check_failed, timed_out], description: How the run has ended.}
        message: {type: string, description: "The test's own message. The report keeps 2,000 bytes of it."}
        passed: {type: integer, description: "With `tests`: how many others have passed."}
        tests:
          type: array
          maxItems: 1000
          description: The tests that have failed, or have passed only on a repeat. Leave it out if they are not known.
          items:
            type: object
            required: [name]
            properties:
              name: {type: string, description: It is the same in each run. The report keeps 400 bytes of it.}
              message: {type: string, description: The test's own message.}
              timed_out: {type: boolean, description: The runner has ended it. Under a wide story that is no failure.}
              alone: {type: boolean, description: It is worth rerunning without the other tests of its group.}
              group: {type: string, description: "The test's file, class or package, if the caller can run that alone."}
    answer: {$ref: "#/components/schemas/SearchProgress"}
    errors:
      409: No run is under way.

  # ---- The cluster as a whole ----

  GET /v1/health:
    answer: {$ref: "#/components/schemas/Health"}
    responses:
      503:
        description: The cluster is starting or stopping.
        content:
          application/json:
            schema: {allOf: [$ref: "#/components/schemas/Health", $ref: "#/components/schemas/Refusal"]}

  POST /v1/stop:
    description: It answers at once, before the Regions have ended.
    answer: {$ref: "#/components/schemas/Health"}
    errors:
      409: The cluster belongs to a run, and ends with it.

  GET /v1/endpoint:
    answer: {$ref: "#/components/schemas/Endpoint"}
    errors:
      503: The cluster is starting.

  GET /v1/environment:
    description: An address may have 255 bytes, and the list of Regions 1,023.
    parameters:
      - name: endpoint
        in: query
        schema: {type: string}
        description: Where the caller reaches the front door, as a URL or HOST:PORT. The cluster chooses the scheme. The
          default is the host of this request, with the front door's port.
      - name: control
        in: query
        schema: {type: string}
        description: The same for the control API. The default is the `Host` of this request.
      - name: regions
        in: query
        schema: {type: string}
        description: The Regions to name, with commas between them. They need not have started.
      - name: tls
        in: query
        schema: {type: boolean, default: true}
        description: With `false`, the settings are for plain HTTP. Use it if you cannot read `ca_file`.
      - name: pass_credentials
        in: query
        schema: {type: boolean, default: false}
        description: With `true`, `variables` and `unset` leave your own AWS credentials in effect.
    answer:
      type: object
      required: [endpoint, control, regions, ca_file, access_key_id, secret_access_key, variables, unset]
      properties:
        endpoint: {type: string, description: The URL for SDKs.}
        control: {type: string, description: The URL of the control API.}
        regions: {type: array, items: {type: string}, description: The Regions without witnesses.}
        ca_file: {type: [string, "null"], description: "The path of the CA to trust, on the cluster's machine."}
        access_key_id: {type: string, description: A dummy key. Under `--auth` use one of your own.}
        secret_access_key: {type: string, description: Its secret.}
        variables:
          type: object
          additionalProperties: {type: string}
          description: The same settings as environment variables, for the first Region. They point the SDKs' own files
            at nothing.
        unset:
          type: array
          items: {type: string}
          description: The variables to remove before you set `variables`, because they lead to your own AWS credentials.
    errors:
      503: The cluster is starting.

  POST /v1/tables:
    description: It does what `tidemark tables load` does, and answers when every replica has the items. The body may
      have 16 MiB and 2,500 files, and a file's name 1,024 bytes. The cluster reads none of its own files or variables
      for it, so `${file()}`, `${env:}` and `ItemsPath` are refused.
    body:
      type: object
      required: [tables]
      properties:
        tables:
          type: object
          additionalProperties: {type: string}
          description: The text of each file of tables, by a name that messages use.
        items:
          type: object
          additionalProperties: {type: object, additionalProperties: {type: string}}
          description: For a table's name, the text of each of its files of items, by the file's name.
        parameters:
          type: object
          additionalProperties: {type: string}
          description: The parameters of the templates. `env:NAME` stands for a variable of a serverless.yml.
    answer:
      type: object
      required: [tables, notes]
      properties:
        tables: {type: array, items: {$ref: "#/components/schemas/LoadedTable"}, description: The tables.}
        notes: {type: array, items: {type: string}, description: What was left out or changed.}
    errors:
      400: The body or a file has a mistake. No table has been made.
      409: The load has failed, no baseline could be taken, or another such request is under way.
      413: The body has more than 16 MiB.
      503: The cluster is starting, or a reset or a stop has ended the load.

  POST /v1/baseline:
    parameters:
      - name: resets
        in: query
        schema: {type: integer, minimum: 0}
        description: Take the baseline only if this is the number of resets so far.
    answer:
      type: object
      required: [taken]
      properties:
        taken: {type: boolean, description: "False in a run, and if the cluster forbids resets."}
    errors:
      409: No baseline could be taken, or `resets` is not the number of resets so far.
      503: The cluster is starting.

  POST /v1/reset:
    description: It deletes every write since the baseline, and ends all faults without `keep`. It takes no body, and
      answers when every Region serves again. Several resets run one after the other.
    answer:
      type: object
      required: [state, took_ms, regions]
      properties:
        state: {type: string, enum: [ready], description: The cluster's state.}
        took_ms: {type: integer, description: How long the reset took.}
        regions:
          type: array
          items: {$ref: "#/components/schemas/Region"}
          description: All Regions, witnesses included.
    errors:
      409: The cluster belongs to a run, or forbids resets. With `--data` or `--store`, it needs `--allow-reset`.
      500: The reset has failed. If it could not begin, nothing has changed. If a Region did not start within 60 s, the
        data is reset. If the files could not be put back, the cluster stops, and the next `tidemark up` finishes the
        reset.
      503: The cluster is starting or stopping. If a stop interrupts the reset, the next `tidemark up` finishes it.

  # ---- Toxiproxy's ----

  GET /proxies:
    description: The answer has each proxy under its name.
    answer: {type: object, additionalProperties: {$ref: "#/components/schemas/Proxy"}}

  POST /proxies:
    body: {$ref: "#/components/schemas/NewProxy"}
    answer: {$ref: "#/components/schemas/Proxy"}
    errors:
      403: The control API listens beyond loopback, and the upstream is neither the cluster nor an allowed port.
      409: A proxy has this name.
      500: The proxy cannot listen at its address.

  GET /proxies/{proxy}:
    answer: {$ref: "#/components/schemas/Proxy"}

  PATCH /proxies/{proxy}:
    body: {$ref: "#/components/schemas/ProxySettings"}
    answer: {$ref: "#/components/schemas/Proxy"}
    errors:
      403: The proxy is a link, whose addresses cannot change. Or the upstream is not allowed, as for a new proxy.
      500: The proxy cannot listen at its address.

  POST /proxies/{proxy}:
    body: {$ref: "#/components/schemas/ProxySettings"}
    answer: {$ref: "#/components/schemas/Proxy"}
    errors:
      403: As for PATCH.
      500: As for PATCH.

  DELETE /proxies/{proxy}:
    errors:
      403: The proxy is a link.

  GET /proxies/{proxy}/toxics:
    answer: {type: array, items: {$ref: "#/components/schemas/Toxic"}}

  POST /proxies/{proxy}/toxics:
    description: A proxy has at most 64 toxics.
    body: {$ref: "#/components/schemas/NewToxic"}
    answer: {$ref: "#/components/schemas/Toxic"}
    errors:
      409: A toxic of the proxy has this name.

  GET /proxies/{proxy}/toxics/{toxic}:
    answer: {$ref: "#/components/schemas/Toxic"}

  PATCH /proxies/{proxy}/toxics/{toxic}:
    body: {$ref: "#/components/schemas/ToxicSettings"}
    answer: {$ref: "#/components/schemas/Toxic"}

  POST /proxies/{proxy}/toxics/{toxic}:
    body: {$ref: "#/components/schemas/ToxicSettings"}
    answer: {$ref: "#/components/schemas/Toxic"}

  DELETE /proxies/{proxy}/toxics/{toxic}: {}

  POST /populate:
    description: A proxy that has the same name and addresses is left as it is. A cluster has at most 4,096 proxies.
    body: {type: array, items: {$ref: "#/components/schemas/NewProxy"}}
    answer:
      type: object
      required: [proxies]
      properties:
        proxies: {type: array, items: {$ref: "#/components/schemas/Proxy"}, description: The proxies of the request.}
    errors:
      403: The request would change the addresses of a link. Or an upstream is not allowed, as for a new proxy.
      500: A proxy cannot listen at its address.

  POST /reset:
    description: It changes no data. `POST /v1/reset` does.
    errors:
      500: A proxy cannot listen at its address.

  GET /version:
    answer:
      type: object
      required: [version]
      properties:
        version: {type: string, description: Such as `2.12.0+tidemark.0.4.0`.}

components:
  responses:
    refusal:
      description: |-
        The request is refused, or has failed. These statuses need not be listed with a route:

        - 400: a parameter or the body has a mistake.
        - 403: the request may come from a foreign web page, or names a host that `up --allow-host` does not.
        - 404: there is no such route, or the path names a Region, proxy or toxic that does not exist.
        - 405: the path does not take this method.
        - 413: the body has more than 1 MiB.
        - 503: a stop or a reset has interrupted the request, or the Region that must carry it out gave no answer.
          During a reset, up to 10,000 new requests wait, and further ones get this status.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Refusal"}
    failed_assertion:
      description: The assertion of `assert=true` has failed.
      content:
        application/json:
          schema:
            type: object
            required: [error, status, code, answer]
            properties:
              error: {type: string, description: "The text to fail a test with, with causes and advice."}
              status: {type: integer, description: The HTTP status.}
              code: {$ref: "#/components/schemas/RefusalCode"}
              answer: {description: What the route answers without `assert`.}

  parameters:
    # ---- Of paths. Each has the name of its segment. ----
    region: {name: region, in: path, required: true, schema: {type: string}, description: A Region of the cluster.}
    from: {name: from, in: path, required: true, schema: {type: string}, description: The Region that sends.}
    to: {name: to, in: path, required: true, schema: {type: string}, description: The Region that receives.}
    table: {name: table, in: path, required: true, schema: {type: string}, description: The table's name.}
    id: {name: id, in: path, required: true, schema: {type: string}, description: The fault's id.}
    name: {name: name, in: path, required: true, schema: {type: string}, description: The `name` of a Run.}
    time: {name: time, in: path, required: true, schema: {type: string}, description: The `time` of that Run.}
    toxic: {name: toxic, in: path, required: true, schema: {type: string}, description: The toxic's name.}
    proxy:
      name: proxy
      in: path
      required: true
      schema: {type: string}
      description: The proxy's name. That of a link is encoded, as in `us-east-1-%3Eeu-west-1`.

    # ---- Of queries ----
    assert:
      name: assert
      in: query
      schema: {type: boolean, default: false}
      description: With `true`, the status is 417 unless the answer is complete, known and holds.
    only_table: {name: table, in: query, schema: {type: string}, description: Only this table.}
    after: {name: after, in: query, schema: {type: string}, description: The `next` of the page before.}
    watch: {name: watch, in: query, required: true, schema: {type: integer}, description: The watch's number.}
    rows_since_ms: {name: since_ms, in: query, schema: {type: integer}, description: Only the rows from this time on.}
    since_ms:
      name: since_ms
      in: query
      schema: {type: integer}
      description: Judge only the requests from this time on. The default is the start or the last reset.
    since:
      name: since
      in: query
      schema: {type: string}
      description: The same as a time back from now, such as `10m`. It does not go with `since_ms`.
    until_ms:
      name: until_ms
      in: query
      schema: {type: integer}
      description: Judges only the requests that had begun by this time. Their writes are missing also if a later fault
        took them. Routing, strays and triggers are not judged.
    until:
      name: until
      in: query
      schema: {type: string}
      description: The same as a time back from now, such as `10m`. It does not go with `until_ms`.
    units:
      name: units
      in: query
      schema: {type: string, enum: [header, trace]}
      description: With `trace`, a request without `x-tidemark-unit` has its trace id as its unit of work. The default
        is `header`, or in a run the scenario's `workload.units`.

  schemas:
    # ---- Shared ----

    Refusal:
      description: The body of every answer whose status is 400 or more.
      type: object
      required: [error, status, code]
      properties:
        error: {type: string, description: "The reason, in words."}
        status: {type: integer, description: The HTTP status.}
        code: {$ref: "#/components/schemas/RefusalCode"}
        proxies:
          type: array
          items: {$ref: "#/components/schemas/Proxy"}
          description: Only from `POST /populate`, the proxies that it had made before it failed.
        line: {type: integer, description: "Only from `POST /v1/operations`, the first bad line, counted from 1."}

    RefusalCode:
      description: The reason, for programs. `reference/refusals.md` of the manual lists the codes. Later releases may
        add more.
      type: string

    CommandRefusal:
      description: The last line of standard error, if a command with `--json` refuses.
      type: object
      required: [code, error]
      properties:
        code: {$ref: "#/components/schemas/RefusalCode"}
        error: {type: string, description: "The reason, in words."}

    Key:
      description: The key attributes of an item in DynamoDB's JSON, as GetItem takes them.
      type: object

    Item:
      description: An item in DynamoDB's JSON.
      type: object

    Version:
      description: The version of a write, as `MILLISECONDS.COUNTER-REGION-PLACE`. PLACE is the write's number in that
        Region's log. In a strong table, PLACE is the index in the partition's log, and the part before REGION is not a
        time.
      type: string

    Replica:
      description: One Region's replica of a table.
      type: object
      required: [table, region]
      properties:
        table: {type: string, description: The table's name.}
        region: {type: string, description: The Region that has the replica.}

    Result:
      description: The result of a run, as `result` in result.schema.json.
      type: string
      enum: [pass, wrong, harness, unknown, slow]

    # ---- Regions and links ----

    RegionState:
      description: The state of a Region's process.
      type: string
      enum: [starting, running, paused, dead]

    Region:
      description: What `tidemark up` knows of a Region without asking it.
      type: object
      required: [name, kind, state, address, pid, isolated, account]
      properties:
        name: {type: string, description: "The Region's name, such as `us-east-1`."}
        kind:
          type: string
          enum: [region, witness]
          description: A `witness` is a Region of `up --witness`, which holds only witnesses of strong tables.
        state: {$ref: "#/components/schemas/RegionState"}
        address: {type: string, description: "The Region's own port, as `HOST:PORT`."}
        endpoint:
          type: string
          description: >-
            The front door's `HOST:PORT` for this Region alone, at which connecting can fail. A witness has none.
        pid: {type: [integer, "null"], description: The id of its process. Null while it has none.}
        isolated: {type: boolean, description: Whether `region isolate` has cut all its links.}
        account: {type: string, description: "Its AWS account, as twelve digits. See `up --account`."}
        index_delay_ms:
          type: integer
          description: How much later its global indexes follow their tables. Present while above 0, and in the answer
            of `index-delay`.
        ttl_delay_ms: {type: integer, description: How much later it deletes expired items. Present while above 0.}
        read_delay_ms:
          type: integer
          description: How far its eventually consistent reads lag. Present while above 0, and in the answer of
            `read-delay`.
        read_delay_percent: {type: integer, description: The share of these reads that lag. Present while they do.}
        zones_stopped:
          type: array
          items: {type: string, enum: [a, b, c]}
          description: Its stopped zones. Present while there are any.
        metadata_stopped: {type: boolean, description: Present while its metadata service is stopped.}
        transaction_hold_ms:
          type: integer
          description: How long its transactions keep their items at least. Present while above 0, and in the answer of
            `transaction-hold`.
        api_faults:
          type: array
          items: {$ref: "#/components/schemas/ApiFault"}
          description: The faults of `tidemark api`, while it has any. The newest comes first, and applies first.
        clock:
          $ref: "#/components/schemas/Clock"
          description: Present while the clock is moved, and in the answer of `clock`.
        ttl_held:
          type: boolean
          description: True while the Region deletes no expired item by itself. False only in the answer of
            `ttl-release`.
        forgotten:
          type: boolean
          const: true
          description: Present from `region forget` until the Region is started empty.
        wiped: {type: boolean, const: true, description: Present from `region wipe` until the Region's next start.}
        exit_code:
          type: integer
          description: Present if the process ended by itself, unless the code was 0 or a signal ended it.
        restart_in_ms: {type: integer, description: "The time until its next start, while one is due."}
        restarts: {type: integer, description: "The number of starts that nobody commanded, once there was one."}
        store: {$ref: "#/components/schemas/Store"}
        copies: {$ref: "#/components/schemas/Copies"}

    CopyName: {type: string, enum: [zone-a, zone-b, zone-c, archive], description: A member of a store with copies.}

    Copies:
      description: With `--copies 3`, in the status while the Region answers, and in the answer of `zone-wipe`.
      type: object
      required: [committed, front, log_replica, members]
      properties:
        committed: {type: integer, description: The number of the last group of writes that reached two logs.}
        front: {type: string, description: The member that serves consistent reads.}
        log_replica: {type: boolean, description: Whether the archive counts as one of the two logs.}
        members:
          type: array
          description: The three zones and the archive.
          items:
            type: object
            required: [name, state, logged, applied, log_bytes, rebuilds]
            properties:
              name: {$ref: "#/components/schemas/CopyName"}
              state:
                type: string
                enum: [whole, behind, stopped, full, failed, rebuilding]
                description: A zone is `behind` until it has applied each acknowledged write. The disk of a member
                  is `full`, or has `failed` with an I/O error.
              logged: {type: integer, description: The last group in its log.}
              applied: {type: integer, description: The last group in its rows.}
              log_bytes: {type: integer, description: The size of its log.}
              rebuilds: {type: integer, description: How often this process has rebuilt it.}
        scrub: {$ref: "#/components/schemas/Scrub"}

    Scrub:
      description: The last comparison of the members that this process has ended.
      type: object
      required: [number, majority, rows, agreed, differed, damaged, unknown]
      properties:
        number: {type: integer, description: It counts the scrubs of this process.}
        majority: {type: boolean, description: Whether each page had one. Otherwise no member is outvoted.}
        rows: {type: integer, description: The rows of the store that were compared.}
        agreed:
          type: array
          items: {$ref: "#/components/schemas/CopyName"}
          description: The members that were always in the majority.
        differed:
          type: array
          items: {$ref: "#/components/schemas/CopyName"}
          description: Those that were in a minority.
        damaged:
          type: array
          items: {$ref: "#/components/schemas/CopyName"}
          description: Those with a failed checksum.
        unknown:
          type: array
          items: {$ref: "#/components/schemas/CopyName"}
          description: The others.
        stopped:
          type: array
          items: {$ref: "#/components/schemas/CopyName"}
          description: The members that were stopped at some time of the scrub.

    Store:
      description: Present if the Region's rows are in PostgreSQL. Only the status has `server` and the members after
        it, and only while the Region answers.
      type: object
      required: [engine, hosts]
      properties:
        engine: {type: string, enum: [postgresql], description: The storage engine.}
        hosts: {type: [string, "null"], description: The hosts of the store's URL. Null if they are not UTF-8.}
        trouble: {type: string, description: Why the Region does not start.}
        server: {type: string, description: The server that the Region uses now.}
        schema: {type: string, description: The schema that has its rows.}
        synchronous_standby:
          type: boolean
          description: False if the server's `synchronous_standby_names` is empty. That is no error, because a cloud's
            service may copy the disks instead.
        write_waits_ms: {type: integer, description: How long a write has waited for the server. Present from 3 s on.}

    Clock:
      description: A Region's wall clock.
      type: object
      required: [offset_ms, rate_ppm]
      properties:
        offset_ms:
          type: integer
          description: How far it is ahead of the machine's clock now. Negative if it is behind.
        rate_ppm:
          type: integer
          description: The microseconds that it gains in each second. Negative if it loses time.

    ApiFault:
      description: A fault that makes a Region answer requests with an error, or late.
      type: object
      required: [percent]
      properties:
        percent: {type: number, description: "The share of the requests, or of a batch's keys, that it hits."}
        delay_ms: {type: integer, description: How long a response is held. A fault with a delay has no error.}
        jitter_ms: {type: integer, description: "How far that delay varies, in both directions."}
        error:
          type: string
          description: The name of the error. Absent beside `reason`, `index` or `key`, which decide the error.
        operations: {type: array, items: {type: string}, description: Only these operations get it.}
        table: {type: string, description: Only requests for this table get it.}
        reason: {type: string, description: The reason that the throttling names.}
        index: {type: string, description: Only this global index is throttled.}
        key: {type: string, description: Only this partition key is throttled.}

    ApiFaultScope:
      description: The requests that a fault of `tidemark api` strikes. By default it strikes all.
      type: object
      properties:
        operations: {type: array, items: {type: string}, description: "Only these operations, such as `PutItem`."}
        table: {type: string, description: "Only the requests for this table, which need not exist yet."}

    ApiFaultShare:
      description: How many of these requests it strikes. A fault that differs from an earlier one only in this replaces
        it.
      type: object
      properties:
        percent:
          type: number
          minimum: 0.001
          maximum: 100
          default: 100
          description: The share of the requests, or of a batch's keys.

    ThrottleScope:
      description: What is throttled, and for which reason.
      type: object
      properties:
        reason:
          type: string
          description: One of AWS's sixteen reasons, such as `TableWriteKeyRangeThroughputExceeded`. It decides the
            error, and whether the reads or the writes of tables or of global indexes are throttled.
        index: {type: string, description: "Only the reads of this global index, and the writes of its table."}
        key:
          type: string
          description: Only this partition key, in at most 512 bytes. A binary key is in base64. The form that `tidemark
            keys` prints works too.

    RegionWithApiFaults:
      description: A Region after a change of its `api_faults`.
      allOf: [$ref: "#/components/schemas/Region"]
      type: object
      properties:
        fault: {type: string, description: The id of a fault of `/v1/faults` that strikes its clients too.}

    Link:
      description: The link from one Region to another. It carries the writes of `from`, and their acknowledgements.
      type: object
      required: [from, to, state, delay_ms, connections, passed_bytes, blocked_bytes, blocked_connections]
      properties:
        from: {type: string, description: The Region that sends.}
        to: {type: string, description: The Region that receives.}
        state: {type: string, enum: [up, cut], description: Whether bytes pass.}
        delay_ms: {type: integer, description: How much longer each byte takes.}
        configured_delay_ms: {type: integer, description: Its delay without a fault. Present while above 0.}
        lag_ms: {type: integer, description: The configured mean lag of eventual tables. Present while above 0.}
        delay_is_set: {type: boolean, description: Present if the key `links` sets its delay.}
        lag_is_set: {type: boolean, description: Present if the key `links` sets its lag.}
        connections: {type: integer, description: The connections that are open.}
        passed_bytes: {type: integer, description: The bytes that it has delivered to `to`.}
        blocked_bytes: {type: integer, description: The bytes that cuts have blocked.}
        blocked_connections: {type: integer, description: The connections that cuts have blocked.}

    Effective:
      description: The time from which a change holds.
      type: object
      required: [effective_ms, effective_mono_ns]
      properties:
        effective_ms: {type: integer, description: In Unix time.}
        effective_mono_ns: {type: integer, description: By the machine's `CLOCK_MONOTONIC`.}

    ChangedLink:
      description: A link, with the time of its last cut or heal.
      allOf: [$ref: "#/components/schemas/Link", $ref: "#/components/schemas/Effective"]
      type: object
      required: [held_by]
      properties:
        held_by:
          type: [string, "null"]
          description: The Region that keeps the link cut by being isolated, if there is one.

    ChangedLinks:
      description: The link of the request's path, and perhaps the one back.
      allOf: [$ref: "#/components/schemas/ChangedLink"]
      type: object
      properties:
        back: {$ref: "#/components/schemas/ChangedLink", description: "With `both`: the link back."}

    Fault:
      description: A fault of a verb, of a command or of a scenario.
      type: object
      required: [id, verb, target, since_ms, evidence]
      properties:
        id: {type: string, description: "Its id, such as `live-1` or `command:process.kill:us-east-1`."}
        verb: {type: string, description: "Its verb, such as `client.block`."}
        target: {type: string, description: "The Regions or links that it strikes, in words."}
        scope: {type: string, description: "Present if it strikes only a part of them, such as `zone a`."}
        since_ms: {type: integer, description: When it began.}
        evidence:
          type: string
          description: What effect it had. Empty until it is over, unless nobody began it. Then it tells the cause.
        command:
          type: string
          description: The command that begins the same fault. The faults of a scenario have none.
        calls: {type: string, description: "Of the verb `request`: its kind and the calls that it aims at, in words."}
        hits: {type: integer, description: "Of the verb `request`: the calls that it has struck."}
        keep: {type: boolean, description: "Of the verb `request`: it outlasts a reset."}

    Faults:
      description: A list of faults.
      type: object
      required: [faults]
      properties:
        faults: {type: array, items: {$ref: "#/components/schemas/Fault"}, description: "The faults, oldest first."}

    # ---- Status ----

    RegionStatus:
      description: A Region, with what it has answered. A Region that is not running, or is silent for a second, has
        given no answer.
      allOf: [$ref: "#/components/schemas/Region"]
      type: object
      required: [conflicts]
      properties:
        conflicts:
          type: [integer, "null"]
          description: The rows of the ledger that it has written itself, without copies and overtaken writes. Null
            without an answer.
        disk_full: {type: boolean, description: Present if the last write to its store failed for lack of space.}
        denied_tables:
          type: array
          items: {type: string}
          description: The tables whose replication a resource policy denies there, while there are any.
        filling_tables:
          type: array
          items: {type: string}
          description: The global tables whose replica there is still CREATING, while there are any.

    ClusterState:
      description: The members that the status and the console share.
      type: object
      required: [links, replication, groups]
      properties:
        full_disk: {$ref: "#/components/schemas/FullDisk"}
        journal:
          description: The front door's journal since the start or the last reset. It is absent without a journal.
          type: object
          required: [bytes, bytes_max, reach_ms, full]
          properties:
            bytes: {type: integer, description: Its size.}
            bytes_max: {type: integer, description: The size at which it drops requests.}
            reach_ms: {type: integer, description: How far back from now it reaches.}
            full: {type: boolean, description: Whether it has dropped requests for lack of room.}
            limited_by_disk: {type: boolean, description: "Whether the disk has lowered `bytes_max`, or refused rows."}
            judging:
              description: The progress of the report that is being made, if there is one.
              type: object
              required: [pass, percent]
              properties:
                pass: {type: integer, description: A report reads the journal up to three times.}
                percent: {type: integer, description: How much this pass has read.}
        links: {type: array, items: {$ref: "#/components/schemas/Link"}, description: All links.}
        replication:
          description: An entry for each eventual table and pair of its Regions. A Region that has not answered has no
            entries as `from`.
          type: array
          items:
            type: object
            required: [table, from, to, pending, untimed, oldest_ms, lag_p50_ms, lag_p99_ms]
            properties:
              table: {type: string, description: The table's name.}
              from: {type: string, description: The Region that sends.}
              to: {type: string, description: The Region that receives.}
              pending: {type: integer, description: The writes of `from` that `to` has not confirmed.}
              oldest_ms: {type: integer, description: The age of the oldest of them.}
              untimed:
                type: integer
                description: Pending writes of unknown age, as after a restart. With any, `oldest_ms` is a lower bound.
              lag_p50_ms:
                type: number
                description: The median time from a write to its confirmation in the last minute. It is 0 without any.
              lag_p99_ms: {type: number, description: The 99th percentile of that time.}
        groups:
          type: array
          items: {$ref: "#/components/schemas/Group"}
          description: An entry for each partition of a strong table, and each member that has answered.
        service:
          type: object
          description: The user's service, if the cluster has one.
          required: [url, policy, regions]
          properties:
            url: {type: string, description: "The load balancer, where users send their requests."}
            policy: {type: string, enum: [failover, nearest, manual, weighted], description: How users are routed.}
            regions:
              type: array
              description: The Regions that have a copy.
              items: {$ref: "#/components/schemas/ServiceCopy"}
        aws:
          type: array
          description: What the AWS services around the tables tell of themselves, while any is in use.
          items:
            type: object
            required: [region, service, text, trouble]
            properties:
              region: {type: string, description: The Region of the service.}
              service: {type: string, description: "The name that requests are signed for, such as `monitoring`."}
              text: {type: string, description: One or more sentences.}
              trouble: {type: boolean, description: Whether the text tells of a problem.}
        splits:
          description: An entry for each table and Region with a key range that was split or hot, while there are any.
          type: array
          items:
            type: object
            required: [table, region, ranges, text]
            properties:
              table: {type: string, description: The table's name.}
              region: {type: string, description: The Region's name.}
              ranges: {type: integer, description: The number of its key ranges.}
              text: {type: string, description: "Why ranges were split, and why hot ones were not."}
        waiting_replicas:
          description: The replicas of eventual tables that stay CREATING for a fault of another Region, while there
            are any. An entry for each awaited Region.
          type: array
          items:
            type: object
            required: [table, region, waits_for, state, advice]
            properties:
              table: {type: string, description: The table's name.}
              region: {type: string, description: The replica's Region.}
              waits_for: {type: string, description: The awaited Region.}
              state:
                type: string
                enum: [dead, paused, impaired]
                description: The state of that Region. It is `impaired` if a link that the replica needs has a fault.
              advice: {type: string, description: "The commands that end the wait, in words."}
        absent_replicas:
          type: array
          items: {$ref: "#/components/schemas/Replica"}
          description: The replicas whose Region is not in the cluster, while there are any.
        faults:
          type: array
          items: {$ref: "#/components/schemas/Fault"}
          description: The faults that hold. The status has those of `POST /v1/faults`, while there are any, and none
            in a run. The console always has the list of `GET /v1/faults`.

    DaxClusters:
      type: object
      description: The DAX clusters of all Regions.
      required: [clusters]
      properties:
        clusters: {type: array, items: {$ref: "#/components/schemas/DaxCluster"}, description: In the order of the Regions.}

    DaxCluster:
      type: object
      description: One DAX cluster.
      required: [region, name, url, serves, items, queries]
      properties:
        region: {type: string, description: Its Region.}
        name: {type: string, description: Its name. The cluster of `--dax` is `tidemark`.}
        url: {type: string, description: The endpoint for a DAX client.}
        serves: {type: boolean, description: Whether its Region runs and one of its nodes is up.}
        items: {$ref: "#/components/schemas/DaxCache"}
        queries: {$ref: "#/components/schemas/DaxCache"}

    DaxCache:
      type: object
      description: The item cache or the query cache. Hits, misses and evictions count since the start or the last reset.
      required: [hits, misses, entries, bytes, evictions]
      properties:
        hits: {type: integer, description: The items or pages that came from the cache.}
        misses: {type: integer, description: The items or pages that the cache lacked. Strong reads do not count.}
        entries: {type: integer, description: "The entries that it holds, also expired ones."}
        bytes: {type: integer, description: The memory of these entries.}
        evictions: {type: integer, description: The entries that it dropped because it was full.}

    ServiceCopy:
      type: object
      description: One Region's instance of the user's service.
      required: [name, state, health, route, users_percent, good, bad, address, log, failure]
      properties:
        name: {type: string, description: The Region.}
        state:
          type: string
          enum: [dead, starting, running, paused, external]
          description: It runs once it has answered. A copy that the user runs is then `external`, and only its health
            tells whether it lives.
        health: {type: string, enum: [healthy, unhealthy], description: By the health checks so far.}
        route: {type: string, enum: ["on", "off"], description: Its routing control.}
        users_percent: {type: number, description: The share of new users that the load balancer sends here now.}
        good: {type: integer, description: "Requests of users with an answer below 500, since the last reset."}
        bad: {type: integer, description: "Their other requests, including all that they gave up."}
        address: {type: string, description: Where the copy listens.}
        log: {type: [string, "null"], description: The file with its output. Null for a copy that the user runs.}
        failure: {type: [string, "null"], description: Why it is dead although it should run.}
        seconds:
          type: array
          description: "Only in `/v1/console`: the last whole seconds, the oldest first."
          items:
            type: object
            required: [at_ms, good, bad]
            properties:
              at_ms: {type: integer, description: When the second began.}
              good: {type: integer, description: The good requests that ended in it.}
              bad: {type: integer, description: The others.}

    Group:
      description: One partition of a strong table, as one member sees it.
      type: object
      required: [region, table, partition, members, leader, leads, term, commit, applied, last, standing, witness,
        pending]
      properties:
        region: {type: string, description: The member.}
        table: {type: string, description: The table's name.}
        partition: {type: integer, description: "The partition's number, from 0."}
        members: {type: array, items: {type: string}, description: All three members.}
        leader:
          type: [string, "null"]
          description: The member that leads the partition. Null if this member knows of none.
        leads: {type: boolean, description: Whether this member leads it.}
        term: {type: integer, description: "The term, which rises with each election."}
        commit: {type: integer, description: The last entry of the log that this member knows to be committed.}
        applied: {type: integer, description: The last entry that its items hold.}
        last: {type: integer, description: The last entry of its log.}
        standing:
          type: string
          enum: [full, recovering, rebuilding]
          description: A member is `recovering` after damage to its log, and `rebuilding` after the loss of its disk.
        witness: {type: boolean, description: Whether the member keeps the log and no items.}
        pending: {type: integer, description: The writes and strongly consistent reads that are under way there.}

    Status:
      description: The output of `tidemark status --json`.
      allOf: [$ref: "#/components/schemas/ClusterState"]
      type: object
      required: [regions]
      properties:
        regions:
          type: array
          items: {$ref: "#/components/schemas/RegionStatus"}
          description: All Regions, witnesses included.

    ConsoleRegion:
      description: A Region, with its clock as the Region itself tells it.
      allOf: [$ref: "#/components/schemas/RegionStatus"]
      type: object
      required: [clock_offset_ms, clock_rate_ppm]
      properties:
        clock_offset_ms: {type: [integer, "null"], description: How far its clock is ahead. Null without an answer.}
        clock_rate_ppm:
          type: [integer, "null"]
          description: The microseconds that it gains in each second. Null without an answer.

    Console:
      description: The status, with clocks and tables.
      allOf: [$ref: "#/components/schemas/ClusterState"]
      type: object
      required: [regions, tables, operation_batches, started_ms]
      properties:
        started_ms: {type: integer, description: "When this process began to serve, in Unix milliseconds."}
        operation_batches: {type: integer, description: The requests that `POST /v1/operations` has taken.}
        regions:
          type: array
          items: {$ref: "#/components/schemas/ConsoleRegion"}
          description: All Regions, witnesses included.
        tables:
          description: An entry for each table of each Region. A silent Region has those of its last status.
          type: array
          items:
            type: object
            required: [region, name, status, items, bytes, replicas]
            properties:
              region: {type: string, description: The Region.}
              name: {type: string, description: The table's name.}
              status:
                type: string
                enum: [CREATING, ACTIVE, UPDATING, DELETING]
                description: The table's state there.
              items: {type: integer, description: The number of its items.}
              bytes: {type: integer, description: Their size.}
              ranges: {type: integer, description: The number of its key ranges there.}
              replicas:
                description: The replicas of a global table.
                type: array
                items:
                  type: object
                  required: [region, status]
                  properties:
                    region: {type: string, description: The replica's Region.}
                    status:
                      type: string
                      enum: [CREATING, ACTIVE, UPDATING, DELETING, CREATION_FAILED]
                      description: The replica's state.

    Event:
      description: Something that has happened to the cluster.
      type: object
      required: [id, at_ms, kind, region, text, command]
      properties:
        id: {type: integer, description: "Ids rise by 1, also across a reset."}
        at_ms: {type: integer, description: When it happened.}
        kind:
          type: string
          enum: [up, down, paused, wipe, forget, added, loss, link, homes, proxy, api, setting, stream, clock, ttl,
            move, denied, allowed, leader, follower, reset, conflict, fault, fault_over, heal, note, aws, service,
            route, split, ranges, zone_wipe]
          description: |-
            - `up`, `down`, `paused`: a Region serves, has ended, or is frozen.
            - `wipe`, `forget`: a Region has lost its data, or is given up.
            - `added`: a Region is started on demand.
            - `loss`: the text counts the acknowledged writes whose last copy a lost disk took. It says "up to" if some
              are doubtful. All requests since the start are judged for it, so it comes later when the journal is large.
            - `link`, `homes`, `proxy`, `api`, `setting`, `stream`, `clock`, `ttl`: a command has changed that.
            - `move`: a move of a home has ended, with or without success.
            - `split`, `ranges`: key ranges were split by command; a table's ranges have changed, or one is too hot.
            - `denied`, `allowed`: a resource policy denies a replica's replication, or no longer does.
            - `leader`, `follower`: a Region leads more, or fewer, partitions of strong tables.
            - `reset`: a reset has dropped all earlier events.
            - `conflict`: a Region has noted overwritten writes in its ledger. Each Region has at most one such event in
              5 s.
            - `zone_wipe`: the copy in one zone is erased.
            - `fault`, `fault_over`: a fault of a scenario or of `/v1/faults` has begun, or is over.
            - `heal`: `POST /v1/heal` has ended all faults.
            - `note`: a note of a run.
            - `aws`: an AWS service around the tables has acted, such as an alarm that has changed its state.
            - `service`: an instance of the user's service has changed its state or health, or gets or loses its users.
            - `route`: a command or a call of ARC has set a routing control.
        region: {type: [string, "null"], description: "The Region that it is about, if it is about one."}
        text: {type: string, description: The event in words.}
        command:
          type: [string, "null"]
          description: What you would type to do the same, also if the console or a Toxiproxy client did it. Null if
            nobody commanded the event.

    Events:
      description: The cluster keeps the last 10,000 events.
      type: object
      required: [events, last]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/Event"}, description: "The events, oldest first."}
        last:
          type: integer
          description: The id of the newest event, or 0. Pass it as `after` to get only later ones.

    Traffic:
      description: The requests for items at the front door. They are counted also with `--journal off`. A request
        counts when it is answered or its client leaves.
      type: object
      required: [seconds, acknowledged_writes]
      properties:
        acknowledged_writes:
          type: integer
          description: The write requests that have succeeded since the start, up to now. A reset keeps this count.
        seconds:
          description: Whole seconds, oldest first.
          type: array
          items:
            type: object
            required: [at_ms, regions]
            properties:
              at_ms: {type: integer, description: When the second began.}
              regions:
                type: object
                additionalProperties: {$ref: "#/components/schemas/TrafficCounts"}
                description: The counts of each Region, by its name.

    Triggers:
      description: The Lambda triggers, and what they have done since the start or the last reset.
      type: object
      required: [mappings, counts_behind_ms]
      properties:
        mappings: {type: array, items: {$ref: "#/components/schemas/Trigger"}, description: Also of dead Regions.}
        counts_behind_ms:
          type: [integer, "null"]
          description: The counts have all records that the running Regions among `regions` had so long ago. Null if unknown.
        functions:
          description: One for each pair of a function and a table, over all replicas.
          type: array
          items:
            type: object
            required: [function, table, regions, changes, why_unknown, why_at_least, discarded_records, failed_calls]
            properties:
              function: {type: string, description: Its name.}
              table: {type: string, description: Its name.}
              regions: {type: array, items: {type: string}, description: Those that have had a replica of it.}
              changes:
                description: Null if the counts are unknown.
                type: [object, "null"]
                required: [handled, twice, never, lost, waiting]
                properties:
                  handled: {type: integer, description: Handled at least once.}
                  twice: {type: integer, description: Handled more than once.}
                  never: {type: integer, description: "No present mapping will deliver them, unless a restart repeats them.
                    With `why_at_least`, only a lower bound."}
                  lost: {type: integer, description: "Handled, but no running Region has them."}
                  waiting: {type: integer, description: The others that are not handled so far.}
              why_unknown: {type: [string, "null"], description: Why `changes` is null.}
              why_at_least: {type: [string, "null"], description: Why `never` is only a lower bound.}
              discarded_records: {type: integer, description: The records of the discarded batches.}
              perhaps_twice: {type: integer, description: By so many `twice` rises if broken-off calls did their work.}
              perhaps_lost:
                type: integer
                description: Likewise for `lost`, plus the changes that only keyless, disabled or forced-out replicas have.
              perhaps_handled: {type: integer, description: So many of `never` and `waiting` were in such calls.}
              failed_calls: {type: integer, description: The calls that reached the function and did not succeed.}
        discarded:
          description: The newest 1,000 notes of discarded batches, as Lambda sends them to `OnFailure`.
          type: array
          items: {type: object, additionalProperties: true}

    Trigger:
      description: An event source mapping.
      type: object
      required: [uuid, region, function, table, enabled, waiting, behind_ms, problem]
      properties:
        uuid: {type: string, description: As in Lambda's API.}
        region: {type: string, description: Its Region.}
        function: {type: string, description: "The function's name, with any qualifier."}
        table: {type: string, description: The table whose stream it reads.}
        enabled: {type: boolean, description: Whether its state is Enabled.}
        waiting:
          type: [integer, "null"]
          description: The records that are read and not done. Null if the Region does not run, or has lost records.
            Null in place of 0 while the stream cannot be read.
        behind_ms:
          type: [integer, "null"]
          description: It is done with all records that its stream had so long ago. Null if unknown.
        problem: {type: [string, "null"], description: Why it does not get on.}

    TrafficCounts:
      description: The requests of one Region in one second. A request is good if it was done, failed its condition or
        met a write conflict. It is bad if it got no answer or a 5xx, was throttled, or failed through a fault.
      type: object
      required: [good_reads, bad_reads, good_writes, bad_writes, direct_writes]
      properties:
        good_reads: {type: integer, description: Good reads.}
        bad_reads: {type: integer, description: Bad reads.}
        good_writes: {type: integer, description: Good writes.}
        bad_writes: {type: integer, description: Bad writes.}
        direct_writes:
          type: integer
          description: The items written at the Region's own port. They count in the second in which the Region reports
            them.

    Run:
      description: A finished run of a scenario.
      type: object
      required: [name, time, result, verdict, at_ms, report]
      properties:
        name: {type: string, description: The scenario's name.}
        time: {type: string, description: "The name of the run's directory, which is the time of its start."}
        result: {$ref: "#/components/schemas/Result"}
        verdict: {type: string, description: The verdict in words.}
        at_ms: {type: integer, description: When the run wrote its result.}
        report: {type: string, description: The path of the run's page in this API.}

    # ---- Replication ----

    Conflict:
      description: An overwritten write of the ledger, and the write that won.
      type: object
      required: [table, key, kind, detected_in, detected_at_ms, winner, loser]
      properties:
        table: {type: string, description: The table's name.}
        key:
          anyOf: [$ref: "#/components/schemas/Key", {type: "null"}]
          description: Null for a row of release 0.1.0 whose table is gone.
        kind:
          type: string
          enum: [concurrent, late]
          description: In a `concurrent` conflict, neither write had seen the other. In a `late` one, the overwritten one
            had seen the winner, but its clock was behind. That needs `--clock wall`.
        detected_in: {type: string, description: The Region that noticed the conflict first.}
        detected_at_ms: {type: integer, description: When it did.}
        missing:
          type: [boolean, "null"]
          description: Whether the overwritten write is missing from its item. It is not if the item's present version
            was written on top of it. Null if that cannot be told, as with `--clock wall` or a null `key`.
            Absent with `newest`.
        winner:
          $ref: "#/components/schemas/ConflictWrite"
          description: The write that was kept. For an overtaken write, it is the write that overtook it.
        loser: {$ref: "#/components/schemas/ConflictWrite", description: The overwritten write.}

    ConflictWrite:
      description: One of the two writes of a conflict.
      type: object
      required: [region, version, item]
      properties:
        region: {type: string, description: The Region in which it was made.}
        version: {$ref: "#/components/schemas/Version"}
        item: {anyOf: [$ref: "#/components/schemas/Item", {type: "null"}], description: Null for a deletion.}
        expired: {type: boolean, const: true, description: Present if it is a deletion by TTL.}
        why:
          $ref: "#/components/schemas/MissingReason"
          description: Only in the output of `tidemark conflicts --json`, and only if `/v1/lost` lists the write.

    Lack:
      description: Something that a replica does not have yet.
      type: object
      required: [table, region, lacks]
      properties:
        table: {type: string, description: The table's name.}
        region: {type: string, description: The replica's Region.}
        lacks:
          type: string
          enum: [writes, entries, table, filling, zone]
          description: The replica lacks `writes` of an eventual table, `entries` of a strong table's log, or the
            `table` itself. Or it is still `filling` with a copy of the table. Or the store of a running `zone` is
            behind.
        origin: {type: string, description: The Region that made the writes.}
        count: {type: integer, description: The number of writes or entries.}
        left: {type: boolean, description: The Region lacks the table because its replica has become a table of its own.}

    Convergence:
      description: The output of `tidemark wait converged --json`.
      type: object
      required: [converged, tables, waited_ms, lacking, silent]
      properties:
        converged:
          type: [boolean, "null"]
          description: True if every replica has the writes that were acknowledged before the call. False if the time is
            over, or such writes were lost meanwhile. Null if there is no such table, or if the Regions that answer lack
            nothing and `silent` lists others.
        tables: {type: integer, description: The number of tables that were compared.}
        waited_ms: {type: integer, description: How long the request has waited.}
        lacking: {type: array, items: {$ref: "#/components/schemas/Lack"}, description: What the replicas lack.}
        silent:
          description: The Regions that were awaited and have not answered.
          type: array
          items:
            type: object
            required: [region, state]
            properties:
              region: {type: string, description: The Region's name.}
              state:
                type: string
                enum: [starting, running, paused, dead, absent]
                description: A Region is `absent` if it has a replica and is not in the cluster.
              forgotten: {type: boolean, const: true, description: Present if the Region is forgotten.}
        denied:
          type: array
          items: {$ref: "#/components/schemas/Replica"}
          description: The replicas whose replication a resource policy denies, while there are any.
        paused:
          type: array
          items: {$ref: "#/components/schemas/Replica"}
          description: The replicas that `replication.pause` holds by its `table`, while there are any.
        keyless:
          type: array
          items: {$ref: "#/components/schemas/Replica"}
          description: The replicas whose KMS key is unusable, or was so for 7 days, while there are any.
        disabled:
          type: array
          items: {$ref: "#/components/schemas/Replica"}
          description: The replicas in Regions that `region.disable` holds, while there are any.
        split_off:
          type: array
          items: {$ref: "#/components/schemas/Replica"}
          description: The tables that were split off a global table, and are no longer compared with its other parts.

    WritesAtRisk:
      description: What the loss of each Region would cost now. The counts come from the Regions' logs, so they include
        deletions by TTL and writes at a Region's own port. Under load they can be off by the writes between two
        Regions' answers.
      type: object
      required: [regions]
      properties:
        regions:
          description: An entry for each Region that was asked about.
          type: array
          items:
            type: object
            required: [region, state, tables]
            properties:
              region: {type: string, description: The Region's name.}
              state: {$ref: "#/components/schemas/RegionState"}
              forgotten: {type: boolean, const: true, description: Present if the Region is forgotten.}
              tables:
                type: [array, "null"]
                items: {$ref: "#/components/schemas/TableAtRisk"}
                description: Null if the Region does not answer.

    TableAtRisk:
      description: What the loss of one Region would cost a table. A count that is not known is null.
      type: object
      required: [table, kind, items, gone, exact, oldest_ms, missing]
      properties:
        table: {type: string, description: The table's name.}
        kind: {type: string, enum: [eventual, strong, alone], description: A table without a replica is `alone`.}
        items: {type: [integer, "null"], description: The number of its items in this Region.}
        gone:
          type: [integer, "null"]
          description: The writes that no other Region has. For a strong table it is 0, or null while another member may
            have lost its copy. A witness lists a table only in that case.
        exact:
          type: boolean
          description: If false, `gone` is an upper bound or null, because another replica is silent or is being filled.
        keyless_peer:
          type: boolean
          description: True if `gone` is not exact, and another replica lacks its KMS key. That replica counts as no copy.
        disabled_peer:
          type: boolean
          description: Likewise, if another replica's Region is disabled.
        estimate:
          type: boolean
          const: true
          description: Present if `gone` may be too high or too low. One of three or more replicas is wiped, and may
            have passed data on within later writes.
        oldest_ms:
          type: [integer, "null"]
          description: None of these writes has a greater age. Null for writes from before the Region's last start.
        missing:
          type: object
          additionalProperties: {type: [integer, "null"]}
          description: For each other replica's Region, the writes of this Region that it lacks. Empty for a strong
            table.

    Diff:
      description: The output of `tidemark diff --json`. Pairs are in the order `a`, `b`. If `equal` is null, the
        members after `why_unknown` are absent.
      type: object
      required: [table, regions, equal]
      properties:
        table: {type: string, description: The table's name.}
        regions: {type: array, items: {type: string}, description: The two Regions.}
        equal:
          type: [boolean, "null"]
          description: Whether all items have the same attributes in both. Null if a Region is not running, did not
            answer for 10 s, lacks the table or has replaced it, or if the time is over.
        why_unknown: {type: string, description: "The reason, if `equal` is null."}
        replicas: {type: boolean, description: Whether the two are replicas of one table.}
        items: {type: array, items: {type: integer}, description: The pair of item counts.}
        different: {type: integer, description: "The number of keys in the state `different`, listed or not."}
        late: {type: integer, description: "The number of keys in the state `late`, listed or not."}
        keys:
          description: The keys whose items differ, the `different` ones first. At most 8 MiB of keys are listed for
            each state.
          type: array
          items:
            type: object
            required: [key, state, rows]
            properties:
              key:
                anyOf: [$ref: "#/components/schemas/Key", {type: "null"}]
                description: Null if the name of a key attribute holds U+0000.
              state:
                type: string
                enum: [different, late]
                description: A key is `late` if a write that one of the Regions had not applied yet can explain the
                  difference. Otherwise it is `different`. Between separate tables, every key is.
              rows:
                type: array
                items: {anyOf: [$ref: "#/components/schemas/DiffRow", {type: "null"}]}
                description: The pair of rows, with null for a Region that has no trace of the key.
        ranges: {type: integer, description: The key ranges that were hashed.}
        ranges_listed: {type: integer, description: Those whose hashes differed.}

    DiffRow:
      description: What one Region has under a key.
      type: object
      required: [version, deleted]
      properties:
        version: {$ref: "#/components/schemas/Version"}
        deleted: {type: boolean, description: Whether that version is a deletion.}

    # ---- Missing writes and reports ----

    ItemHistory:
      description: The output of `tidemark item --json`.
      type: object
      required: [table, key, key_names, regions, differing, writes, strays, gaps]
      properties:
        table: {type: string, description: The table's name.}
        key: {$ref: "#/components/schemas/Key"}
        key_names: {type: array, items: {type: string}, description: "The partition key's name, then the sort key's."}
        regions: {type: array, items: {$ref: "#/components/schemas/ItemCopy"}, description: All but witnesses.}
        differing:
          type: array
          items: {type: string}
          description: The attributes that are not the same in all Regions that were read.
        writes:
          type: array
          items: {$ref: "#/components/schemas/ItemWrite"}
          description: The writes that passed the front door, in the order of their ends.
        strays:
          type: array
          items: {$ref: "#/components/schemas/Stray"}
          description: The item's strays, oldest first. Those outside the journal or the span are included.
        gaps: {type: array, items: {type: string}, description: A sentence for each way in which the history may be incomplete.}

    ItemCopy:
      description: The item as one Region holds it now.
      type: object
      required: [region, state]
      properties:
        region: {type: string, description: The Region's name.}
        state:
          type: string
          enum: [present, deleted, absent, no_table, unavailable]
          description: A deleted item is `absent` if the Region has no tombstone of it.
        why: {type: string, description: "Why the Region is unavailable, in words."}
        write: {$ref: "#/components/schemas/ItemWriteReference"}
        item: {$ref: "#/components/schemas/Item"}

    ItemWriteReference:
      description: The write that made a version of the item. Null if no version is known.
      type: [object, "null"]
      required: [version, number]
      properties:
        version: {$ref: "#/components/schemas/Version"}
        number: {type: [integer, "null"], description: The write's number. Null if the history lacks it.}

    ItemWrite:
      description: One try to write the item. `replaced` is the version that it found in its Region. `lost_to` is the
        version that won against it, if the ledger has that conflict.
      type: object
      required: [number, at_ms, region, operation, deletes, version, replaced, lost_to, fate, why, findings, stray,
        trace, item, text]
      properties:
        number: {type: integer, description: "Its place among the item's writes in the span, from 1."}
        at_ms: {type: integer, description: When the request ended.}
        region: {type: string, description: The Region in which the write was made.}
        operation: {type: string, description: "The operation, such as `PutItem`."}
        deletes: {type: boolean, description: Whether it asked to delete the item.}
        version:
          anyOf: [$ref: "#/components/schemas/Version", {type: "null"}]
          description: The version that it made, if one is known.
        replaced: {$ref: "#/components/schemas/ItemWriteReference"}
        lost_to: {$ref: "#/components/schemas/ItemWriteReference"}
        fate:
          type: string
          enum: [kept, not_yet_replicated, lost, overwritten, not_acknowledged, unknown, unchanged, failed]
          description: Its class, as in `WriteCounts`. The last two made no version, and a report does not count them.
        why:
          anyOf: [$ref: "#/components/schemas/MissingReason", {type: "null"}]
          description: Null unless `/v1/lost` lists the write.
        findings:
          description: The findings that name this write.
          type: array
          items:
            type: object
            required: [kind, doubtful]
            properties:
              kind:
                type: string
                enum: [resurrected, torn_transactions, granted_twice]
                description: The list of `Findings` that has it.
              doubtful: {type: boolean, description: Whether the evidence leaves it open.}
        stray: {type: [boolean, "null"], description: Whether it was a stray. Null if that is not known.}
        trace: {type: [string, "null"], description: The request's trace id.}
        item:
          anyOf: [$ref: "#/components/schemas/Item", {type: "null"}]
          description: The item that it wrote, if it lost a conflict. A response has at most 4 MiB of these.
        text: {type: string, description: "Its fate, its findings and whether it was a stray, in words."}

    MissingReason:
      description: |-
        The first three make a lost write, and count in the RPO. In a running cluster the reason can change.

        - `lost_with_disk`: the last copy was lost with the data of a Region. That includes a Region that was forgotten,
          or came back with an older store.
        - `replica_removed`: the last copy was in a replica that was removed.
        - `region_down`: only Regions that are dead, paused, disabled, being filled or removed, or without their KMS key have the write. It leaves the
          list when one of them serves again.
        - `overwritten`: a write that had not seen it won, or a late request replaced it. It is listed even before the
          Regions have heard of each other's write.
        - `unexplained`: no fault or conflict explains it. This is a bug in Tidemark. It counts as overwritten, and in
          `lost_other`.
      type: string
      enum: [lost_with_disk, replica_removed, region_down, overwritten, unexplained]

    MissingWrite:
      description: An acknowledged write that is lost or overwritten. Each line of a run's `lost.ndjson` has this form
        too.
      type: object
      required: [table, table_id, key, region, at_ms, at_ns, version, operation, why, now, doubtful, late, held_by,
        lost_in]
      properties:
        table: {type: string, description: The table's name.}
        table_id: {type: string, description: The table's id. A table that is created again has a new one.}
        key: {$ref: "#/components/schemas/Key"}
        region: {type: string, description: The Region in which the write was made.}
        at_ms: {type: integer, description: When it was acknowledged.}
        at_ns:
          type: integer
          description: The same time, counted from the beginning of the run or of the judged span.
        version:
          anyOf: [$ref: "#/components/schemas/Version", {type: "null"}]
          description: Null if no answer and no row has named it.
        operation:
          type: string
          enum: [put, delete]
          description: It is `put` if the write left an item, also for UpdateItem, and `delete` if it removed one.
        why: {$ref: "#/components/schemas/MissingReason"}
        now:
          type: string
          enum: [gone, older, written_again, deleted_later, unknown]
          description: |-
            The item's state in the end.

            - `gone`: it does not exist.
            - `older`: it has a version from before the missing write. If that write is a delete, the item is back.
            - `written_again`: a later request wrote it without having seen the missing write. The two values are not
              compared.
            - `deleted_later`: it does not exist, and a deletion came after the missing write, also one by TTL. Or its
              table was deleted.
            - `unknown`: a live report could not read the item, and it may have changed without an answered request. Or
              only Regions that are down have its table.
        doubtful:
          type: boolean
          description: If true, a Region may still have the write, so no measurement counts it.
        late:
          type: boolean
          description: Whether a late request has overwritten it. That is a request which its client had given up.
        held_by:
          description: The Regions that still have the write. An overwritten write stays in a serving Region until the
            winner arrives there.
          type: array
          items:
            type: object
            required: [region, state]
            properties:
              region: {type: string, description: The Region's name.}
              state:
                type: string
                enum: [dead, paused, filling, removing, keyless, disabled, serving]
                description: The state of the Region, or of its replica.
        held_by_some:
          type: boolean
          description: Present if the table is strong, and not each Region of `held_by` need have the write.
        or_witness:
          type: boolean
          description: Present if the witness of a strong table may have the write in place of `held_by`.
        lost_in:
          type: [string, "null"]
          description: The Region whose loss or removal took the last copy, if there is one.
        unit:
          type: string
          description: The write's unit of work, if its request had one, as in the header `x-tidemark-unit`.
        trace:
          type: string
          description: The trace id of its request's `traceparent` or `X-Amzn-Trace-Id`, if it had one, as 32 hex digits.
        operation_ids:
          type: array
          items: {type: string}
          description: In a run, the ids of users' operations that the write holds, if it holds any. Of several, only
            those that the replaced version lacked.
        item:
          $ref: "#/components/schemas/Item"
          description: The item that it wrote, if a Region or the ledger still has it. The items of one answer have at
            most 4 MiB.

    TableItem:
      description: An item of a table.
      type: object
      required: [table, key]
      properties:
        table: {type: string, description: The table's name.}
        key:
          anyOf: [$ref: "#/components/schemas/Key", {type: "null"}]
          description: Null if the name of a key attribute holds U+0000.

    Request:
      description: A request at the front door.
      type: object
      required: [region, at_ms]
      properties:
        region: {type: string, description: The Region that took it.}
        at_ms: {type: integer, description: When it ended.}

    Finding:
      description: What every finding has.
      type: object
      required: [doubtful]
      properties:
        doubtful: {type: boolean, description: "If true, the finding may be false, and its measurement is a range."}

    Resurrection:
      description: An item that came back. A delete succeeded in a Region that did not have the item, and older data is
        there now. `region` and `at_ms` are those of the delete. It is doubtful if a later update may have replaced that
        data.
      allOf:
        - $ref: "#/components/schemas/TableItem"
        - $ref: "#/components/schemas/Request"
        - $ref: "#/components/schemas/Finding"
      type: object

    TornTransaction:
      description: A transaction of which some items stand and others are missing. A missing delete does not count if
        its item is gone anyway.
      allOf: [$ref: "#/components/schemas/Request", $ref: "#/components/schemas/Finding"]
      type: object
      required: [acknowledged, stand, missing]
      properties:
        acknowledged: {type: boolean, description: Whether the client was told that it succeeded.}
        stand:
          type: array
          items: {$ref: "#/components/schemas/TableItem"}
          description: The items whose writes stand.
        missing:
          type: array
          items: {$ref: "#/components/schemas/TableItem"}
          description: The items whose writes are missing.

    DoubleGrant:
      description: An item on which two conditional writes succeeded that had not seen each other, such as a lock. It is
        doubtful if one of them was never acknowledged.
      allOf: [$ref: "#/components/schemas/TableItem", $ref: "#/components/schemas/Finding"]
      type: object
      required: [writes]
      properties:
        writes: {type: array, items: {$ref: "#/components/schemas/Request"}, description: The two writes.}

    Findings:
      description: What has gone wrong beside missing writes. A list has at most 10,000 entries. It is null if it is
        empty and not known.
      type: object
      required: [resurrected, torn_transactions, granted_twice, lost_tables]
      properties:
        resurrected:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/Resurrection"}
          description: Deleted items that came back.
        torn_transactions:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/TornTransaction"}
          description: Transactions of which only a part stands.
        granted_twice:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/DoubleGrant"}
          description: Conditions that held in two Regions. It is also null if a conditional write has met a write that
            was not judged.
        lost_tables:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/LostTable"}
          description: The tables that no Region serves. Only `tidemark rpo --json` has null here, if the journal could
            not be judged.

    LostTable:
      description: A table that no Region serves.
      type: object
      required: [table, table_id, regions, why]
      properties:
        table: {type: string, description: The table's name.}
        table_id: {type: string, description: The table's id.}
        regions: {type: array, items: {type: string}, description: The Regions that had it.}
        why:
          type: string
          enum: [lost_with_disk, region_down]
          description: It is `region_down` while a Region that is down still has the table.

    Judged:
      description: The requests that a report on a running cluster has judged.
      type: object
      required: [complete, why_incomplete, since_ms, until_ms, judged_writes, all_writes, kept_writes, counts]
      properties:
        complete: {type: boolean, description: Whether exactly the missing writes were found.}
        why_incomplete: {type: [string, "null"], description: "The reasons, if `complete` is false."}
        since_ms: {type: integer, description: The beginning of the span that was judged.}
        until_ms: {type: integer, description: Its end.}
        judged_writes: {type: integer, description: The acknowledged writes in that span.}
        all_writes:
          type: integer
          description: The same, but with `from` it also counts the writes of the other Regions.
        kept_writes:
          type: [integer, "null"]
          description: The writes in that span that every replica has, with those at a Region's own port. Null with
            `from`, or if the span begins after the cluster's start or reset.
        counts:
          description: The number of missing writes for each `why`, listed or not. If some writes could not be judged,
            null stands in place of 0.
          type: object
          required: [lost_with_disk, replica_removed, region_down, overwritten, unexplained, doubtful]
          properties:
            lost_with_disk: {type: [integer, "null"], description: Lost with the data of a Region.}
            replica_removed: {type: [integer, "null"], description: Lost with a replica that was removed.}
            region_down: {type: [integer, "null"], description: Only in Regions that do not serve.}
            overwritten: {type: [integer, "null"], description: Overwritten.}
            unexplained: {type: [integer, "null"], description: Missing without a reason.}
            doubtful: {type: [integer, "null"], description: "The doubtful writes, which the other counts leave out."}

    MissingWrites:
      description: The acknowledged writes that are missing from a running cluster.
      allOf: [$ref: "#/components/schemas/Judged", $ref: "#/components/schemas/Findings"]
      type: object
      required: [lost, summary, notes]
      properties:
        lost:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/MissingWrite"}
          description: The missing writes, oldest first, up to 100,000 or 32 MiB. Null if none was found and `complete`
            is false.
        summary: {type: string, description: The words of `notes` in one line.}
        notes:
          type: array
          items: {$ref: "#/components/schemas/Note"}
          description: The report's notes that have the topic `missing`.

    JournalPage:
      description: Requests that have passed the front door, in the order of their ends.
      type: object
      required: [began_ms, lines, next]
      properties:
        began_ms: {type: integer, description: The time from which `start_ns` and `end_ns` of a line count.}
        lines:
          type: array
          items: {type: string}
          description: Each is the JSON text of a request or a gap, as in a run's `journal.ndjson.gz`. `tidemark journal
            --json` prints these lines.
        next: {type: [string, "null"], description: The `cursor` of the next page. Null on the last page.}

    Measurement:
      description: Times are seconds, sizes are bytes, and shares run from 0 to 1. A value that is not known is null. A
        time that did not end is the string `never`.
      type: [number, boolean, string, "null"]

    Bounds:
      description: What is known of a measurement that is not exact.
      type: object
      required: [at_least, at_most]
      properties:
        at_least: {$ref: "#/components/schemas/Measurement", description: The lower bound.}
        at_most: {$ref: "#/components/schemas/Measurement", description: "The upper bound, or null if there is none."}

    Note:
      description: One fact of a report. Its further members are the arguments of its code, which `docs/reference/notes.md` lists.
        A count is an integer, and a time is seconds. A range has `at_least`, `at_most` and `text`. An argument that is
        itself a note has `code`, `text` and its own arguments. Read codes and arguments, because the words may change.
      type: object
      required: [code, label, text, tone, part, topics]
      properties:
        code: {type: string, description: "The kind of fact, such as `lost_items`. Later releases may add codes."}
        label:
          type: string
          description: The word before the text, such as `Errors`. It is the time in the timeline, and the threshold
            itself in a threshold's note. It may be empty.
        text: {type: string, description: "The fact in words. It may have a user's text, such as a key."}
        advice: {type: string, description: What to do. Absent if there is nothing to do.}
        tone:
          type: string
          enum: [plain, good, warning, bad]
          description: How to show it. In the part `headline`, the three figures are `plain`, and remarks are `warning`.
        part:
          type: string
          enum: [headline, timeline, figures, limits, verdict]
          description: Its place in the report. The notes come in this order.
        topics:
          type: array
          items: {type: string, enum: [faults, service, setup, users, operations, tables, accounting, missing, affected, links,
            causes, check, verdict]}
          description: Its subjects. The three texts of `summary` join the notes of `faults`, `service` and `missing`.
        about:
          type: array
          items: {type: string}
          description: The keys of the measurements that it judges, or whose range or unknown value it explains. Absent
            if there are none.
        caveat: {type: boolean, description: "True of a warning that keeps a pass from being green, and otherwise absent."}
        implied: {type: boolean, const: true, description: "Present if other notes imply it, so that no report prints it."}
        at_ns: {type: integer, description: "The time of an event, in nanoseconds since the judged time began."}
        result: {$ref: "#/components/schemas/Result", description: "The result that a threshold alone would give."}
        listed: {type: boolean, const: true, description: Present if it only sums up writes that `/v1/lost` lists.}
      additionalProperties: true

    WriteCounts:
      description: Writes of items, by what became of them.
      type: object
      required: [writes, kept, not_yet_replicated, lost, overwritten, not_acknowledged, unknown]
      properties:
        writes: {type: integer, description: The sum of the other counts.}
        kept: {type: integer, description: "They still count, and every replica has them."}
        not_yet_replicated: {type: integer, description: "They still count, and a serving Region has them."}
        lost: {type: integer, description: The lower bound of `rpo_count`.}
        overwritten: {type: integer, description: The lower bound of `lost_updates`.}
        not_acknowledged: {type: integer, description: "No client got a success. Also loads and deletions by TTL."}
        unknown: {type: integer, description: They may be missing.}

    Figures:
      description: The summary and the measurements of a run, as in its `figures.json`. Later releases may add members.
      type: object
      required: [version, result, verdict, headline, summary, notes, figures, bounds, accounting, findings, homes,
        regions, by_table]
      properties:
        version: {type: integer, description: "The version of this format, which is 1."}
        exit_code: {type: integer, description: "The verdict, as the exit code of the command."}
        conclusion:
          type: string
          enum: [pass, warning, measured, wrong, harness, unknown, slow]
          description: The verdict in one word. With exit code 0 it is `pass`, `warning`, or `measured` for a live report
            without a threshold. Unlike `result`, it takes a live report's failed checks as a warning.
        result: {$ref: "#/components/schemas/Result"}
        verdict: {type: [string, "null"], description: The verdict in words.}
        headline:
          type: string
          description: The first line of the report, with the failover time, the lost writes and the overwritten writes.
        summary:
          type: array
          items: {type: string}
          description: Three texts, which tell what happened, what clients noticed, and which writes are missing.
        notes:
          type: array
          items: {$ref: "#/components/schemas/Note"}
          description: All that the report says, in its order.
        figures:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Measurement"}
          description: Each measurement under its key in `expect`, such as `rpo_count`. `tidemark chaos schema`
            describes the keys.
        bounds:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Bounds"}
          description: An entry for each measurement that is null because only a part could be judged. `converge` and
            `lag` may have one beside their figure.
        by_table:
          type: array
          description: A row for each table that the program has written, worst first.
          items:
            type: object
            required: [table, consistency, result, writes, figures, bounds, cells]
            properties:
              table: {type: string, description: Its name.}
              consistency: {type: string, enum: [eventual, strong, regional], description: Its kind.}
              result:
                type: [string, "null"]
                enum: [pass, wrong, slow, unknown, null]
                description: The result of the thresholds that concern this table. It is null if there are none.
              writes: {type: integer, description: Its acknowledged writes.}
              figures: {type: object, additionalProperties: true, description: As `figures` above.}
              bounds: {type: object, additionalProperties: true, description: As `bounds` above.}
              readings: {$ref: "#/components/schemas/Readings", description: Only in a LiveReport.}
              cells: {type: array, items: {type: string}, description: The row in words. They may change.}
        accounting:
          description: Every write of the judged time, in exactly one class.
          allOf: [$ref: "#/components/schemas/WriteCounts"]
          required: [tables]
          properties:
            tables:
              type: array
              description: The same counts for each table that took a write.
              items:
                allOf: [$ref: "#/components/schemas/WriteCounts"]
                required: [table]
                properties:
                  table:
                    type: [string, "null"]
                    description: Null for a built-in workload, and for writes whose table is not known.
        findings:
          anyOf: [$ref: "#/components/schemas/Findings", {type: "null"}]
          description: Null for a built-in workload.
        users:
          type: object
          description: The users of the service, if the cluster has one.
          required: [summary, good, bad, client_errors]
          properties:
            summary: {type: array, items: {type: string}, description: The text of each note with the topic `users`.}
            good: {type: integer, description: Their requests with an answer below 500.}
            bad: {type: integer, description: Those with a 5xx or without an answer.}
            client_errors: {type: integer, description: The good requests whose answer had a 4xx status.}
        checks: {$ref: "#/components/schemas/Checks"}
        operations:
          type: object
          description: The users' operations, if the failover time comes from them.
          required: [source, names]
          properties:
            source: {type: string, description: "`switch` or `program`."}
            names:
              type: array
              description: At most 64, the most frequent first.
              items:
                type: object
                required: [name, count, failed, rejected, unfinished, longest_wait, recovery, error]
                properties:
                  name: {type: string, description: "Such as `POST /orders/*`."}
                  count: {type: integer, description: All its operations.}
                  failed: {type: integer, description: Those that failed.}
                  rejected: {type: integer, description: Those with an unusual 4xx.}
                  unfinished: {type: integer, description: Those that were under way at the end.}
                  longest_wait: {type: number, description: "In seconds, without the time before the first fault."}
                  recovery:
                    type: [number, "null"]
                    description: Its longest, in seconds. 0 if it needed none, and null if one was not seen.
                  error: {type: [string, "null"], description: That of its first failure after the first fault.}
        homes:
          anyOf: [$ref: "#/components/schemas/FiguresOfHomes", {type: "null"}]
          description: Null without home rules.
        regions:
          type: object
          additionalProperties: {type: object, additionalProperties: {$ref: "#/components/schemas/Measurement"}}
          description: For each Region, the measurements for which a threshold can name a Region.

    FiguresOfHomes:
      description: The writes of each class in a run.
      allOf: [$ref: "#/components/schemas/WriteClasses"]
      type: object
      required: [exact]
      properties:
        exact: {type: boolean, description: "If false, the counts are lower bounds."}

    Readings:
      description: Each measurement of `figures` for a test, which must fail unless it finds `value`. Beside `failover`
        stands `failover_at_most`, which is the upper bound if the time is a range.
      type: object
      additionalProperties:
        type: object
        properties:
          value: {type: [number, string], description: "A number, or `never`. False is 0, and true is 1."}
          unknown: {type: string, description: "In place of `value`, the text to fail with."}

    LiveReport:
      description: The output of `tidemark report --json`. A lost write changes `result` only through a threshold. If
        `complete` is false, `result` is never `pass`, and a measurement of missing writes is null, not 0.
      allOf: [$ref: "#/components/schemas/Figures", $ref: "#/components/schemas/Judged"]
      type: object
      required: [text, readings, region_readings]
      properties:
        readings: {$ref: "#/components/schemas/Readings", description: Those of the whole report.}
        region_readings:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Readings"}
          description: Those of each Region.
        text: {type: string, description: "The lines that `tidemark report` prints, without the path of its page."}
        html: {type: string, description: "The page, with `format=both`."}
        markdown: {type: string, description: "What `--markdown` writes, with `format=both`."}

    ForgetReport:
      description: What has gone with a forgotten Region.
      type: object
      required: [region, generation, at_ms, complete, survivors, unconfirmed, lacks, partial, disk, lost, uncounted,
        strong, homes]
      properties:
        region: {type: string, description: The Region's name.}
        generation:
          type: integer
          description: How often it has been forgotten. This is the N of `DATA/REGION.forgotten-N`.
        at_ms: {type: integer, description: When it was forgotten.}
        complete:
          type: boolean
          description: Whether all survivors have the same of its writes. The command then exits with 0.
        survivors: {type: array, items: {type: string}, description: The Regions that have removed it.}
        unconfirmed: {type: array, items: {type: string}, description: The Regions that have not said so.}
        lacks: {type: array, items: {$ref: "#/components/schemas/Lack"}, description: What a survivor still lacks.}
        partial:
          type: array
          items: {type: string}
          description: The survivors that had a part of a snapshot from it. Then `lost` has upper bounds, as it has
            while a survivor has not confirmed.
        disk: {type: string, enum: [read, gone, unreadable], description: Whether its store could be read.}
        lost:
          anyOf: [$ref: "#/components/schemas/LossFromDisk", $ref: "#/components/schemas/LossFromHeartbeats"]
          description: The first form if `disk` is `read`, else the second.
        uncounted:
          type: array
          items: {type: string}
          description: The tables whose lost writes cannot be counted, because a second Region is down.
        strong: {type: array, items: {type: string}, description: The strong tables that still count it as a member.}
        homes: {type: array, items: {type: string}, description: The tables whose rules can still give it as a home.}

    LossFromDisk:
      description: The writes that the forgotten Region has stored and no survivor has. They include writes at its own
        port, and writes whose answer never reached the client.
      type: object
      required: [writes, counted, tables, only_there, file]
      properties:
        writes: {type: [integer, "null"], description: Their number. Null if a table is `uncounted`.}
        counted: {type: integer, description: The sum of `writes` over `tables`.}
        tables:
          description: The global tables that have lost writes.
          type: array
          items:
            type: object
            required: [table, writes, listed]
            properties:
              table: {type: string, description: The table's name.}
              writes: {type: integer, description: The number of its lost writes.}
              listed:
                type: integer
                description: Those that `file` has. Where the log does not reach back, it has only the last write of
                  each key.
              oldest_ms:
                type: integer
                description: The time of the oldest listed write, by the forgotten Region's clock.
        only_there:
          type: array
          items: {$ref: "#/components/schemas/OnlyThere"}
          description: The tables that no survivor has.
        file:
          type: [string, "null"]
          description: The path of the list, `DATA/lost/REGION.ndjson`. Each line is a ForgottenWrite. Null if the path
            is not UTF-8.

    LossFromHeartbeats:
      description: What the survivors know of the writes of a Region whose store cannot be read.
      type: object
      required: [writes, at_least, tables, heartbeats, only_there, only_there_at_ms]
      properties:
        writes: {type: "null", description: The number is unknown.}
        at_least:
          type: integer
          description: The writes that its heartbeats had announced and that no survivor received.
        tables:
          description: The same for each table that has such writes.
          type: array
          items:
            type: object
            required: [table, at_least]
            properties:
              table: {type: string, description: The table's name.}
              at_least: {type: integer, description: The number of these writes.}
        heartbeats:
          description: An entry for each survivor that knows of a heartbeat. One that has restarted since knows of none.
          type: array
          items:
            type: object
            required: [region, before_end_ms, writes_per_second]
            properties:
              region: {type: string, description: The survivor.}
              before_end_ms:
                type: integer
                description: The time from the last heartbeat to the forgotten Region's end.
              writes_per_second:
                type: [number, "null"]
                description: The rate of that Region's writes before, if it is known.
        only_there:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/OnlyThere"}
          description: The tables that only it had when `tidemark up` last asked it. Null if it never answered.
        only_there_at_ms: {type: [integer, "null"], description: When that was.}

    OnlyThere:
      description: A table that only the forgotten Region had.
      type: object
      required: [table, items]
      properties:
        table: {type: string, description: The table's name.}
        items: {type: integer, description: The number of its items.}
        global:
          type: boolean
          const: true
          description: Present for a global table of which no other replica answers. It is listed only when all
            survivors have confirmed.

    ForgottenWrite:
      description: A line of `DATA/lost/REGION.ndjson`. It is a write that no survivor has, or an item of a table that
        only the forgotten Region had.
      type: object
      required: [table, key, region, at_ms, version, order, item]
      properties:
        table: {type: string, description: The table's name.}
        key: {$ref: "#/components/schemas/Key"}
        region: {type: string, description: The Region in which the write was made.}
        at_ms: {type: integer, description: "The time in its version, by that Region's clock."}
        version: {$ref: "#/components/schemas/Version"}
        order: {type: string, description: A text that sorts as the versions do.}
        item: {anyOf: [$ref: "#/components/schemas/Item", {type: "null"}], description: Null for a deletion.}
        expired: {type: boolean, const: true, description: Present if it is a deletion by TTL.}

    # ---- Home Regions ----

    HomeClasses:
      description: Writes by their class. Each item of a batch or a transaction is one write.
      type: object
      required: [home, forwarded, stray, settling, no_rule]
      properties:
        home: {type: integer, description: The Region that took the write is the item's home.}
        forwarded:
          type: integer
          description: It is the home, and got the write from another Region in mode `forward`.
        stray: {type: integer, description: "It is another Region, and the home serves."}
        settling:
          type: integer
          description: It took failover writes in the home's last outage, or was the home before a move. That was less
            than `settle_ms` ago.
        no_rule: {type: integer, description: "No rule fits, or the home has no active replica and is not forgotten or refilling."}

    WriteClasses:
      description: The writes of all six classes.
      allOf: [$ref: "#/components/schemas/HomeClasses"]
      type: object
      required: [failover]
      properties:
        failover: {type: integer, description: "It is another Region, and the home does not serve or is forgotten."}

    HomeCounts:
      description: The writes since counting began.
      allOf: [$ref: "#/components/schemas/HomeClasses"]
      type: object
      required: [writes, failover_writes, exact]
      properties:
        writes: {type: integer, description: The sum of all classes.}
        failover_writes:
          type: integer
          description: The Region that took the write is not the home, and the home does not serve or is forgotten.
        exact: {type: boolean, description: "If false, the counts are lower bounds, and `unknown` says why."}

    HomeMode:
      description: Whether a Region writes a stray, refuses it, or sends it to its home.
      type: string
      enum: [observe, reject, forward]

    HomeTable:
      description: The counts of one table. `mode` and the members after it are present while the table has rules, but
        not in `/v1/strays`.
      allOf: [$ref: "#/components/schemas/HomeCounts"]
      type: object
      required: [table, source, version, since_ms, strong]
      properties:
        table: {type: string, description: The table's name.}
        source:
          type: [string, "null"]
          enum: [command, file, tag, null]
          description: Whether the rules come from `tidemark home`, the file of `up` or the tag `tidemark:home`. Null if
            it has none.
        version: {type: integer, description: The version of the rules. Each change and each move gets the next one.}
        since_ms: {type: integer, description: When counting began.}
        strong: {type: boolean, description: "Whether it is a strong table, whose writes are not judged."}
        mode: {$ref: "#/components/schemas/HomeMode"}
        map_rules: {type: integer, description: How many of the first rules came from a map.}
        settle_ms: {type: integer, description: How long writes count as `settling` after an outage or a move.}
        settling_share:
          type: number
          description: The share of the time since `since_ms` in which some Region was settling.
        rules:
          type: array
          items: {type: string}
          description: The rules. The first one that fits gives an item its home.
        never_fitted:
          type: array
          items: {type: string}
          description: The rules of this version that have fitted no write. The console leaves them out.
        moves:
          type: array
          items: {$ref: "#/components/schemas/HomeMove"}
          description: The moves that apply to the homes of the rules, in their order.

    NewMove:
      description: The items whose home is to move. By default these are all items that have a home.
      type: object
      required: [to]
      properties:
        to: {type: string, description: The new home.}
        from: {type: string, description: Only the items whose home is this Region now.}
        only: {type: string, description: Only the items that fit this `ATTRIBUTE=PATTERN`.}

    Move:
      description: A move of a home.
      type: object
      required: [from, to, only, version, at_ms]
      properties:
        from: {type: [string, "null"], description: The old home. Null if the items of several homes move.}
        to: {type: string, description: The new home.}
        only: {type: [string, "null"], description: "The `ATTRIBUTE=PATTERN` that the items must fit, if there is one."}
        version:
          type: [integer, "null"]
          description: The version of the rules after the move. Null if the move has failed, or came with the rules.
        at_ms:
          type: [integer, "null"]
          description: When the home was switched, or else when the move began. Null if the move came with the rules.

    HomeMove:
      description: A move that is in force or under way.
      allOf: [$ref: "#/components/schemas/Move"]
      type: object
      required: [state]
      properties:
        state:
          type: string
          enum: [waiting, draining, moved]
          description: A move is `waiting` until the Regions have answered, and `draining` while the old home's writes
            are on their way.

    MoveResult:
      description: The output of `tidemark home move --json`. A count that is not known is null.
      allOf: [$ref: "#/components/schemas/Move"]
      type: object
      required: [table, state]
      properties:
        table: {type: string, description: The table's name.}
        state: {type: string, enum: [moved, not moved], description: A move that has failed changes nothing.}
        reason: {type: [string, "null"], description: Why the home has not moved.}
        drained: {type: [integer, "null"], description: The writes that the drain has waited for. Absent with `now`.}
        drain_ms: {type: integer, description: The time from the fence to the switch. Absent with `now`.}
        refused:
          type: [integer, "null"]
          description: The writes that the fence has refused. Absent with `now`, and in mode `observe`.
        pending:
          type: [integer, "null"]
          description: With `now`, the writes that had not reached the new home at the switch.
        other_tables:
          type: array
          items: {type: string}
          description: After a move from one Region, the other tables whose rules can still give that Region as a home.

    UnknownCounts:
      description: A Region whose counts are missing.
      type: object
      required: [region, reason]
      properties:
        region: {type: string, description: The Region's name.}
        reason:
          type: string
          enum: [dead, paused, starting, silent, forgotten, rules unreadable, disk was full, data lost]
          description: Why they are missing. After a loss of data, a reset of the counts makes them exact again.

    Homes:
      description: The output of `tidemark home --json`. The counts are the sums over `tables`.
      allOf: [$ref: "#/components/schemas/HomeCounts"]
      type: object
      required: [unknown, tables, failover]
      properties:
        unknown:
          type: array
          items: {$ref: "#/components/schemas/UnknownCounts"}
          description: The Regions whose counts are missing.
        tables:
          type: array
          items: {$ref: "#/components/schemas/HomeTable"}
          description: The tables that have rules or counts.
        failover:
          description: An entry for each table, home, Region that took over, and outage.
          type: array
          items:
            type: object
            required: [table, home, region, count, first_ms, last_ms, down_ms, back_ms, ongoing, settling,
              settling_last_ms]
            properties:
              table: {type: string, description: The table's name.}
              home: {type: string, description: The home that did not serve.}
              region: {type: string, description: The Region that took its writes.}
              count: {type: integer, description: The writes that it took during the outage.}
              first_ms: {type: [integer, "null"], description: "The time of the first of them, if there is one."}
              last_ms: {type: [integer, "null"], description: The time of the last of them.}
              down_ms:
                type: [integer, "null"]
                description: When the outage began. Beyond 128 outages, a table's oldest ones may be added up in an
                  entry that has null here.
              back_ms: {type: [integer, "null"], description: "When the home served again, if that is known."}
              ongoing: {type: boolean, description: Whether the outage goes on.}
              settling: {type: integer, description: The writes that the Region took soon after the home's return.}
              settling_last_ms:
                type: [integer, "null"]
                description: The time of the last of these, if there is one.

    WriteElsewhere:
      description: What a stray and a late write have in common.
      type: object
      required: [id, table, key, home, region, at_ms, outcome, changed, changed_count, version, rules]
      properties:
        id: {type: string, description: The row's id. Rows are in the order of their ids.}
        table: {type: string, description: The table's name.}
        key: {$ref: "#/components/schemas/Key"}
        home: {type: string, description: The item's home.}
        region: {type: string, description: The Region that took the write.}
        at_ms:
          type: integer
          description: When a stray was made, or when a late write arrived. It is the machine's time, whatever a
            Region's clock says.
        outcome:
          type: string
          enum: [written, deleted, unchanged, condition failed, cancelled, refused]
          description: What became of the write.
        changed:
          description: The attributes that it has changed. Beyond 4 KiB, only their names are kept.
          type: array
          items:
            type: object
            required: [name]
            properties:
              name: {type: string, description: The attribute's name.}
              old:
                type: [object, "null"]
                description: Its value before, in DynamoDB's JSON. Null if the item did not have it.
              new: {type: [object, "null"], description: Its value afterwards. Null if it was removed.}
        changed_count: {type: integer, description: "The number of changed attributes, listed or not."}
        version:
          anyOf: [$ref: "#/components/schemas/Version", {type: "null"}]
          description: The item's version, if it has one.
        rules: {type: integer, description: The version of the rules that judged the write.}

    Stray:
      description: A write outside its item's home, while the home serves. The newest 100,000 of each Region are kept.
      allOf: [$ref: "#/components/schemas/WriteElsewhere"]
      type: object
      required: [operation, split]
      properties:
        operation: {type: string, description: "The operation, such as `PutItem`."}
        split: {type: boolean, description: Whether it belongs to a transaction whose items have several homes.}

    LateWrite:
      description: A write that the old home took before a move's switch, and that reached the new home after it.
      allOf: [$ref: "#/components/schemas/WriteElsewhere"]
      type: object
      required: [lost_to]
      properties:
        lost_to:
          anyOf: [$ref: "#/components/schemas/Version", {type: "null"}]
          description: The version that won against it. Null if the late write won.

    Page:
      description: One page of up to 1,000 rows.
      type: object
      required: [next]
      properties:
        next: {type: [string, "null"], description: The value of `after` for the next page. Null on the last one.}

    Strays:
      description: The counts, and a page of strays. `since_ms` narrows the list, but not the counts.
      allOf: [$ref: "#/components/schemas/Homes", $ref: "#/components/schemas/Page"]
      type: object
      required: [strays]
      properties:
        strays: {type: array, items: {$ref: "#/components/schemas/Stray"}, description: "The strays, oldest first."}
        warnings:
          type: array
          items: {type: string}
          description: Why an empty list may prove little, such as settling writes or a rule that matched no write.

    LateWrites:
      description: A page of late writes.
      allOf: [$ref: "#/components/schemas/Page"]
      type: object
      required: [late]
      properties:
        late:
          type: array
          items: {$ref: "#/components/schemas/LateWrite"}
          description: The late writes, oldest first.

    ConsoleHomeTable:
      description: A table, with only the first 8 of its `rules`.
      allOf: [$ref: "#/components/schemas/HomeTable"]
      type: object
      required: [rule_count, homes]
      properties:
        rule_count: {type: integer, description: The number of all its rules.}
        homes:
          type: object
          additionalProperties: {type: object, additionalProperties: {type: integer}}
          description: For each home, the number of writes in each class that has any.

    ConsoleStray:
      description: A stray, as the console gets it.
      allOf: [$ref: "#/components/schemas/Stray"]
      type: object
      required: [since_ms]
      properties:
        since_ms: {type: integer, description: When counting began for its table.}

    ConsoleHomes:
      description: What the console shows of home rules.
      type: object
      required: [table_count, tables, unknown, regions, strays]
      properties:
        table_count: {type: integer, description: The number of tables that have rules or counts.}
        tables:
          type: array
          items: {$ref: "#/components/schemas/ConsoleHomeTable"}
          description: The first 20 of them.
        unknown:
          type: array
          items: {$ref: "#/components/schemas/UnknownCounts"}
          description: The Regions whose counts are missing.
        regions:
          type: object
          additionalProperties: {type: object, additionalProperties: {type: integer}}
          description: For each Region that has answered or is wiped, the number of its writes in each class that has any.
        strays:
          type: array
          items: {$ref: "#/components/schemas/ConsoleStray"}
          description: The newest 20 strays, newest first.

    # ---- Keys and access patterns ----

    KeyCounts:
      description: The output of `tidemark keys --json`. Keys are counted since Contributor Insights was switched on, or
        the Region was started.
      type: object
      required: [table, silent, counts]
      properties:
        table: {type: string, description: The table's name.}
        silent: {type: array, items: {type: string}, description: The Regions that gave no counts.}
        counts:
          description: An entry for the table and each global index, in each Region. A rule is present while it is
            counted.
          type: array
          items:
            type: object
            required: [region, index, mode]
            properties:
              region: {type: string, description: The Region's name.}
              index: {type: [string, "null"], description: The index's name. Null for the table itself.}
              mode:
                type: [string, "null"]
                enum: [ACCESSED_AND_THROTTLED_KEYS, THROTTLED_KEYS, null]
                description: The mode of Contributor Insights. Null while it is off.
              used_partitions: {$ref: "#/components/schemas/KeyRule", description: The most used partition keys.}
              used_items:
                $ref: "#/components/schemas/KeyRule"
                description: The most used pairs of partition key and sort key.
              throttled_partitions:
                $ref: "#/components/schemas/KeyRule"
                description: The most throttled partition keys.
              throttled_items:
                $ref: "#/components/schemas/KeyRule"
                description: The most throttled pairs of partition key and sort key.

    KeyRule:
      description: The counts of one rule of Contributor Insights.
      type: object
      required: [keys, total, counted_keys, exact, uncounted_value_at_most]
      properties:
        keys:
          type: array
          items: {$ref: "#/components/schemas/CountedKey"}
          description: The keys with the highest values, highest first.
        total: {$ref: "#/components/schemas/KeyUse", description: "The sums over all keys, which are always exact."}
        counted_keys: {type: integer, description: The number of keys that the rule has counts of.}
        exact:
          type: boolean
          description: False once the rule has forgotten keys. It forgets its lighter half beyond 10,000 keys, or when
            the keys of all tables of the Region exceed 64 MiB.
        uncounted_value_at_most: {type: number, description: No key without counts has a higher value.}

    KeyUse:
      description: How much a key was used or throttled. Only the rules of used keys have the last three members.
      type: object
      required: [value, reads, writes]
      properties:
        value:
          type: number
          description: For used keys, the read units plus three times the write units. For throttled keys, the throttled
            reads and writes.
        reads: {type: integer, description: The number of reads.}
        writes: {type: integer, description: The number of writes by the Region's own clients.}
        replicated_writes: {type: integer, description: The number of writes that came from other Regions.}
        read_units: {type: number, description: The read capacity units.}
        write_units: {type: number, description: The write capacity units.}

    CountedKey:
      description: A key and its counts.
      allOf: [$ref: "#/components/schemas/KeyUse"]
      type: object
      required: [key]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        value_at_most:
          type: number
          description: The upper bound of `value`, for a key that was forgotten and came back. All its counts are then
            lower bounds.

    KeySchemas:
      description: The keys of all tables and indexes.
      type: object
      required: [silent, keys]
      properties:
        silent: {type: array, items: {type: string}, description: The Regions that gave no answer.}
        keys:
          description: An entry for each table and each index.
          type: array
          items:
            type: object
            required: [table, index, regions, partition, sort, numbers]
            properties:
              table: {type: string, description: The table's name.}
              index: {type: [string, "null"], description: The index's name. Null for the table itself.}
              regions: {type: array, items: {type: string}, description: The Regions that have it with these keys.}
              partition:
                type: array
                items: {type: string}
                description: The attributes of the partition key. For a vector index, its HASH attribute.
              sort: {type: array, items: {type: string}, description: The attributes of the sort key.}
              filters:
                type: array
                items: {type: string}
                description: The INLINE_FILTER attributes of a vector index.
              numbers:
                type: array
                items: {type: string}
                description: Those of these attributes that have the type N.
              type: {type: string, enum: [global, local, vector], description: The kind of an index.}
              strong: {type: boolean, description: "For a table, whether it is strong."}

    Watch:
      description: A watch of access patterns, which goes on for a minute from now.
      type: object
      required: [watch]
      properties:
        watch: {type: integer, description: Its number.}

    WatchReport:
      description: The output of `tidemark access watch --json`. It is also input for `tidemark access check`.
      type: object
      required: [passes, seconds, patterns, findings, incomplete]
      properties:
        passes:
          type: [boolean, "null"]
          description: False if there is a finding. Otherwise it is true, or null if `incomplete` has a reason.
        seconds: {type: number, description: How long the watch has lasted.}
        patterns:
          description: An entry for each operation, table, index, key condition and filter. Batches and transactions
            count once for each key.
          type: array
          items:
            type: object
            required: [pattern, entity, key_condition, read_or_write, frequency, served_by, table, index, filter,
              items_kept, count]
            properties:
              pattern: {type: string, description: The pattern in words.}
              entity:
                type: string
                description: The name with which the keys begin, such as `ORDER` for `ORDER#17`. Otherwise the table's
                  name.
              key_condition:
                type: [string, "null"]
                description: The key condition, without its values. Null if there is none.
              read_or_write: {type: string, enum: [read, write], description: Whether it reads or writes.}
              frequency: {type: string, description: "The count and the rate, as in `40 (12.5/s)`."}
              served_by:
                type: string
                description: The operation. A PartiQL statement counts as the operation that it stands for.
              table: {type: string, description: The table's name.}
              index: {type: [string, "null"], description: "The index's name, if it uses one."}
              filter: {type: [string, "null"], description: "The attributes that its filter names, if it has one."}
              items_kept:
                type: [string, "null"]
                description: How many of the items read the filter has kept, as in `3 of 40`. Null without a filter.
              count: {type: integer, description: How often it was seen.}
        findings:
          description: What the design should change.
          type: array
          items:
            type: object
            required: [kind, table, index, text]
            properties:
              kind:
                type: string
                enum: [scan, filter, hot_key, unread_index]
                description: |-
                  - `scan`: the application has sent a Scan.
                  - `filter`: the filter of a Query has dropped more than nine in ten items, of at least ten.
                  - `hot_key`: one partition key of a table or a global index has taken 2,400 read units or 800 write
                    units within one second of the clock. Replicated writes count too.
                  - `unread_index`: the application has used a table, but has never read this index of it.
              table: {type: string, description: The table's name.}
              index: {type: [string, "null"], description: "The index's name, if the finding is about one."}
              text: {type: string, description: The finding in words.}
        incomplete:
          type: [string, "null"]
          description: Why patterns may be missing. For example, no request was seen, there were more than 2,000
            patterns, or the watched command has failed.

    # ---- The cluster as a whole ----

    Tls:
      description: Present if clients can use TLS.
      type: object
      required: [ca_file]
      properties:
        ca_file:
          type: [string, "null"]
          description: The path of the CA's certificate, for SDKs. Null if the directory of `--tls` has no `ca.crt`.

    Health:
      description: The state of `tidemark up` itself. A Region that a test has killed does not change it.
      type: object
      required: [state, pid, start_ticks, endpoint_port, resets]
      properties:
        state:
          type: string
          enum: [starting, ready, stopping, stopped]
          description: Only `tidemark stop --json` prints `stopped`.
        pid: {type: integer, description: The id of the process of `tidemark up`.}
        start_ticks:
          type: integer
          description: When that process began, in the kernel's clock ticks. With `pid`, it identifies the process.
        service_url: {type: string, description: "With `--service`, the URL of the load balancer."}
        endpoint_port: {type: integer, description: The front door's port.}
        resets: {type: integer, description: The number of resets so far.}
        tls: {$ref: "#/components/schemas/Tls"}
        full_disk: {$ref: "#/components/schemas/FullDisk"}

    FullDisk:
      description: Present while the data directory's disk has less than 10 MiB free. Writes may then fail.
      type: object
      required: [free_bytes]
      properties:
        path: {type: string, description: The data directory.}
        free_bytes: {type: integer, description: The disk's free space.}

    Endpoint:
      description: Where the front door listens.
      type: object
      required: [host, port, first_region, cluster, resets, cluster_key]
      properties:
        host: {type: [string, "null"], description: Its address. Null if it listens on all interfaces.}
        port: {type: integer, description: Its port.}
        first_region: {type: string, description: The Region that gets the requests which name none.}
        account: {type: string, description: "The values of `up --account`, with commas between them, if it has any."}
        cluster:
          type: integer
          description: A number that identifies the cluster. At the front door, `GET /tidemark/cluster` answers with the
            same member.
        resets: {type: integer, description: The number of resets so far.}
        cluster_key:
          type: [string, "null"]
          description: A request with this key in the header `x-tidemark-cluster-key` needs no signature, and no policy
            applies to it. Each start draws a new key. Null without `--auth`.

    # ---- Toxiproxy ----

    ProxySettings:
      description: What can be set of a proxy.
      type: object
      properties:
        listen:
          type: string
          description: The `IP:PORT` at which it listens. An empty host means loopback, and port 0 takes a free port.
        upstream:
          type: string
          description: The `HOST:PORT` to which it connects. A link shows the clients' port of the receiving Region.
        enabled: {type: boolean, description: False takes the proxy down. For a link that is a cut.}

    NewProxy:
      description: A proxy of your own. By default it is enabled, and listens on a free port of loopback.
      allOf: [$ref: "#/components/schemas/ProxySettings"]
      type: object
      required: [upstream, name]
      properties:
        name: {type: string, description: "Its name, of at most 255 bytes."}

    Proxy:
      description: A proxy, or a link of the cluster.
      allOf: [$ref: "#/components/schemas/ProxySettings"]
      type: object
      required: [listen, upstream, enabled, name, toxics]
      properties:
        name: {type: string, description: Its name. That of a link is like `us-east-1->eu-west-1`.}
        toxics:
          type: array
          items: {$ref: "#/components/schemas/Toxic"}
          description: Its toxics. The delay of a link is a toxic of the type `latency` with the name `delay`.

    ToxicSettings:
      description: What can be changed of a toxic.
      type: object
      properties:
        toxicity:
          type: number
          minimum: 0
          maximum: 1
          description: The share of the connections that it applies to. A new toxic has 1.
        attributes:
          description: The attributes of its type. Each is a whole number up to 10^12, and 0 in a new toxic.
          type: object
          properties:
            latency: {type: integer, description: "Of `latency`, the delay in milliseconds."}
            jitter: {type: integer, description: "Of `latency`, how many milliseconds the delay may vary."}
            rate: {type: integer, description: "Of `bandwidth`, thousands of bytes a second."}
            delay:
              type: integer
              description: Of `slow_close`, the milliseconds before the close. Of `slicer`, the microseconds between
                slices.
            timeout:
              type: integer
              description: Of `timeout` and `reset_peer`, the milliseconds before the connection ends. A `timeout` of 0
                lasts until the toxic is removed.
            average_size: {type: integer, description: "Of `slicer`, the bytes of a slice."}
            size_variation: {type: integer, description: "Of `slicer`, how many bytes that size may vary."}
            bytes: {type: integer, description: "Of `limit_data`, the bytes that pass before the connection is closed."}

    NewToxic:
      description: A fault on one direction of a proxy.
      allOf: [$ref: "#/components/schemas/ToxicSettings"]
      type: object
      required: [type]
      properties:
        name: {type: string, description: "Its name, of at most 255 bytes. The default is `TYPE_STREAM`."}
        type:
          type: string
          enum: [latency, bandwidth, slow_close, timeout, reset_peer, slicer, limit_data, noop, hold]
          description: Toxiproxy's type. Only Tidemark's own faults can add a `hold`.
        stream:
          type: string
          enum: [upstream, downstream]
          description: The way from the client is `upstream`. The way back is the default.

    Toxic:
      description: A toxic of a proxy.
      allOf: [$ref: "#/components/schemas/NewToxic"]
      type: object
      required: [name, stream, toxicity, attributes]

    # ---- The output of commands that is not the answer of a route ----

    UpOutput:
      description: The first line of `tidemark up --json`. The second line is `ready`. Addresses are `HOST:PORT`,
        without a scheme.
      type: object
      required: [endpoint, control, data, regions, pid]
      properties:
        endpoint: {type: string, description: The address of the front door.}
        control: {type: string, description: The address of the control API.}
        data: {type: string, description: The data directory.}
        regions:
          type: array
          items: {$ref: "#/components/schemas/Region"}
          description: All Regions, witnesses included.
        tables: {type: array, items: {$ref: "#/components/schemas/LoadedTable"}, description: The tables of `--tables`.}
        pid: {type: integer, description: The id of the process of `tidemark up`.}
        service_url: {type: string, description: "With `--service`, the URL of the load balancer."}
        dax: {type: array, items: {$ref: "#/components/schemas/DaxCluster"}, description: "The DAX clusters, if any."}
        sandbox:
          type: object
          description: With `--sandbox`, the network for commands that are no instances of the service.
          required: [pid, directory]
          properties:
            pid: {type: integer, description: The process that holds the network.}
            directory: {type: string, description: The directory with the CA and the resolver's settings.}
        log: {type: string, description: "With `--detach`, the path of the log."}
        tls: {$ref: "#/components/schemas/Tls"}
        inputs:
          type: array
          items: {type: string}
          description: The files and directories of settings, tables, items, users and certificates that the start read
            or looked for. Relative paths begin at the working directory. A cache of test results can watch them.

    LoadedTable:
      description: A table that was loaded or saved. A kept table has only its name and state.
      type: object
      required: [name, state]
      properties:
        name: {type: string, description: The table's name.}
        state:
          type: string
          enum: [loaded, kept, saved]
          description: A table that exists already is `kept` as it is, and gets no items.
        regions: {type: array, items: {type: string}, description: The Regions of its replicas.}
        witness: {type: string, description: "The Region of its witness, if it has one."}
        source: {type: string, description: "With `GlobalTableSourceArn`, the Region of the table that it has joined."}
        items: {type: integer, description: The number of items that were written or saved.}

    TablesOutput:
      description: The output of `tidemark tables load --json` and `tidemark tables save --json`.
      type: object
      required: [tables]
      properties:
        tables: {type: array, items: {$ref: "#/components/schemas/LoadedTable"}, description: The tables.}

    RpoOutput:
      description: The output of `tidemark rpo --json`. It adds the answer of `/v1/lost` to that of `/v1/rpo`. If the
        journal cannot be judged, `complete` is false, and the other members of `/v1/lost` are null.
      allOf: [$ref: "#/components/schemas/WritesAtRisk", $ref: "#/components/schemas/Findings"]
      type: object
      required: [lost, overwritten, complete, why_incomplete, since_ms, judged_writes, all_writes, summary, notes]
      properties:
        lost:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/MissingWrite"}
          description: The missing writes that are not `overwritten`. Null if none was found and `complete` is false.
        overwritten:
          type: [array, "null"]
          items: {$ref: "#/components/schemas/MissingWrite"}
          description: The overwritten writes. Null in the same case.
        complete: {type: boolean, description: As in Judged.}
        why_incomplete: {type: [string, "null"], description: As in Judged.}
        since_ms: {type: [integer, "null"], description: As in Judged.}
        judged_writes: {type: [integer, "null"], description: As in Judged.}
        all_writes: {type: [integer, "null"], description: As in Judged.}
        summary: {type: [string, "null"], description: As in MissingWrites.}
        notes: {type: [array, "null"], items: {$ref: "#/components/schemas/Note"}, description: As in MissingWrites.}

    ForgetOutput:
      description: The output of `tidemark region forget --json`.
      allOf: [$ref: "#/components/schemas/ForgetReport"]
      type: object
      required: [summary, why_no_summary, none_missing]
      properties:
        summary:
          type: [string, "null"]
          description: The `summary` of `/v1/lost`, which tells the acknowledged writes that are missing in all Regions.
        why_no_summary: {type: [string, "null"], description: "The reason, if `summary` is null."}
        notes: {type: array, items: {$ref: "#/components/schemas/Note"}, description: Those of `/v1/lost`.}
        none_missing: {type: boolean, description: True if the list of `/v1/lost` is complete and empty.}

    StraysOutput:
      description: The output of `tidemark strays --json`, with the rows of all pages. With `--follow`, each line is one
        Stray or LateWrite.
      allOf: [$ref: "#/components/schemas/Strays", $ref: "#/components/schemas/LateWrites"]
      type: object

    ClockOutput:
      description: The output of `tidemark clock --json`, with an entry for each Region that is no witness.
      type: array
      items:
        type: object
        required: [name, clock]
        properties:
          name: {type: string, description: The Region's name.}
          clock:
            anyOf: [$ref: "#/components/schemas/Clock", {type: "null"}]
            description: Null if the Region runs and has not answered.

    WaitWritesOutput:
      description: The output of `tidemark wait writes --json`.
      type: object
      required: [writes]
      properties:
        writes:
          type: integer
          description: The writes acknowledged after the call. They are fewer than `--count` if the time is over.

    WaitTriggersOutput:
      description: The output of `tidemark wait triggers --json`.
      type: object
      required: [caught_up, triggers, behind]
      properties:
        caught_up: {type: [boolean, "null"], description: "Null if no trigger is enabled, or a Region did not answer or has lost records."}
        triggers: {type: integer, description: The enabled triggers that were waited for.}
        behind: {type: array, items: {$ref: "#/components/schemas/Trigger"}, description: Those that are behind.}

    VersionOutput:
      description: The output of `tidemark version --json`.
      type: object
      required: [version]
      properties:
        version: {type: string, description: The release.}

    AccessCheckOutput:
      description: The output of `tidemark access check --json`.
      type: object
      required: [passes, keys_from, patterns]
      properties:
        passes:
          type: [boolean, "null"]
          description: False if there is a finding. Otherwise it is true, or null if a pattern is `unknown`.
        keys_from:
          type: [string, "null"]
          enum: [cluster, files, null]
          description: Where the keys came from. Null if only the words of each pattern were checked.
        without_condition: {type: integer, description: The patterns that passed without a key condition to check.}
        patterns:
          description: An entry for each pattern.
          type: array
          items:
            type: object
            required: [pattern, served_by, finding]
            properties:
              line: {type: integer, description: Its line in a Markdown file or a sheet.}
              place: {type: integer, description: "Its place in a JSON file, from 1."}
              pattern: {type: string, description: Its name.}
              served_by:
                type: string
                enum: [key, other, filter, scan, nothing, unknown]
                description: |-
                  - `key`: a key serves it.
                  - `other`: a stream or a vector search does.
                  - `filter`: it names a filter, or its condition tests something that the key cannot.
                  - `scan`: it says Scan, or is a PartiQL SELECT without its partition key.
                  - `nothing`: it names nothing that serves it, or has no key condition. Or a Region would refuse the
                    request, or its table or index does not exist.
                  - `unknown`: it cannot be compared with the keys. Its condition is prose or has an alias, or a word in
                    it may be a mistyped name.
              finding:
                type: boolean
                description: True for `scan`, `nothing` and `filter`. A filter is no finding if it keeps at least one
                  item in ten, or has read fewer than ten.
              reason: {type: string, description: "The explanation, if there is one."}

    SimOutput:
      description: The output of `tidemark sim --json`, with an entry for each mode or for the scenario.
      type: array
      items:
        type: object
        required: [name, first, seeds, failed, hash, events, cpu_seconds, virtual_seconds, seeds_per_second,
          events_per_second, figures, came_by, missed, failures]
        properties:
          name: {type: string, description: "The mode, or the scenario's name."}
          first: {type: integer, description: The first seed.}
          seeds: {type: integer, description: The number of seeds that were run.}
          failed: {type: integer, description: The number of those that failed.}
          hash: {type: string, description: A hash of all their traces.}
          events: {type: integer, description: The number of simulated events.}
          cpu_seconds: {type: number, description: The processor time that they took.}
          virtual_seconds: {type: number, description: The simulated time.}
          seeds_per_second: {type: number, description: The seeds for each second of processor time.}
          events_per_second: {type: number, description: The events for each second of processor time.}
          figures:
            type: object
            additionalProperties: {type: integer}
            description: Sums over the seeds, such as `writes`. Empty for a scenario.
          came_by:
            type: object
            additionalProperties: {type: integer}
            description: For each rare situation that the mode should reach, the number of seeds that did.
          missed:
            type: array
            items: {type: string}
            description: The situations that these seeds should have reached and did not.
          failures:
            description: The seeds that failed.
            type: array
            items:
              type: object
              required: [seed, whole_violation, violation, detail, faults, luck, operations, again]
              properties:
                seed: {type: integer, description: The seed.}
                whole_violation: {type: string, description: The rule that the whole run has broken.}
                violation:
                  type: string
                  description: The same for the smallest run that fails in this way. The next members are of that run.
                detail: {type: string, description: How it was broken.}
                faults:
                  description: The faults of the failing run.
                  type: array
                  items:
                    type: object
                    required: [number, from, to, fault]
                    properties:
                      number: {type: integer, description: "Its number, for `--faults`."}
                      from: {type: number, description: "Its beginning, in simulated seconds."}
                      to: {type: number, description: Its end.}
                      fault: {type: string, description: The fault in words.}
                luck: {type: integer, description: The value for `--luck`.}
                operations: {type: integer, description: The value for `--operations`.}
                again: {type: string, description: The command that repeats the failure.}

    ShardOutput:
      description: The output of `tidemark sim --shard --json`.
      type: object
      required: [share, shares, file, runs, earlier_runs, results]
      properties:
        share: {type: integer, description: The shard's number.}
        shares: {type: integer, description: The number of shards.}
        file: {type: string, description: The path of the shard's file.}
        runs: {type: integer, description: The number of its runs.}
        earlier_runs: {type: integer, description: Those of them that an earlier process had run.}
        results:
          type: object
          additionalProperties: {type: integer}
          description: The number of runs with each Result.

    Comparison:
      description: The output of `drill` and of `compare` with `--json`, and a drill's `outages.json`.
      type: object
      required: [version, title, rows, remarks]
      properties:
        version: {type: integer, description: "The version of this format, now 1."}
        title: {type: string, description: The heading.}
        date: {type: string, description: When the drill ended.}
        settings: {type: object, additionalProperties: {type: string}, description: The drill's options.}
        exit_code: {type: integer, description: The drill's exit code. `compare` has no verdict.}
        conclusion: {type: string, description: The drill's Result.}
        verdict: {type: string, description: The verdict in words.}
        objectives:
          type: array
          description: Of a drill, the RTO and the RPO over all outages that each applies to.
          items:
            type: object
            required: [name, result, outages, missed, unknown, text]
            properties:
              name: {type: string, enum: [RTO, RPO], description: The objective.}
              result: {type: string, enum: [met, missed, unknown, unset], description: The gravest result of its outages.}
              outages: {type: integer, description: The number of outages that it applies to.}
              missed: {type: integer, description: Those in which a run has missed it.}
              unknown: {type: integer, description: "Those that do not show whether it is met, or were not run."}
              text: {type: string, description: "The result in words, with the worst figure."}
        rows: {type: array, items: {$ref: "#/components/schemas/ComparisonRow"}, description: The table.}
        setup: {type: array, items: {type: string}, description: The first `setup` of a row that is not empty.}
        footnote: {type: string, description: The line below the table.}
        findings:
          type: array
          items: {$ref: "#/components/schemas/ComparisonRow"}
          description: Why rows did not pass, one entry for each cause. Proven failures come before errors of the run and
            doubts. `name` lists its outages, and `exit_code` is the one that it alone would give.
        remarks:
          type: array
          items: {type: object, additionalProperties: {type: string}}
          description: What was tested and assumed, and the notes, each with `label`, `text` and `tone`.
        not_tested:
          type: array
          items: {type: object, additionalProperties: {type: string}}
          description: What the set-up leaves out, in the form of `remarks`.
        waivers:
          type: array
          description: Each waiver, with what it has covered.
          items:
            type: object
            required: [waiver, covered, text]
            properties:
              waiver: {type: string, description: As it was given.}
              covered: {type: array, items: {type: string}, description: The outages in which it lifted a problem.}
              text: {type: string, description: The same for people.}
              label: {type: string, description: As in `remarks`.}
              tone: {type: string, description: As in `remarks`.}
        differences:
          type: object
          additionalProperties: {type: array, items: {type: [string, "null"]}}
          description: Of `compare`, each setting that differs, with its value for each folder. The values of headers and
            variables are hidden.
    Checks:
      description: Each named check by its name, and any other that has not passed.
      type: object
      additionalProperties:
        type: object
        required: [result, problems]
        properties:
          result:
            type: string
            enum: [passed, nothing_to_check, failed, unknown]
            description: After the waivers. The first two pass. A row with several runs has the gravest of them.
          checked: {type: integer, description: "How many operations, writes, journeys or changes it has judged."}
          skipped:
            type: array
            description: The subjects that it could not judge.
            items:
              type: object
              required: [subject, reason]
              properties:
                subject: {type: string, description: An operation's or a journey's name.}
                reason: {type: string, description: One sentence.}
          problems:
            type: array
            description: What the check has found in this run, waived or not.
            items:
              type: object
              required: [result, text]
              properties:
                result: {type: string, enum: [failed, unknown], description: Without a waiver.}
                subject: {type: string, description: "Its table, operation's name, journey or function."}
                count: {type: integer, description: "Of the writes, operations or changes."}
                text: {type: string, description: "One sentence, and then the steps of one such journey."}
                cause:
                  type: string
                  enum: [stale_read, local_state, stale_cache, one_region, overload, runbook, scale_out, held_up]
                  description: "Of `responses`: the example missed its own write, changed Region and lost its session,
                    changed Region and got old data, or stayed in one Region. `overload`: a busy machine has made a missed time unknown.
                    `runbook`: its command has failed. `scale_out`: a new instance has failed during the outage.
                    `held_up`: a trigger's function has waited for the dead Region."
                causes:
                  type: array
                  items: {$ref: "#/components/schemas/Note"}
                  description: The notes of its causes, each with its code and its evidence.
                waiver: {type: string, description: "The waiver that covers it, without its outage."}
    ComparisonRow:
      description: One run. An outage that was not run has the exit code 3, and no figures.
      type: object
      required: [name]
      properties:
        name: {type: string, description: The outage or the scenario.}
        about: {type: string, description: What happens in it.}
        cells: {type: object, additionalProperties: {type: string}, description: The texts of the table.}
        folder: {type: string, description: The run's folder.}
        run: {type: string, description: The name of that folder within the drill's.}
        seconds: {type: number, description: The length of the run.}
        figures: {type: object, additionalProperties: true, description: As in the run's `figures.json`.}
        bounds: {type: object, additionalProperties: true, description: As in the run's `figures.json`.}
        write_p50: {type: [number, "null"], description: "The median latency of writes in the worst Region, in s."}
        write_p99: {type: [number, "null"], description: Its 99th percentile. Only `compare` has these two.}
        assumed: {type: string, description: The round trips and the lag.}
        affected:
          type: object
          additionalProperties: {type: integer}
          description: "The operations that succeeded, but were certainly `dropped`, `lost`, `overwritten`, `stranded` or
            `duplicated`: a count for each harm that occurred."
        perhaps_affected:
          type: object
          additionalProperties: {type: integer}
          description: The same for the operations whose harm is in doubt.
        began: {type: boolean, description: Whether the run got as far as its outage.}
        exit_code: {type: integer, description: The run's exit code.}
        conclusion: {type: string, description: The run's Result.}
        checks: {$ref: "#/components/schemas/Checks"}
        overloaded_runs:
          type: array
          items: {type: string}
          description: The folders of the runs that were repeated, because the machine's load had spoiled their times.
        not_tested: {type: array, items: {type: string}, description: The codes of the notes on what the run has not tested.}
        check: {type: [string, "null"], description: "Of a finding, its check. Null if it is about the run itself."}
        accept: {type: [string, "null"], description: "Of a finding, the line that would waive it."}
        setup: {type: array, items: {type: string}, description: "What failed before the outage, and where the logs are."}
        reason: {type: string, description: Why it did not pass.}
        causes: {type: array, items: {type: string}, description: The codes of the notes that give a row's causes.}
        cause: {type: [string, "null"], description: "Of a finding, that code. Null if it has no cause."}
        outages: {type: array, items: {type: string}, description: "Of a finding, the names of its rows."}
        advice: {type: [string, "null"], description: What to do about that.}
        logs: {type: array, items: {type: string}, description: "The paths of the logs that may explain a crash or a failed check."}
        command: {type: [string, "null"], description: The command that repeats this run.}
        runs:
          type: array
          items: {type: object, additionalProperties: true}
          description: With `--repeat`, the row of each finished run. This row is the worst of them. An overloaded run is
            among them if it has proven a failure, also without `--repeat`.
    MergeOutput:
      description: The output of `tidemark merge --json`.
      type: object
      required: [name, release, simulated, first, seeds, shares, result, verdict, runs, results, figures, failures,
        notes, report, junit, lost]
      properties:
        name: {type: string, description: The name of the scenario or of the simulator's modes.}
        release: {type: string, description: The release that ran the campaign.}
        simulated: {type: boolean, description: Whether the simulator ran it.}
        first: {type: integer, description: The first seed.}
        seeds: {type: integer, description: The number of seeds.}
        shares: {type: integer, description: The number of shards.}
        result: {$ref: "#/components/schemas/Result", description: The gravest result of the runs.}
        verdict: {type: string, description: The verdict in words.}
        runs: {type: integer, description: The number of runs.}
        results:
          type: object
          additionalProperties: {type: integer}
          description: The number of runs with each Result.
        figures:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Distribution"}
          description: With a scenario, `rpo_count`, `rpo_seconds`, `failover` and `rto`, each of the worst Region.
        failures:
          description: The runs that did not pass.
          type: array
          items:
            type: object
            required: [seed, mode, result, verdict, again, smaller, folder, simulator]
            properties:
              seed: {type: integer, description: The run's seed.}
              mode: {type: [string, "null"], description: The simulator's mode. Null with a scenario.}
              result: {$ref: "#/components/schemas/Result"}
              verdict: {type: string, description: The run's verdict.}
              again: {type: string, description: The command that repeats the whole run.}
              smaller:
                type: [string, "null"]
                description: The command that repeats the failure with fewer faults and operations, if one was found.
              folder: {type: [string, "null"], description: "The directory with the run's files, if it has one."}
              simulator:
                description: The same seed in the simulator. Null if it was not played there.
                type: [object, "null"]
                required: [result, verdict, again]
                properties:
                  result: {$ref: "#/components/schemas/Result"}
                  verdict: {type: string, description: The verdict there.}
                  again: {type: [string, "null"], description: "The command that plays it, if it fails there too."}
        notes:
          type: array
          items: {type: string}
          description: The notes of the merge, such as on absent directories.
        report: {type: [string, "null"], description: The path of `report.html`. Null if it was not written.}
        junit: {type: [string, "null"], description: The path of `junit.xml`. Null if it was not written.}
        lost: {type: [string, "null"], description: The path of `lost.ndjson`. Null if it was not written.}

    Distribution:
      description: One measurement over the runs of a campaign. A percentile is the value of a run, by nearest rank. An
        outage whose end was not seen is `never`, and counts as the longest.
      type: object
      required: [min, median, p90, p99, max, max_seed, known, never, unknown, why_unknown]
      properties:
        min: {$ref: "#/components/schemas/Measurement", description: The lowest value.}
        median: {$ref: "#/components/schemas/Measurement", description: The median.}
        p90: {$ref: "#/components/schemas/Measurement", description: The 90th percentile.}
        p99: {$ref: "#/components/schemas/Measurement", description: The 99th percentile.}
        max: {$ref: "#/components/schemas/Measurement", description: The highest value.}
        max_seed: {type: [integer, "null"], description: The seed of that run. Null if no value is known.}
        known: {type: integer, description: The number of runs that have a value.}
        never: {type: integer, description: Those of them whose value is `never`.}
        unknown: {type: integer, description: The number of runs without a value.}
        why_unknown:
          description: The commonest reason for that. Null if all values are known.
          type: [object, "null"]
          required: [reason, text, runs]
          properties:
            reason:
              type: string
              enum: [unmeasured, harness, journal_gap, no_write, no_request, unjudged, not_asked, bounds]
              description: The reason as a word.
            text: {type: string, description: The reason in a sentence.}
            runs: {type: integer, description: The number of runs with this reason.}

    # ---- The search for failures ----

    SearchShard:
      description: The part of the stories that a search takes.
      type: object
      required: [index, count]
      properties:
        index: {type: integer, description: From 0.}
        count: {type: integer, description: The number of parts.}

    SearchProgress:
      description: How far a search has come.
      type: object
      required: [runs, findings, untried, targets, met, left_ms]
      properties:
        runs: {type: integer, description: The runs so far.}
        findings: {type: integer, description: The findings so far.}
        untried: {type: integer, description: The stories that are planned and have not been tried.}
        targets: {type: integer, description: "The combinations of fault and shape to try, known after the second run."}
        met: {type: integer, description: Those that were tried so far.}
        left_ms: {type: integer, description: "About how long the planned runs will take, whatever the budget of time."}

    SearchPauses:
      description: Whether faults are kept away.
      type: object
      required: [pauses]
      properties:
        pauses: {type: integer, description: The pauses that have not ended.}

    Search:
      description: The report of a search. It is also `explore.json`, and the output of `tidemark explore --json`.
      type: object
      required: [format, faults, depth, shard, replay, runs, points, stories, untried, missed, complete, problem,
                 problem_said, notes, retrying_ms, erased, unretried,
                 harmless, held_failures, unlisted, findings, unsteady, hazards]
      properties:
        format: {type: integer, description: It is 1.}
        faults: {type: array, items: {type: string}, description: The kinds that were searched.}
        depth: {type: integer, description: The most faults in one run.}
        shard: {$ref: "#/components/schemas/SearchShard"}
        replay: {type: [string, "null"], description: "The story, if it was the only run."}
        runs: {type: integer, description: "All runs, with replays and those without a fault."}
        strict: {type: boolean, description: A hazard fails the search.}
        points: {type: integer, description: The calls that both first runs have made.}
        unmatched: {type: integer, description: The other calls of the longer of those runs.}
        coverage: {$ref: "#/components/schemas/SearchCoverage"}
        ended_by: {enum: [time, runs, null], description: The budget that has left out a run.}
        lag_ms: {type: integer, description: "How late a late write was, if the search has such a fault."}
        unfitted: {type: array, items: {type: string}, description: The kinds that fit no call.}
        wide: {type: integer, description: The planned wide stories that have run.}
        stories: {type: integer, description: "The stories that were planned, less those that hold a failing one."}
        untried: {type: integer, description: Those of them that did not run or whose call never came.}
        missed: {type: integer, description: Those of `untried` whose call never came.}
        unretried:
          type: integer
          description: Those of `untried` in which a lasting client left out a retry. The search then cannot pass.
        erased: {type: integer, description: Those of `untried` in which a reset followed the crash at once.}
        complete: {type: boolean, description: The search has come to its end or to that of its budget.}
        problem: {type: [string, "null"], description: Why the search can give no verdict.}
        problem_said: {type: string, description: "The test's message in that run, or nothing."}
        problem_output: {type: string, description: "Of the command: the file with that run's output."}
        program: {type: array, items: {type: string}, description: "Of the command: the program's words."}
        options: {type: array, items: {type: string}, description: "Of the command: the options that affect a run."}
        page: {type: string, description: "Of the command: the path of `report.html`."}
        notes: {type: array, items: {type: string}, description: What else limits the verdict.}
        retrying_ms: {type: integer, description: The time in which SDKs retried a dead Region.}
        harmless: {type: integer, description: The stories whose fault could change nothing when its call came.}
        held_failures:
          type: integer
          description: The runs that failed while writes were held back, before their Region was lost.
        unlisted: {type: integer, description: The runs that no list had room for.}
        findings:
          type: array
          items: {$ref: "#/components/schemas/SearchFinding"}
          description: The failures that came again in both replays.
        unsteady:
          type: array
          items: {$ref: "#/components/schemas/SearchFinding"}
          description: The other failures.
        hazards:
          type: array
          items: {$ref: "#/components/schemas/SearchFinding"}
          description: Runs that passed although a fault left a mark, such as a repeated write or an unread page.
        failing:
          type: array
          items: {$ref: "#/components/schemas/SearchTest"}
          description: The tests that fail without a fault and are not accepted. The search then cannot pass.
        accepted:
          type: array
          description: What `accept` has matched.
          items:
            type: object
            required: [id, tests]
            properties:
              id: {type: string, description: "That of a finding, or `-` for tests that fail without a fault."}
              tests: {type: array, items: {$ref: "#/components/schemas/SearchTest"}, description: The accepted tests.}
        hung:
          type: array
          description: "Of the command: the first 20 stories of each job whose run was killed because it did not end."
          items:
            type: object
            required: [story, running]
            properties:
              story: {type: string, description: It is empty for a run without a fault.}
              running: {type: array, items: {type: string}, description: "The tests that had not ended, if known."}
              output: {type: string, description: The file with the run's output.}
        accept_unmatched: {type: array, items: {type: string}, description: The lines of `accept` that matched nothing.}

    SearchCoverage:
      description: What a search must try. It passes only if `met` and `excused` add up to `targets`. A replay has none.
      type: object
      required: [targets, met, excused, left_runs, left_ms, run_ms, calls, fitting_kinds, tried_kinds, wide_kinds,
                 unfinished_kinds, shapes]
      properties:
        targets: {type: integer, description: The pairs of a kind that has wide stories and a shape that it fits.}
        met: {type: integer, description: Those whose call a story of that kind has reached.}
        excused: {type: integer, description: "The others at varying shapes, if those have at most a tenth of the calls."}
        left_runs: {type: integer, description: About how many more runs would try the combinations at steady shapes.}
        left_ms: {type: integer, description: About how long those runs would take.}
        run_ms: {type: integer, description: The mean time of a run of the whole program.}
        calls: {type: array, items: {type: integer}, description: "The calls of each first run, summed over all shards."}
        fitting_kinds: {type: array, items: {type: string}, description: The kinds that fit a call.}
        tried_kinds: {type: array, items: {type: string}, description: The kinds whose story has reached a call.}
        wide_kinds: {type: array, items: {type: string}, description: The kinds whose first wide story has run.}
        unfinished_kinds:
          type: array
          items: {type: string}
          description: The kinds whose wide story has failed, and was not yet repeated without the failed shapes. The
            search then cannot pass.
        shapes:
          type: array
          description: The shapes at which a fault must be tried.
          items:
            type: object
            required: [shape, operation, table, calls, varies, fits, met]
            properties:
              shape: {type: string, description: As in the id of a finding.}
              operation: {type: string, description: The operation of its calls.}
              table: {type: string, description: The table of its first call.}
              calls: {type: array, items: {type: integer}, description: Its part of `calls`.}
              varies: {type: boolean, description: A run without a fault lacks it.}
              fits: {type: array, items: {type: string}, description: The kinds that must be tried at it.}
              met: {type: array, items: {type: string}, description: Those that were tried.}

    SearchTest:
      description: A test that has failed.
      type: object
      required: [name, said]
      properties:
        name: {type: string, description: Its name for `accept`.}
        said: {type: string, description: Its own message.}
        call_count: {type: integer, description: "The count of calls for its accepted line, if two runs agree."}

    SearchFinding:
      description: One run of a search, which stands for all with the same kinds of faults at calls of the same shapes.
      type: object
      required: [kind, story, group, text, end, said, remedy, alike, calls, plain]
      properties:
        id: {type: string, description: "The kinds and shapes. It survives new tests, new keys and another order."}
        kind: {type: string, description: The kind of the story's last fault.}
        story: {type: string, description: The value for `--replay`.}
        group: {type: string, description: It is equal for the same kinds and shapes in every search.}
        text: {type: string, description: What has happened.}
        end: {type: string, enum: [passed, failed, check_failed, timed_out], description: How the run has ended.}
        said: {type: string, description: The test's own message.}
        tests:
          type: array
          items: {$ref: "#/components/schemas/SearchTest"}
          description: The tests that have failed and are not accepted, if they are known.
        call_count: {type: integer, description: "As that of a test, for a program that names no tests."}
        also_said: {type: array, items: {type: string}, description: Up to five other messages of calls that fail alike.}
        output: {type: string, description: "Of the command: the file with the run's output."}
        remedy: {type: string, description: What usually helps.}
        cut_short: {type: boolean, description: "In `unsteady`: the search ended before it could confirm the failure."}
        alike: {type: integer, description: Further calls with the same result. These were not replayed.}
        again: {type: array, items: {type: string}, description: The words of the command that replays it.}
        calls:
          type: array
          items: {$ref: "#/components/schemas/SearchCall"}
          description: The calls around the faults.
        plain:
          type: array
          items: {$ref: "#/components/schemas/SearchCall"}
          description: The calls at the same places in a run without a fault.

    SearchCall:
      description: One call of the program.
      type: object
      required: [place, region, operation, table, number, index, key, stale, fault, detail, try_count, tries]
      properties:
        place: {type: integer, description: "Among all calls of the run, from 1."}
        region: {type: string, description: The Region that was called.}
        operation: {type: string, description: As the client named it.}
        table: {type: string, description: "Of several, the first in alphabetical order."}
        number: {type: integer, description: "Among the calls with the same Region, operation and table."}
        index: {type: string, description: The index's name. It may be empty.}
        key: {type: string, description: "Its key, or the number of its items, for people. It may be cut or empty."}
        stale: {type: boolean, description: The read has missed a write of the program.}
        fault: {type: [string, "null"], description: The kind that was injected into it.}
        detail: {type: string, description: "More about that fault, or nothing."}
        missed: {type: integer, description: "The `place` of a write in another Region that it has missed, if any."}
        try_count: {type: integer, description: How often the client has sent it.}
        tries:
          description: The first four.
          type: array
          items:
            type: object
            required: [error, served, told, wrote]
            properties:
              error: {type: [string, "null"], description: The error in the Region's answer.}
              served: {type: boolean, description: A Region has answered the front door.}
              told: {type: boolean, description: The front door has passed that answer on.}
              wrote: {type: boolean, description: It has changed an item.}
