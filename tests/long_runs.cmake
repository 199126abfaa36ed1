# SPDX-License-Identifier: Apache-2.0
# Targets that run a test for longer than ./check does, or that need more than ./check installs.
# CONTRIBUTING.md says which presets and programs they need.

# long_run(TARGET [VARIABLE=VALUE...] COMMAND...)
function(long_run target)
  add_custom_target(${target} USES_TERMINAL DEPENDS ${programs} linear_main opinion_main played_main
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} PYTHONDONTWRITEBYTECODE=1
            PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/live ${ARGN})
endfunction()
set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(live ${PYTHON3} ${here}/live)

# Unit tests with more random cases.
long_run(partiql TIDEMARK_PARTIQL_SEEDS=300 $<TARGET_FILE_DIR:unit.region.api>/partiql_pairs_test)
add_dependencies(partiql unit.region.api)
long_run(tenants TIDEMARK_REQUESTS=10000 $<TARGET_FILE_DIR:unit.region.api.policy>/tenants_test)
add_dependencies(tenants unit.region.api.policy)
long_run(access-rows TIDEMARK_ACCESS_ROWS=50000 $<TARGET_FILE_DIR:unit.chaos.tables.access>/region_test)
add_dependencies(access-rows unit.chaos.tables.access)

# Killed Regions and lost machines, under load.
long_run(ranges TIDEMARK_RANGES_FULL=1 ${live}/dynamodb/ranges_test.py)
long_run(kill TIDEMARK_KILL_ROUNDS=50 TIDEMARK_KILL_WRITES=20000 ${live}/replication/kill_test.py)
long_run(bank TIDEMARK_BANK_ROUNDS=20 TIDEMARK_BANK_TRANSFERS=1000 ${live}/dynamodb/transaction_kills_test.py)
long_run(machines TIDEMARK_MACHINE_ROUNDS=20 ${live}/replication/machines_test.py Losses)
long_run(forget TIDEMARK_FORGET_SEEDS=100 ${live}/replication/forget_test.py Seeded)
long_run(losses ${live}/verdicts/seeded_losses_test.py --runs 50) # of each mode
long_run(overlap ${live}/faults/overlap_test.py --runs 50) # the same outages in the simulator
long_run(soak ${live}/faults/soak.py) # ten minutes of random faults on both modes

# Features with more data.
long_run(restores TIDEMARK_RESTORE_WRITES=40000 ${live}/dynamodb/backups_test.py) # restored to twenty random seconds
long_run(exports TIDEMARK_EXPORT_ITEMS=100000 ${live}/dynamodb/exports_test.py)
long_run(backfill TIDEMARK_INDEX_ITEMS=100000 TIDEMARK_INDEX_RATE=5000 ${live}/dynamodb/backfill_test.py)
long_run(vectors TIDEMARK_VECTORS=10000 ${live}/dynamodb/vectors_test.py)
long_run(keys TIDEMARK_KEY_REQUESTS=20000 ${live}/dynamodb/insights_test.py)
long_run(homes TIDEMARK_HOME_WRITES=5000 ${live}/replication/homes_test.py)
long_run(moves TIDEMARK_MOVE_SEEDS=100 ${live}/replication/home_moves_test.py)

# Strong tables.
long_run(strong_rounds ${live}/replication/strong_rounds_test.py --rounds 200) # under faults
long_run(strong_reads TIDEMARK_STRONG_READS=10000 ${live}/clients/strong_sdk_test.py) # each write is read elsewhere
long_run(strong_latency ${live}/replication/strong_latency_test.py --measure) # also how long a leader's death is felt
add_custom_target(model COMMAND ${here}/model/run.sh USES_TERMINAL) # under ten minutes

# Verdicts on a program.
long_run(lost_list ${live}/verdicts/lost_list_test.py --runs 100)
long_run(checkpoints ${live}/verdicts/checkpoints_test.py --runs 500)
long_run(random_truth ${live}/verdicts/random_truth_test.py --seeds 300 --at-once 3)
long_run(styles ${live}/verdicts/styles_test.py --seeds 300)
long_run(shop_seeds ${live}/verdicts/checks_test.py Shop)
long_run(journey_seeds TIDEMARK_ALL_SEEDS=1 ${live}/verdicts/journeys_test.py Seeds)
long_run(routing_times ${live}/verdicts/routing_times_test.py)
long_run(causes ${live}/verdicts/causes_test.py Played)
long_run(random_operations ${live}/verdicts/random_operations_test.py --seeds 200)
long_run(rpo ${live}/verdicts/rpo_test.py --runs 100)
long_run(two_judges ${live}/verdicts/two_judges_test.py --runs 20)
long_run(verdicts ${live}/verdicts/known_losses_test.py --all)

# Searches for failures.
long_run(suites TIDEMARK_EXPLORE_ROUNDS=10 ${live}/faults/explore_suites_test.py)
long_run(searches TIDEMARK_EXPLORE_ROUNDS=20 ${live}/faults/explore_services_test.py)

# The AWS services around a table.
long_run(departures TIDEMARK_RUNS=300 ${live}/verdicts/departures_test.py)
long_run(terraform ${live}/clients/terraform/cycle.py)

# PostgreSQL.
long_run(store TIDEMARK_STORE_ROUNDS=3 ${live}/replication/store_test.py)
long_run(store_faults TIDEMARK_STORE_FAULTS=all ${live}/replication/store_faults_test.py)
long_run(on_postgresql ${live}/replication/on_engine.py postgresql)
long_run(on_copies ${live}/replication/on_engine.py copies)
long_run(copies TIDEMARK_COPIES=all ${live}/replication/copies_test.py)

# Packages. All but the first need root.
long_run(pip_from_source TIDEMARK_FROM_SOURCE=1 ${live}/clients/helpers_test.py FromSource)
long_run(chart PYTHONPATH=${here}/live:${here}/package ${live}/harness/chart/cases.py)
foreach(name clean_roots containers from_source) # they make their own builds
  add_custom_target(${name} COMMAND ${here}/package/run.sh ${name} USES_TERMINAL)
endforeach()
