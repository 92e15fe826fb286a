# Makes libraries and their tests. Sources are found by folder, so a new file needs no entry anywhere. A file named
# *_test.cc is beside its source, and belongs to the test program of its library, as does everything in <folder>/tests.
include(HearsayQuick)

add_library(hearsay_flags INTERFACE)
target_compile_options(hearsay_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wold-style-cast -Wnon-virtual-dtor
  -Woverloaded-virtual -Wimplicit-fallthrough)
# Our own build must not depend on whether that library is installed.
target_compile_definitions(hearsay_flags INTERFACE HEARSAY_NO_TL_EXPECTED)
set(hearsay_optimises ON)
if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_DEBUG}" MATCHES "-O[^0]"
    AND NOT HEARSAY_OPTIMIZE AND NOT HEARSAY_OPTIMISED_SWARM)
  set(hearsay_optimises OFF)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND hearsay_optimises)
  # When it optimises, g++ takes the unused alternatives of a moved std::variant or std::optional for uninitialised.
  target_compile_options(hearsay_flags INTERFACE -Wno-maybe-uninitialized)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ suspects every temporary in one branch of ?:, && or ||. Level 1 reports only pointers that surely dangle.
  target_compile_options(hearsay_flags INTERFACE -Wdangling-pointer=1)
endif()
# New compilers have new warnings, which must not break anybody's build. So warnings are errors only in continuous
# integration (CI=true), and only with the compilers that it knows. Package managers run in that of other projects, so
# the recipes set HEARSAY_ALLOW_WARNINGS.
set(hearsay_known_compilers GNU-16 Clang-22)
string(REGEX MATCH "^[0-9]+" hearsay_compiler "${CMAKE_CXX_COMPILER_VERSION}")
string(PREPEND hearsay_compiler "${CMAKE_CXX_COMPILER_ID}-")
option(HEARSAY_ALLOW_WARNINGS "Warnings are no errors, even with CI=true" OFF)
set(hearsay_werror OFF)
if("$ENV{CI}" STREQUAL "true" AND PROJECT_IS_TOP_LEVEL AND hearsay_compiler IN_LIST hearsay_known_compilers
    AND NOT HEARSAY_OPTIMIZE AND NOT HEARSAY_ALLOW_WARNINGS)
  set(hearsay_werror ON)
endif()
if(HEARSAY_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(hearsay_flags INTERFACE -Wno-subobject-linkage)  # nothing includes these sources
endif()
if(hearsay_werror)
  target_compile_options(hearsay_flags INTERFACE -Werror)
endif()
if(HEARSAY_SANITIZE)
  target_compile_options(hearsay_flags INTERFACE -fsanitize=${HEARSAY_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all)
  target_link_options(hearsay_flags INTERFACE -fsanitize=${HEARSAY_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND HEARSAY_SANITIZE MATCHES "undefined")
    target_compile_options(hearsay_flags INTERFACE -fno-sanitize=function)
  endif()
endif()

# The path from the build directory, where the compiler runs, to the sources. Compiled files name sources relative to
# it, so that neither the compiler's cache nor a recorded profile depends on the checkout's place. (Within another
# project, the path is unknown.)
set(hearsay_root ${PROJECT_SOURCE_DIR}/)
if(PROJECT_IS_TOP_LEVEL)
  file(RELATIVE_PATH hearsay_root ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
  string(REGEX REPLACE "([^/])$" "\\1/" hearsay_root "${hearsay_root}")
endif()
target_compile_options(hearsay_flags INTERFACE
  -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/= -fmacro-prefix-map=./${hearsay_root}= -fmacro-prefix-map=${hearsay_root}=
  -fdebug-prefix-map=${PROJECT_SOURCE_DIR}=.)

# The functions that simulations execute most, as recorded by script/profile (docs/decisions/0018). A profile fits only
# one release of one compiler; others build without it. Functions that have changed since are built without it, too.
set(HEARSAY_PROFILE USE CACHE STRING "USE the recorded profile where it fits, RECORD a new one, or OFF")
function(hearsay_profile name)
  if(NOT HEARSAY_PROFILE MATCHES "^(USE|RECORD)$" OR NOT HEARSAY_UNITY OR NOT PROJECT_IS_TOP_LEVEL
      OR NOT CMAKE_BUILD_TYPE MATCHES "^(Release|RelWithDebInfo)$" OR NOT CMAKE_GENERATOR MATCHES "Ninja$|Makefiles$"
      OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^16\\.2\\.")
    return()
  endif()
  if(HEARSAY_PROFILE STREQUAL "RECORD")
    target_compile_options(hearsay_${name} PRIVATE -fprofile-generate -fprofile-update=atomic)
    target_link_options(hearsay_${name} INTERFACE -fprofile-generate)
    return()
  endif()
  # g++ looks for the profile beside the object.
  set(profile ${PROJECT_SOURCE_DIR}/profile/${name}.gcda)
  get_target_property(pieces hearsay_${name} SOURCES)
  list(FILTER pieces INCLUDE REGEX "/unity/[^/]+$")
  foreach(piece IN LISTS pieces)
    get_filename_component(piece ${piece} NAME)
    configure_file(${profile} CMakeFiles/hearsay_${name}.dir/unity/${piece}.gcda COPYONLY)
  endforeach()
  file(SHA256 ${profile} hash)  # compile again if the profile changes
  # g++ accepts --X for -fX. With -f, ccache would not know the option, and cache nothing.
  target_compile_options(hearsay_${name} PRIVATE -fprofile-use --profile-partial-training -fprofile-correction
    -Wno-missing-profile -Wno-coverage-mismatch -Wno-array-bounds -Wno-stringop-overflow -DHEARSAY_PROFILE_HASH=${hash})
endfunction()

# hearsay_library(<name> FOLDERS <folder of src>... EXCEPT <folder in them>... APART <source compiled alone>...
#   PUBLIC <lib>... PRIVATE <lib>...)
function(hearsay_library name)
  cmake_parse_arguments(arg "" "" "FOLDERS;EXCEPT;APART;PUBLIC;PRIVATE" ${ARGN})
  list(TRANSFORM arg_APART PREPEND ${PROJECT_SOURCE_DIR}/src/)
  set(sources)
  set(tests)
  foreach(folder IN LISTS arg_FOLDERS)
    file(GLOB_RECURSE found CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/${folder}/*.cc)
    foreach(other IN LISTS arg_EXCEPT)
      list(FILTER found EXCLUDE REGEX "^${PROJECT_SOURCE_DIR}/src/${other}/")
    endforeach()
    foreach(file IN LISTS found)
      if(file MATCHES "_test\\.cc$|/src/${folder}/tests/")
        list(APPEND tests ${file})
      elseif(NOT file IN_LIST arg_APART AND NOT file MATCHES "/cli/main\\.cc$")
        list(APPEND sources ${file})
      endif()
    endforeach()
  endforeach()
  set(size 1000)
  if(HEARSAY_OPTIMIZE AND name STREQUAL "core")  # in two parts, for two processors
    list(LENGTH sources count)
    math(EXPR size "${count} * 3 / 5")
  endif()
  hearsay_unity(sources ${name} ${size})
  add_library(hearsay_${name} STATIC ${sources} ${arg_APART})
  add_library(hearsay::${name} ALIAS hearsay_${name})
  set_target_properties(hearsay_${name} PROPERTIES EXPORT_NAME ${name} POSITION_INDEPENDENT_CODE ON)
  target_compile_features(hearsay_${name} INTERFACE cxx_std_20 PRIVATE cxx_std_23)
  # Without the first option, g++ does not inline functions that could be replaced at load time. The second avoids
  # "unique" symbols, which cannot be hidden (cmake/seal.sh).
  target_compile_options(hearsay_${name} PRIVATE -fno-semantic-interposition $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
  if(HEARSAY_OPTIMIZE)
    target_compile_options(hearsay_${name} PRIVATE -O2 -DNDEBUG)
  endif()
  # Another project must not find our "base/..." in place of its own.
  set(inner PRIVATE)
  if(HEARSAY_PROGRAM)
    set(inner PUBLIC)
  endif()
  target_include_directories(hearsay_${name}
    PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
    ${inner} $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>)
  # Users of the installed library need the libraries that it links, but neither our flags nor the Boost headers.
  set(private ${arg_PRIVATE})
  list(TRANSFORM private REPLACE "^Boost::headers$" "$<BUILD_INTERFACE:Boost::headers>")
  target_link_libraries(hearsay_${name} PUBLIC ${arg_PUBLIC} PRIVATE ${private} $<BUILD_INTERFACE:hearsay_flags>)
  set_property(TARGET hearsay_${name} PROPERTY HEARSAY_TESTS "${tests}")
  set_property(TARGET hearsay_${name} PROPERTY HEARSAY_PRIVATE "${arg_PRIVATE}")
endfunction()

# hearsay_prefer_copies_of(<program> <library>...): the linker takes the first copy of an inline function that it finds.
# This puts optimised libraries before code that is not optimised.
function(hearsay_prefer_copies_of program)
  foreach(name IN LISTS ARGN)
    target_link_options(${program} PRIVATE "LINKER:--whole-archive,$<TARGET_FILE:hearsay_${name}>,--no-whole-archive")
  endforeach()
endfunction()

# Makes the test program of a library from all *_test.cc of its folders. `unit_tests` builds those of all libraries, and
# lists them in unit_tests.txt for script/test, and their sources in unit_test_files.txt for script/try.
#
# The tests themselves are not optimised, which compiles in a third of the time, unless they compute much (OPTIMISED).
function(hearsay_tests name)
  get_property(tests TARGET hearsay_${name} PROPERTY HEARSAY_TESTS)
  get_property(private TARGET hearsay_${name} PROPERTY HEARSAY_PRIVATE)
  if(NOT tests)
    return()
  endif()
  list(TRANSFORM tests REPLACE "^(.+)$" "${name}_tests \\1\n" OUTPUT_VARIABLE lines)
  set(size 30)
  if(HEARSAY_LITTLE_MEMORY)
    set(size 10)
  endif()
  hearsay_unity(tests ${name}_tests ${size})
  add_executable(${name}_tests ${tests})
  hearsay_link_quickly(${name}_tests)
  target_link_libraries(${name}_tests PRIVATE hearsay_${name} hearsay_flags ${private}
    hearsay_test_data GTest::gmock_main rapidcheck rapidcheck_gtest)
  # rapidcheck uses std::aligned_storage, and clang reports that even in a header of the system. g++ checks our code.
  target_compile_options(${name}_tests PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
  if(NOT "OPTIMISED" IN_LIST ARGN)
    target_compile_options(${name}_tests PRIVATE -O0)
    hearsay_prefer_copies_of(${name}_tests ${name})  # as they are shipped
  endif()
  add_test(NAME ${name} COMMAND ${name}_tests)
  if(NOT TARGET unit_tests)
    # Tests find their data in the source tree.
    add_library(hearsay_test_data STATIC ${PROJECT_SOURCE_DIR}/tests/support/source_dir.cc)
    target_include_directories(hearsay_test_data PUBLIC ${PROJECT_SOURCE_DIR}/tests)  # "support/..."
    target_compile_definitions(hearsay_test_data PRIVATE HEARSAY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
    target_link_libraries(hearsay_test_data PRIVATE hearsay_flags)
    add_custom_target(unit_tests)
    file(WRITE ${PROJECT_BINARY_DIR}/unit_tests.txt "")
    file(WRITE ${PROJECT_BINARY_DIR}/unit_test_files.txt "")
  endif()
  add_dependencies(unit_tests ${name}_tests)
  file(APPEND ${PROJECT_BINARY_DIR}/unit_tests.txt "${name}_tests\n")
  file(APPEND ${PROJECT_BINARY_DIR}/unit_test_files.txt ${lines})
endfunction()
