# A unit test is tests/unit/<room>_<module>_test.c. Its room says what it links; a room that is not in this
# table fails the configuration, so no test file can lie here unregistered.
set(room_base base)
set(room_conflict conflict)
set(room_replicator replicator)
set(room_witness witness)
set(room_core region_core)
set(room_api region_api)
set(room_format region_format)
set(room_dax dax)
set(room_leveldb region_leveldb)
set(room_net net)
set(room_node region_node)
set(room_text text)
set(room_os os)
set(room_check check)
set(room_journal journal)
set(room_scenario scenario)
set(room_judge judge report) # a test reads the notes of a judged run
set(room_run run)
set(room_report report)
set(room_explore explore)
set(room_campaign shares)
set(room_workload workload region_node) # a test may run Regions in its own process
set(room_sim sim)
set(room_simulate simulate)
set(room_tables tables)
set(room_access access)
set(room_live cluster)
set(room_aws aws)
set(room_control control)
set(room_cli cli)
set(room_postgresql postgresql)
set(room_inject inject control) # a test may ask the control API

# For `./check PATH`. The target and the label room_<room> are the tests of a room. Each line of rooms.txt names a room
# and one of its files.
set(programs tidemark tidemark-region tidemark-witness)
set(programs_node tidemark-region tidemark-witness)
set(programs_cli tidemark)
set(programs_inject tidemark-disk)
function(add_to_room room test source)
  if(NOT TARGET room_${room})
    add_custom_target(room_${room} DEPENDS ${programs})
    list(GET room_${room} 0 library)
    foreach(target ${library} ${programs_${room}})
      get_target_property(sources ${target} SOURCES)
      list(APPEND source ${sources})
    endforeach()
  endif()
  add_dependencies(room_${room} ${test})
  add_dependencies(check_programs ${test})
  set_property(TEST ${test} APPEND PROPERTY LABELS room_${room})
  list(TRANSFORM source PREPEND "${room} ")
  set_property(DIRECTORY APPEND PROPERTY ROOM_LINES ${source})
endfunction()

# All that ./check runs. The programs with planted bugs are not among them.
add_custom_target(check_programs DEPENDS ${programs})

add_subdirectory(sim)

# A test's own code runs for a moment, and builds much faster without optimization.
add_compile_options(-O0)

# lib/ is for all unit tests, lib/<room>/ for those of one room, as it may link no more than they do. Each room's
# share is compiled once. Tests of the API, the process and access patterns also use the Regions of lib/core/.
file(GLOB sources CONFIGURE_DEPENDS lib/*.c)
add_library(testlib OBJECT ${sources})
set(more_access core)
set(more_api core)
set(more_node core)
function(add_test_library room)
  if(TARGET testlib_${room})
    return()
  endif()
  file(GLOB sources CONFIGURE_DEPENDS lib/${room}/*.c)
  add_library(testlib_${room} STATIC ${sources} $<TARGET_OBJECTS:testlib>)
  list(TRANSFORM more_${room} PREPEND testlib_ OUTPUT_VARIABLE more)
  target_link_libraries(testlib_${room} PUBLIC ${more} ${room_${room}} base ${CMOCKA})
endfunction()

file(GLOB unit_tests CONFIGURE_DEPENDS unit/*.c)
foreach(source ${unit_tests})
  get_filename_component(stem ${source} NAME_WE)
  string(REGEX MATCH "^([a-z]+)_[a-z0-9_]+_test$" matched ${stem})
  if(NOT matched OR NOT DEFINED room_${CMAKE_MATCH_1})
    message(FATAL_ERROR "${source}: a unit test is named <room>_<module>_test.c, with a room of tests/CMakeLists.txt")
  endif()
  set(room ${CMAKE_MATCH_1})
  add_test_library(${room})
  add_executable(${stem} ${source})
  target_link_libraries(${stem} testlib_${room})
  add_test(NAME ${stem} COMMAND ${stem} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${stem} PROPERTIES LABELS unit TIMEOUT 300
    ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp")
  add_to_room(${room} ${stem} ${source})
endforeach()

# qemu-user refuses PR_SET_CHILD_SUBREAPER, without which a program's orphans cannot be ended.
if(CMAKE_CROSSCOMPILING_EMULATOR)
  set_tests_properties(workload_exec_test PROPERTIES DISABLED ON)
endif()

# These start the real programs, so they run among the live tests.
foreach(stem inject_cluster_test inject_disks_test inject_door_test inject_leaders_test inject_outage_test
             inject_settings_test)
  add_dependencies(${stem} tidemark-region tidemark-witness tidemark-disk)
  set_tests_properties(${stem} PROPERTIES LABELS "live;features;asan;room_inject")
endforeach()

# tests/fuzz/fuzz_<room>_<decoder>.c defines LLVMFuzzerTestOneInput. With TIDEMARK_FUZZ it becomes a fuzzer,
# and its test runs the corpus and then new inputs: 10,000 in all, or for a second. Otherwise it is linked with
# fuzz/replay_main.c, and its test runs the corpus only.
# The target `fuzz` runs every fuzzer for TIDEMARK_FUZZ_SECONDS, starting from its corpus; what it finds new
# stays in the build directory, to be looked at and, if worth it, copied into the corpus.
set(TIDEMARK_FUZZ_SECONDS 60 CACHE STRING "How long the target fuzz runs each fuzzer")
if(TIDEMARK_FUZZ)
  add_custom_target(fuzz)
else()
  add_library(fuzz_replay OBJECT fuzz/replay_main.c)
endif()
file(GLOB fuzz_targets CONFIGURE_DEPENDS fuzz/fuzz_*.c)
foreach(source ${fuzz_targets})
  get_filename_component(stem ${source} NAME_WE)
  string(REGEX MATCH "^fuzz_([a-z]+)_([a-z0-9_]+)$" matched ${stem})
  if(NOT matched OR NOT DEFINED room_${CMAKE_MATCH_1})
    message(FATAL_ERROR "${source}: a fuzz target is named fuzz_<room>_<decoder>.c")
  endif()
  set(room ${CMAKE_MATCH_1})
  if(TIDEMARK_FUZZ)
    add_executable(${stem} ${source})
    target_link_options(${stem} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${stem} ${room_${room}})
    set(found ${CMAKE_CURRENT_BINARY_DIR}/found/${stem})
    file(MAKE_DIRECTORY ${found})
    set(arguments -timeout=5 -rss_limit_mb=1024 -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/
                  ${found} ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${stem})
    add_test(NAME ${stem} COMMAND ${stem} -seed=1 -runs=10000 -max_total_time=1 -print_funcs=0 ${arguments})
    add_custom_target(run_${stem}
      COMMAND ${stem} -max_total_time=${TIDEMARK_FUZZ_SECONDS} -print_final_stats=1 ${arguments}
      DEPENDS ${stem} USES_TERMINAL)
    add_dependencies(fuzz run_${stem})
  else()
    add_executable(${stem} ${source} $<TARGET_OBJECTS:fuzz_replay>)
    target_link_libraries(${stem} ${room_${room}})
    add_test(NAME ${stem} COMMAND ${stem} ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${stem})
  endif()
  set_tests_properties(${stem} PROPERTIES LABELS fuzz TIMEOUT 300)
  add_to_room(${room} ${stem} ${source})
endforeach()

# Most threads are in a Region's process: its driver, its storage thread, and the one for exports and imports.
add_custom_target(threaded_tests)
add_dependencies(threaded_tests room_net room_node room_leveldb)

get_directory_property(room_lines ROOM_LINES)
list(JOIN room_lines "\n" room_lines)
string(REPLACE " ${CMAKE_SOURCE_DIR}/" " " room_lines "${room_lines}")
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/rooms.txt "${room_lines}\n")

# Programs that live tests run.
function(add_live_helper name) # and its libraries
  add_executable(${name} live/${name}.c)
  target_link_libraries(${name} ${ARGN})
  add_dependencies(check_programs ${name})
endfunction()
add_live_helper(report_pages_main testlib_report) # reports of made-up runs, for live_report.py
add_live_helper(linear_main check) # judges the histories of strong tables
add_live_helper(opinion_main workload) # the built-in workloads as clients of a front door, for live_opinions.py
add_live_helper(played_main simulate) # the answers of a simulated scenario, for live_overlap.py
add_live_helper(store_twin_main region_node) # the PostgreSQL engine beside the store in memory

# A Region as it is built without PostgreSQL, for live_store_engine.py. The linker takes absent.c's functions, and
# leaves the engine in the archive.
add_executable(store_absent_main ../region/main.c ../region/process/postgresql/absent.c)
target_link_libraries(store_absent_main region_node)

# One large group of deletes, for `bench.py --only store`.
add_executable(store_deletes_main bench/store_deletes_main.c)
target_link_libraries(store_deletes_main region_node)

include(long_runs.cmake)
