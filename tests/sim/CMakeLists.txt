# The simulator over seeds, and the same with a deliberate bug each, which it must find. Each test has the label sim.
# ./check runs those that also have `few_seeds`. ./check deep runs those with `timed` at once, as they have deadlines, and
# the others at the lowest priority.
foreach(program sim_main sim_consensus_main sim_strong_main sim_copies_main)
  add_executable(${program} ${program}.c seeds.c)
  target_link_libraries(${program} sim)
  add_dependencies(check_programs ${program})
endforeach()

# With sanitizers a seed takes ten times as long. That build runs each seed once, and no planted bugs.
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

# `tidemark sim`. A seed that runs twice must end alike.
add_sim_test(sim_tool_twice few_seeds tidemark sim --twice --seeds 10)

# The library `planted` is the pure rooms with their bugs. Files that hold a bug are compiled once more, and all others
# are shared with the sound rooms. A new bug changes plant.h, and so the files are sorted again.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/conflict/base/plant.h)
set(planted_sources)
foreach(room base conflict replicator witness region_core history check sim)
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
add_dependencies(planted base conflict replicator witness region_core history check sim)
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

# Each row of planted.txt is a test of ./check deep, but those for real processes.
file(GLOB fixtures ../lib/*.c ../lib/core/*.c ../lib/witness/one_member.c)
add_library(planted_fixtures STATIC ${fixtures})
target_link_libraries(planted_fixtures PUBLIC planted ${CMOCKA})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS planted.txt)
file(STRINGS planted.txt rows REGEX "^[a-z]")
file(READ ${CMAKE_SOURCE_DIR}/conflict/base/plant.h unsought)
string(REGEX MATCHALL "\"[a-z0-9-]+\"\\)" unsought "${unsought}")
set(seeking_programs sim_planted sim_consensus_planted sim_strong_planted sim_copies_planted)
set(live_bugs)
foreach(row ${rows})
  string(REGEX MATCH "^([^ ]+) +([^ ]+) +([^ ]+) *(.*)" row "${row}")
  set(seeker ${CMAKE_MATCH_1})
  set(bug ${CMAKE_MATCH_2})
  set(first ${CMAKE_MATCH_3})
  set(catcher "${CMAKE_MATCH_4}")
  set(test planted/${seeker}/${bug})
  list(REMOVE_ITEM unsought "\"${bug}\")")
  if(seeker STREQUAL live)
    list(APPEND live_bugs ${bug})
  elseif(seeker IN_LIST worlds)
    string(REPLACE _eventual "" program sim_${seeker}_planted)
    add_sim_test(${test} planted ${program} --first ${first} --seeds 5000 --plant ${bug})
    set_tests_properties(${test} PROPERTIES PASS_REGULAR_EXPRESSION "seed [0-9]+: ${catcher}\n")
  else()
    string(REPLACE / . program planted/${seeker})
    if(NOT TARGET ${program})
      add_executable(${program} ../unit/${seeker}_test.c)
      target_link_libraries(${program} planted_fixtures)
      list(APPEND seeking_programs ${program})
    endif()
    add_sim_test(${test} planted ${program} ${bug})
    set_tests_properties(${test} PROPERTIES PASS_REGULAR_EXPRESSION "FAILED  \\] ${catcher}\n"
                         FAIL_REGULAR_EXPRESSION "failed with exception;check failed")
  endif()
endforeach()
if(unsought)
  message(FATAL_ERROR "tests/sim/planted.txt has no row for these bugs of plant.h: ${unsought}")
endif()

# The programs with the bugs, in a directory of their own, where they find each other: `--plant BUG` goes from
# tidemark to each Region. All of the planted rooms are linked, so that nothing is taken from the sound ones.
set(planted_bin ${CMAKE_BINARY_DIR}/planted)
set(planted_harness chaos/main.c chaos/cluster/region_spawn.c chaos/front_door/door.c chaos/front_door/door_record.c
    chaos/front_door/door_forward.c chaos/run/sharded.c chaos/checker/lost_writes/tracing_logs.c chaos/history/versions.c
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
  set(on_planted ${CMAKE_COMMAND} -E env TIDEMARK_BUILD=${planted_bin} PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/live
      ${PYTHON3} -B ${CMAKE_SOURCE_DIR}/tests/live)
  add_custom_target(broken COMMAND ${on_planted}/faults/planted_bugs_test.py --all USES_TERMINAL)
  add_dependencies(broken planted_programs)
  add_dependencies(planted_programs opinion_main)
  list(TRANSFORM live_bugs PREPEND "COMMAND;${on_planted}/verdicts/planted_bugs_test.py;--bug;")
  add_custom_target(mutations COMMAND ${CMAKE_CTEST_COMMAND} -L planted --output-on-failure ${live_bugs} USES_TERMINAL)
  add_dependencies(mutations planted_programs ${seeking_programs})
  foreach(subject verdicts faults)
    set(test live/${subject}/planted_bugs)
    add_sim_test(${test} timed ${CMAKE_COMMAND} -E env TIDEMARK_TEST_NAME=${test}
                 ${on_planted}/${subject}/planted_bugs_test.py)
    set_tests_properties(${test} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  endforeach()
  set_tests_properties(live/faults/planted_bugs PROPERTIES PROCESSORS 2)
endif()
