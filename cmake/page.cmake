# Bundles the page of WEB in the folder WORK, and writes it to WORK/page_files.cc. If that is not possible and WANTED
# is AUTO, the source contains the reason instead. Run by HearsayPage.cmake; it writes nothing into the source tree.
cmake_minimum_required(VERSION 4.4)

# Runs a command in WORK. Sets `missing` if it fails.
function(step what)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${WORK} TIMEOUT 300
    RESULT_VARIABLE status OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT status EQUAL 0)
    message("${output}")
    file(TOUCH ${WORK}/failed)
    set(missing "${what}" PARENT_SCOPE)
  endif()
endfunction()

# Sets `array` to the definition of a C++ array with the bytes of a file.
function(array_of name file)
  file(READ ${file} hex HEX)
  string(REGEX REPLACE "(..)" "'\\\\x\\1'," bytes "${hex}")
  set(array "static const char ${name}[] = {${bytes}};\n" PARENT_SCOPE)
endfunction()

set(missing "")
file(REMOVE ${WORK}/failed)
execute_process(COMMAND node --print process.versions.node OUTPUT_VARIABLE node OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT WANTED)
  set(missing "HEARSAY_PAGE was OFF")
elseif(NOT NPM)
  set(missing "npm was not installed")
elseif(node AND node VERSION_LESS 26)
  set(missing "Node.js ${node} was too old")
  file(TOUCH ${WORK}/failed)
else()
  file(REMOVE_RECURSE ${WORK}/src)
  file(COPY ${WEB}/src DESTINATION ${WORK})
  foreach(name build.js package.json package-lock.json tsconfig.json)
    file(COPY_FILE ${WEB}/${name} ${WORK}/${name})
  endforeach()
  file(SHA256 ${WEB}/package-lock.json lock)
  if(NOT EXISTS ${WORK}/node_modules/.${lock})
    step("npm could not fetch the page's libraries" ${NPM} ci --omit=dev --ignore-scripts --prefer-offline --no-audit
      --no-fund --no-update-notifier --fetch-retries=2 --fetch-retry-mintimeout=500 --fetch-retry-maxtimeout=2000
      --fetch-timeout=30000)
  endif()
  if(NOT missing)
    step("the page could not be bundled" node build.js)
  endif()
  if(NOT missing)
    file(TOUCH ${WORK}/node_modules/.${lock})
  endif()
endif()

if(missing)
  if(WANTED AND NOT WANTED STREQUAL "AUTO")
    message(FATAL_ERROR "HEARSAY_PAGE is ${WANTED}, but ${missing}. It needs Node.js 26 or later, npm and its registry.")
  endif()
  message("hearsay is built without its page: ${missing}. The page needs Node.js 26 or later, npm and its registry.")
  set(arrays "")
  set(fields "{}, {}, {}, {}, \"${missing}\"")
else()
  array_of(kHtml ${WORK}/dist/page.html)
  set(arrays "${array}")
  array_of(kGzip ${WORK}/dist/page.html.gz)
  string(APPEND arrays "${array}")
  file(READ ${WORK}/dist/policy.txt policy)
  file(SHA256 ${WORK}/dist/page.html hash)
  string(SUBSTRING ${hash} 0 24 hash)
  set(fields "{kHtml, sizeof kHtml}, {kGzip, sizeof kGzip}, \"${hash}\", \"${policy}\", {}")
endif()
file(WRITE ${WORK}/page_files.cc "// Written by cmake/page.cmake.
#include \"agent/api/page_files.h\"
${arrays}
hearsay::agent::PageFiles hearsay::agent::page_files() { return {${fields}}; }
")
