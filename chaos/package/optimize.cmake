# SPDX-License-Identifier: Apache-2.0
# A build with gcc's -flto: which files are optimized at link time, and how the three programs share that work.
#
# The hot files serve requests, check histories or drive the simulator. They are optimized as one unit, so that the
# small readers and writers of base are inlined. A link for each program would compile that unit three times. So one
# partial link compiles it, and each program keeps the functions that it calls. The other files get levels that compile
# faster.
set(hot_files
    "^(conflict|replicator|witness|net|region)/"
    "^chaos/history/(journal/|operations/)?[^/]+$"
    "^chaos/checker/(consistency/|lost_writes/|recovery/|verdict|excerpt)"
    "^chaos/(front_door|cluster/proxy)/"
    "^chaos/sim/core/"
    "\\.pb-c\\.c$")
set(never_hot # settings of tables, membership, backups, files, CloudWatch's queries, and the Region's own routes
    "^region/(cloudwatch|format)/"
    "^region/control/"
    "^region/catalog/(control|forgotten|membership|quota|refill|settings|split)"
    "^region/api/[a-z]+/(describe|parse_(backups|control|index|sse|tags|throughput)|policy_|resource_|s3_|scaling_)"
    "^region/process/(admin/admin|base/config|s3/)"
    "main\\.c$")
# These get -Og, and other libraries -O1.
set(mostly_waiting os cluster service front_door sandbox control run drill fault postgresql scenario tables template
                   access shares simulate search cli)
list(JOIN hot_files "|" hot_files)
list(JOIN never_hot "|" never_hot)

set(hot_objects)
get_property(targets DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
foreach(target ${targets})
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "${hot_files}")
  list(FILTER sources EXCLUDE REGEX "${never_hot}")
  # Keep gcc from guessing callbacks. A guess in net/ would make a Region refer to the harness's code.
  set_property(SOURCE ${sources} APPEND PROPERTY COMPILE_OPTIONS -O2 -flto=auto
               -fno-speculatively-call-stored-functions)
  set_property(SOURCE ${sources} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
  if(sources)
    list(TRANSFORM sources REPLACE "^.*/" "")
    list(JOIN sources "|" names)
    list(APPEND hot_objects "$<FILTER:$<TARGET_OBJECTS:${target}>,INCLUDE,/(${names})\\.o$>")
  endif()
  target_compile_options(${target} PRIVATE -fno-lto)
  if(NOT TIDEMARK_FULL_O2)
    target_compile_options(${target} PRIVATE "$<IF:$<IN_LIST:${target},${mostly_waiting}>,-Og,-O1>")
  endif()
endforeach()

# Parsing these headers takes a fifth of the time of a file in the harness.
foreach(target cluster front_door aws control run fault drill cli)
  target_precompile_headers(${target} PRIVATE <argp.h> <inttypes.h> <jansson.h> <stdio.h> <stdlib.h> <string.h>
                            <chaos/cluster/cluster.h>)
endforeach()

if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64") # gcc would clear and copy structs with `rep`, which starts slowly
  set(tuning -mmemset-strategy=unrolled_loop:64:noalign,vector_loop:512:noalign,libcall:-1:noalign
             -mmemcpy-strategy=vector_loop:512:noalign,libcall:-1:noalign)
endif()

# Give each program its own link if there is a profile. gcc then inlines a Region's callbacks into net/, so a shared
# unit would make the harness depend on a Region's code.
if(TIDEMARK_PROFILE STREQUAL "use")
  foreach(program tidemark tidemark-region tidemark-witness)
    target_link_options(${program} PRIVATE ${tuning} LINKER:--gc-sections)
  endforeach()
  return()
endif()

# Each function gets a section of its own. --unique keeps apart static functions of one name.
add_executable(hot_code ${hot_objects})
set_target_properties(hot_code PROPERTIES LINKER_LANGUAGE C SUFFIX .o)
target_link_options(hot_code PRIVATE -r -nostdlib -flinker-output=nolto-rel -ffunction-sections -fdata-sections
                    LINKER:--unique,--no-gc-sections ${tuning})

# The object comes before the archives, so the linker takes only their other files.
foreach(program tidemark tidemark-region tidemark-witness)
  target_link_options(${program} PRIVATE $<TARGET_FILE:hot_code> -fno-lto LINKER:--gc-sections)
  set_property(TARGET ${program} APPEND PROPERTY LINK_DEPENDS $<TARGET_FILE:hot_code>)
  add_dependencies(${program} hot_code)
endforeach()
