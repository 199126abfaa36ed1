# The simulator over seeds, and the same with a deliberate bug each, which it must find.
set(patience 1500) # seconds for a test: ./check runs these at the lowest priority
add_executable(sim_main sim_main.c seeds.c)
target_link_libraries(sim_main sim)
# With sanitizers a seed takes ten times as long. That build runs fewer seeds, each once, and no planted bugs.
if(TIDEMARK_SANITIZE)
  set(fresh --once)
  set(TIDEMARK_SIM_SEEDS 8 CACHE STRING "Seeds that the test sim_eventual runs")
else()
  set(fresh --first 201) # sim_tool_seeds runs the seeds before, in all three simulators
  set(TIDEMARK_SIM_SEEDS 20 CACHE STRING "Seeds that the test sim_eventual runs")
endif()
add_test(NAME sim_eventual COMMAND sim_main ${fresh} --seeds ${TIDEMARK_SIM_SEEDS})
set_tests_properties(sim_eventual PROPERTIES LABELS sim TIMEOUT ${patience})
add_custom_target(eventual_seeds COMMAND sim_main --seeds 2000 USES_TERMINAL)
add_test(NAME sim_seeds COMMAND sim_main --once --file ${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt)
set_tests_properties(sim_seeds PROPERTIES LABELS sim TIMEOUT ${patience})

add_executable(sim_consensus_main sim_consensus_main.c seeds.c)
target_link_libraries(sim_consensus_main sim)
if(TIDEMARK_SANITIZE)
  set(TIDEMARK_SIM_CONSENSUS_SEEDS 150 CACHE STRING "Seeds that the test sim_consensus runs")
else()
  set(TIDEMARK_SIM_CONSENSUS_SEEDS 600 CACHE STRING "Seeds that the test sim_consensus runs")
endif()
add_test(NAME sim_consensus COMMAND sim_consensus_main ${fresh} --seeds ${TIDEMARK_SIM_CONSENSUS_SEEDS})
set_tests_properties(sim_consensus PROPERTIES LABELS sim TIMEOUT ${patience})

add_executable(sim_strong_main sim_strong_main.c seeds.c)
target_link_libraries(sim_strong_main sim)
if(TIDEMARK_SANITIZE)
  set(TIDEMARK_SIM_STRONG_SEEDS 30 CACHE STRING "Seeds that the test sim_strong runs")
else()
  set(TIDEMARK_SIM_STRONG_SEEDS 80 CACHE STRING "Seeds that the test sim_strong runs")
endif()
add_test(NAME sim_strong COMMAND sim_strong_main ${fresh} --seeds ${TIDEMARK_SIM_STRONG_SEEDS})
set_tests_properties(sim_strong PROPERTIES LABELS sim TIMEOUT ${patience})
add_test(NAME sim_strong_seeds
  COMMAND sim_strong_main --once --file ${CMAKE_CURRENT_SOURCE_DIR}/strong_seeds.txt)
set_tests_properties(sim_strong_seeds PROPERTIES LABELS sim TIMEOUT ${patience})

# `tidemark sim`: each seed twice to the same end, and what it prints. The target `seeds` also fails if the simulator no
# longer reaches one of its rare states.
if(NOT TIDEMARK_SANITIZE)
  add_test(NAME sim_tool_twice COMMAND tidemark sim --twice --seeds 10)
  set_tests_properties(sim_tool_twice PROPERTIES LABELS sim TIMEOUT ${patience})
  add_test(NAME sim_tool_seeds COMMAND tidemark sim --seeds 200)
  set_tests_properties(sim_tool_seeds PROPERTIES LABELS sim TIMEOUT ${patience})
  add_custom_target(seeds
    COMMAND bash -o pipefail -c "\"$0\" sim --seeds 2000 | tee seeds.log && ! grep MISSED seeds.log"
            $<TARGET_FILE:tidemark>
    DEPENDS tidemark USES_TERMINAL VERBATIM)
endif()
find_program(PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(PYTHON3)
  add_test(NAME sim_tool COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sim_tool_test.py
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim_tool PROPERTIES LABELS sim TIMEOUT ${patience}
    ENVIRONMENT "TIDEMARK_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endif()
if(TIDEMARK_SANITIZE)
  return()
endif()

# The library `planted` is the pure rooms with their bugs. Files that hold a bug are compiled once more, and all others
# are shared with the sound rooms. A new bug changes plant.h, and so the files are sorted again.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/conflict/base/plant.h)
set(planted_sources)
foreach(room base conflict replicator witness region_core check sim)
  get_target_property(room_sources ${room} SOURCES)
  list(FILTER room_sources EXCLUDE REGEX "pb-c\\.c$")
  set(compiled_again "^$")
  foreach(source ${room_sources})
    file(STRINGS ${CMAKE_SOURCE_DIR}/${source} bugs REGEX "planted\\(|TIDEMARK_PLANTED" LIMIT_COUNT 1)
    if(bugs OR room STREQUAL witness) # witness has a bug in a header
      list(APPEND planted_sources ${CMAKE_SOURCE_DIR}/${source})
      string(APPEND compiled_again "|/${source}.o$")
    endif()
  endforeach()
  list(APPEND planted_sources "$<FILTER:$<TARGET_OBJECTS:${room}>,EXCLUDE,${compiled_again}>")
endforeach()
add_library(planted STATIC ${planted_sources})
target_compile_definitions(planted PUBLIC TIDEMARK_PLANTED)
target_include_directories(planted SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/proto)
target_link_libraries(planted PUBLIC PkgConfig::PROTOBUF_C m)
add_dependencies(planted base conflict replicator witness region_core check sim)
add_executable(sim_planted sim_main.c seeds.c)
target_link_libraries(sim_planted planted)
add_executable(sim_consensus_planted sim_consensus_main.c seeds.c)
target_link_libraries(sim_consensus_planted planted)
add_executable(sim_strong_planted sim_strong_main.c seeds.c)
target_link_libraries(sim_strong_planted planted)
# The tool itself, with the bugs: that it makes what it finds smaller.
get_target_property(simulate_sources simulate SOURCES)
list(TRANSFORM simulate_sources PREPEND ${CMAKE_SOURCE_DIR}/)
add_executable(sim_tool_planted sim_tool_main.c ${simulate_sources})
target_link_libraries(sim_tool_planted planted run live outcome drive scenario PkgConfig::JANSSON m)
add_dependencies(sim_tool_planted simulate)
if(PYTHON3)
  add_test(NAME sim_tool_planted COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sim_tool_test.py Planted
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim_tool_planted PROPERTIES LABELS sim TIMEOUT ${patience}
    ENVIRONMENT "TIDEMARK_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
  # 1,000 seeds with a planted bug, in one share and in ten that are killed and started again.
  add_custom_target(campaign
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_CAMPAIGN_SEEDS=1000
            ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/sim_tool_test.py Planted.test_ten_shares_name_the_failures_of_one
    DEPENDS tidemark sim_tool_planted USES_TERMINAL)
endif()

# Every planted bug is to be found within its budget: by random schedules, in so many seeds; or by schedules made
# by hand (the test of the rules, which must then fail), where random ones would need too long. ./check runs these;
# the target `mutations` runs them all and prints a table.
set(bugs_eventual ttl-unseen skip-tie-break forget-tombstone ack-early reply-early drop-batch one-stamp loser-recorded
    record-not-undone leave-early split-early forgotten-let-in ledger-late home-new-image image-fuzzy restore-skips)
set(bugs_moves late-mark-early drain-durable)
set(bugs_transactions transaction-halves token-apart get-torn)
set(bugs_indexes entry-kept entry-apart backfill-early backfill-page cursor-ahead)
set(bugs_disks refill-from-first past-kept epoch-covers epoch-untold epoch-reused known-kept round-again
    rewind-unseen floor-ignored)
set(bugs_consensus read-own-term read-commit nonce-reused mark-early claim-unsynced leader-unsynced vote-not-persisted
    no-prevote no-check-quorum no-relay cut-matching damage-as-torn new-disk-votes mark-kept snapshot-term
    trim-committed append-twice any-term unknown-as-failed fail-at-once evaluate-stale applied-apart turn-ungated)
set(bugs_strong persisted-early stable-early read-unstable evaluate-on-lane index-apart install-keeps
    seal-ignored seal-ahead first-again batch-undone reply-early snapshot-no-records walk-beside-install lanes-stale
    snapshot-no-begin history-unasked)
set(bugs_rules read-no-round read-own-term read-commit read-old-term nonce-reused round-reused mark-early mark-kept
    mark-old-term claim-unsynced leader-unsynced figure-8 vote-not-persisted cut-matching damage-as-torn old-life
    turn-ungated)

# Some bugs need many seeds: the search for them begins shortly before one that is known.
set(first_restore-skips 121)
set(first_one-stamp 44)
set(first_get-torn 32)
set(first_split-early 29)
set(first_known-kept 2200)
set(first_floor-ignored 250)
set(first_round-again 220)
set(first_seal-ignored 200)
set(first_first-again 250)
set(first_seal-ahead 4690)
set(first_walk-beside-install 2950)
set(first_drain-durable 241)
foreach(bug ${bugs_eventual} ${bugs_transactions} ${bugs_indexes} ${bugs_disks} ${bugs_moves})
  set(first 1)
  if(bug IN_LIST bugs_disks OR bug IN_LIST bugs_moves)
    set(first 170) # disks are lost in two seeds of seven; from here on several bugs are found soon
  endif()
  if(first_${bug})
    set(first ${first_${bug}})
  endif()
  add_test(NAME sim_planted_${bug} COMMAND sim_planted --first ${first} --seeds 2000 --plant ${bug})
  set_tests_properties(sim_planted_${bug} PROPERTIES LABELS sim TIMEOUT ${patience})
endforeach()
foreach(bug ${bugs_consensus})
  add_test(NAME sim_consensus_planted_${bug} COMMAND sim_consensus_planted --seeds 5000 --plant ${bug})
  set_tests_properties(sim_consensus_planted_${bug} PROPERTIES LABELS sim TIMEOUT ${patience})
endforeach()
foreach(bug ${bugs_strong})
  set(first 1)
  if(first_${bug})
    set(first ${first_${bug}})
  endif()
  add_test(NAME sim_strong_planted_${bug} COMMAND sim_strong_planted --first ${first} --seeds 5000 --plant ${bug})
  set_tests_properties(sim_strong_planted_${bug} PROPERTIES LABELS sim TIMEOUT ${patience})
endforeach()
add_executable(witness_rules_planted ../unit/witness_rules_test.c ../lib/witness/one_member.c)
target_link_libraries(witness_rules_planted planted ${CMOCKA})
foreach(bug ${bugs_rules})
  add_test(NAME witness_rules_planted_${bug} COMMAND witness_rules_planted ${bug})
  set_tests_properties(witness_rules_planted_${bug} PROPERTIES LABELS sim TIMEOUT ${patience} WILL_FAIL TRUE)
endforeach()

# Bugs that seeds do not come by are caught by unit tests of the core, with schedules made by hand.
file(GLOB core_fixture ../lib/*.c ../lib/core/*.c)
add_library(planted_fixture STATIC ${core_fixture})
target_link_libraries(planted_fixture PUBLIC planted ${CMOCKA})
add_custom_target(planted_tests)
macro(caught_by_hand test) # and the bugs
  add_executable(${test}_planted ../unit/${test}_test.c)
  target_link_libraries(${test}_planted planted_fixture)
  add_dependencies(planted_tests ${test}_planted)
  foreach(bug ${ARGN})
    add_test(NAME ${test}_planted_${bug} COMMAND ${test}_planted ${bug} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(${test}_planted_${bug} PROPERTIES LABELS sim TIMEOUT ${patience} WILL_FAIL TRUE)
    list(APPEND by_hand "rules 0 $<TARGET_FILE:${test}_planted> ${bug}")
  endforeach()
endmacro()
caught_by_hand(core_format format-late)
caught_by_hand(core_disk_loss orphans-kept source-lost deleted-returns)
caught_by_hand(core_strong_snapshot install-at-once)
caught_by_hand(core_strong_log cut-drops-row cut-keeps-row)

set(bugs_verdicts door-repeats row-dropped untold-promised tail-stale number-claimed tables-by-name deletion-hides)

if(PYTHON3)
  add_custom_target(mutations
    COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/mutations.py
            --plants ${CMAKE_SOURCE_DIR}/conflict/base/plant.h
            "eventual 2000 $<TARGET_FILE:sim_planted> ${bugs_eventual} ${bugs_moves}"
            "transactions 2000 $<TARGET_FILE:sim_planted> ${bugs_transactions}"
            "indexes 2000 $<TARGET_FILE:sim_planted> ${bugs_indexes}"
            "disks 170+2000 $<TARGET_FILE:sim_planted> ${bugs_disks}"
            ${by_hand}
            "live 0 ${CMAKE_BINARY_DIR}/planted ${bugs_verdicts}"
            "consensus 5000 $<TARGET_FILE:sim_consensus_planted> ${bugs_consensus}"
            "strong 5000 $<TARGET_FILE:sim_strong_planted> ${bugs_strong}"
            "rules 0 $<TARGET_FILE:witness_rules_planted> ${bugs_rules}"
    DEPENDS sim_planted sim_consensus_planted sim_strong_planted witness_rules_planted planted_tests planted_programs
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} VERBATIM USES_TERMINAL)
endif()

# The programs with the bugs, in a directory of their own, where they find each other: `--plant BUG` goes from
# tidemark to each Region. All of the planted rooms are linked, so that nothing is taken from the sound ones.
set(planted_bin ${CMAKE_BINARY_DIR}/planted)
set(planted_harness chaos/main.c chaos/live/site_spawn.c chaos/live/door.c chaos/live/door_record.c
    chaos/run/sharded.c chaos/check/reach_logs.c chaos/check/versions.c conflict/base/plant.c)
list(TRANSFORM planted_harness PREPEND ${CMAKE_SOURCE_DIR}/)
add_executable(planted_tidemark ${planted_harness})
target_compile_definitions(planted_tidemark PRIVATE TIDEMARK_PLANTED)
target_link_libraries(planted_tidemark simulate run live sim)
add_executable(planted_region ${CMAKE_SOURCE_DIR}/region/main.c ${CMAKE_SOURCE_DIR}/region/api/tail.c)
add_executable(planted_witness ${CMAKE_SOURCE_DIR}/region/witness_main.c)
foreach(name tidemark region witness)
  string(REPLACE "tidemark-tidemark" "tidemark" program tidemark-${name})
  set_target_properties(planted_${name} PROPERTIES OUTPUT_NAME ${program} RUNTIME_OUTPUT_DIRECTORY ${planted_bin})
  if(NOT name STREQUAL tidemark)
    target_link_libraries(planted_${name} $<LINK_LIBRARY:WHOLE_ARCHIVE,planted> region_node)
  endif()
endforeach()
add_custom_target(planted_programs
  COMMAND ${CMAKE_COMMAND} -E copy_if_different $<TARGET_FILE:tidemark-disk> ${planted_bin}
  DEPENDS planted_tidemark planted_region planted_witness tidemark-disk)

# Each bug that a user could feel is failed by a shipped scenario on real processes: all of them in the target
# `broken`, two in ./check.
if(PYTHON3)
  set(broken ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${planted_bin} PYTHONDONTWRITEBYTECODE=1
             ${PYTHON3} ${CMAKE_SOURCE_DIR}/tests/live/live_broken.py)
  add_custom_target(broken COMMAND ${broken} --all USES_TERMINAL)
  add_dependencies(broken planted_programs)
  add_dependencies(planted_programs opinion_main)
  add_test(NAME live_broken_verdicts COMMAND ${PYTHON3} -B ${CMAKE_SOURCE_DIR}/tests/live/live_broken_verdicts.py)
  set_tests_properties(live_broken_verdicts PROPERTIES LABELS sim TIMEOUT 600
                       ENVIRONMENT TIDEMARK_BUILD=${planted_bin})
  add_test(NAME live_broken COMMAND ${broken} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(live_broken PROPERTIES LABELS sim TIMEOUT 600 PROCESSORS 2 SKIP_RETURN_CODE 77)
endif()
