# libhearsay.so: core and host in one shared library. It exports what the public headers declare (cmake/exports.sh).
set(hearsay_exports ${PROJECT_BINARY_DIR}/exports.map)
file(GLOB hearsay_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/hearsay/*.h)
add_custom_command(OUTPUT ${hearsay_exports}
  COMMAND ${CMAKE_COMMAND} -E env NM=${CMAKE_NM} ${PROJECT_SOURCE_DIR}/cmake/exports.sh ${hearsay_exports}
    $<TARGET_FILE:hearsay_core> $<TARGET_FILE:hearsay_host>
  DEPENDS hearsay_core hearsay_host ${hearsay_headers} ${PROJECT_SOURCE_DIR}/cmake/exports.sh
  VERBATIM)
file(CONFIGURE OUTPUT shared.cc CONTENT "// All is in the static libraries.\n")
add_library(hearsay_shared SHARED ${PROJECT_BINARY_DIR}/shared.cc ${hearsay_exports})
add_library(hearsay::shared ALIAS hearsay_shared)
set_target_properties(hearsay_shared PROPERTIES EXPORT_NAME shared OUTPUT_NAME hearsay LINK_DEPENDS ${hearsay_exports}
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})  # a minor version may break
target_compile_features(hearsay_shared PUBLIC cxx_std_20)
target_include_directories(hearsay_shared
  INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_options(hearsay_shared PRIVATE LINKER:--version-script=${hearsay_exports})
target_link_libraries(hearsay_shared PRIVATE
  -Wl,--whole-archive $<TARGET_FILE:hearsay_host> $<TARGET_FILE:hearsay_core> -Wl,--no-whole-archive
  OpenSSL::Crypto SQLite3::SQLite3 ZLIB::ZLIB Threads::Threads)
add_dependencies(hearsay_shared hearsay_core hearsay_host)
