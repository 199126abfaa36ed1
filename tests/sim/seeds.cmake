# SPDX-License-Identifier: Apache-2.0
# Many seeds of each mode of `tidemark sim`. ./check deep runs them on the release, which is the fastest build.
# A mode's test also fails if no seed reaches one of its rare states.
set(deep_seeds 2000)
set(patience 3600) # seconds for a test at the lowest priority

function(add_sim_test name label) # and its command
  add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "sim;${label}" TIMEOUT ${patience}
    ENVIRONMENT "TIDEMARK_BUILD=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()

if(NOT TIDEMARK_SANITIZE)
  foreach(mode mrec mrsc consensus copies)
    add_sim_test(sim_tool_seeds_${mode} many_seeds tidemark sim --mode ${mode} --seeds ${deep_seeds})
    set_tests_properties(sim_tool_seeds_${mode} PROPERTIES FAIL_REGULAR_EXPRESSION MISSED)
  endforeach()
  add_custom_target(seeds COMMAND ${CMAKE_CTEST_COMMAND} --verbose -L many_seeds DEPENDS tidemark USES_TERMINAL)
endif()
