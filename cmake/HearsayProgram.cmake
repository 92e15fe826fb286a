# Everything that is not in the installed libraries: the simulator, the agent and the command line.
find_package(CLI11 REQUIRED)
find_path(MUSTACHE_INCLUDE_DIR kainjow/mustache.hpp REQUIRED)
# Only the headers of toml++ are used. Its shared library would load the distribution's standard library beside ours
# (src/agent/config/toml_library.cc).
find_path(TOML_INCLUDE_DIR toml++/toml.h REQUIRED)
add_library(hearsay_toml INTERFACE)
target_include_directories(hearsay_toml SYSTEM INTERFACE ${TOML_INCLUDE_DIR})
target_compile_definitions(hearsay_toml INTERFACE TOML_HEADER_ONLY=0)
# Static, so that the program does not depend on one release of Boost (docs/decisions/0061).
set(Boost_USE_STATIC_LIBS ON)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS url)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)  # health checks of gRPC servers
pkg_check_modules(NCURSES REQUIRED ncursesw)  # hearsay top

# Ninja starts with the targets that come first. The agent takes longest, and would otherwise end alone on one processor.
include(HearsayPage)
hearsay_library(agent FOLDERS http dns rpc api agent
  APART agent/version.cc agent/config/toml_library.cc
  PUBLIC hearsay_host
  PRIVATE Boost::headers Boost::url OpenSSL::SSL hearsay_toml PkgConfig::NGHTTP2)
target_link_libraries(hearsay_agent INTERFACE hearsay_page)  # so that the agent's compiler does not wait for npm
set_source_files_properties(src/agent/version.cc PROPERTIES COMPILE_DEFINITIONS HEARSAY_VERSION_TEXT="${PROJECT_VERSION}")
hearsay_library(sim FOLDERS sim experiments/epidemic EXCEPT sim/testing PUBLIC hearsay_core PRIVATE Boost::headers)
target_compile_options(hearsay_sim PRIVATE -ffp-contract=off)
hearsay_library(experiments FOLDERS console experiments EXCEPT experiments/epidemic experiments/mpi
  APART experiments/parallel/ranks.cc
  PUBLIC hearsay_agent hearsay_sim
  PRIVATE Boost::headers hearsay_toml)
set_source_files_properties(src/experiments/parallel/ranks.cc PROPERTIES COMPILE_DEFINITIONS
  "HEARSAY_PLUGIN_DIR=\"${CMAKE_INSTALL_FULL_LIBDIR}/hearsay\";HEARSAY_PLUGIN_SUBDIR=\"${CMAKE_INSTALL_LIBDIR}/hearsay\"")
hearsay_library(cli FOLDERS cli
  APART cli/top/screen.cc
  PUBLIC hearsay_experiments
  PRIVATE Boost::headers CLI11::CLI11 hearsay_toml ${NCURSES_LINK_LIBRARIES})
target_include_directories(hearsay_cli SYSTEM PRIVATE ${MUSTACHE_INCLUDE_DIR})
set_source_files_properties(src/cli/top/screen.cc PROPERTIES COMPILE_OPTIONS "${NCURSES_CFLAGS}")
add_executable(hearsay src/cli/main.cc)
target_link_libraries(hearsay PRIVATE hearsay_cli hearsay_flags)
set_target_properties(hearsay PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  hearsay_link_quickly(hearsay)
endif()

# For `mpirun hearsay sim sweep`: a separate plugin, so that the program neither needs MPI nor loads it at every start
# (docs/decisions/0014).
set(HEARSAY_MPI AUTO CACHE STRING "Build the plugin for sweeps under mpirun: ON, OFF, or AUTO, if Open MPI is there")
if(HEARSAY_MPI)
  pkg_check_modules(OMPI QUIET IMPORTED_TARGET ompi-c)
  if(OMPI_FOUND)
    add_library(hearsay-mpi MODULE src/experiments/mpi/plugin.cc)
    target_include_directories(hearsay-mpi PRIVATE src)
    target_link_libraries(hearsay-mpi PRIVATE PkgConfig::OMPI hearsay_flags)
    set_target_properties(hearsay-mpi PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
    add_dependencies(hearsay hearsay-mpi)
    install(TARGETS hearsay-mpi LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}/hearsay)
  elseif(NOT HEARSAY_MPI STREQUAL "AUTO")
    message(FATAL_ERROR "HEARSAY_MPI is ${HEARSAY_MPI}, but Open MPI was not found: install libopenmpi-dev")
  endif()
endif()
