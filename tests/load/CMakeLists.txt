# Programs that put load on real sockets, for tests/e2e and for use by hand. Each has --help.
foreach(name updates hostile)
  add_executable(load_${name} ${name}.cc)
  target_link_libraries(load_${name} PRIVATE hearsay_host hearsay_flags Boost::headers CLI11::CLI11)
  set_target_properties(load_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/load OUTPUT_NAME ${name})
endforeach()
add_custom_target(load DEPENDS load_updates load_hostile)
