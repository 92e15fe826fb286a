# A project that fetches hearsay by its URL, and installs a library of its own that links it. by_url_test.py builds it,
# with the packages of the program out of reach.
cmake_minimum_required(VERSION 4.4)
project(by_url LANGUAGES C CXX)

include(FetchContent)
FetchContent_Declare(hearsay GIT_REPOSITORY ${URL} GIT_TAG main)
FetchContent_MakeAvailable(hearsay)

add_executable(with_core ../with_core.cc)
target_link_libraries(with_core PRIVATE hearsay::core)
add_executable(with_shared ../with_host.cc)
target_link_libraries(with_shared PRIVATE hearsay::shared)
add_executable(in_c ../../../examples/epoll_member.c)
target_link_libraries(in_c PRIVATE hearsay::host)
add_executable(with_testing EXCLUDE_FROM_ALL ../../../examples/virtual_time.cc)
target_link_libraries(with_testing PRIVATE hearsay::testing)

add_library(visitor STATIC visitor.cc)
target_link_libraries(visitor PRIVATE hearsay::host)
install(TARGETS visitor EXPORT visitor)
install(EXPORT visitor DESTINATION lib/cmake/visitor)
