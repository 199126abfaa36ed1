# SPDX-License-Identifier: Apache-2.0
# Live tests: programs that start real clusters out of this build directory. Each has the label `live`, and a label for
# each place in which ./check runs it:
#
#   features   ./check, on the preset test        asan   ./check deep, with AddressSanitizer
#   release    ./check deep, on the release       tsan   ./check deep, with ThreadSanitizer
#   alone      ./check deep, on the release, when all other tests have ended
#
# A program without a row below runs in `features` and `asan`. ctest begins with the tests of the most seconds, so that
# all end together. A test that can run nothing here, for want of a client, says so and is counted as skipped.
find_program(PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(NOT PYTHON3)
  return()
endif()

file(GLOB unlisted CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_LIST_DIR}
     ${CMAKE_CURRENT_LIST_DIR}/live_*.py ${CMAKE_CURRENT_LIST_DIR}/*_test.py)
list(TRANSFORM unlisted REPLACE "\\.py$" "")
list(REMOVE_ITEM unlisted grpc_client_test) # link_test runs it, with a server's port
list(REMOVE_ITEM unlisted live_broken live_broken_verdicts) # they need planted bugs: tests/sim/CMakeLists.txt

# live_test(NAME SECONDS LABEL... [RUN PROGRAM ARGUMENT...] [WITH VARIABLE=VALUE...])
function(live_test name seconds)
  cmake_parse_arguments(ARG "" "" "RUN;WITH" ${ARGN})
  set(labels live ${ARG_UNPARSED_ARGUMENTS})
  list(REMOVE_ITEM unlisted ${name})
  set(unlisted ${unlisted} PARENT_SCOPE)
  if(NOT TIDEMARK_TESTS AND NOT labels MATCHES "release|alone") # the others may need the helpers of tests/
    return()
  endif()
  if(NOT ARG_RUN)
    set(ARG_RUN ${name}.py)
  endif()
  add_test(NAME ${name} COMMAND ${PYTHON3} ${CMAKE_CURRENT_LIST_DIR}/${ARG_RUN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set(variables TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_TEST_NAME=${name} PYTHONDONTWRITEBYTECODE=1 ${ARG_WITH})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" COST ${seconds} TIMEOUT 1200 SKIP_RETURN_CODE 77
                       ENVIRONMENT "${variables}")
endfunction()

live_test(live_chaos 90 features asan)
live_test(live_strong_faults 80 features asan)
live_test(live_strong_catch_up 10 features asan)
live_test(live_console 40 features asan)
live_test(live_sdk_services 40 release)
live_test(live_shop 35 features asan)
live_test(live_dax 8 features asan RUN live_dax.py Caches Connections)
live_test(live_dax_more 10 asan RUN live_dax.py Tables Secure)
live_test(live_dax_outages 5 asan)
live_test(live_dax_clusters 25 asan)
live_test(live_zones 8 features asan RUN live_zones.py Zones Lease)
live_test(live_zones_scenario 10 asan RUN live_zones.py Scenario)
live_test(live_cloudtrail 3 features asan RUN live_cloudtrail.py Sdk)
live_test(live_cloudtrail_cli 10 release RUN live_cloudtrail.py Cli)
live_test(live_triggers 5 features asan RUN live_triggers.py Delivery)
live_test(live_triggers_faults 40 asan RUN live_triggers.py Faults Settings Scenario)
live_test(live_trigger_streams 25 asan RUN live_trigger_streams.py Streams Exactness)
live_test(live_trigger_templates 8 asan)
live_test(live_alarms 4 features asan RUN live_alarms.py Alarms Base)
live_test(live_alarms_slow 20 release RUN live_alarms.py Slow)
live_test(live_scaling 3 features asan RUN live_scaling.py Scaling)
live_test(live_scaling_slow 25 asan RUN live_scaling.py Slow)
live_test(live_stacks 30 features asan)
live_test(live_stacks_runs 40 release asan)
live_test(live_strong_rounds 30 features asan)
live_test(live_losses 25 features asan)
live_test(live_kms 4 features asan RUN live_kms.py Keys)
live_test(live_kms_long 20 asan RUN live_kms.py Long)
live_test(live_kms_losses 20 asan)
live_test(live_throttled_tables 8 asan)
live_test(live_unjudged_tables 12 asan)
live_test(live_commanded_faults 12 asan)
live_test(live_fault_list 8 features asan RUN live_fault_list.py Mixing)
live_test(live_fault_sequences 30 release RUN live_fault_list.py Sequences)
live_test(live_failover_limits 20 features)
live_test(live_failover_definition 12 features)
live_test(live_refused_writes 20 release)
live_test(live_departures 20 asan)
live_test(live_kinesis 4 features asan RUN live_kinesis.py Streams)
live_test(live_kinesis_long 20 asan RUN live_kinesis.py Long Wipe Outside)
live_test(live_units 3 features asan RUN live_units.py Running Run)
live_test(live_replication 10 features asan tsan)
live_test(live_kill 10 features asan tsan)
live_test(live_install 5 features release)
live_test(check_test 10 features)
live_test(live_limits_brief 5 features asan RUN live_limits.py Brief)
live_test(live_limits 120 release RUN live_limits.py Full Hostile)

# Most of their time goes to the start of a client, or to its compiler.
live_test(live_cli 150 release)
live_test(live_manual 140 release)
live_test(live_explore_services 90 release)
live_test(live_clients 80 release)
live_test(live_explore_runners 80 release)
live_test(live_strong_sdk 65 release)
live_test(live_go 40 release)
live_test(live_languages 20 release)
live_test(live_units_clients 5 release RUN live_units.py Clients)
live_test(live_readme 15 features RUN live_manual.py Examples.test_readme Blocks Links Text Help)

live_test(live_idle 5 alone)
live_test(live_strong_latency 15 alone)

# The last three repeat tests with three copies in each Region. The target `on_copies` repeats all that apply.
set(on_copies WITH TIDEMARK_ENGINE=copies TIDEMARK_KILL_ROUNDS=3 TIDEMARK_KILL_WRITES=300)
live_test(live_copies 8 features asan RUN live_copies.py Copies Directories)
live_test(live_copies_cuts 10 features asan RUN live_copies.py PowerCuts)
live_test(live_copies_scenarios 30 asan RUN live_copies.py Scenarios)
live_test(live_api_copies 5 asan RUN live_api.py ${on_copies})
live_test(live_replication_copies 15 asan RUN live_replication.py ${on_copies})
live_test(live_kill_copies 15 asan RUN live_kill.py ${on_copies})

# The last four repeat a few tests with the rows in PostgreSQL. The target `on_postgresql` repeats all that apply.
if(TIDEMARK_POSTGRESQL)
  set(on_postgresql WITH TIDEMARK_ENGINE=postgresql TIDEMARK_KILL_ROUNDS=3 TIDEMARK_KILL_WRITES=300)
  live_test(live_store 25 release asan)
  set_tests_properties(live_store PROPERTIES PROCESSORS 3) # its cases run side by side, against the lease's deadlines
  live_test(live_up_store 25 release asan)
  live_test(live_store_engine 15 asan)
  live_test(live_store_faults 10 asan)
  live_test(live_api_postgresql 5 asan RUN live_api.py ${on_postgresql})
  live_test(live_ranges_postgresql 10 asan RUN live_ranges.py Forks Splits ${on_postgresql})
  live_test(live_read_delay_postgresql 10 asan RUN live_read_delay.py Reads ${on_postgresql})
  live_test(live_kill_postgresql 5 asan RUN live_kill.py KillFsync.test_kill_any_region_at_any_time ${on_postgresql})
  live_test(live_replication_postgresql 5 asan ${on_postgresql}
            RUN live_replication.py -k both_cut -k c019 -k c029 -k removed_replica_hands -k every_type)
else()
  list(FILTER unlisted EXCLUDE REGEX "store")
endif()

foreach(name ${unlisted})
  live_test(${name} 10 features asan)
endforeach()
