# Finds the headers of Boost, which are all that the libraries need of it, as the target Boost::headers.
find_package(Boost 1.81 CONFIG QUIET)
if(Boost_FOUND)
  return()
endif()

# Headers that were only unpacked have no configuration for CMake. -DBoost_INCLUDE_DIR or -DBOOST_ROOT names them.
find_path(Boost_INCLUDE_DIR boost/version.hpp HINTS ${Boost_ROOT} ${BOOST_ROOT} ENV BOOST_ROOT PATH_SUFFIXES include)
set(hearsay_boost 0)
if(EXISTS ${Boost_INCLUDE_DIR}/boost/version.hpp)
  file(STRINGS ${Boost_INCLUDE_DIR}/boost/version.hpp hearsay_boost REGEX "^#define BOOST_VERSION ")
  string(REGEX MATCH "[0-9]+" hearsay_boost "${hearsay_boost}")
endif()
if(hearsay_boost LESS 108100)
  message(FATAL_ERROR "hearsay needs the headers of Boost 1.81 or later. Install them (libboost1.81-dev on Debian 12), "
    "or name the folder that contains boost/version.hpp with -DBoost_INCLUDE_DIR.")
endif()
if(NOT TARGET Boost::headers)
  add_library(Boost::headers INTERFACE IMPORTED)
  target_include_directories(Boost::headers INTERFACE ${Boost_INCLUDE_DIR})
endif()
