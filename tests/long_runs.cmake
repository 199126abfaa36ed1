# SPDX-License-Identifier: Apache-2.0
# Targets that run a test for longer than ./check does, or that need more than ./check installs.
# CONTRIBUTING.md lists them with their presets.

# long_run(TARGET [VARIABLE=VALUE...] COMMAND...)
function(long_run target)
  add_custom_target(${target} USES_TERMINAL DEPENDS ${programs} linear_main opinion_main played_main
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} PYTHONDONTWRITEBYTECODE=1 ${ARGN})
endfunction()
set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(live ${PYTHON3} ${here}/live)

# Unit tests with more random cases.
long_run(partiql TIDEMARK_PARTIQL_SEEDS=300 $<TARGET_FILE:region.api.partiql_pairs_test>)
long_run(tenants TIDEMARK_REQUESTS=10000 $<TARGET_FILE:region.api.policy.tenants_test>)
long_run(access-rows TIDEMARK_ACCESS_ROWS=50000 $<TARGET_FILE:chaos.tables.access.region_test>)

# Killed Regions and lost machines, under load.
long_run(ranges TIDEMARK_RANGES_FULL=1 ${live}/live_ranges.py)
long_run(kill TIDEMARK_KILL_ROUNDS=50 TIDEMARK_KILL_WRITES=20000 ${live}/live_kill.py)
long_run(bank TIDEMARK_BANK_ROUNDS=20 TIDEMARK_BANK_TRANSFERS=1000 ${live}/live_bank.py) # transfers between accounts
long_run(machines TIDEMARK_MACHINE_ROUNDS=20 ${live}/live_machines.py Losses)
long_run(forget TIDEMARK_FORGET_SEEDS=100 ${live}/live_forget.py Seeded)
long_run(losses ${live}/live_losses.py --runs 50) # of each mode
long_run(overlap ${live}/live_overlap.py --runs 50) # the same outages in the simulator
long_run(soak ${live}/soak.py) # ten minutes of random faults on both modes

# Features with more data.
long_run(restores TIDEMARK_RESTORE_WRITES=40000 ${live}/live_backups.py) # restored to twenty random seconds
long_run(exports TIDEMARK_EXPORT_ITEMS=100000 ${live}/live_exports.py)
long_run(backfill TIDEMARK_INDEX_ITEMS=100000 TIDEMARK_INDEX_RATE=5000 ${live}/live_backfill.py) # writes a second
long_run(vectors TIDEMARK_VECTORS=10000 ${live}/live_vectors.py)
long_run(keys TIDEMARK_KEY_REQUESTS=20000 ${live}/live_insights.py)
long_run(homes TIDEMARK_HOME_WRITES=5000 ${live}/live_homes.py)
long_run(moves TIDEMARK_MOVE_SEEDS=100 ${live}/live_moves.py)

# Strong tables.
long_run(strong_rounds ${live}/live_strong_rounds.py --rounds 200) # under faults
long_run(strong_reads TIDEMARK_STRONG_READS=10000 ${live}/live_strong_sdk.py) # each write is read elsewhere at once
long_run(strong_latency ${live}/live_strong_latency.py --measure) # also how long a leader's death is felt
add_custom_target(model COMMAND ${here}/model/run.sh USES_TERMINAL) # under ten minutes

# Verdicts on a program.
long_run(trails ${live}/live_trails.py --runs 100)
long_run(checkpoints ${live}/live_checkpoints.py --runs 500)
long_run(rpo ${live}/live_rpo.py --runs 100)
long_run(opinions ${live}/live_opinions.py --runs 20)
long_run(verdicts ${live}/live_verdicts.py --all)
long_run(long_run ${PYTHON3} ${here}/bench/long_run.py) # the verdict on ten minutes of 5,000 requests a second

# Searches for failures.
long_run(searches TIDEMARK_EXPLORE_ROUNDS=20 ${live}/live_explore_services.py)

# The AWS services around a table.
long_run(departures TIDEMARK_RUNS=300 ${live}/live_departures.py)
long_run(terraform PYTHONPATH=${here}/live ${live}/terraform/cycle.py)

# PostgreSQL.
long_run(store TIDEMARK_STORE_ROUNDS=3 ${live}/live_store.py)
long_run(store_faults TIDEMARK_STORE_FAULTS=all ${live}/live_store_faults.py)
long_run(on_postgresql ${live}/on_engine.py postgresql)
long_run(on_copies ${live}/on_engine.py copies)
long_run(copies TIDEMARK_COPIES=all ${live}/live_copies.py)

# Packages. The last two need root.
long_run(pip_from_source TIDEMARK_FROM_SOURCE=1 ${live}/live_clients.py FromSource)
long_run(chart PYTHONPATH=${here}/live:${here}/package ${live}/chart/cases.py)
add_custom_target(clean_roots COMMAND ${here}/package/run.sh USES_TERMINAL) # builds the presets release and portable
