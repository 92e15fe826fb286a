# What the preset dev adds to the libraries and their tests (docs/decisions/0019).

# A simulation runs twenty times slower without optimisation, but optimising triples the time to compile a change. So
# the core is there twice: real agents and most tests get the plain one, and what simulates gets the optimised one.
option(HEARSAY_OPTIMISED_SWARM "In a debug build, optimise the simulator's tests and the program hearsay-optimised" OFF)
if(HEARSAY_OPTIMISED_SWARM)
  add_library(hearsay_core_optimised STATIC EXCLUDE_FROM_ALL)
  foreach(property SOURCES COMPILE_OPTIONS INCLUDE_DIRECTORIES LINK_LIBRARIES POSITION_INDEPENDENT_CODE)
    get_target_property(value hearsay_core ${property})
    set_property(TARGET hearsay_core_optimised PROPERTY ${property} ${value})
  endforeach()
  target_compile_options(hearsay_core_optimised PRIVATE -O2)
  target_compile_options(hearsay_sim PRIVATE -O2)

  add_executable(hearsay-optimised EXCLUDE_FROM_ALL src/cli/main.cc)
  target_link_libraries(hearsay-optimised PRIVATE hearsay_cli hearsay_flags)
  hearsay_link_quickly(hearsay-optimised)
  hearsay_prefer_copies_of(hearsay-optimised sim)
  foreach(program hearsay-optimised sim_tests experiments_tests cli_tests)
    target_link_libraries(${program} PRIVATE hearsay_core_optimised)
    hearsay_prefer_copies_of(${program} core_optimised)
    # The linker may also take an object of the plain core, for a function of the standard library that is in it.
    target_link_options(${program} PRIVATE LINKER:--allow-multiple-definition)
  endforeach()
endif()

# The headers that each library and its tests precompile (HEARSAY_PRECOMPILE). A change to one of them compiles the whole
# library again, so ours are listed only if nearly all sources include them anyway.
set(hearsay_json boost/json/value.hpp boost/json/object.hpp boost/json/array.hpp boost/json/serialize.hpp)
set(hearsay_system filesystem format future thread boost/asio/io_context.hpp boost/asio/post.hpp boost/asio/steady_timer.hpp
  boost/asio/ip/tcp.hpp ${hearsay_json})

set(hearsay_headers_core boost/unordered/unordered_flat_map.hpp hearsay/node.h)
set(hearsay_headers_core_optimised ${hearsay_headers_core})
set(hearsay_headers_sim hearsay/node.h)
set(hearsay_headers_host ${hearsay_system} hearsay/node.h)
set(hearsay_headers_agent ${hearsay_system} hearsay/node.h)
set(hearsay_headers_experiments ${hearsay_json} hearsay/node.h)
set(hearsay_headers_cli ${hearsay_json} filesystem format CLI/CLI.hpp hearsay/node.h)

foreach(library core core_optimised sim host agent experiments cli)
  hearsay_precompile(hearsay_${library} ${hearsay_headers_${library}})
  hearsay_precompile(${library}_tests ${hearsay_headers_${library}} gmock/gmock.h rapidcheck/gtest.h)
endforeach()
