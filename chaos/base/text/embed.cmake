# SPDX-License-Identifier: Apache-2.0
# Builds files into the program (embedded.h). The root includes this file for tm_embed, and the build runs it as a
# script.

# tm_embed(library name [COMPACT] FILES pattern...) adds the array `names` and the number `name_count` to the library.
# COMPACT leaves out block comments, indentation and empty lines.
function(tm_embed library name)
  cmake_parse_arguments(ARG "COMPACT" "" "FILES" ${ARGN})
  file(GLOB files CONFIGURE_DEPENDS ${ARG_FILES})
  set(code ${CMAKE_BINARY_DIR}/embedded/${name}s.c)
  add_custom_command(OUTPUT ${code}
    COMMAND ${CMAKE_COMMAND} -D NAME=${name} -D COMPACT=${ARG_COMPACT} -D "FILES=${files}" -D OUTPUT=${code}
            -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
    DEPENDS ${files} ${CMAKE_CURRENT_FUNCTION_LIST_FILE} VERBATIM)
  target_sources(${library} PRIVATE ${code})
endfunction()

if(NOT CMAKE_SCRIPT_MODE_FILE)
  return()
endif()
cmake_policy(VERSION 4.4)

# Three hexadecimal digits make two of base64. The 64 digits of a SHA-256 are padded to 66.
function(sha256_to_base64 hex ret)
  set(digits "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")
  string(REGEX MATCHALL "..." groups "${hex}00")
  set(text "")
  foreach(group ${groups})
    foreach(part "0x${group} / 64" "0x${group} % 64")
      math(EXPR index "${part}")
      string(SUBSTRING ${digits} ${index} 1 digit)
      string(APPEND text ${digit})
    endforeach()
  endforeach()
  string(REGEX REPLACE ".$" "=" text ${text})
  set(${ret} ${text} PARENT_SCOPE)
endfunction()

set(code "#include \"chaos/base/text/embedded.h\"\n")
set(rows "")
set(count 0)
foreach(file ${FILES})
  file(READ ${file} text)
  if(COMPACT)
    string(REGEX REPLACE " */\\*[^*]*\\*+([^/*][^*]*\\*+)*/ *" " " text "${text}")
    string(REGEX REPLACE " *\n[ \n]*" "\n" text "${text}")
  endif()
  string(SHA256 digest "${text}")
  sha256_to_base64(${digest} base64)
  string(SUBSTRING ${digest} 0 16 tag)
  string(LENGTH "${text}" len)
  string(HEX "${text}" bytes)
  string(REGEX REPLACE "(..)" "'\\\\x\\1'," bytes "${bytes}")
  get_filename_component(stem ${file} NAME_WLE)
  get_filename_component(extension ${file} LAST_EXT)
  string(APPEND code "static const char text_${count}[] = {${bytes}0};\n")
  string(APPEND rows "    {\"${stem}\", \"${extension}\", text_${count}, ${len}, \"\\\"${tag}\\\"\", \"${base64}\"},\n")
  math(EXPR count "${count} + 1")
endforeach()
file(WRITE ${OUTPUT} "${code}const struct embedded_file ${NAME}s[] = {\n${rows}};\n"
                     "const uint32_t ${NAME}_count = ${count};\n")
