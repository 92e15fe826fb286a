# The toolchain file of the presets that need clang.
if(NOT CMAKE_CXX_COMPILER)
  find_program(hearsay_clang NAMES clang++-22 clang++ REQUIRED NO_CACHE)
  set(CMAKE_CXX_COMPILER ${hearsay_clang})
endif()

# By itself, clang takes the standard library of the distribution's GCC, which may be older than the g++ on the PATH.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE hearsay_libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
if(hearsay_libgcc)
  cmake_path(GET hearsay_libgcc PARENT_PATH hearsay_gcc)
  cmake_path(NORMAL_PATH hearsay_gcc)
  set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${hearsay_gcc})
endif()
