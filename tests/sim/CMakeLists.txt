# The simulator over seeds, and the same with a deliberate bug each, which it must find. Each test has the label sim.
# ./check runs those that also have `few_seeds`. ./check deep runs those with `timed` first, as they have deadlines, and
# the others at the lowest priority.
set(patience 3600) # seconds for a test at that priority
function(add_sim_test name label) # and its command
  add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "sim;${label}" TIMEOUT ${patience}
    ENVIRONMENT "TIDEMARK_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()

foreach(program sim_main sim_consensus_main sim_strong_main sim_copies_main)
  add_executable(${program} ${program}.c seeds.c)
  target_link_libraries(${program} sim)
  add_dependencies(check_programs ${program})
endforeach()

# With sanitizers a seed takes ten times as long. That build runs each seed once, and no planted bugs.
set(deep_seeds 2000)
if(TIDEMARK_SANITIZE)
  set(fresh --once)
  set(seed_counts 40 300 80 100)
else()
  math(EXPR first "${deep_seeds} + 1")
  set(fresh --first ${first})
  set(seed_counts 20 600 80 200)
endif()
set(worlds eventual consensus strong copies)
set(world_programs sim_main sim_consensus_main sim_strong_main sim_copies_main)
set(variables TIDEMARK_SIM_SEEDS TIDEMARK_SIM_CONSENSUS_SEEDS TIDEMARK_SIM_STRONG_SEEDS
    TIDEMARK_SIM_COPIES_SEEDS) # each overrides a count
foreach(world program variable count IN ZIP_LISTS worlds world_programs variables seed_counts)
  if(${variable})
    set(count ${${variable}})
  endif()
  add_sim_test(sim_${world} few_seeds ${program} ${fresh} --seeds ${count})
endforeach()
add_sim_test(sim_seeds few_seeds sim_main --once --file ${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt)
add_sim_test(sim_strong_seeds few_seeds sim_strong_main --once --file ${CMAKE_CURRENT_SOURCE_DIR}/strong_seeds.txt)
if(PYTHON3)
  add_sim_test(sim_tool few_seeds ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sim_tool_test.py)
endif()
add_custom_target(eventual_seeds COMMAND sim_main --seeds ${deep_seeds} USES_TERMINAL)
if(TIDEMARK_SANITIZE)
  return()
endif()

# `tidemark sim`. A seed that runs twice must end alike. A mode's test also fails if no seed reaches one of its rare
# states.
add_sim_test(sim_tool_twice few_seeds tidemark sim --twice --seeds 10)
foreach(mode mrec mrsc consensus copies)
  add_sim_test(sim_tool_seeds_${mode} many_seeds tidemark sim --mode ${mode} --seeds ${deep_seeds})
  set_tests_properties(sim_tool_seeds_${mode} PROPERTIES FAIL_REGULAR_EXPRESSION MISSED COST 100)
endforeach()
add_custom_target(seeds COMMAND ${CMAKE_CTEST_COMMAND} --verbose -L many_seeds DEPENDS tidemark USES_TERMINAL)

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
add_executable(sim_copies_planted sim_copies_main.c seeds.c)
target_link_libraries(sim_copies_planted planted)
# The tool itself, with the bugs: that it makes what it finds smaller.
add_executable(sim_tool_planted sim_tool_main.c ${CMAKE_SOURCE_DIR}/chaos/cli/sim_command.c $<TARGET_OBJECTS:simulate>)
target_link_libraries(sim_tool_planted planted cli)
if(PYTHON3)
  add_sim_test(sim_tool_planted timed ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sim_tool_test.py Planted)
  # 1,000 seeds with a planted bug, in one share and in ten that are killed and started again.
  add_custom_target(campaign
    COMMAND ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${CMAKE_BINARY_DIR} TIDEMARK_CAMPAIGN_SEEDS=1000
            ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/sim_tool_test.py Planted.test_ten_shares_name_the_failures_of_one
    DEPENDS tidemark sim_tool_planted USES_TERMINAL)
endif()

# Every planted bug is to be found within its budget: by random schedules, in so many seeds; or by schedules made
# by hand (the test of the rules, which must then fail), where random ones would need too long. ./check deep runs
# these; the target `mutations` runs them all and prints a table.
set(bugs_eventual ttl-unseen skip-tie-break forget-tombstone ack-early reply-early drop-batch one-stamp loser-recorded
    record-not-undone leave-early split-early forgotten-let-in ledger-late home-new-image image-fuzzy restore-skips
    delay-consistent delay-keeps-void horizon-floats lease-skipped token-twice cut-in-open-shard cut-key-twice)
set(bugs_moves late-mark-early drain-durable)
set(bugs_transactions transaction-halves token-apart get-torn)
set(bugs_indexes entry-kept entry-apart backfill-early backfill-page cursor-ahead)
set(bugs_disks refill-from-first past-kept epoch-covers epoch-untold epoch-reused known-kept round-again
    rewind-unseen floor-ignored)
set(bugs_consensus read-own-term read-commit nonce-reused mark-early claim-unsynced leader-unsynced vote-not-persisted
    no-prevote no-check-quorum no-relay cut-matching damage-as-torn new-disk-votes mark-kept snapshot-term
    trim-committed trim-under-snapshot append-twice any-term unknown-as-failed fail-at-once evaluate-stale applied-apart
    turn-ungated)
set(bugs_strong persisted-early stable-early read-unstable evaluate-on-lane index-apart install-keeps
    seal-ignored seal-ahead first-again batch-undone reply-early snapshot-no-records walk-beside-install lanes-stale
    snapshot-no-begin history-unasked delay-consistent gap-untold lease-skipped)
set(bugs_copies one-log-commits shortest-log-wins trim-unarchived front-behind rebuild-serves-early scrub-skips-page)
set(bugs_rules read-no-round read-own-term read-commit read-old-term nonce-reused round-reused mark-early mark-kept
    mark-old-term claim-unsynced leader-unsynced figure-8 vote-not-persisted cut-matching damage-as-torn old-life
    turn-ungated)

# Some bugs need many seeds: the search for them begins shortly before one that is known.
set(first_restore-skips 121)
set(first_one-stamp 44)
set(first_lease-skipped 8)
set(first_token-twice 293)
set(first_get-torn 32)
set(first_split-early 29)
set(first_known-kept 2200)
set(first_floor-ignored 250)
set(first_round-again 220)
set(first_seal-ignored 200)
set(first_first-again 250)
set(first_seal-ahead 775)
set(first_walk-beside-install 4742)
set(first_drain-durable 241)
set(first_horizon-floats 50)
set(first_cut-in-open-shard 430)
set(first_cut-key-twice 115)
set(first_gap-untold 1660)
foreach(bug ${bugs_eventual} ${bugs_transactions} ${bugs_indexes} ${bugs_disks} ${bugs_moves})
  set(first 1)
  if(bug IN_LIST bugs_disks OR bug IN_LIST bugs_moves)
    set(first 170) # disks are lost in two seeds of seven; from here on several bugs are found soon
  endif()
  if(first_${bug})
    set(first ${first_${bug}})
  endif()
  add_sim_test(sim_planted_${bug} planted sim_planted --first ${first} --seeds 2000 --plant ${bug})
endforeach()
foreach(bug ${bugs_consensus})
  add_sim_test(sim_consensus_planted_${bug} planted sim_consensus_planted --seeds 5000 --plant ${bug})
endforeach()
foreach(bug ${bugs_copies})
  add_sim_test(sim_copies_planted_${bug} planted sim_copies_planted --seeds 2000 --plant ${bug})
endforeach()
foreach(bug ${bugs_strong})
  set(first 1)
  if(first_${bug})
    set(first ${first_${bug}})
  endif()
  add_sim_test(sim_strong_planted_${bug} planted sim_strong_planted --first ${first} --seeds 5000 --plant ${bug})
endforeach()
add_executable(witness_rules_planted ../unit/witness/rules_test.c ../lib/witness/one_member.c)
target_link_libraries(witness_rules_planted planted ${CMOCKA})
foreach(bug ${bugs_rules})
  add_sim_test(witness_rules_planted_${bug} planted witness_rules_planted ${bug})
  set_tests_properties(witness_rules_planted_${bug} PROPERTIES WILL_FAIL TRUE)
endforeach()

# Bugs that seeds do not come by are caught by unit tests of the core, with schedules made by hand.
file(GLOB core_fixture ../lib/*.c ../lib/core/*.c)
add_library(planted_fixture STATIC ${core_fixture})
target_link_libraries(planted_fixture PUBLIC planted ${CMOCKA})
add_custom_target(planted_tests)
macro(caught_by_hand path) # and the bugs
  get_filename_component(test ${path} NAME)
  add_executable(${test}_planted ../unit/${path}_test.c)
  target_link_libraries(${test}_planted planted_fixture)
  add_dependencies(planted_tests ${test}_planted)
  foreach(bug ${ARGN})
    add_sim_test(${test}_planted_${bug} planted ${test}_planted ${bug})
    set_tests_properties(${test}_planted_${bug} PROPERTIES WILL_FAIL TRUE)
    list(APPEND by_hand "rules 0 $<TARGET_FILE:${test}_planted> ${bug}")
  endforeach()
endmacro()
caught_by_hand(region/core/format format-late)
caught_by_hand(region/core/disk_loss orphans-kept source-lost deleted-returns)
caught_by_hand(region/strong/strong_snapshot install-at-once)
caught_by_hand(region/strong/strong_log cut-drops-row cut-keeps-row)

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
            "copies 2000 $<TARGET_FILE:sim_copies_planted> ${bugs_copies}"
            "strong 5000 $<TARGET_FILE:sim_strong_planted> ${bugs_strong}"
            "rules 0 $<TARGET_FILE:witness_rules_planted> ${bugs_rules}"
    DEPENDS sim_planted sim_consensus_planted sim_strong_planted sim_copies_planted witness_rules_planted planted_tests
            planted_programs
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} VERBATIM USES_TERMINAL)
endif()

# The programs with the bugs, in a directory of their own, where they find each other: `--plant BUG` goes from
# tidemark to each Region. All of the planted rooms are linked, so that nothing is taken from the sound ones.
set(planted_bin ${CMAKE_BINARY_DIR}/planted)
set(planted_harness chaos/main.c chaos/cluster/region_spawn.c chaos/cluster/door/door.c chaos/cluster/door/door_record.c
    chaos/cluster/door/door_forward.c chaos/run/sharded.c chaos/verdict/check/evidence_logs.c chaos/verdict/history/versions.c
    conflict/base/plant.c)
list(TRANSFORM planted_harness PREPEND ${CMAKE_SOURCE_DIR}/)
add_executable(planted_tidemark ${planted_harness})
target_compile_definitions(planted_tidemark PRIVATE TIDEMARK_PLANTED)
target_link_libraries(planted_tidemark cli)
add_executable(planted_region ${CMAKE_SOURCE_DIR}/region/main.c ${CMAKE_SOURCE_DIR}/region/api/harness/tail.c)
add_executable(planted_witness ${CMAKE_SOURCE_DIR}/region/witness_main.c)
foreach(name tidemark region witness)
  string(REPLACE "tidemark-tidemark" "tidemark" program tidemark-${name})
  set_target_properties(planted_${name} PROPERTIES OUTPUT_NAME ${program} RUNTIME_OUTPUT_DIRECTORY ${planted_bin})
  if(NOT name STREQUAL tidemark)
    target_link_libraries(planted_${name} $<LINK_LIBRARY:WHOLE_ARCHIVE,planted> region_node)
  endif()
endforeach()
add_custom_target(planted_programs ALL
  COMMAND ${CMAKE_COMMAND} -E copy_if_different $<TARGET_FILE:tidemark-disk> ${planted_bin}
  DEPENDS planted_tidemark planted_region planted_witness tidemark-disk)

# Each bug that a user could feel is failed by a shipped scenario on real processes: all of them in the target
# `broken`, two in ./check deep.
if(PYTHON3)
  set(on_planted ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${planted_bin} ${PYTHON3} -B ${CMAKE_SOURCE_DIR}/tests/live)
  add_custom_target(broken COMMAND ${on_planted}/live_broken.py --all USES_TERMINAL)
  add_dependencies(broken planted_programs)
  add_dependencies(planted_programs opinion_main)
  add_sim_test(live_broken_verdicts timed ${on_planted}/live_broken_verdicts.py)
  add_sim_test(live_broken timed ${on_planted}/live_broken.py)
  set_tests_properties(live_broken_verdicts live_broken PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  set_tests_properties(live_broken PROPERTIES PROCESSORS 2)
endif()
