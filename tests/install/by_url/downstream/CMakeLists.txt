# Uses the library that the project above has installed and exported.
cmake_minimum_required(VERSION 4.4)
project(downstream LANGUAGES CXX)

find_package(hearsay REQUIRED)
include(${CMAKE_PREFIX_PATH}/lib/cmake/visitor/visitor.cmake)
add_executable(downstream main.cc)
target_link_libraries(downstream PRIVATE visitor)
