# The toolchain file of the presets that must build quickly. It chooses clang, which compiles this project in two thirds
# of the time that g++ takes, and g++ if there is no clang that works.

# A clang may be too old, or may not find a standard library.
function(hearsay_is_usable_clang result compiler)
  set(probe ${CMAKE_BINARY_DIR}/CMakeFiles/usable_clang.cc)
  file(WRITE ${probe} "#include <concepts>\nstatic_assert(__clang_major__ >= 22);\n")
  execute_process(COMMAND ${compiler} -std=c++23 -fsyntax-only ${probe} RESULT_VARIABLE status OUTPUT_QUIET ERROR_QUIET)
  if(NOT status EQUAL 0)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

if(NOT CMAKE_CXX_COMPILER)
  find_program(hearsay_clang NAMES clang++-22 clang++ VALIDATOR hearsay_is_usable_clang NO_CACHE)
  if(hearsay_clang)
    set(CMAKE_CXX_COMPILER ${hearsay_clang})
  else()
    set(CMAKE_CXX_COMPILER g++)
  endif()
endif()
if(CMAKE_CXX_COMPILER MATCHES "clang[^/]*$")
  include(${CMAKE_CURRENT_LIST_DIR}/clang.cmake)
endif()
