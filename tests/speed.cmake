# SPDX-License-Identifier: Apache-2.0
# Makes the builds of ./check cheaper to compile and to start. The release is not affected.

# The live tests start these programs ten thousand times, and loading OpenSSL and the C++ library takes 5 ms of each
# start. The archives come first, so lld leaves the shared libraries out.
find_library(ARCHIVE_snappy libsnappy.a)
if(TIDEMARK_OPTIMIZED AND LLD AND ARCHIVE_snappy AND NOT TIDEMARK_PORTABLE)
  foreach(program tidemark tidemark-region tidemark-witness)
    target_link_options(${program} PRIVATE -no-pie
                        LINKER:--as-needed,--push-state,-Bstatic,-lssl,-lcrypto,-lleveldb,-lsnappy,-lstdc++,--pop-state)
  endforeach()
endif()

# share_headers(HEADER... IN TARGET...): the first target precompiles the headers, and all use that. Only builds with
# sanitizers do so. A missing #include still fails in the others.
function(share_headers)
  cmake_parse_arguments(ARG "" "" IN ${ARGN})
  if(NOT TIDEMARK_SANITIZE)
    return()
  endif()
  list(POP_FRONT ARG_IN first)
  target_precompile_headers(${first} PRIVATE <inttypes.h> <stdio.h> <stdlib.h> <string.h> ${ARG_UNPARSED_ARGUMENTS})
  foreach(target ${ARG_IN})
    target_precompile_headers(${target} REUSE_FROM ${first})
  endforeach()
endfunction()

share_headers(<region/state/state.h> IN region_core)
share_headers(<jansson.h> <region/op/op.h> IN region_api region_format dax)
share_headers(<jansson.h> <math.h> <uv.h> IN net region_node os journal tables workload)
share_headers(<jansson.h> <math.h> IN text scenario access)
share_headers(<jansson.h> <math.h> <chaos/verdict/judge/outcome.h> IN judge report explore shares simulate)
share_headers(<jansson.h> <math.h> <chaos/cluster/cluster.h> IN cluster postgresql aws inject control run search cli)
