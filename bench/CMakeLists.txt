# One program with a file for each subject, and another one for whole clusters, which takes minutes. script/bench builds
# and runs them.
find_package(benchmark REQUIRED)
add_executable(hearsay_bench wire_bench.cc spread_bench.cc sim_bench.cc epidemic_bench.cc heartbeat_bench.cc
  ring_bench.cc kv_bench.cc)
target_link_libraries(hearsay_bench PRIVATE hearsay_sim hearsay_core hearsay_flags benchmark::benchmark_main)

add_executable(hearsay_cluster_bench
  cluster/main.cc cluster/experiment.cc cluster/loopback.cc cluster/report.cc cluster/virtual.cc cluster/watch.cc
  cluster/identities.cc)
target_include_directories(hearsay_cluster_bench PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(hearsay_cluster_bench PRIVATE
  hearsay_host hearsay_sim hearsay_core hearsay_flags Boost::headers CLI11::CLI11)
