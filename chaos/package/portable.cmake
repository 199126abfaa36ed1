# SPDX-License-Identifier: Apache-2.0
# TIDEMARK_PORTABLE: links Debian's static archives in place of its shared libraries. The programs then need only
# glibc 2.34 and libgcc_s. libgcc_s stays shared because its static form calls _dl_find_object of glibc 2.35.

# tm_archive(variable name package): appends libNAME.a to the variable, and its Debian package to linked_packages.
macro(tm_archive variable name package)
  find_library(ARCHIVE_${name} lib${name}.a)
  if(NOT ARCHIVE_${name})
    message(FATAL_ERROR "The portable build needs lib${name}.a, from Debian's package ${package}.")
  endif()
  list(APPEND ${variable} ${ARCHIVE_${name}})
  list(APPEND linked_packages ${package})
endmacro()

# Take Debian's C++ library, whichever compiler builds Tidemark, because Debian's LevelDB was built with it.
file(GLOB cxx_archives ${CMAKE_SYSROOT}/usr/lib/gcc/${CMAKE_LIBRARY_ARCHITECTURE}/*/libstdc++.a)
list(POP_BACK cxx_archives ARCHIVE_stdc++)
string(REGEX MATCH "([0-9]+)/libstdc" ignored "${ARCHIVE_stdc++}")
set(gcc_major ${CMAKE_MATCH_1})

# An archive comes before the archives that it calls.
tm_archive(static_UV uv_a libuv1-dev)
tm_archive(static_NGHTTP2 nghttp2 libnghttp2-dev)
tm_archive(static_PROTOBUF_C protobuf-c libprotobuf-c-dev)
tm_archive(static_JANSSON jansson libjansson-dev)
tm_archive(static_YAML yaml libyaml-dev)
tm_archive(static_CYAML cyaml libcyaml-dev)
tm_archive(static_ZLIB z zlib1g-dev)
tm_archive(static_MINIZIP minizip libminizip-dev)
tm_archive(static_DEFLATE deflate libdeflate-dev)
tm_archive(static_ZSTD zstd libzstd-dev)
tm_archive(static_EXPAT expat libexpat1-dev)
tm_archive(static_SSL ssl libssl-dev)
tm_archive(static_SSL crypto libssl-dev)
tm_archive(static_HTTP_PARSER http_parser libhttp-parser-dev)
tm_archive(static_LEVELDB leveldb libleveldb-dev)
tm_archive(static_LEVELDB snappy libsnappy-dev)
tm_archive(static_LEVELDB stdc++ libstdc++-${gcc_major}-dev)
list(APPEND static_CYAML PkgConfig::YAML)
list(APPEND static_MINIZIP PkgConfig::ZLIB)
add_library(arc4random STATIC ${CMAKE_CURRENT_LIST_DIR}/arc4random.c)
list(APPEND static_EXPAT arc4random)

foreach(module UV NGHTTP2 PROTOBUF_C JANSSON YAML CYAML ZLIB MINIZIP DEFLATE ZSTD EXPAT SSL)
  set_property(TARGET PkgConfig::${module} PROPERTY INTERFACE_LINK_LIBRARIES ${static_${module}})
endforeach()
set(HTTP_PARSER ${static_HTTP_PARSER})
set(LEVELDB ${static_LEVELDB})

# Unused code is dropped. That includes std::random_device, which calls arc4random of glibc 2.36.
add_link_options(LINKER:--gc-sections)
