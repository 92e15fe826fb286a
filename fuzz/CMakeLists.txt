# One fuzz target per decoder: X_fuzz.cc becomes the program fuzz_X, and its seeds are in corpus/X/ (made by
# make_corpus). script/fuzz builds and runs them.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "libFuzzer comes with clang: use the preset `fuzz`")
endif()
# Undefined behaviour stops the program with an illegal instruction, and the report shows only where. Calls that print the
# reason would keep small functions from being inlined, which makes the tests much slower. The preset asan prints it.
target_compile_options(hearsay_flags INTERFACE -fsanitize-trap=undefined -fno-sanitize-trap=vptr)
# Only code that reads input reports to the fuzzer. The simulator and the unit tests of this build are faster without.
foreach(library IN ITEMS core host agent)
  target_compile_options(hearsay_${library} PRIVATE -fsanitize=fuzzer-no-link)
endforeach()
# Optimising these takes minutes, and their tests take seconds.
foreach(library IN ITEMS host agent)
  target_compile_options(hearsay_${library} PRIVATE -O0)
endforeach()
file(GLOB pages CONFIGURE_DEPENDS *_fuzz.cc)
foreach(page IN LISTS pages)
  get_filename_component(name ${page} NAME_WE)
  string(REGEX REPLACE "_fuzz$" "" name ${name})
  add_executable(fuzz_${name} ${page})
  target_link_libraries(fuzz_${name} PRIVATE hearsay_core hearsay_flags)
  target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR})  # "fuzz/fuzz.h"
  target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  hearsay_link_quickly(fuzz_${name})
endforeach()
# Not of the core. The tests with sanitizers need this library as well.
foreach(name IN ITEMS consul dns serf_rpc)
  target_link_libraries(fuzz_${name} PRIVATE hearsay_agent)
endforeach()
