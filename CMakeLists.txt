cmake_minimum_required(VERSION 4.4)
file(STRINGS include/hearsay/version.h hearsay_version REGEX "define HEARSAY_VERSION_[A-Z]+ ")
string(REGEX REPLACE "[^;]* ([0-9]+)" "\\1" hearsay_version "${hearsay_version}")
list(JOIN hearsay_version "." hearsay_version)
project(hearsay VERSION ${hearsay_version} DESCRIPTION "The gossip layer for a cluster" LANGUAGES CXX)

# What to build. As a part of another project (add_subdirectory, FetchContent), only core and host.
option(HEARSAY_HOST "Build hearsay::host, the library with sockets; needs OpenSSL and SQLite" ON)
option(HEARSAY_PROGRAM "Build the program: agent, command line, simulator" ${PROJECT_IS_TOP_LEVEL})
option(HEARSAY_SHARED "Build libhearsay.so as well, the target hearsay::shared" OFF)
option(HEARSAY_TESTING "Build and install hearsay::testing even if no target links it" ${PROJECT_IS_TOP_LEVEL})
option(HEARSAY_INSTALL "Install the libraries, so that another project can export targets that link them" ON)
if(NOT PROJECT_IS_TOP_LEVEL)
  option(HEARSAY_OPTIMIZE "Optimise the libraries, whatever the build type is" ON)
elseif(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(HEARSAY_OPTIMIZE ON)  # not in the cache, so that a build type takes effect later
endif()
include(CMakeDependentOption)
cmake_dependent_option(HEARSAY_DEVELOPER "Build tests, examples and developer targets" ${PROJECT_IS_TOP_LEVEL}
  HEARSAY_PROGRAM OFF)
if((HEARSAY_PROGRAM OR HEARSAY_SHARED) AND NOT HEARSAY_HOST)
  message(FATAL_ERROR "HEARSAY_HOST is OFF, but the program and the shared library need it")
endif()
option(HEARSAY_BENCH "Build the benches (Google Benchmark)" OFF)
option(HEARSAY_FUZZ "Build the fuzz targets (clang)" OFF)
set(HEARSAY_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")

set(CMAKE_CXX_STANDARD 23)  # the public headers need only C++20
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan would preprocess each source once more
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(HearsayCompiler)
include(HearsayTargets)

find_package(ZLIB REQUIRED)
include(HearsayBoost)

# ---- layers 0 to 6: the core. Pure: no clock, socket, file, thread, environment, stdout, mutable static. ----
hearsay_library(core
  FOLDERS base settings wire membership services saving
  # Compiled alone, because tests/purity allows some outside symbols only to these objects.
  APART base/types/address.cc base/check.cc services/ring/follow.cc
    base/types/version.cc  # so that a new version does not compile the rest again
  PRIVATE ZLIB::ZLIB Boost::headers)
target_compile_options(hearsay_core PRIVATE -ffp-contract=off)

# ---- members under virtual time, for tests of other projects. Contains only these parts of the simulator. ----
hearsay_library(testing FOLDERS sim/testing
  APART sim/driver/simulated_cluster.cc sim/driver/simulated_streams.cc sim/driver/network.cc sim/driver/recorder.cc
  PUBLIC hearsay_core
  PRIVATE Boost::headers)
target_compile_options(hearsay_testing PRIVATE -ffp-contract=off)
if(NOT HEARSAY_TESTING)
  set_target_properties(hearsay_testing PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# ---- the driver with real sockets, and the host ----
if(HEARSAY_HOST)
  find_package(OpenSSL 3.0 REQUIRED)
  find_package(SQLite3 3.37 REQUIRED)
  if(NOT TARGET SQLite3::SQLite3)  # a package manager may still give it the name that CMake used before 4.3
    add_library(SQLite3::SQLite3 ALIAS SQLite::SQLite3)
  endif()
  find_package(Threads REQUIRED)
  hearsay_library(host FOLDERS runtime
    APART runtime/disk/boost_json.cc
    PUBLIC hearsay_core Threads::Threads
    PRIVATE Boost::headers OpenSSL::Crypto SQLite3::SQLite3)
endif()

# ---- the simulator, the agent and the command line ----
if(HEARSAY_PROGRAM)
  include(HearsayProgram)
endif()

# The simulator runs this code a million times a second, so more inlining pays.
foreach(library core sim)
  if(TARGET hearsay_${library} AND NOT HEARSAY_OPTIMIZE)
    target_compile_options(hearsay_${library} PRIVATE $<$<CONFIG:Release,RelWithDebInfo>:-O3>)
    hearsay_profile(${library})
  endif()
endforeach()

include(HearsaySeal)
if(HEARSAY_SHARED)
  include(HearsayShared)
endif()
if(HEARSAY_INSTALL)
  include(HearsayInstall)
endif()

if(HEARSAY_DEVELOPER)
  enable_testing()
  find_package(GTest REQUIRED)
  find_package(rapidcheck REQUIRED)
  hearsay_tests(core)
  # For test vectors and recordings of encrypted peers. The core itself has no cryptography.
  target_link_libraries(core_tests PRIVATE OpenSSL::Crypto)
  hearsay_tests(testing)
  hearsay_tests(host)
  hearsay_tests(sim OPTIMISED)
  # Only the trace hashes, to be built with other compilers and optimisation levels (script/trace-hash).
  add_executable(trace_hash_tests EXCLUDE_FROM_ALL src/sim/tests/trace_hash_test.cc)
  target_link_libraries(trace_hash_tests PRIVATE hearsay_sim hearsay_flags GTest::gmock_main)
  hearsay_link_quickly(trace_hash_tests)
  hearsay_tests(agent)
  hearsay_tests(experiments)
  hearsay_tests(cli)
  include(HearsayDev)
  add_subdirectory(examples)
  add_subdirectory(tests/load)
  if(HEARSAY_BENCH)
    add_subdirectory(bench)
  endif()
  if(HEARSAY_FUZZ)
    add_subdirectory(fuzz)
  endif()
endif()
