# Refuses a compiler that is too old with one sentence, instead of with pages of errors from the first source.
set(hearsay_oldest_GNU 16)
set(hearsay_oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${hearsay_oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "hearsay needs GCC ${hearsay_oldest_GNU} or clang ${hearsay_oldest_Clang}, but "
    "${CMAKE_CXX_COMPILER} is release ${CMAKE_CXX_COMPILER_VERSION}. Put a newer one first on the PATH, or name it with "
    "-DCMAKE_CXX_COMPILER, and configure with --fresh.")
endif()
