# Each example is one file. Tests check that it compiles and ends without an error.
foreach(name embed own_loop)
  add_executable(${name} ${name}.cc)
  target_link_libraries(${name} PRIVATE hearsay::host hearsay_flags)
endforeach()
target_link_libraries(own_loop PRIVATE Boost::headers)
add_executable(no_sockets no_sockets.cc)
target_link_libraries(no_sockets PRIVATE hearsay::core hearsay_flags)

add_test(NAME example_embed COMMAND sh -c [[exec "$0" a 127.0.0.1:0 </dev/null]] $<TARGET_FILE:embed>)
set_tests_properties(example_embed PROPERTIES PASS_REGULAR_EXPRESSION "a 127.0.0.1:[0-9]+ alive")
add_test(NAME example_own_loop COMMAND own_loop)
set_tests_properties(example_own_loop PROPERTIES PASS_REGULAR_EXPRESSION "first: left second")

add_test(NAME example_no_sockets COMMAND no_sockets)

add_executable(virtual_time virtual_time.cc)
target_link_libraries(virtual_time PRIVATE hearsay::testing hearsay_flags)
add_test(NAME example_virtual_time COMMAND virtual_time)

add_executable(sharded_cache sharded_cache.cc)
target_link_libraries(sharded_cache PRIVATE hearsay::testing hearsay_flags)
add_test(NAME example_sharded_cache COMMAND sharded_cache)
