# SPDX-License-Identifier: Apache-2.0
# Live tests: programs that start real clusters out of this build directory. Label `live`; `ctest -LE live` leaves
# them out. A test that can run nothing here, for want of a client, says so and is counted as skipped.
find_program(PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(PYTHON3)
  file(GLOB live_tests CONFIGURE_DEPENDS live/live_*.py live/*_test.py)
  list(FILTER live_tests EXCLUDE REGEX "/grpc_client_test") # net_link_test runs it, with a server's port
  list(FILTER live_tests EXCLUDE REGEX "/live_broken") # runs programs with planted bugs: sim/CMakeLists.txt
  foreach(source ${live_tests})
    get_filename_component(stem ${source} NAME_WE)
    add_test(NAME ${stem} COMMAND ${PYTHON3} ${source} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(${stem} PROPERTIES LABELS live TIMEOUT 1200 SKIP_RETURN_CODE 77
      ENVIRONMENT "TIDEMARK_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
  endforeach()

  # A few of them again, with the rows in PostgreSQL. The target `on_postgresql` runs all that apply.
  function(add_postgresql_test stem)
    add_test(NAME ${stem}_postgresql WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
      COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/${stem}.py ${ARGN})
    set(variables TIDEMARK_BUILD=${CMAKE_BINARY_DIR} PYTHONDONTWRITEBYTECODE=1 TIDEMARK_ENGINE=postgresql
                  TIDEMARK_TEST_NAME=${stem}_postgresql TIDEMARK_KILL_ROUNDS=3 TIDEMARK_KILL_WRITES=300)
    set_tests_properties(${stem}_postgresql PROPERTIES LABELS live TIMEOUT 1200 SKIP_RETURN_CODE 77
      ENVIRONMENT "${variables}")
  endfunction()
  if(TIDEMARK_POSTGRESQL)
    add_postgresql_test(live_api)
    add_postgresql_test(live_replication -k both_cut -k c019 -k c029 -k removed_replica_hands -k every_type)
    add_postgresql_test(live_kill KillFsync.test_kill_any_region_at_any_time)
  else()
    set_tests_properties(live_up_store PROPERTIES DISABLED ON)
  endif()

  # ctest begins with what takes longest, and so two at a time end together.
  set_tests_properties(live_strong_faults PROPERTIES COST 60)
  set_tests_properties(live_losses PROPERTIES COST 50)
  set_tests_properties(live_strong_rounds PROPERTIES COST 25)

  # Reports of made-up runs, which live_report.py looks at.
  add_test_library(report)
  add_executable(report_pages_main live/report_pages_main.c)
  target_link_libraries(report_pages_main testlib_report)

  # Judges the histories that live_strong_rounds.py records.
  add_executable(linear_main live/linear_main.c)
  target_link_libraries(linear_main check)

  # The PostgreSQL engine against the store in memory, and a Region as it is built without that engine; both for
  # live_store_engine.py. The linker takes absent.c's functions, and leaves the engine in the archive.
  add_executable(store_twin_main live/store_twin_main.c)
  target_link_libraries(store_twin_main region_node)
  add_executable(store_absent_main ../region/main.c ../region/process/postgresql/absent.c)
  target_link_libraries(store_absent_main region_node)

  # One large group of deletes, for `bench.py --only store`.
  add_executable(store_deletes_main bench/store_deletes_main.c)
  target_link_libraries(store_deletes_main region_node)

  # The built-in workloads as clients of a front door, for live_opinions.py.
  add_executable(opinion_main live/opinion_main.c)
  target_link_libraries(opinion_main drive)

  # pip compiles the programs, from the repository's HEAD and from the sdist. ./check packs those that are built.
  add_custom_target(pip_from_source
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_FROM_SOURCE=1 PYTHONDONTWRITEBYTECODE=1
            ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_clients.py FromSource
    DEPENDS tidemark tidemark-region tidemark-witness USES_TERMINAL)

  # The whole run of the kill test, as against the short one of ./check.
  add_custom_target(kill
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_KILL_ROUNDS=50
            TIDEMARK_KILL_WRITES=20000 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_kill.py
    DEPENDS tidemark tidemark-region tidemark-witness USES_TERMINAL)

  # Likewise of transfers between accounts.
  add_custom_target(bank
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_BANK_ROUNDS=20
            TIDEMARK_BANK_TRANSFERS=1000 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_bank.py
    DEPENDS tidemark tidemark-region tidemark-witness USES_TERMINAL)

  # Random statements against their plain requests.
  add_custom_target(partiql
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_PARTIQL_SEEDS=300 $<TARGET_FILE:api_partiql_pairs_test> USES_TERMINAL)

  # 40,000 random writes, restored to twenty random seconds.
  add_custom_target(restores
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_RESTORE_WRITES=40000
            ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_backups.py
    DEPENDS tidemark tidemark-region tidemark-witness USES_TERMINAL)

  # A table of 100,000 items is exported and imported again.
  add_custom_target(exports
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_EXPORT_ITEMS=100000
            ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_exports.py
    DEPENDS tidemark tidemark-region tidemark-witness USES_TERMINAL)
  # 10,000 generated requests of three tenants against a plain evaluator of their policy.
  add_custom_target(tenants
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_REQUESTS=10000 $<TARGET_FILE:api_tenants_test> USES_TERMINAL)

  # An index on 100,000 items, while 5,000 writes a second go on.
  add_custom_target(backfill
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_INDEX_ITEMS=100000
            TIDEMARK_INDEX_RATE=5000 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_backfill.py
    DEPENDS tidemark tidemark-region tidemark-witness USES_TERMINAL)

  # What ./check runs of strong tables in part: 200 rounds under faults, 10,000 writes each read elsewhere at
  # once; and what it does not measure: latencies, and how long a leader's death is felt.
  set(live_environment ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} PYTHONDONTWRITEBYTECODE=1)
  set(live_programs DEPENDS tidemark tidemark-region tidemark-witness linear_main USES_TERMINAL)
  add_custom_target(strong_rounds
    COMMAND ${live_environment} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_strong_rounds.py --rounds 200
    ${live_programs})
  add_custom_target(strong_reads
    COMMAND ${live_environment} TIDEMARK_STRONG_READS=10000
            ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_strong_sdk.py
    ${live_programs})
  add_custom_target(strong_latency
    COMMAND ${live_environment} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_strong_latency.py --measure
    ${live_programs})

  # Ten minutes of a program at 5,000 requests a second, and the time and memory that its verdict takes.
  add_custom_target(long_run
    COMMAND ${live_environment} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/bench/long_run.py
    ${live_programs})

  # Three machines, of which one is lost under load 20 times.
  add_custom_target(machines
    COMMAND ${live_environment} TIDEMARK_MACHINE_ROUNDS=20
            ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_machines.py Losses
    ${live_programs})

  # Each failure of a Region's PostgreSQL servers three times, at full load, with its stalls and take-over times.
  add_custom_target(store
    COMMAND ${live_environment} TIDEMARK_STORE_ROUNDS=3 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_store.py
    DEPENDS tidemark-region USES_TERMINAL)

  # 100 seeded runs of faults while homes move.
  add_custom_target(moves
    COMMAND ${live_environment} TIDEMARK_MOVE_SEEDS=100 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_moves.py
    ${live_programs})

  # SearchVectors through the SDK for JavaScript against a plain sort of 10,000 vectors.
  add_custom_target(vectors
    COMMAND ${live_environment} TIDEMARK_VECTORS=10000 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_vectors.py
    ${live_programs})

  # `tidemark keys` against a client's own counts of 20,000 requests.
  add_custom_target(keys
    COMMAND ${live_environment} TIDEMARK_KEY_REQUESTS=20000 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_insights.py
    ${live_programs})

  # `tidemark access check` against a Region's answers to 50,000 drawn conditions.
  add_custom_target(access-rows
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_ACCESS_ROWS=50000 $<TARGET_FILE:access_region_test>
    DEPENDS access_region_test USES_TERMINAL)

  # 5,000 writes by boto3, of which one in a hundred goes to another Region than its home.
  add_custom_target(homes
    COMMAND ${live_environment} TIDEMARK_HOME_WRITES=5000 ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_homes.py
    ${live_programs})

  # Verdicts on a program: against its own ledger, against the checkers of values, and in cases made by hand.
  set(run_live ${live_environment} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live)
  add_custom_target(trails COMMAND ${run_live}/live_trails.py --runs 100 ${live_programs})
  add_custom_target(rpo COMMAND ${run_live}/live_rpo.py --runs 100 ${live_programs})
  add_custom_target(opinions COMMAND ${run_live}/live_opinions.py --runs 20 ${live_programs})
  add_custom_target(verdicts COMMAND ${run_live}/live_verdicts.py --all ${live_programs})
  add_dependencies(opinions opinion_main)

  # Regions that are lost under load and forgotten, against the clients' own ledger.
  add_custom_target(forget COMMAND ${live_environment} TIDEMARK_FORGET_SEEDS=100
    ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_forget.py Seeded ${live_programs})

  # The shipped scenarios on PostgreSQL, spares, faults that overlap, and runs that are killed.
  add_custom_target(store_faults COMMAND ${live_environment} TIDEMARK_STORE_FAULTS=all
    ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_store_faults.py ${live_programs})

  # The Helm chart, under a real control plane of Kubernetes and a stand-in kubelet. It needs root.
  add_custom_target(chart
    COMMAND ${live_environment} PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/live:${CMAKE_CURRENT_SOURCE_DIR}/package
            ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/chart/cases.py ${live_programs})

  # The live tests of the API, replication and killed Regions, with the rows in PostgreSQL.
  add_custom_target(on_postgresql COMMAND ${run_live}/on_postgresql.py ${live_programs})

  # Fifty Regions lost under each mode, of which ./check loses two; and ten minutes of random faults on both.
  add_custom_target(losses
    COMMAND ${live_environment} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/live_losses.py --runs 50
    ${live_programs})
  add_custom_target(soak
    COMMAND ${live_environment} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/live/soak.py
    ${live_programs})
endif()
