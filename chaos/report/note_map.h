/* SPDX-License-Identifier: Apache-2.0 */
/* All that a report can say about a run, one row each. note.h includes this file, and so does
 * note.c. docs/reference/notes.md is made from it.
 *
 *     NOTE(code, kind, use, label, text[, advice])
 *
 * Programs read the code, in lower case, and the names of the arguments. The words may change.
 * `use` says what a drill's summary does with the note (enum note_use). It has no default, so that
 * nobody can add a fact to a run's page and forget the summary.
 *
 *     {name}       the next argument, or an earlier one of that name
 *     {name,}      a list, with commas and without "and"
 *     {-name}      an argument that is not shown
 *     [one|many]   by the last number or list
 *     <words>      left out if an argument in them is empty: 0, false, NULL, "" or []
 *     `words`      taken as they stand
 *
 * A note does not apply if its first argument is empty, unless that argument is optional or the
 * note is a headline or a threshold. A comma or a full stop before a full stop is dropped. */

/* clang-format off */

/* ---- The headline ---- */

NOTE(FAILOVER, HEADLINE, HIDE, "Failover", "{duration}")
NOTE(FAILOVER_NONE, HEADLINE, HIDE, "Failover", "no errors")
NOTE(FAILOVER_UNMEASURED, HEADLINE, HIDE, "Failover", "not measured< (takeover {takeover})>")
NOTE(LOST, HEADLINE, HIDE, "Lost", "{total} write[|s]< (RPO {-timed}{total_rpo})>{-count}{-rpo}")
NOTE(LOST_UNKNOWN, HEADLINE, HIDE, "Lost", "unknown")
NOTE(LOST_OR_STRANDED, HEADLINE, HIDE, "Lost or stranded (RPO)",
     "{count} write[|s] (oldest {age})")
NOTE(OVERWRITTEN, HEADLINE, HIDE, "Overwritten", "{total}{-count}")

/* ---- What its figures leave out ---- */

NOTE(DID_NOT_FAIL_OVER, REMARK, SEEN, "",
     "Did not fail over in time: some requests succeeded only after {region} was back.")
NOTE(STRANDED, REMARK, HIDE, "", "{count} write[ is|s are] stranded, and count[s|] as lost until "
     "[its|their] Region comes back.", "End the fault, and run the report again.")
NOTE(WERE_STRANDED, REMARK, HIDE, "", "{count} write[ was|s were] stranded in a Region while it "
     "was down. If that Region had not come back, the RPO would have been {rpo}.")
NOTE(OVERWRITTEN_WHEN, REMARK, HIDE, "", "{-count}Writes were overwritten< before the outage "
     "({before}),>< during the outage ({during}),>< after the outage had ended ({after}),>< at an "
     "unknown time ({unknown})>.",
     "<Wait for replication to catch up before you fail back.{-failback}>")
NOTE(UNREADABLE, REMARK, REMARK, "", "{count} write[|s] count[s|] as lost, because the only "
     "replica that has [it|them] cannot be read.")
NOTE(PENDING, REMARK, HIDE, "",
     "The count includes {count} write[|s] that will be overwritten once replication catches up.")
NOTE(LOST_UNLISTED, REMARK, REMARK, "", "{count} lost write[ is|s are] counted but not listed, "
     "because Tidemark's request log no longer has [it|them].")
NOTE(TABLE_LOST, REMARK, REMARK, "",
     "Table {table} was only in {regions}, and is lost with its items.")
NOTE(TABLE_PART_LOST, REMARK, REMARK, "", "Table {table} in {regions} is lost. The copy in "
     "{others} survives, but had already left that global table.")
NOTE(TABLE_STRANDED, REMARK, REMARK, "", "Table {table} is unavailable, because it is only in "
     "{holders}.< The copy in {others} had already left that global table.>")
NOTE(MORE_TABLES, REMARK, REMARK, "",
     "{count} other table[ is|s are] also unavailable in every Region.")
NOTE(FORCED_OUT, REMARK, REMARK, "", "Table {table} in {regions}< comes from a replica "
     "that{-regrown}> was removed from its global table after 20 hours without replication<, and "
     "lacks at least {count} write[|s] from {others}>.")
NOTE(RESURRECTED, REMARK, HIDE, "", "{count} deleted item[|s] reappeared: [the|each] delete ran in "
     "a Region to which the item had not replicated yet.")
NOTE(TORN, REMARK, HIDE, "", "{count} transaction[ was|s were] torn: some of [its|their] writes "
     "were kept, and others were lost or overwritten.")
NOTE(GRANTED_TWICE, REMARK, HIDE, "",
     "{-count}<Two Regions each accepted a conditional update of the same item, so one update was "
     "lost despite its condition. That happened to {count} item[|s].{-certain}><Two Regions may "
     "each have accepted a conditional update of the same item. If so, one update was lost despite "
     "its condition. That may have happened to {possible} item[|s].>")
NOTE(OPERATIONS_DROPPED, REMARK, HIDE, "",
     "{count} operation[|s] returned a success to the user, but stored nothing.",
     "Return an error when a write fails, or retry the write until it succeeds.")
NOTE(OPERATIONS_LOST, REMARK, HIDE, "",
     "{count} operation[|s] succeeded, but [its|their] writes were later lost.")
NOTE(OPERATIONS_OVERWRITTEN, REMARK, HIDE, "",
     "{count} operation[|s] succeeded, but [its|their] writes were later overwritten.")
NOTE(OPERATIONS_STRANDED, REMARK, HIDE, "", "{count} operation[|s] succeeded, but [its|their] "
     "writes were missing in the other Regions until the outage was over.")
NOTE(ONLY_UNTIL, REMARK, HIDE, "", "Only the requests until {ago} ago were judged<, over "
     "{duration}>. Their writes count even if they were lost or overwritten later.")
NOTE(ONLY_RECENT, REMARK, HIDE, "", "Only the writes of the last {duration} were judged.")
NOTE(ONLY_SINCE_START, REMARK, HIDE, "",
     "The journal has only the writes since this `tidemark up`.")
NOTE(ONLY_REGIONS, REMARK, HIDE, "", "Only the writes that were made in {regions} were judged.")
NOTE(ONLY_TABLES, REMARK, REMARK, "",
     "The result covers only {tables}<, which leaves out {count} write[|s] to other tables>.")
#define USE_ENDPOINT "Send them to the endpoint in AWS_ENDPOINT_URL_DYNAMODB, and not to a " \
    "Region's own port."
NOTE(DIRECT_WRITES, REMARK, REMARK, "", "At least {count} write[|s] bypassed Tidemark's endpoint, "
     "and [was|were] not recorded.< Up to {lost} of them [was|were] lost when a Region was wiped.>",
     USE_ENDPOINT)

/* ---- The timeline; the label is the time ---- */

NOTE(NO_FAULT, EVENT, HIDE, "", "no fault was injected")
NOTE(FAULT, EVENT, HIDE, "",
     "{-verb}{-regions}{what}< by {delay}>< ({scope})><, still on{-lasts}><: {effect}>")
NOTE(FAULT_ENDED, EVENT, HIDE, "", "{verb} ended< on {target}>")
NOTE(MORE_FAULTS, EVENT, HIDE, "", "and {count} more fault[|s]<, of which {wipes} wiped a disk>")
NOTE(IDLE_FAULTS, EVENT, HIDE, "", "{count} fault[|s] had no effect")
NOTE(KEY_UNUSABLE, EVENT, HIDE, "", "a KMS key was unusable")
NOTE(DAX_STOPPED, EVENT, HIDE, "", "DAX did not serve all the time")
NOTE(PROXY_CHANGED, EVENT, HIDE, "", "a proxy of yours got a toxic, or was disabled")
NOTE(CLOCK_STEPPED, EVENT, REMARK, "", "the machine< slept, or its clock jumped ahead, for {ahead}>"
     "<'s clock was set back by {back}>")
NOTE(BACK, EVENT, HIDE, "", "{regions} [was|were] back")
NOTE(STILL_DOWN, EVENT, HIDE, "", "{regions} [was|were] still down")
NOTE(DATA_LOST, EVENT, HIDE, "", "{region}: {effect}{-why}")
NOTE(TAKEOVER, EVENT, HIDE, "", "{region} took over from {home}")
NOTE(HOME_MOVED, EVENT, HIDE, "", "a home move ended. Table {event}{-event_kind}")
NOTE(STEP_BEGAN, EVENT, HIDE, "", "step {phase} began")
NOTE(STEP_ENDED, EVENT, HIDE, "", "step {phase} ended")
NOTE(STEP_FAILED, EVENT, HIDE, "", "step {phase} failed")
NOTE(STEP_STOPPED, EVENT, HIDE, "", "step {phase} was stopped with the run")
NOTE(CLUSTER_EVENT, EVENT, HIDE, "", "{event}{-event_kind}")
NOTE(MORE_EVENTS, EVENT, HIDE, "", "and {count} earlier event[|s] of the kind {event_kind}")

/* ---- Waits and errors ---- */

NOTE(STOOD_STILL, WARNING, REMARK, "Failover",
     "Tidemark itself froze for at least {duration}, so the failover time may be too high.",
     "Run the test again, on a machine that is neither suspended nor overloaded.")
NOTE(REGION_UNUSED, FIGURE, HIDE, "Failover", "The program sent no request to {regions}.")
NOTE(REFUSAL_UNTESTED, CAVEAT, UNTESTED, "Untested",
     "{region} refused new connections, but the writes to one table neither failed nor went to "
     "another Region. The program may have kept using an open connection.",
     "Make the outage longer. In a scenario, you can also add `how=cut` to the fault, which closes "
     "open connections too.")
NOTE(STOP_UNTRIED, CAVEAT, UNTESTED, "Untested",
     "The program sent no request during the fault {verb}< in {regions}>, so that fault was not "
     "tested.", "Keep the program sending requests during the fault, or let the fault last longer.")
NOTE(FAILBACK_UNSEEN, CAVEAT, UNTESTED, "Untested",
     "After {home} was back, no write to table {table} went there again, so the failback was not "
     "tested.", "Keep writing after the Region is back, "
     "for longer than the grace period (`settle`) of your home Region rules. To fail the run "
     "without a failback, add `--routed`.")
NOTE(NO_FAILOVER_UNUSED, CAVEAT, UNTESTED, "Untested",
     "--no-failover says that table {table} need not fail over, but the program never wrote to it.",
     "Check the table's name.")
NOTE(NO_LEADER, FIGURE, SEEN, "No leader",
     "Part of the strongly consistent table {table} could accept no writes for {duration}<, and "
     "still cannot{-open}>, because it had no leader. Either its Regions were cut off from each "
     "other, or Tidemark was electing a leader. AWS's timing may differ.")
NOTE(MORE_NO_LEADER, FIGURE, HIDE, "No leader",
     "{count} shorter period[|s] without a leader [is|are] not shown.")
NOTE(ERRORS, FIGURE, HIDE, "Errors", "{-count}Of {requests} request[|s],< {failed_writes} "
     "write[|s] failed,>< {failed_reads} read[|s] failed,>< {hung_writes} write[|s] "
     "hung,>< {hung_reads} read[|s] hung,>< {throttled} [was|were] throttled,>< {waiting} [is|are] "
     "still waiting,>< over {duration}>.")
NOTE(FAILED_CONNECTS, FIGURE, HIDE, "Errors", "{count} connect[|s] got no response.")
NOTE(FAILED_LOOKUPS, FIGURE, HIDE, "Errors", "{count} DNS lookup[|s] failed.")
NOTE(FAILED_CALLS, FIGURE, HIDE, "Errors", "{count} call[|s] such as DescribeTable failed.")
NOTE(UNJUDGED_ERRORS, FIGURE, HIDE, "Errors", "{count} request[|s] to unjudged tables failed.")
NOTE(UNPROCESSED, WARNING, REMARK, "Errors",
     "Batch requests returned {count} item[|s] as unprocessed.")
NOTE(FEW_SERVED, WARNING, REMARK, "Errors", "Of the {requests} request[|s]< sent while no fault "
     "was active{-calm}>, only {count} succeeded.")
NOTE(READS_SAMPLED, FIGURE, HIDE, "Reads", "Latency and staleness come from a sample, which leaves "
     "out {count} fast, successful read[|s]. Missing writes and the failover time do not depend on "
     "it.")
NOTE(LOW_LOAD, WARNING, HIDE, "Load",
     "The workload asked for {asked} operations a second, but started only {begun}.")
NOTE(MISTAKES, FIGURE, CLUE, "Refused",
     "DynamoDB rejected {count} request[|s]<, {denied} of them because of an IAM policy><, perhaps "
     "because a table is lost{-table_lost}>.< The first error: {first}.>")
NOTE(UNKNOWN_REGIONS, CAVEAT, CLUE, "Refused",
     "{count} request[ was|s were] for a Region that this cluster does not serve<: {names,}>.",
     "Check the Regions of your clients.")
NOTE(UNKNOWN_SERVICES, WARNING, CLUE, "Refused",
     "{count} call[ was|s were] to an AWS service that Tidemark does not provide<: {names,}>.",
     "Run it in the sandbox, and give that service's client no endpoint.")
NOTE(HANDSHAKE_FAILED, WARNING, CLUE, "Refused",
     "A client's TLS handshake with Tidemark failed: {reason}.",
     "Let the client trust the certificate in $AWS_CA_BUNDLE.")
NOTE(REFUSED_STATEMENTS, FIGURE, HIDE, "Refused",
     "At least {count} statement[|s] of batches<, first on table {table}>.")
NOTE(IGNORED_HEADER, FIGURE, HIDE, "Ignored", "{count} request[|s] had a bad header {header}.",
     "Send {expected}.")
NOTE(REPEATED, WARNING, HIDE, "Repeated",
     "{count} write[|s] took effect twice because of a retry<, such as on {item}>.")
NOTE(STALE_READS, WARNING, HIDE, "Stale",
     "{count} read[|s] missed an earlier write: {operations}<, such as of table {table}>.",
     "Use ConsistentRead. A global secondary index does not support it, so read the table.")
NOTE(DAX_HITS, FIGURE, HIDE, "DAX",
     "It answered {count} read[|s]<, of which {doubtful} may be stale>.")
NOTE(DAX_STALE, WARNING, HIDE, "DAX", "{count} of its responses missed a write that was replicated "
     "or went around it.< The oldest missed write was {age} old.>")
NOTE(ASSUMED, FIGURE, ASSUMED, "Assumed", "Without faults, a round trip between Regions takes "
     "{round_trips}<, and replication adds {lag} on average{-lags}>.< The median lag was "
     "{median_lag}.>")
NOTE(REPLICAS_ASSUMED, FIGURE, ASSUMED, "Assumed", "Your files have tables with only one Region. "
     "For this run, each got a replica in {regions} (--replicate).")
NOTE(LAG_OVERFLOW, WARNING, REMARK, "Assumed",
     "So many writes of {regions} were waiting that they replicated early, ignoring the lag that "
     "you set.", "Lower the lag, or raise `log-bytes-max` with `--limits`.")
NOTE(UNKNOWN_NAMES, WARNING, CLUE, "Sandbox",
     "The DNS lookup of {names} failed, because the sandbox has no such name[|s].",
     "To reach such a host, add `allow_port: NAME:PORT` to your file, or --allow-port. If it is "
     "your own service in one Region, name it and its Region in `places` under `service`. "
     SANDBOX_OPT_OUT ".")
NOTE(REFUSED_PORTS, WARNING, CLUE, "Sandbox",
     "{-ports}A connect to localhost was refused, because the server[|s] on port[|s] {ports} "
     "[is|are] outside the sandbox.",
     "Put this line at the top level of your file: {line}. Or use --allow-port. "
     SANDBOX_OPT_OUT ".")
NOTE(SANDBOX_UNUSED, WARNING, CLUE, "Set-up", "DynamoDB got no call from your code.",
     "Fix the error in its log. If that is a missing endpoint URL, let the SDK use AWS's usual "
     "host names, which lead to the cluster here.")
NOTE(NO_LOOKUP_FAILED, CAVEAT, UNTESTED, "Untested",
     "No DNS lookup failed during the DNS outage of {regions}. The program may have cached the "
     "address, as a JVM does for 30 s, or may have its own endpoint setting.",
     "Let the fault last longer, or lower the JVM's `networkaddress.cache.ttl`.")
NOTE(DNS_WITHOUT_SANDBOX, CAVEAT, UNTESTED, "Untested",
     "Without the sandbox, the DNS outage of {regions} could only refuse connections, so no DNS "
     "error was tested.", "Turn the sandbox on, so that lookups fail too.")
NOTE(OUTSIDE_SANDBOX, WARNING, REMARK, "Sandbox", "Your service in {regions} runs outside the "
     "sandbox, so Tidemark cannot delay, block or count its calls to other Regions.",
     "Give `--service` the command that starts your service, and not a URL.")
NOTE(CROSS_REGION_CALLS, FIGURE, HIDE, "Sandbox", "{count} call[|s] in all went from the service "
     "in {from} to DynamoDB in {to}.< The link failed or held {cut} of them.>")
NOTE(ONE_REGION_CALLED, CAVEAT, UNTESTED, "Sandbox",
     "Your service ran in {instances}, but called DynamoDB only in {region}.",
     "Unless that is intended, make the service use the Region in AWS_REGION.")
NOTE(NEEDS, FIGURE, HIDE, "Needs", "<{caller} calls><Your commands call{-commands}> {region}: "
     "{calls,}<, and {more} more>.")
NOTE(NEED, PHRASE, HIDE, "", "{call} (<at start{-only_at_start}><at start, and {-at_start}>"
     "<{count} call[|s]><; {failed} failed>)")
NOTE(RESOURCE_MISSING, WARNING, CLUE, "Emulator", "The call {call} found no such resource in "
     "{region}.", "If your code needs it, define it for {region} in a template under `tables`<, or "
     "make it in `setup`{-by_setup}>.")
NOTE(EMULATOR_MISSING, CAVEAT, CLUE, "Emulator", "Tidemark refused {calls}, because its emulator "
     "of AWS's other services is missing.", "Install it with this line: {line}")
NOTE(EMULATOR_LEFT_OUT, WARNING, CLUE, "Emulator", "{event}")
NOTE(SCALED_OUT, EVENT, HIDE, "", "a new instance of the service has served in {region}")
NOTE(SCALE_OUT_UNTESTED, CAVEAT, UNTESTED, "Untested", "Whether your service can start in {region} "
     "during the outage is unknown. A second instance there {failure}, although none of its calls "
     "to the failed Region had failed.", "Read service-{region}-further.log, and let two instances "
     "run side by side, as without a shared lock file.")
NOTE(AWS_SERVICE, FIGURE, HIDE, "AWS", "{event}")
NOTE(AWS_TROUBLE, WARNING, REMARK, "AWS", "{event}")
NOTE(COMMAND_MET_FAULT, WARNING, REMARK, "Faults", "{event}")

/* ---- The users' operations ---- */

NOTE(OPERATIONS_FAILED, FIGURE, HIDE, "Failover",
     "Operations failed from {first} to {last}< into the run{-of_run}>.< They worked again "
     "{recovery} after the outage began.>")
NOTE(OPERATION_WAITED, FIGURE, SEEN, "Failover",
     "The slowest operation, {name}, took {duration}, and ended at {last}< into the run{-of_run}>.")
NOTE(LAST_TO_RECOVER, FIGURE, SEEN, "Failover",
     "The last operation to recover was {name}, after {duration}.")
NOTE(OPERATION_NAME, FIGURE, HIDE, "Operations", "{name}: {count} in all,< {failed} failed"
     "< (first: {error})>,>< {rejected} rejected,>< {unfinished} unfinished,> longest wait "
     "{longest_wait}<, recovered after {recovery}><, no recovery seen{-unrecovered}>.")
NOTE(NAMES_APART, FIGURE, REMARK, "Operations", "No operation named {names} ran during or just "
     "before an outage. Tidemark takes [that name|those names] for set-up or clean-up, and has not "
     "tested [it|them].")
NOTE(FAILED_BEFORE, WARNING, HIDE, "Operations",
     "{count} operation[|s] failed before the first fault, which the failover time leaves out.")
NOTE(EARLY_FAILURES, WARNING, SETUP, "Set-up",
     "Even before the outage, {count} of {total} operation[|s] named {name} failed< ({errors,})>.")
NOTE(NEVER_HEALTHY, WARNING, SETUP, "Set-up",
     "In {regions}, every health check< of {path}> failed, even before the outage.",
     "The service's log may say why: the path may be wrong, or its handler may fail or be too "
     "slow.")
#define THROTTLED "table {table} in {region} ran out of capacity at {rate} {kind} a second"
NOTE(EARLY_THROTTLING, WARNING, SETUP, "Set-up",
     "Before the outage, " THROTTLED ", retries included.")
NOTE(TABLE_NOT_FOUND, WARNING, SETUP, "Set-up",
     "Your code used the table \"{table}\", but there is no such table."
     "< Existing tables: {tables}.>",
     "Correct the name in your code, or in your template.")
NOTE(TABLE_NOT_IN_REGION, WARNING, SETUP, "Set-up",
     "A request used the table {table} in a Region where it has no replica.",
     "Make it a global table with a replica in each Region.")
NOTE(TABLE_UNUSED, WARNING, SETUP, "Set-up", "No request used the table {table}, which you gave to "
     "--only-table or --judge.< Existing tables: {tables}.>", "Check the table's name.")
NOTE(TABLES_NOTE, WARNING, SETUP, "Set-up", "{note}")
NOTE(FEW_OPERATIONS, CAVEAT, UNTESTED, "Operations",
     "Only {count} operation[|s] ran during an outage, which is too few to be sure of a recovery.",
     "Raise the load to at least 100 operations in each outage.")
NOTE(FOREIGN_FAILURES, CAVEAT, REMARK, "Users", "{count} call[|s] to DynamoDB in {regions} failed "
     "while your service there was down. So the caller was your service in another Region, which "
     "depends on the failed Region.", "Make each instance call only its own Region. Ignore this if "
     "those calls only probe the other Region's health.")
NOTE(LOSSES_UNTESTED, CAVEAT, UNTESTED, "Untested",
     "{-reads}The program made no writes, so the run could not test for data loss.")

/* ---- The users of a service ---- */

NOTE(USER_PERIOD, FIGURE, HIDE, "Failover", "The users had errors in {regions}.")
NOTE(FOUND_UNHEALTHY, FIGURE, SEEN, "Failover",
     "The health checks marked {region} as unhealthy after {duration}.")
NOTE(SWITCHED_OFF, FIGURE, SEEN, "Failover",
     "The ARC routing control of {region} was turned off {duration} after the errors began.")
NOTE(USERS_MOVED, FIGURE, SEEN, "Failover",
     "Users then moved to another Region, and their last failed request ended {duration} later.")
NOTE(ERRORS_WENT_ON, FIGURE, SEEN, "Failover",
     "Although the routing had changed, users got errors for another {duration}.")
NOTE(NO_REGION_LEFT, FIGURE, SEEN, "Failover", "For a time, users had no Region to go to: each was "
     "unhealthy, or its routing control was off.")
NOTE(STRAGGLERS, FIGURE, SEEN, "Failover", "Some users kept going to {region} after the routing "
     "had changed, as with a cached DNS response.")
NOTE(MANUAL_POLICY, FIGURE, SEEN, "Failover",
     "The routing policy is `manual`, so a failed health check moves no user.")
NOTE(TOO_BRIEF, FIGURE, HIDE, "Failover", "The health checks need up to {duration} to notice an "
     "outage, but the errors lasted only {lasted}, so no user moved.")
NOTE(STAYED_HEALTHY, FIGURE, SEEN, "Failover",
     "The health checks never marked {region} as unhealthy, so no user moved.")
NOTE(USER_ERRORS, WARNING, HIDE, "Users", "{-count}Of {requests} request[|s],< {failed} got a 5xx,>"
     "< {unanswered} got no response,>< {refused} exceeded the limit of open ones,>"
     "< in {periods} periods over {duration}>.")
NOTE(USERS_SERVED, FIGURE, HIDE, "Users",
     "{requests} request[ was|s were] answered, none with a 5xx.")
NOTE(CLIENT_ERRORS, WARNING, HIDE, "Users", "{count} response[|s] had a 4xx status. Tidemark "
     "counts those neither as errors nor as successes.")
NOTE(HOLLOW, FIGURE, REMARK, "Users",
     "{count} response[|s] reported success without a working call to DynamoDB, and count[s|] as "
     "failed. The first was to {name} in {region}.",
     "When a call to DynamoDB fails, return a 5xx, or call another Region. If such a response is "
     "a good one, as from a cache, give the request an `expect`.")
NOTE(USERS_UNJUDGED, FIGURE, HIDE, "Users",
     "{-count}Requests that are not counted:< {waiting} still waiting,>< {left} cut off when the "
     "load ended,>< the messages of {upgraded} upgraded connection[|s]>.")
NOTE(SLOWEST_ANSWER, FIGURE, HIDE, "Slowest", "The slowest response took {duration}.")
NOTE(BOTH_WROTE, FIGURE, HIDE, "Overlap",
     "{regions} accepted writes to the same table at the same time, for {duration}.")
NOTE(OVERLAP_COST, FIGURE, HIDE, "Overlap",
     "{count} of the overwritten writes [was|were] made in that time.")
NOTE(CHECKS_FAILED, FIGURE, HIDE, "Routing",
     "{count} health check[|s] of {region} failed: {effect}.")
NOTE(ROUTE_OFF, FIGURE, HIDE, "Routing", "{region} was switched off: {effect}.")
NOTE(FALSE_GREEN, WARNING, HIDE, "Health", "{percent} % of the DynamoDB requests in {region} "
     "failed, but its health check kept passing for {duration}.")
NOTE(SERVICE_CRASHED, WARNING, REMARK, "Service",
     "Your service in {region} crashed, most recently at {moment}.")

/* ---- Missing writes ---- */

NOTE(TABLE_ROW, FIGURE, HIDE, "Tables", "{table} ({consistency}): lost "
     "{lost}; overwritten {overwritten}<; thresholds {targets}>")
NOTE(MORE_TABLE_ROWS, FIGURE, HIDE, "Tables", "and {count} more in the page and in the JSON")
NOTE(ACCOUNTING, FIGURE, HIDE, "Writes", "{writes} write[|s]:< {kept} kept,>< {not_yet_replicated} "
     "not yet replicated,>< {lost} lost< for good{-stranded}>,>< {stranded} "
     "stranded,>< {overwritten} overwritten< already{-pending}>,>< {pending} to be "
     "overwritten,>< {not_acknowledged} not acknowledged,>< {unknown} unknown>.")
NOTE(ACCOUNTING_PARTIAL, FIGURE, HIDE, "Writes",
     "There may be more writes, which the journal lacks.")
NOTE(AT_RISK, FIGURE, HIDE, "At risk",
     "Before any Region or link stopped, up to {count} write[|s] waited up to {age} to replicate.")
#define ITEMS "{table}< ({count} writes{-repeats})>: {keys,}{-exact_keys}< and {more} more>"
NOTE(LOST_ITEMS, FIGURE, HIDE, "Lost", ITEMS)
NOTE(ITEMS_NOW, FIGURE, HIDE, "Lost", "{-count}Of these items,< {gone} [is|are] gone,>< {older} "
     "[has|have] an older value,>< {back} [is|are] back,>< {written_again} [was|were] written "
     "again,>< {deleted_later} [was|were] deleted later,>< {unread} could not be read,>< until "
     "table {table} was deleted>.")
NOTE(STRANDED_ITEMS, FIGURE, HIDE, "Stranded", ITEMS)
NOTE(HELD_BY, FIGURE, HIDE, "Stranded",
     "only in< one or more of{-some}> {holders}< or a witness{-or_witness}>")
NOTE(LOSS_CUT_OFF, CAVEAT, HIDE, "Not counted", "Older writes to table {table}, from before the "
     "time that this report covers, may be lost too.")
NOTE(IN_FORCED_OUT, FIGURE, HIDE, "Lost",
     "The replica that was removed from its global table may still have the missing items.")
NOTE(OVERWRITTEN_ITEMS, FIGURE, HIDE, "Overwritten", ITEMS ", each by a write that had not seen it")
NOTE(LATE_ITEMS, FIGURE, HIDE, "Overwritten", ITEMS
     ", each by a request that its client had given up")
NOTE(PENDING_ITEMS, FIGURE, HIDE, "Pending", ITEMS ", once the Regions have exchanged their writes")
NOTE(UNEXPLAINED_ITEMS, WARNING, HIDE, "Missing", ITEMS ", for no known reason")
NOTE(DOUBTFUL_ITEMS, FIGURE, HIDE, "In doubt", ITEMS)
#undef ITEMS
NOTE(MORE_ITEMS, FIGURE, HIDE, "", "and {count} write[|s] in {tables} more table[|s]")
NOTE(FULL_LIST, FIGURE, HIDE, "", "`tidemark rpo` lists more.")
NOTE(UNEXPLAINED, WARNING, REMARK, "Missing",
     "{count} write[ is|s are] missing for no known reason.", "Report this as a bug of Tidemark.")
NOTE(SELF_REFUSED, CAVEAT, REMARK, "Missing", "{count} write[ was|s were] applied but returned an "
     "error, and [was|were] later lost or overwritten. The retry got ConditionalCheckFailed, which "
     "your program may read as 'already stored'. Example: {item}.")
NOTE(RESURRECTED_ITEM, FIGURE, HIDE, "Came back",
     "{item}: its delete in {region} found nothing to delete.")
NOTE(TORN_ITEMS, FIGURE, HIDE, "Torn",
     "A transaction kept its write to {kept}, but not its write to {missing}.")
NOTE(GRANTED_ITEM, FIGURE, HIDE, "Twice",
     "{item}: conflicting writes passed their conditions in {regions}.")
NOTE(AFFECTED_OPERATION, FIGURE, HIDE, "Affected",
     "{name} {id} at {at}:< perhaps{-doubtful}> {harm}<, {items}>")
NOTE(MORE_AFFECTED, FIGURE, HIDE, "Affected", "and {count} more in {file}")
NOTE(WRITES_UNOWNED, FIGURE, REMARK, "Affected", "{count} lost or overwritten write[|s] cannot be "
     "matched to a user's request, because [it does|they do] not contain the request's id.")
NOTE(OPERATIONS_CHECKED, FIGURE, HIDE, "Operations",
     "Tidemark checked {count} of {total} successful operations for missing or doubled items.")
NOTE(NAMES_UNCHECKED, FIGURE, UNTESTED, "Operations", "No item has an id of {names}, so "
     "Tidemark could not look for [its|their] dropped items, and may miss doubled ones.",
     "Give each operation an id, such as `{id}` in a request, and store it in each item.")
NOTE(OPERATIONS_UNCHECKED, FIGURE, UNTESTED, "Operations",
     "Tidemark could not check that successful operations stored their data. For that, store each "
     "operation's id in an item, and run five of each kind before the outage.")
NOTE(WRITES_UNCLAIMED, FIGURE, UNTESTED, "Operations",
     "{-count}Some writes hold no operation's id, so `drops` does not count them, and "
     "`duplicates` may not.",
     "Send `{id}` in the request that makes such an item, and store it there. A journey may also "
     "save the item's key.")
NOTE(DEPARTED, CAVEAT, REMARK, "Split",
     "Table {table} in {regions}< comes from a replica that{-regrown}> is no longer part of its "
     "global table<, and lacks at least {count} write[|s] from {others}>.")
NOTE(MORE_DEPARTED, FIGURE, HIDE, "Split", "{count} more replica[|s] left too.")
NOTE(LOSS_BEFORE_WRITE, CAVEAT, UNTESTED, "Untested",
     "Nothing had been written in {regions} before [its|their] data was wiped, so the run could "
     "not test for data loss.",
     "Write before the fault. A scenario can wait with `until: {writes: 10}`, and a script with "
     "`tidemark wait writes`.")

/* ---- Home Regions, order and convergence ---- */

NOTE(HOME_COUNTS, FIGURE, HIDE, "Homes", "<At least {-partial}>{at_home} write[|s] at home, "
     "{strays} stray[|s],< {failover} in a failover,>< {settling} while settling,>< {no_rule} "
     "without a home,>< {forwarded} forwarded>.")
NOTE(HOME_TIMES, FIGURE, HIDE, "Homes", "Takeover {takeover}<, failback {-returned}{failback}>.")
NOTE(DELAYED, FIGURE, HIDE, "Stranded", "{count}< or more{-partial}> stranded write[|s] replicated "
     "only when {home} was back<, and {overwritten} [was|were] then overwritten>.")
NOTE(FIRST_STRAY, FIGURE, HIDE, "Stray", "{event}")
NOTE(RULES_ON_STRONG, WARNING, REMARK, "Homes",
     "Table {table} is strongly consistent, so Tidemark ignores your home Region rules for it.")
NOTE(ROUTING_SKIPPED, FIGURE, HIDE, "Routing",
     "Tables skipped for lack of rules or of writes: {tables,}< and {more} more>.")
NOTE(ROUTING_STRAYS, WARNING, REASON, "Routing", "Table {table} had {count} stray[|s]: [a "
     "write|writes] outside the item's home Region.< For example: {example}.>",
     "Send each write to its item's home Region. report.html lists these writes, and so does "
     "`tidemark strays` while the cluster runs.")
NOTE(ROUTING_FORWARDED, WARNING, REASON, "Routing",
     "{count} write[|s] to table {table} went to the wrong Region. Tidemark forwarded [it|them] to "
     "the home Region, but AWS would not.", "Send each write to its item's home.")
NOTE(ROUTING_LATE, WARNING, REASON, "Routing", "{count} write[|s] to table {table} reached {to} "
     "only after you had switched away from {from}.", "Wait for replication before you switch.")
NOTE(NOT_ASSERTED, CAVEAT, HIDE, "Not asserted",
     "The check {check} would< fail{-failed}>< be unknown{-unknown}>. {finding}"
     "<{-measurement}><{-subject}><{-count}>")
NOTE(USER_CHECK_PASSED, FIGURE, HIDE, "Your check", "It passed.")
NOTE(USER_CHECK_LOG, WARNING, HIDE, "Your check", "Its output is in check.log.")
NOTE(LINEARIZABLE, FIGURE, HIDE, "Checked", "The writes and strong reads are linearizable.")
NOTE(NOT_LINEARIZABLE, WARNING, HIDE, "Checked",
     "The writes and strong reads are not linearizable.")
NOTE(CONVERGED, FIGURE, HIDE, "Checked",
     "All Regions ended equal<, within {duration} after healing>.")
NOTE(DIVERGED, WARNING, HIDE, "Checked", "The Regions differ in the end.")

/* ---- Why a drill's run did not pass. causes.h finds the evidence of each ---- */

#define CAUSE(code, ...) NOTE(code, CAUSE, REASON, "Cause", __VA_ARGS__)
#define SETUP_FIRST "Fix the set-up first: the lines under \"Set-up\" show what failed."
NOTE(CALLER, PHRASE, HIDE, "", "<Your service in {region}><Your program{-program}><Your runbook"
     "{-runbook}>")
CAUSE(CAUSE_NEED, "{caller} needs {region}: its call to {call} failed, because <that Region was "
      "down{-down}><the link to it was cut{-link}><it got a 5xx or no response{-unserved}>.",
      "<Call the endpoint of the Region in AWS_REGION, and give each Region its own copy of any "
      "resource. Or fall back to that Region when the call fails.{-of_aws}>"
      "<Serve the request in the caller's own "
      "Region when that call fails.{-of_service}><Make your runbook work without {region}. For "
      "example, use the surviving Region's STS, and move users with ARC's routing controls, whose "
      "endpoints it should try in turn.{-of_runbook}>")
CAUSE(CAUSE_RESOURCE_MISSING, "{caller} called {call}, and found no such resource in {region}.",
      "Give it a replica or a copy in {region}. If it has one on AWS, define it for {region} in "
      "a template under `tables`<, or make it in `setup`{-by_setup}>.")
CAUSE(CAUSE_NAME_NEVER_WORKED, "{name} never succeeded, not even before the outage.", SETUP_FIRST)
CAUSE(CAUSE_NEVER_HEALTHY, "The health check always failed in {regions}, so the routing had no "
      "healthy Region to move users to.", SETUP_FIRST)
#undef SETUP_FIRST
CAUSE(CAUSE_HEALTH_GREEN, "{-checks}The health check< {path}> kept passing while requests in "
      "{region} failed or hung, so no user moved to another Region.",
      "<Make {path} read the table in its own Region each time, with a short timeout, no retry and "
      "no cached result.><The health check only opens a connection. Give the service a path that "
      "reads its table, and name that path in `--health`.{-no_path}>")
CAUSE(CAUSE_HEALTH_FLAPS, "{-failed}The health check< {path}> failed only some of the time in "
      "{region}: {failed} of {checks} times during the outage.< Users were sent back there "
      "{returns} time[|s].>< No user moved, because that takes {in_a_row} failure[|s] in a row."
      "< As in Route 53, {needed} of the {checkers} health checkers must each see such a streak at "
      "the same time.>>",
      "Make the health check fail whenever several of your service's calls to the table have "
      "failed or needed a retry in the last 10 s.")
CAUSE(CAUSE_MOVED_LATE, "Users left {region} too late for your objective of {threshold}. The "
      "health checks took {detection} to mark {region} as unhealthy<, and DNS caches took "
      "{caches} more>.",
      "<Do not cache the health check's result: it still passed for {passing} of the "
      "outage. >Lower the DNS TTL (now {ttl}), the health check's interval (now {interval}), or "
      "its failure threshold (now {in_a_row}).")
CAUSE(CAUSE_SWITCHED_LATE, "Users left {region} too late for your objective of {threshold}. Its "
      "routing control was switched off after {detection}, and DNS caches took {caches} more.",
      "Switch the control sooner, or lower the DNS TTL (now {ttl}).")
CAUSE(CAUSE_RUNBOOK_FAILED, "The runbook has failed, so the users stayed in {region}.",
      "Fix the runbook first.")
CAUSE(CAUSE_RUNBOOK_IN_VAIN, "Your runbook ended without an error, but the users stayed in "
      "{region}<: the record {record} follows the routing control {control}>.",
      "Your runbook must switch the routing controls of Application Recovery Controller (ARC): the "
      "failed Region's control off, and a standby Region's control on.< Also make sure that each "
      "record's health check uses the control of its own Region.{-record}>")
CAUSE(CAUSE_ALARM_QUIET, "The health check {check} stayed healthy while requests in {region} "
      "failed or hung, so no user moved to another Region.", "Make its alarm on {metric} fire for "
      "these requests. A dead Region publishes no metrics, so treat missing data as breaching, or "
      "set InsufficientDataHealthStatus to Unhealthy.")
CAUSE(CAUSE_ALARM_RELAPSE, "The health check {check} became healthy again during the outage, so "
      "users were sent back to {region}.", "Once the users have left, the alarm on {metric} sees "
      "no more errors, and clears. Add a second health check that keeps calling your service, and "
      "combine the two in a calculated check.")
CAUSE(CAUSE_ALARM_LATE, "Users left {region} too late for your objective of {threshold}. The "
      "health check {check} took {detection} to turn unhealthy<, and DNS caches took {caches} "
      "more>.", "Give its alarm fewer or shorter periods, or lower the DNS TTL (now {ttl}).")
#define FLAW(code, ...) CAUSE(CAUSE_ROUTE_##code, \
     "{-region}<{-record}><{-check}><{-why}>" __VA_ARGS__)
FLAW(ONE_REGION, "The record {record} leads to {region}, and no record of the same name leads "
     "elsewhere. So Route 53 cannot move any user.",
     "Add a record of the same name for another Region. If each Region deploys the template, give "
     "each one's values with --parameters REGION:NAME=VALUE.")
FLAW(UNCHECKED, "The record {record} has no health check, so Route 53 keeps its users in {region}.",
     "Give that record a health check that calls your service in the record's own Region.")
FLAW(ALIAS, "The alias {record} does not evaluate its target's health, so Route 53 keeps its users "
     "in {region}.", "Set its EvaluateTargetHealth to true.")
FLAW(DISABLED, "The health check {check} is disabled, so Route 53 keeps the users of {record} in "
     "{region}.", "Enable that check.")
FLAW(INVERTED, "The health check {check} of {record} is inverted, so Route 53 sends users to "
     "{region} while that Region fails.", "Remove Inverted from that check.")
FLAW(WRONG_TARGET, "The health check {check} watches another Region than its record {record} leads "
     "to, so the users stay in {region}.", "Point each record's health check at that record's own "
     "Region.")
FLAW(SAME_CHECK, "The record {record} shares the health check {check} with the record for "
     "{region}. So both records turn unhealthy together, and Route 53 moves no user.",
     "Give each Region's record a health check of its own.")
FLAW(SHARED_NAME,
     "The health check {check} of {record} calls the same domain name as your users. So it may "
     "reach a healthy Region, and pass while {region} is down.",
     "Point the check at a domain name that always leads to its own Region.")
FLAW(NEVER_PASSES, "The health check {check} of {record} never passes on AWS<: {why}>.",
     "Let it request a path of your service that the internet can reach.")
FLAW(SAME_REGION, "The record {record} leads to {region}, like each other record of its name, so "
     "Route 53 cannot move any user.", "Let it lead to another Region's own endpoint.")
FLAW(CALCULATED, "The calculated check {check} of {record} stays healthy when {region} fails, "
     "because enough of its children do.", "Raise its HealthThreshold.")
FLAW(GATEWAY, "The health of {record} is only that of API Gateway or a load balancer, which stays "
     "green while your service in {region} fails<: {why}>.",
     "Give it a health check that reaches your service, at a path that reads your table.")
FLAW(CONTROL,
     "The routing controls were not switched so that users could leave {region}<: {record} "
     "follows {check}>.", "Name the command that switches them, with --runbook-failover "
     "or the key `runbook`. It must switch the failed Region off, and a standby on.")
#undef FLAW
CAUSE(CAUSE_OUTAGE_SHORT, "The health checks and the DNS TTL need up to {needed} to move all "
      "users, but the outage lasted only {duration}.",
      "Make the outage longer. If you leave out --for, the drill chooses a length that is enough.")
CAUSE(CAUSE_FAILED_ELSEWHERE, "Your service in {region} failed too, although the outage was in "
      "{lost}.< Its last failure there: {error}.>< Its calls to DynamoDB went to "
      "{lost}.{-called}>< That redirect counts as a failure, because the request was not "
      "redirected there before the outage.{-redirect}>",
      "<Make each instance call DynamoDB in the Region that AWS_REGION names.{-called}>"
      "< {-called}{-redirect}><If the redirect leads to a login, make your sessions valid in all "
      "Regions.{-redirect}>")
CAUSE(CAUSE_THROTTLED, "During the outage, " THROTTLED ", retries included.",
      "Give that replica and its indexes enough capacity for all users. Auto scaling takes "
      "minutes, so raise its minimum.")
#undef THROTTLED
CAUSE(CAUSE_NO_REPLICA,
      "Table {table} exists only in {region}, so its requests could not fail over.",
      "Give it a replica in each Region that your program uses.")
CAUSE(CAUSE_NAME_FAILED, "The operation \"{name}\" kept failing for {duration}< in {region}>, "
      "while \"{other}\" worked.< Its last error: {error}.>< No other Region took a write to table "
      "{table}.>", "Make \"{name}\" fail over as \"{other}\" does. Look for a client or an "
      "endpoint that is fixed to {lost}.")
CAUSE(CAUSE_TABLE_STAYED, "Writes to table {table} stayed in {region}, while those to {other} "
      "failed over.< The last failed write got a 5xx.{-server_error}>< The last failed write got "
      "no response.{-unanswered}>", "Fail over the writes to {table} as you do those to {other}. "
      "Look for a client that is fixed to {region}.")
CAUSE(CAUSE_CALL_HUNG, "Calls to DynamoDB in {region} hung.< One call waited {request} for "
      "DynamoDB's response.>< One attempt to connect hung for {connect}. Without a timeout, such "
      "an attempt can outlast the outage.>",
      "<Set a short timeout for requests (`read_timeout` in boto3, `abortSignal` in JavaScript, "
      "`apiCallAttemptTimeout` in Java, `context.WithTimeout` in Go). {-request}><Set a short "
      "timeout for connecting (`connect_timeout` in boto3, `connectionTimeout` in JavaScript, "
      "`apiCallAttemptTimeout` in Java, `net.Dialer.Timeout` in Go). {-connect}>Also limit the "
      "retries, because each retry can wait for the whole timeout.")
CAUSE(CAUSE_RETRIES, "{-region}The SDK made {tries} attempts at one call to DynamoDB in {region}, "
      "which took {duration} in all.",
      "Allow fewer attempts: `total_max_attempts` in boto3, `maxAttempts` in JavaScript and Java, "
      "`WithRetryMaxAttempts` in Go.")
CAUSE(CAUSE_BACKLOG, "A backlog built up during the outage: the response time of the operation "
      "\"{operation}\" grew from {first} to {last}.< No single DynamoDB call to {region} took over "
      "{call}.>",
      "When a Region fails or is slow, send new calls straight to another Region. It also helps to "
      "shorten the pauses between retries, or to run more calls in parallel.")
CAUSE(CAUSE_NO_FAILOVER,
      "The program sent no request to another Region during the outage of {region}.",
      "Retry failed calls in another Region, and lower the SDK's number of retries.")
CAUSE(CAUSE_EARLY_FAILBACK, "Traffic returned to {region} too early after the outage.< Once the "
      "Region was back, {failed} operation[|s] failed within {duration}< (last error: {error})>.>"
      "< New writes in {region} overwrote {overwritten} write[|s] that had not yet arrived from "
      "the standby Region.>",
      "<Fail back, or let the health check pass, only when real operations succeed in that Region "
      "again. {-failed}>If you fail back by hand, first stop the writes in the standby Region, and "
      "wait until they have replicated. If failback is automatic, write each item in only one "
      "Region, or use a strongly consistent table.")
CAUSE(CAUSE_OVERWRITES, "{count} write[ was|s were] overwritten, because another Region wrote the "
      "same item before [it|they] had replicated there.", "Before you write an item in another "
      "Region, wait until its earlier writes have replicated there. The run's report.html lists "
      "the overwritten writes.")
CAUSE(CAUSE_LAG, "Replication was {count} write[|s] behind.",
      "Set an RPO that is longer than your replication lag, or use a strongly consistent table.")
CAUSE(CAUSE_UNACKNOWLEDGED, "At least {count} write[|s] took effect although your code got an "
      "error or a timeout, so a retry may repeat [it|them].< {repeated} then took effect again "
      "in a retry.>")
CAUSE(CAUSE_STRAYS,
      "{count} write[|s] went to another Region, although the item's home Region was available.",
      "Write each item in its home Region. The run's report.html lists these writes.")
#undef CAUSE

/* ---- Why a figure is a range or unknown, and what to do ---- */

#define DOUBT(code, use, text, advice) NOTE(code, DOUBT, use, "Unsure", text, advice)
#define APPEND_LINES "For each operation, append two lines to the file $TIDEMARK_OPERATIONS, as " \
    "the helpers' function `operation` does: " \
    "`{\"id\": \"17\", \"name\": \"checkout\", \"start\": UNIX_SECONDS}` and " \
    "`{\"id\": \"17\", \"end\": UNIX_SECONDS, \"ok\": true}`."
DOUBT(NO_OPERATIONS, REMARK, "The program reported no operations of its users< in the time that "
      "this report covers{-recent}>, so there is no failover time.",
      "<Wrap a user's work in the cluster's method `operation`, or POST it to /v1/operations, as "
      "docs/reference/operations.md shows.{-live}><" APPEND_LINES "{-in_run}>")
DOUBT(NO_WRITE_ELSEWHERE, REASON,
      "Tidemark did not see the first write in another Region of each outage.",
      "Keep the program writing while a Region is stopped, and retry in another Region.")
DOUBT(OPERATIONS_UNREAD, REMARK, "Line {line} of operations.log cannot be read, because {why}.< "
      "{more} other line[|s] cannot be read either.>", "Fix the lines that your program writes.")
DOUBT(RATE_MISSED, REMARK, "Tidemark was overloaded: it sent {late} request[|s] late or not at "
      "all, which is over a tenth of the load. So this run does not show your failover time.",
      "Lower --rate or --jobs, or use a faster machine.")
DOUBT(NO_RECOVERY, REASON,
      "The operations< named {name}> did not succeed often enough in a row, after their last "
      "failure, to show a recovery< before "
      "the outage ended{-required}>.", "Make the outage longer, to see whether they recover later.")
DOUBT(OPERATION_HUNG, REASON, "An operation named {name} was still waiting when the< outage "
      "ended{-in_outage}>< load stopped{-at_end}>.", "Give each call a timeout, and then retry in "
      "another Region. If work queues up, send new calls straight to the healthy Region.")
DOUBT(OPERATIONS_CEASED, REASON,
      "The program stopped starting operations< named {name}> {duration} before the outage ended.",
      "Keep the load running until the outage is over.")
DOUBT(OPERATIONS_STALLED, REASON, "The program ran no operation named {name} for {duration} of "
      "the outage, which is unusual for it. Its users may have waited that long.",
      "Make {name} continue in another Region. If it was only waiting in a queue, report the time "
      "when it was queued as its `start`. If it also pauses this long without an outage, make the "
      "calm start of the drill longer (--before), so that Tidemark learns that such pauses are "
      "normal.")
DOUBT(OPERATIONS_SPARSE, REASON,
      "There were too few operations< named {name}> to tell exactly how long users were affected."
      "< The failover time was at most {at_most}<, and at least {at_least}>.{-differ}>",
      "Start operations more often, also after errors.")
DOUBT(NAME_UNTRIED, REASON, "No operation named {name} ran from start to end during the fault, so "
      "nothing shows that it works then.",
      "Start it more often, and keep it running until the outage is over. If it only sets up a "
      "test, do not report it as an operation.")
DOUBT(SLOW_BEFORE, REASON, "Even before any fault, operations named {name} took up to {duration}, "
      "which is longer than your threshold allows. So Tidemark cannot tell whether the failover "
      "was in time.",
      "Split such an operation into the steps that a user waits for, and report each step "
      "separately. Or raise the threshold.")
DOUBT(REGION_UNTESTED, REASON, "The program had read or written no item in {region} before the "
      "outage, so no failover was tested.",
      "Use {region} in the program, or set --lose to the Region that the program does use.")
#define NO_FAILOVER " Either there is no failover, or the outage (--for) was too short for it."
#define RETRY "Retry in another Region, or make the outage longer."
DOUBT(TABLE_STAYED, REASON, "While {region} was down, requests to table {table} failed, and no "
      "other Region took a write to it." NO_FAILOVER, RETRY)
DOUBT(PERHAPS_STAYED, REASON, "Table {-region}{table} was written before the outage of {region}, "
      "but in no other Region during it. Either the program had nothing to write, or it does not "
      "fail over.", RETRY " If the table is written only at the start, add --no-failover={table}.")
DOUBT(HOME_STAYED, REASON,
      "While {region} was down, its items in table {table} were not written elsewhere."
      NO_FAILOVER, RETRY)
DOUBT(ERRORS_STAYED, REASON, "Users had errors in {region} until the outage's last second."
      NO_FAILOVER, "Make the outage longer, to see whether the errors end later.")
DOUBT(OUTAGE_IDLE, REASON,
      "The program tried no write while {region} was down, so no failover was tested.",
      "Keep the program writing during the outage.")
#undef NO_FAILOVER
#undef RETRY
DOUBT(STOPPED_WRITING, REASON, "The program must keep working during the outage and after it, but "
      "Tidemark did not see that.",
      "Keep it running until Tidemark stops it. If it needs longer to recover, raise --after.")
DOUBT(STILL_WAITING, REASON, "A request is still waiting for its response.",
      "Run `tidemark report` again after that request has ended.")
DOUBT(BEGAN_EARLIER, REASON, "The wait may have begun before the time that this report covers.",
      "Choose a --since that covers the whole fault.")
DOUBT(REGION_NOT_ASKED, REASON, "The failed Region got too few requests to show when it recovered.",
      "Keep sending it requests after the outage, or set your threshold on `failover` instead.")
DOUBT(RISK_UNWRITTEN, REASON,
      "No global table was written before the first outage, so Tidemark could not measure how many "
      "writes wait for replication.", "Write to a global table before the first outage.")
DOUBT(LINKS_INSTANT, REASON,
      "The links replicate at once. With AWS's usual lag of up to {lag}, this threshold might be "
      "broken.",
      "Leave out --instant, ask for `realistic`, or set the `lag` of your `links`.")
DOUBT(RISK_UNSAVED, REASON, "This run did not record how many writes were waiting for replication.",
      "Run it again.")
DOUBT(RISK_INEXACT, REASON,
      "For this time span or these tables, the number of unreplicated writes is known only as a "
      "range.", "Report on one table or on all, and leave out --since and --until.")
DOUBT(LAG_UNSEEN, REASON,
      "A Region's replication lag could not be measured while that Region was down.",
      "Set your threshold on `lag` for a Region that stays up, or use an RPO threshold "
      "(`rpo_seconds`) instead.")
DOUBT(NO_REQUEST, REASON,
      "No DynamoDB request reached Tidemark< in the time that this report covers{-recent}>.",
      "Check that your program runs, and that its SDK reads AWS_ENDPOINT_URL_DYNAMODB.")
DOUBT(ALL_DIRECT, REASON,
      "All< {count}> writes bypassed Tidemark's endpoint, so they were not recorded.", USE_ENDPOINT)
DOUBT(ALL_REFUSED, CLUE, "Of {requests} request[|s], {good} succeeded, and none of those was a "
      "write. The first error: {first}.", "Fix that error.")
DOUBT(ONLY_READS, REASON, "Your program sent {requests} request[|s], and wrote nothing< to the "
      "tables that are judged{-left_out}>.",
      "Let it write< or, if it only reads, expect `writes: 0`{-run}>.")
DOUBT(NO_WRITE, REASON, "No write succeeded.", "Let the workload write before the fault.")
DOUBT(BROKE_OFF, REASON, "The run ended early, so its measurements are incomplete.",
      "Run it again to its end. If an error ended it, fix that first.")
DOUBT(NO_JOURNAL, REASON, "This run's request log (its journal) is missing.", "Run it again.")
DOUBT(JOURNAL_GAP, REMARK, "The journal, which records all requests, is incomplete<: it lacks "
      "{count} request[|s]><: {why}>.", "Free some disk space, and raise `budgets.journal` or `up "
      "--journal`. `tidemark status` shows how far back --since can reach.")
DOUBT(TOO_MANY_ITEMS, REMARK,
      "The requests used more than {limit} items, which is too many to check for missing writes.",
      "Raise `budgets.operations` of a run, or `up --journal`, or shorten --since.")
DOUBT(WRITE_TOO_LARGE, REMARK, "A failed write was too large to be recorded, so Tidemark does not "
      "know which item it was for.", "Send smaller requests during the fault.")
DOUBT(BODIES_UNREAD, REMARK,
      "Tidemark refused {count} request[|s] without reading [it|them], because it already held too "
      "many large requests or connections.", "Send fewer requests at once, or raise `ulimit -Hn`.")
DOUBT(CALLS_UNSEEN, REMARK, "{event}", "Keep DAX serving, or measure the waits in your program.")
DOUBT(FAULTS_UNSEEN, REMARK, "{event}", "Inject fewer faults in one run.")
DOUBT(OWN_PORT, REMARK,
      "Requests to {regions} bypassed Tidemark's endpoint, so they were not timed.", USE_ENDPOINT)
DOUBT(NOT_CONNECTED, REMARK, "Tidemark cannot see calls that failed to connect to {regions}. So it "
      "cannot tell whether the program gave up on any writes without retrying them.",
      "Log your operations to the file $TIDEMARK_OPERATIONS<, or also try the outage `errors` (the "
      "fault `api.error`), in which Tidemark sees each failed call{-untried}>.")
DOUBT(PROXY_FAULT, REMARK, "One of your Toxiproxy proxies had a toxic or was disabled, so requests "
      "may have waited where Tidemark cannot see them.", "Use the fault `client.block` instead.")
DOUBT(PROXY_DELAY, REMARK, "One of your Toxiproxy proxies added up to {duration} to each request.",
      "Allow for that delay in the threshold.")
DOUBT(STOPS_MISSED, REASON, "The faults affected no request, so no failover was tested.",
      "Check that they target a Region, a table and API calls that your program uses while they "
      "last.")
DOUBT(REGION_BYPASSED, REMARK,
      "DynamoDB in {regions} got no request, although your service there served users during the "
      "fault.", "Make each instance call DynamoDB in its own Region, which is in AWS_REGION.")
DOUBT(TABLE_NOT_MOVED, REASON,
      "Users got successes during the outage, but no other Region got a write< to table {table}>.",
      "Send the table's writes to another Region too. If they may wait until their Region is back, "
      "list the table under `no_failover`.")
DOUBT(HISTORY_FORGOTTEN, REASON,
      "The cluster no longer remembers its oldest faults or tables, so the counts leave out that "
      "time.", "Choose a shorter --since, or run `tidemark reset` before the next test.")
DOUBT(KEY_LOST, REMARK, "The list of missing writes may be incomplete: {why}.",
      "If you can, enable the table's KMS key, or the disabled Region, again before the run ends.")
DOUBT(EARLIER_WRITES_MISSING, REASON,
      "Table {table} may lack writes<, up to {count},> from before this `tidemark up`.",
      "They are lost, unless a replica that is down has them. A shorter --since leaves them out.")
DOUBT(EARLIER_WRITES_OVERWRITTEN, REASON,
      "Writes from before this `tidemark up` were overwritten in {count} conflict[|s].",
      "`tidemark conflicts` lists them. A shorter --since leaves them out.")
DOUBT(EARLIER_UNSETTLED, REASON,
      "Writes to table {table} from before this `tidemark up` may be in a conflict.",
      "Run the report again after `tidemark wait converged`. A shorter --since leaves them out.")
DOUBT(STORE_GONE, REASON,
      "The store of {regions} was lost at the start, and its last writes are not known.",
      "Count them as lost. A shorter --since and `tidemark reset` leave them out.")
DOUBT(REPLICA_UNHEARD, REASON,
      "Table {table} has a replica in {name}, which does not run and may have writes of its own.",
      "Start the cluster with that Region. A shorter --since leaves them out.")
DOUBT(DIRECT_MISSING, REMARK, "Some writes< to table {table}> bypassed Tidemark's endpoint, so "
      "Tidemark cannot tell which of them were lost.", USE_ENDPOINT)
DOUBT(DIRECT_UNSETTLED, REMARK, "Some writes< to table {table}> bypassed Tidemark's endpoint, so "
      "Tidemark cannot tell whether they were overwritten.", "Run `tidemark wait converged` before "
      "the report, or send them to the endpoint in AWS_ENDPOINT_URL_DYNAMODB.")
DOUBT(DIRECT_UNTIMED, REMARK, "Some writes bypassed Tidemark's endpoint, so Tidemark does not know "
      "how old the lost ones were.", USE_ENDPOINT)
#undef USE_ENDPOINT
DOUBT(WRITES_UNEXPLAINED, REMARK,
      "Table {table} has {count} write[|s] for which Tidemark recorded no request.",
      "Report this as a bug of Tidemark.")
DOUBT(MAYBE_READ, REASON, "A client reset its connection just after a successful write, and may "
      "not have read the response.",
      "Let the client or its proxy keep connections open, or close them without a reset.")
DOUBT(NO_QUORUM, REASON, "Tidemark cannot check some writes, because too many Availability Zones "
      "of a Region are stopped.", "Start them with `tidemark zone start`.")
DOUBT(ON_THEIR_WAY, REASON, "Some writes that a Region sent before it was wiped are still in "
      "transit to the other Regions.", "Run `tidemark report` again in a few seconds.")
DOUBT(WRITES_IN_DOUBT, REMARK,
      "Some writes may have been lost or overwritten. Tidemark cannot tell.",
      "Read the items under \"In doubt\" yourself.< Or bring {down} back before the run ends.>")
DOUBT(DOWNTIME_UNSEEN, REASON,
      "Tidemark could not count the writes that had not replicated during an outage.",
      "Kill the Region instead of pausing it. Keep it down for at least a second, while another "
      "Region is up.")
DOUBT(AGE_CUT_OFF, REASON,
      "The oldest lost write may be from before the time that this report covers.",
      "Choose a --since that reaches back to the last write that was replicated.")
DOUBT(PERHAPS_CONFIRMED, REMARK, "{count} write[ is|s are] gone, and [its retry|their retries] got "
      "ConditionalCheckFailed. Your program may have taken that for a success.",
      "If it does, count [that write|those writes] as lost.")
DOUBT(TABLE_EMPTIED, REMARK,
      "Table {table} is lost. It may have held more items than this report counts.",
      "Count all its items as lost, and give it a replica.")
DOUBT(LOSSES_UNCOUNTED, REMARK, "The lost and overwritten writes could not be counted<: {why}>.",
      "The details are under 'Consistency checks' in report.html.")
DOUBT(NOT_OF_WORKLOAD, REASON, "The workload of this scenario cannot measure {metric}<: {why}>.",
      "Choose another `workload.kind` in the scenario's file, or run your own program.")
DOUBT(PERHAPS_REPEATED, REASON, "A write got no full response, so both it and its retry< in "
      "another Region{-elsewhere}> may have taken effect.", "Make such writes idempotent<, for "
      "example with a PutItem whose key is the operation's id{-elsewhere}>.< Within one Region, "
      "use a condition or a ClientRequestToken.{-in_region}>")
DOUBT(READS_IN_DOUBT, REASON, "For some reads, such as a Query, a batch or a read that found no "
      "item, Tidemark cannot tell whether they were stale.",
      "If you need an exact count, let your test read single items with GetItem.")
DOUBT(NO_USER, REASON,
      "Your service responded to no request< in the time that this report covers{-recent}>.",
      "Point your load tool at $TIDEMARK_SERVICE_URL, and have the tool wait for responses.")
DOUBT(USERS_UNTRIED, REASON, "No user sent a request during the fault {verb} in {regions}, so its "
      "effect was not measured.", "Start the load before the fault, and keep it running.")
DOUBT(OPERATIONS_UNSAVED, REASON, "This run did not record each request of your service's users.",
      "Run it again.")
DOUBT(ERRORS_UNENDED, REASON, "Users were still getting errors in {region} when the test's "
      "requests ended, so no recovery was seen.", "<Switch {region} off, as the policy is "
      "`manual`.{-manual} >Keep the load running for longer.")
DOUBT(TABLE_UNWRITTEN, REASON, "No write to table {table} succeeded.",
      "Check the table's name, and make the program write to it.")
DOUBT(TABLE_UNTRIED, REASON, "No write was sent to table {table} during the fault.",
      "Keep the program writing to that table.")
DOUBT(MOVE_UNTRIED, REASON, "No user sent a request while the routing moved users to another "
      "Region, so that move was not measured.", "Keep the load running while the routing changes.")
DOUBT(MOVE_UNENDED, REASON, "The load ended while users were still moving between Regions, so that "
      "failover or failback was not fully measured.",
      "Keep the load running until the users have moved, and moved back.")
DOUBT(HOME_COUNTS_MISSING, REASON, "Tidemark could not ask {regions} how many writes [it|they] "
      "accepted outside the items' home Region, so the total may be too low.",
      "Restart all Regions before the report. After a wipe, restart the count with `tidemark "
      "strays --reset`.")
DOUBT(NO_HOME_WRITE, REASON, "The program wrote no item that has a home Region< in {regions}>.",
      "Check that one of your home Region rules matches your keys, and that the table has a "
      "replica in that Region.")
DOUBT(NO_HOME_RULES, REASON, "No table has rules that assign its items to a home Region.",
      "Add them with `tidemark home`, or under `homes` in your tidemark.yaml, where `tidemark "
      "reset` keeps them.")
DOUBT(ROUTING_UNWRITTEN, REASON,
      "No write< to table {table}> was checked against your home Region rules.",
      "Check that the rules name the right table, that it is eventually consistent, and that you "
      "set the rules before you write.")
DOUBT(ROUTING_NO_RULE, REASON,
      "{count} write[|s] to table {table} matched no home Region rule, or only one whose Region "
      "has no replica.", "Look for a typo in the rules' patterns, or add a rule for these items.")
DOUBT(RULES_WITHOUT_TABLE, REASON, "Your home Region rules name the table {table}, but there is no "
      "such table. Did you mean {written}?", "Check the table's name in your rules.")
DOUBT(WRITES_TO_UNKNOWN_REGION, REASON,
      "{count} write[ was|s were] for a Region outside this cluster, so your home Region rules "
      "were not applied to [it|them].", "Check the Regions of your clients.")
DOUBT(CLOCK_SET_BACK, REMARK,
      "The machine's clock was set back during the test, so Tidemark cannot tell which writes came "
      "before an outage or a change of home Region.", "Run the test again.")
DOUBT(RULE_UNMATCHED, REASON,
      "No write matched the rule {rule} of table {table}.< {more} other rule[|s] matched no write "
      "either.>", "Check the rule's attribute and pattern, and let the test write such an item.")
#define SETTLE "Keep writing past that grace period, or set it to 0 (`settle: 0s`, `settleMs: 0`)."
DOUBT(MOVE_UNWRITTEN, REASON, "Some items of table {table} got {to} as their new home Region, but "
      "none of them was written there.", "Write one of them after each change of the home Region.")
DOUBT(MOVE_SETTLING, REASON, "After the home Region of table {table} changed to {to}, writes still "
      "went to the old one. None reached the new one after the grace period (`settle`).", SETTLE)
DOUBT(MOVE_DRAINED, REASON, "Tidemark waited for replication before it moved the home Region of "
      "table {table} from {from} to {to}. AWS will not.",
      "Turn that off with `--now` (`now: true`), and wait in your own runbook.")
DOUBT(MOVE_UNDELAYED, REASON, "The home Region of table {table} moved from {from} to {to}, but "
      "replication between them has no delay. So the test cannot show whether your runbook waits "
      "for replication.", "Add a delay, as with `tidemark link delay {from} {to} 200ms`.")
DOUBT(MOVE_DRAINING, REASON, "Items of table {table} moved their home Region from {from} to {to}. "
      "Tidemark cannot tell whether all earlier writes had replicated by then.",
      "In the script that moves the home Region, run `tidemark wait converged` right after the "
      "move.")
DOUBT(RETURN_UNWRITTEN, REASON,
      "Table {table} got no write in {home} after that Region was back, so the failback was not "
      "tested.", "After the outage, write an item whose home Region is {home}.")
DOUBT(RETURN_SETTLING, REASON, "After {home} was back, writes to table {table} still went to "
      "another Region. None returned after the grace period (`settle`).", SETTLE)
#undef SETTLE
DOUBT(TAKEOVER_UNTRIED, REASON,
      "While a Region was down, the program wrote none of the items that have their home there. So "
      "their failover was not tested.", "Keep writing those items during the outage.")
DOUBT(NO_TAKEOVER, REASON,
      "While a home Region was down, the writes that were meant for it did not fail over.",
      "Retry in another Region.")
DOUBT(OUTAGES_MIXED, REASON, "Tidemark cannot tell which outage affected which writes.",
      "Use one outage in each run.")
DOUBT(NO_RETURN, REASON,
      "The failed Region was still down when the program ended, so the move back to it (the "
      "failback) was not measured.", "Keep the program running until the outage is over.")
DOUBT(NO_FAILBACK, REASON, "The writes did not return to their home Region before the run ended.",
      "Make the program try its home Region again, or make the run longer.")
DOUBT(STRAYS_FOLLOWED, REASON, "After the home Region was back, some of its writes still went to "
      "the other Region. Either the failback is slow, or your routing is wrong.",
      "Fail back within the grace period, which is `settle` in your home Region rules.")
DOUBT(NO_STRONG_WRITE, REASON,
      "`linearizable` applies only to strongly consistent tables, but the program wrote to none.",
      "Remove it from your scenario's `expect`.")
DOUBT(REPLICA_FORCED_OUT, REASON, "A replica was removed from its global table after 20 hours "
      "without replication, so Tidemark did not compare it with the others.",
      "Compare the tables with `tidemark diff`, or stop expecting them to converge.")
DOUBT(CONVERGE_BOUNDED, REASON,
      "The exact time at which the replicas became equal is unknown. They may have been quicker "
      "than the figure shown.", "Stop your program's writes before the faults end.")
DOUBT(TRANSACTIONS_STRADDLE, REASON, "Some transactions also wrote to tables that you have left "
      "out of the results, so a partly lost transaction could go unseen.",
      "Add those tables to --only-table, or to a scenario's `workload.tables`.")
DOUBT(FIGURE_INSUFFICIENT, HIDE, "The measured figure alone does not decide this threshold.",
      "Read the verdict, which says what is in doubt.")
DOUBT(PARTLY_MEASURED, REASON, "Tidemark knows {metric} only as a range, so it may be unable to "
      "tell whether you met your threshold.", "See the consistency checks and the events in "
      "report.html, or choose a threshold outside that range.")
DOUBT(NOTHING_TO_MEASURE, REASON,
      "Nothing happened in this run from which {metric} could be measured.",
      "Add the fault or the requests that this measurement needs, or remove your threshold on it.")
#undef DOUBT

/* ---- Thresholds, whose label is the threshold; and the verdict, after its word ---- */

NOTE(LIMIT_KEPT, LIMIT, HIDE, "", "met<: {figure}>")
NOTE(LIMIT_BROKEN, LIMIT, HIDE, "", "BROKEN: {figure}")
NOTE(LIMIT_UNKNOWN, LIMIT, HIDE, "", "UNKNOWN<: {figure}>")
NOTE(PASSED, VERDICT, HIDE, "",
     "all consistency checks passed<, and {count} threshold[ was|s were] met>")
NOTE(CHECKS_PASSED, VERDICT, HIDE, "", "{count} check[|s] passed")
NOTE(PROBLEM, VERDICT, HIDE, "", "{check} failed: {finding}<{-subject}><{-count}>")
NOTE(PROBLEM_UNKNOWN, VERDICT, HIDE, "", "{check} is unknown: {finding}<{-subject}><{-count}>")
NOTE(WAIVED, VERDICT, HIDE, "", "the waiver {waiver} covers this: {finding}")
NOTE(WARNED, VERDICT, HIDE, "", "<thresholds met{-count}><no threshold was set{-none}>")
NOTE(UNLIMITED, VERDICT, HIDE, "",
     "{-count}<{lost} write[ was|s were] lost>< and {-both}><{overwritten} write[ was|s were] "
     "overwritten>", "To fail the run on any lost or overwritten write, add {limit}.")
NOTE(UNLIMITED_TORN, VERDICT, HIDE, "", "{count} transaction[ was|s were] torn")
NOTE(UNLIMITED_RESURRECTED, VERDICT, HIDE, "", "{count} deleted item[|s] came back")
NOTE(UNLIMITED_GRANTED, VERDICT, HIDE, "",
     "two Regions accepted conflicting conditional writes to {count} item[|s]")
NOTE(UNLIMITED_HANDLED_TWICE, VERDICT, HIDE, "",
     "a Lambda function handled {count} stream record[|s] twice")
NOTE(UNLIMITED_HANDLED_LOST, VERDICT, HIDE, "",
     "a Lambda function handled {count} write[|s] that [was|were] later lost")
NOTE(REPLICA_LEFT, VERDICT, HIDE, "",
     "{-forced}a replica was removed from its global table after 20 hours without replication")
NOTE(CAVEATS, VERDICT, HIDE, "", "see {count} warning[|s] under {labels}")
NOTE(OPERATIONS_IN_DOUBT, VERDICT, HIDE, "", "the operations do not show a recovery")
#define ACCEPT_NO_SANDBOX "To pass without that test, add `accept: no_sandbox` under `drill`, or " \
     "--accept no_sandbox."
NOTE(SANDBOX_FORBIDDEN, VERDICT, REASON, "",
     "without the sandbox, this outage could not make your connects or DNS lookups fail",
     "Allow user namespaces on this machine, as docs/guides/sandbox.md shows. " ACCEPT_NO_SANDBOX)
NOTE(SANDBOX_BYPASSED, VERDICT, REASON, "",
     "your calls went to the front door, where no connect or DNS lookup can fail",
     "Give your SDK no endpoint. In place of AWS_ENDPOINT_URL, set a variable for each other "
     "service, such as AWS_ENDPOINT_URL_S3. " ACCEPT_NO_SANDBOX)
NOTE(NOTHING_JUDGED, VERDICT, HIDE, "", "no write was judged")
NOTE(LIMITS_BROKEN, VERDICT, HIDE, "", "{count} threshold[ is|s are] broken")
NOTE(LIMITS_UNKNOWN, VERDICT, HIDE, "", "{count} threshold[|s] cannot be judged")
NOTE(CHECK_FAILED, VERDICT, REASON, "", "{check}: {finding}")
NOTE(CHECK_UNKNOWN, VERDICT, REASON, "", "{check}: {finding}", "<Raise `budgets.checker_seconds`, "
     "or use more keys.{-search}><See the consistency checks in report.html.{-other}>")
NOTE(INCOMPLETE, VERDICT, HIDE, "", "the exact number of missing writes is not known")
NOTE(RUN_FAILED, VERDICT, FATAL, "", "{why}")
NOTE(EMULATOR_BLAMED, VERDICT, FATAL, "", "your code may have failed only because the emulator of "
     "AWS's other services <is missing{-missing}><took over 2 s for a call{-slow}>",
     "<Install it with this line: {line}><Run the drill on a machine that is less busy, or with a "
     "lower `rate`.{-slow}>")
NOTE(NO_OPERATION_REPORTED, VERDICT, FATAL, "", "{why}", APPEND_LINES)
#undef APPEND_LINES
NOTE(THRESHOLD_REMOVED, VERDICT, REASON, "",
     "the run's threshold on {measurement} cannot be judged by today's rules",
     "Remove it from the scenario.yaml in the run's folder.")
NOTE(NO_OPERATION_WORKS, VERDICT, FATAL, "", "{why}",
     "Fix the set-up first: the lines under \"Set-up\" and the logs show what failed.")
NOTE(JOURNEY_FAILS, VERDICT, FATAL, "", "{why}",
     "Fix that step first. The paths of save and expect lead into the response's JSON, or name a "
     "header. Tidemark checks the HTTP status itself.")
NOTE(NO_CALL_WORKS, VERDICT, FATAL, "", "{why}",
     "Fix the set-up first: check the table names and the Regions that your code uses.")
NOTE(NO_REQUEST_SERVED, VERDICT, FATAL, "", "{why}",
     "Fix the set-up first: send requests that your service serves, with the headers of a login.")
NOTE(NO_TABLE_CALLED, VERDICT, FATAL, "", "{why}",
     "Fix the set-up first: check that the load uses a table, and that your SDK reads "
     "AWS_ENDPOINT_URL_DYNAMODB.")
NOTE(OVER_CAPACITY, VERDICT, FATAL, "", "{why}", "Lower the load's rate, or raise the capacity in "
     "your template. To drill without throttling, put `capacity: off` at the top level of your "
     "file, or give --capacity off.")
NOTE(NO_REPLICA, VERDICT, FATAL, "", "{why}", "Declare a global table with a replica in each "
     "Region. Tables of the same name in two stacks do not replicate. To drill a table of one "
     "Region before you migrate it, add --replicate REGION.")
NOTE(FAULT_REFUSED, VERDICT, FATAL, "",
     "Tidemark could not inject its fault {id}, which is {verb} on {target}<: {evidence}>")
NOTE(FAULT_MISSED, VERDICT, FATAL, "", "fault {id} ({verb} {target}) hit nothing<: {evidence}>")
NOTE(STOPPED, VERDICT, HIDE, "", "stopped early: {why}")
NOTE(PHASE_TIMED_OUT, VERDICT, FATAL, "", "{-phase}<phase {phase} ended{-scripted}><the outage "
     "never began{-drill}>, because Tidemark timed out waiting for {awaited}< in {regions}>",
     "<Check that the program uses the Region that is to fail (--lose), and read its output in "
     "exec.log.{-drill}>")
NOTE(PROGRAM_CRASHED, VERDICT, FATAL, "",
     "the program crashed with exit code {exit_code}<, after the outage{-healed}>",
     "Find the error in your program's last output, which is saved in exec.log. Catch that error, "
     "and retry in another Region.")
NOTE(INSTANCE_CRASHED, VERDICT, FATAL, "",
     "your service in {region} exited or did not start, at {moment}, although its Region had no "
     "outage then", "Fix the error at the end of service-{region}.log.")
NOTE(PROGRAM_CUT_OFF, VERDICT, HIDE, "",
     "the program still ran when the phases were over, so Tidemark ended it",
     "Give the last phase a longer `for`.")

/* ---- Arguments of other notes, and lines of lists and events ---- */

#define PHRASE(code, text) NOTE(code, PHRASE, HIDE, "", text)
PHRASE(AWAITED_WRITES, "{count} acknowledged write[|s]")
PHRASE(AWAITED_USER, "your service to respond successfully to a request")
PHRASE(AWAITED_HOME, "a write of an item whose home is")
PHRASE(AWAITED_REPLICAS, "the replicas to agree")
PHRASE(ERROR_COUNT, "{count} with {error}")
PHRASE(ITEM, "{key} of table {table}< (and {more} more item[|s])>")
PHRASE(REQUESTS, "{count} {operation}")
PHRASE(HOLDER, "{region}< ({state})>")
PHRASE(HEALTH_UNCHANGED, "<it takes {in_a_row} failure[|s] in a row<, at nearly all of the "
       "{checkers} health checkers,> to mark a Region as unhealthy, so >no user moved")
PHRASE(NOBODY_MOVED, "under the policy `manual`, that moves no user")
PHRASE(HAD_NO_USERS, "it had no users, so nobody moved")
PHRASE(USERS_LEFT, "its users moved")
PHRASE(USERS_RETURNED, "its users moved, and came back")
PHRASE(NOWHERE_TO_GO, "no other Region was both healthy and switched on")
PHRASE(USERS_STAYED, "not all its users were seen to leave")
PHRASE(WHY_LOST_WITH_DISK, "lost with the data of {region}")
PHRASE(WHY_REPLICA_REMOVED, "lost when the replica in {region} was removed")
PHRASE(WHY_OVERWRITTEN, "overwritten by a write that had not seen it")
PHRASE(WHY_LATE, "overwritten by a late request, which its client had given up")
PHRASE(WHY_PENDING, "will be overwritten when the winning write reaches {holders}")
PHRASE(WHY_UNEXPLAINED, "missing for no known reason, which is a bug of Tidemark")
PHRASE(SETTLING_WRITES, "{count} write[|s] to table {table} missed the home, and counted as "
       "settling. With a settle time of 0, such writes are strays.")
PHRASE(CELL_LOST, "{count} of <at least {-partial}>{writes} write[|s]<, RPO {-timed}{rpo}>")
PHRASE(CELL_NO_TARGET, "none")
PHRASE(CELL_MET, "met")
PHRASE(CELL_MISSED, "broken")
PHRASE(LIST_CUT, "{-cut}<{why} >Only the first {listed} of {count} writes are listed.")
PHRASE(LOSS_COST, "{region} lost< up to{-doubtful}>< no acknowledged write{-none}>< {count} "
       "acknowledged write[|s] of {items} item[|s]>< in `workload.tables`{-some_tables}>< among "
       "those that could be judged{-gap}>< among those that passed the front door{-direct}>< among "
       "those since this start of `tidemark up`{-resumed}>")
PHRASE(LOSSES_COST, "{cost}<; with the other losses of this cluster, the count is at least {count}>"
       "<; {stranded} write[ is|s are] {held_by}>")
#undef PHRASE

/* ---- What only a drill's summary lists as not tested ---- */

NOTE(IDS_UNTESTED, PHRASE, UNTESTED, "", "Tidemark could not match your operations to the items "
     "that they stored, so it did not check that each operation was stored exactly once.",
     "<Put `{id}` into a request, in a value that your service stores.{-of_service}>"
     "<To get that check, run your operations with a helper such as `tidemark.load`, and store the "
     "id that it passes to your code in each item.{-of_program}>")
NOTE(CROSSINGS_UNTESTED, PHRASE, UNTESTED, "", "Tidemark did not test {names} with a change of "
      "Region between steps, because the two Regions never served users at the same time after "
      "the outage.",
     "Let your users return to the Region before the run ends.")
NOTE(FUNCTIONS_UNTESTED, PHRASE, UNTESTED, "", "No change of a table reached {names}.",
     "Check the trigger's filter, or add a request whose write passes it.")
NOTE(CONNECTS_UNTESTED, PHRASE, UNTESTED, "",
     "Connection errors were not tested: the program used Tidemark's single endpoint for all "
     "Regions, which stays up in an outage.",
     "Keep the sandbox on, and set no endpoint in your code.")
