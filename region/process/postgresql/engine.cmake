# SPDX-License-Identifier: Apache-2.0
# Adds the PostgreSQL engine to region_node, or its refusal. Nothing links libpq: see libpq.h.
set_property(GLOBAL PROPERTY library_of_region/process/postgresql region_node)
set(absent ${CMAKE_CURRENT_LIST_DIR}/absent.c)
if(TIDEMARK_POSTGRESQL)
  file(GLOB engine CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.c)
  list(REMOVE_ITEM engine ${absent})
  target_sources(region_node PRIVATE ${engine})
  set_source_files_properties(${engine} PROPERTIES COMPILE_OPTIONS "-isystem;${LIBPQ_HEADERS}")
else()
  target_sources(region_node PRIVATE ${absent} ${CMAKE_CURRENT_LIST_DIR}/groups_file.c) # the latter has a fuzzer
endif()
