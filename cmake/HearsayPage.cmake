# The library hearsay_page: the page of web/ as bytes (src/agent/api/page_files.h). cmake/page.cmake makes its source.
set(HEARSAY_PAGE AUTO CACHE STRING "Build the page that agents serve: ON, OFF, or AUTO, if npm is there and works")
set(hearsay_page_dir ${PROJECT_BINARY_DIR}/page)
find_program(hearsay_npm npm NO_CACHE)

# The page is built again if its sources, the option or npm have changed. A failed attempt is repeated once after each
# run of cmake.
file(GLOB_RECURSE hearsay_page_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/web/src/*)
file(CONFIGURE OUTPUT ${hearsay_page_dir}/inputs CONTENT "${HEARSAY_PAGE}\n${hearsay_npm}\n${hearsay_page_sources}\n" @ONLY)
if(EXISTS ${hearsay_page_dir}/failed)
  file(TOUCH ${hearsay_page_dir}/inputs)
endif()

add_custom_command(OUTPUT ${hearsay_page_dir}/page_files.cc
  COMMAND ${CMAKE_COMMAND} -DWANTED=${HEARSAY_PAGE} -DNPM=${hearsay_npm} -DWEB=${PROJECT_SOURCE_DIR}/web
    -DWORK=${hearsay_page_dir} -P ${PROJECT_SOURCE_DIR}/cmake/page.cmake
  DEPENDS ${hearsay_page_sources} ${hearsay_page_dir}/inputs cmake/page.cmake
    web/build.js web/package.json web/package-lock.json web/tsconfig.json
  COMMENT "Building the page"
  VERBATIM)
add_library(hearsay_page STATIC ${hearsay_page_dir}/page_files.cc)
target_include_directories(hearsay_page PRIVATE src)
target_link_libraries(hearsay_page PRIVATE hearsay_flags)
set_target_properties(hearsay_page PROPERTIES POSITION_INDEPENDENT_CODE ON)
