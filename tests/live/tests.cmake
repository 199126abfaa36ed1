# SPDX-License-Identifier: Apache-2.0
# Live tests: programs that start real clusters out of this build directory. Each has the label `live`, and a label for
# each place in which ./check runs it:
#
#   features   ./check, on the preset test        asan   ./check deep, with AddressSanitizer
#   release    ./check deep, on the release       tsan   ./check deep, with ThreadSanitizer
#   alone      ./check deep, on the release, one at a time
#   sdks       ./check deep, on the release, with the tools of .ci/sdks.sh: all tests of the folder sdks/
#
# A test is SUBJECT/NAME_test.py, and ctest calls it live/SUBJECT/NAME.
# A program without a row below runs in `features` and `asan`. A test that can run nothing here, for want of a
# client, says so and is counted as skipped.
find_program(PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(NOT PYTHON3)
  return()
endif()

file(GLOB unlisted CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_LIST_DIR} ${CMAKE_CURRENT_LIST_DIR}/*/*_test.py)
list(TRANSFORM unlisted REPLACE "_test\\.py$" "")
list(FILTER unlisted EXCLUDE REGEX "/planted_bugs$") # they need other programs: tests/sim/CMakeLists.txt

# live_test(NAME LABEL... [RUN TEST ARGUMENT...] [WITH VARIABLE=VALUE...])
function(live_test name)
  cmake_parse_arguments(ARG "" "" "RUN;WITH" ${ARGN})
  set(labels live ${ARG_UNPARSED_ARGUMENTS})
  list(REMOVE_ITEM unlisted ${name})
  set(unlisted ${unlisted} PARENT_SCOPE)
  if(NOT TIDEMARK_TESTS AND NOT labels MATCHES "release|alone|sdks") # the others may need the helpers of tests/
    return()
  endif()
  if(NOT ARG_RUN)
    set(ARG_RUN ${name})
  endif()
  list(TRANSFORM ARG_RUN REPLACE ".+" "${CMAKE_CURRENT_LIST_DIR}/\\0_test.py" AT 0)
  set(name live/${name})
  add_test(NAME ${name} COMMAND ${PYTHON3} ${ARG_RUN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set(variables TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_TEST_NAME=${name} PYTHONDONTWRITEBYTECODE=1 ${ARG_WITH})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 1200 SKIP_RETURN_CODE 77
                       ENVIRONMENT "${variables}"
                       ENVIRONMENT_MODIFICATION PYTHONPATH=path_list_prepend:${CMAKE_CURRENT_LIST_DIR})
endfunction()

live_test(replication/strong_catch_up features asan)
live_test(verdicts/sdk_services release)
live_test(harness/open_files features asan RUN harness/open_files Limit256)
live_test(harness/open_files_more release RUN harness/open_files Limit1024)
live_test(aws/dax features asan RUN aws/dax Caches Connections)
live_test(aws/dax_more asan RUN aws/dax Tables Secure)
live_test(aws/dax_outages asan)
live_test(aws/dax_clusters asan)
live_test(faults/pause features asan RUN faults/pause Pause)
live_test(faults/pause_imports asan RUN faults/pause Imports)
live_test(faults/degraded features asan RUN faults/degraded Clients)
live_test(faults/degraded_counts release RUN faults/degraded Counts Scenarios)
live_test(faults/zones features asan RUN faults/zones Zones Lease)
live_test(faults/zones_scenario asan RUN faults/zones Scenario)
live_test(aws/cloudtrail features asan RUN aws/cloudtrail Sdk)
live_test(aws/cloudtrail_cli release RUN aws/cloudtrail Cli)
live_test(aws/triggers features asan RUN aws/triggers Delivery)
live_test(aws/triggers_faults asan RUN aws/triggers Faults Settings Scenario)
live_test(aws/trigger_streams asan RUN aws/trigger_streams Streams Exactness)
live_test(aws/trigger_templates asan)
live_test(aws/alarms features asan RUN aws/alarms Alarms Base)
live_test(aws/alarms_slow release RUN aws/alarms Slow)
live_test(aws/scaling features asan RUN aws/scaling Scaling)
live_test(aws/scaling_slow asan RUN aws/scaling Slow)
live_test(harness/sandbox features asan RUN harness/sandbox Network Reports)
live_test(harness/sandbox_programs release RUN harness/sandbox Programs)
live_test(harness/stacks_runs asan)
live_test(harness/progress asan)
live_test(replication/accounts features asan)
live_test(replication/released_data features asan)
live_test(replication/strong_rounds features asan)
live_test(aws/kms features asan RUN aws/kms Keys)
live_test(aws/kms_long asan RUN aws/kms Long)
live_test(aws/kms_losses asan)
live_test(aws/disabled_region asan)
live_test(verdicts/throttled_tables asan)
live_test(verdicts/unjudged_tables asan)
live_test(faults/commands_in_runs asan)
live_test(faults/simulator_agrees release)
live_test(faults/steps asan)
live_test(faults/runbooks features RUN faults/steps Runbooks OnlyARunOfAFile)
live_test(faults/fault_list features asan RUN faults/fault_list Mixing)
live_test(faults/fault_sequences release RUN faults/fault_list Sequences)
live_test(verdicts/failover_limits features)
live_test(verdicts/failover_definition features)
live_test(dynamodb/door_neighbours release)
live_test(dynamodb/refused_writes release)
live_test(verdicts/departures asan)
live_test(aws/kinesis features asan RUN aws/kinesis Streams)
live_test(aws/kinesis_long asan RUN aws/kinesis Long Wipe Outside)
live_test(verdicts/units features asan RUN verdicts/units Running Run)
live_test(verdicts/haproxy release)
live_test(verdicts/random_truth features asan)
live_test(verdicts/random_truth_more release RUN verdicts/random_truth --seed 7 --seeds 40)
live_test(verdicts/connects features asan RUN verdicts/connects Live)
live_test(verdicts/connects_boto3 alone RUN verdicts/connects DroppedPackets)
live_test(verdicts/outages_options features asan RUN verdicts/outages Options)
live_test(verdicts/outages asan RUN verdicts/outages Rows Checks)
live_test(verdicts/outages_examples alone RUN verdicts/outages Examples)
live_test(verdicts/styles features asan)
live_test(verdicts/styles_more release RUN verdicts/styles --seeds 60)
live_test(verdicts/random_truth_lag release RUN verdicts/random_truth --lag 60ms --seeds 8 --at-once 2)
live_test(replication/lag features asan)
live_test(replication/replication features asan tsan)
live_test(replication/kill features asan tsan)
live_test(faults/link_thread features asan tsan)
live_test(harness/install features release)
live_test(harness/check features)
live_test(harness/wording features)
live_test(harness/caches release)
live_test(harness/up_script features)
live_test(dynamodb/limits_brief features asan RUN dynamodb/limits Brief)
live_test(dynamodb/limits release RUN dynamodb/limits Full Hostile)

# Long tests of subjects that have a shorter test in `features`.
live_test(faults/scenarios asan)
live_test(replication/strong_faults asan)
live_test(harness/console asan)
live_test(verdicts/overview asan)
live_test(harness/shop asan)
live_test(harness/stacks asan)
live_test(verdicts/item features asan RUN verdicts/item Command)
live_test(verdicts/item_console asan RUN verdicts/item Console)
live_test(verdicts/seeded_losses asan)
live_test(verdicts/cut_runs features asan RUN verdicts/cut_runs Damaged Live)
live_test(verdicts/cut_runs_saved features release RUN verdicts/cut_runs Saved)
foreach(name clients/libraries dynamodb/door_crowds dynamodb/ranges dynamodb/read_delay faults/request_regions
        harness/console_charts harness/console_users
        harness/openapi_answers harness/table_files replication/conflict_ledger
        replication/homes replication/machines verdicts/checkpoints verdicts/drill verdicts/failover_outages
        verdicts/late_requests verdicts/lost_list verdicts/report_files verdicts/table_histories
        dynamodb/transaction_kills faults/request_faults harness/console_report harness/waits verdicts/report_notes
        harness/stacks_ledger replication/home_modes verdicts/known_losses)
  live_test(${name} asan)
endforeach()

# Most of their time goes to the start of a client, or to its compiler.
live_test(clients/aws_cli release)
live_test(harness/manual release)
live_test(faults/explore_services release)
live_test(clients/lambda release)
live_test(clients/helpers release)
live_test(clients/tenants release)
live_test(faults/explore_replication release)
live_test(faults/explore_runners release)
live_test(faults/explore_suites release)
live_test(faults/explore_gate release)
live_test(clients/strong_sdk release)
live_test(clients/go release)
live_test(verdicts/units_clients release RUN verdicts/units Clients)
live_test(harness/readme features RUN harness/manual Examples.test_readme Blocks Links Text Help)

live_test(harness/idle alone)
live_test(harness/instructions alone)
live_test(replication/strong_latency alone)

# The last three repeat tests with three copies in each Region. The target `on_copies` repeats all that apply.
set(on_copies WITH TIDEMARK_ENGINE=copies TIDEMARK_KILL_ROUNDS=3 TIDEMARK_KILL_WRITES=300)
live_test(replication/copies features asan RUN replication/copies Copies Directories)
live_test(replication/copies_cuts features asan RUN replication/copies PowerCuts)
live_test(replication/copies_scenarios asan RUN replication/copies Scenarios)
live_test(dynamodb/api_copies asan RUN dynamodb/api ${on_copies})
live_test(replication/replication_copies asan RUN replication/replication ${on_copies})
live_test(replication/kill_copies asan RUN replication/kill ${on_copies})

# The last four repeat a few tests with the rows in PostgreSQL. The target `on_postgresql` repeats all that apply.
if(TIDEMARK_POSTGRESQL)
  set(on_postgresql WITH TIDEMARK_ENGINE=postgresql TIDEMARK_KILL_ROUNDS=3 TIDEMARK_KILL_WRITES=300)
  live_test(replication/store release asan)
  # Its cases run side by side, against the lease's deadlines.
  set_tests_properties(live/replication/store PROPERTIES PROCESSORS 3)
  live_test(replication/up_store release asan)
  live_test(replication/store_engine asan)
  live_test(replication/store_faults asan)
  live_test(dynamodb/api_postgresql asan RUN dynamodb/api ${on_postgresql})
  live_test(dynamodb/ranges_postgresql asan RUN dynamodb/ranges Forks Splits ${on_postgresql})
  live_test(dynamodb/read_delay_postgresql asan RUN dynamodb/read_delay Reads ${on_postgresql})
  live_test(replication/kill_postgresql asan ${on_postgresql}
            RUN replication/kill KillFsync.test_kill_any_region_at_any_time)
  live_test(replication/replication_postgresql asan ${on_postgresql}
            RUN replication/replication -k both_cut -k c019 -k c029 -k removed_replica_hands -k every_type)
else()
  list(FILTER unlisted EXCLUDE REGEX "store")
endif()

foreach(name ${unlisted})
  if(name MATCHES "^sdks/(java|explore_projects)$") # they take turns, because Maven 3.8 does not lock its cache
    live_test(${name} sdks)
    set_tests_properties(live/${name} PROPERTIES RESOURCE_LOCK maven TIMEOUT 2400)
  elseif(name MATCHES "^sdks/")
    live_test(${name} sdks)
  else()
    live_test(${name} features asan)
  endif()
endforeach()
