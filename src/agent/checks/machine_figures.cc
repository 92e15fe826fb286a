#include "agent/checks/machine_figures.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <string_view>

#include "runtime/disk/kernel_file.h"
#include "runtime/net/socket.h"

namespace hearsay::agent {
namespace {

// What a control group may use, and what is left. Files that it has read can be dropped, so they count as left.
MemoryFigures memory_of_group(const std::string& path, bool v2) {
  const auto limit =
      disk::number_in<std::uint64_t>(path + (v2 ? "/memory.max" : "/memory.limit_in_bytes"));  // "max": none
  const auto used = disk::number_in<std::uint64_t>(path + (v2 ? "/memory.current" : "/memory.usage_in_bytes"));
  if (!limit || !used) return {};
  std::uint64_t files = 0;
  for (const char* kind : {"inactive_file", "active_file"})
    files +=
        disk::number_in<std::uint64_t>(path + "/memory.stat", std::string(v2 ? "" : "total_") + kind).value_or(0);
  return {*limit, *limit - std::min(*limit, *used - std::min(*used, files)), true};
}

// ZFS gives its cache back when memory is needed, but the kernel does not count it as available.
std::uint64_t spare_cache_of_zfs(const std::string& root) {
  std::ifstream file(root + "/proc/spl/kstat/zfs/arcstats");
  std::uint64_t size = 0;
  std::uint64_t least = 0;
  for (std::string line; std::getline(file, line);) {  // "size  4  123456"
    std::istringstream words(line);
    std::string name, type;
    words >> name >> type;
    if (name == "size") words >> size;
    if (name == "c_min") words >> least;
  }
  return size - std::min(size, least);
}

double part_left(const MemoryFigures& memory) {
  return static_cast<double>(memory.bytes_available) / static_cast<double>(memory.bytes);
}

}  // namespace

DiskFigures read_disk(std::string path) {
  struct statvfs disk{};
  while (::statvfs(path.c_str(), &disk) != 0) {
    if (errno != ENOENT || path == "/" || path == ".") return {"it does not work: " + net::system_message(errno)};
    const std::size_t slash = path.rfind('/');
    path = slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
  }
  const std::uint64_t unit = disk.f_frsize;
  return {{},           (disk.f_flag & ST_RDONLY) != 0, disk.f_blocks * unit, disk.f_bavail * unit, disk.f_files,
          disk.f_favail};
}

MemoryFigures read_memory(const std::string& root) {
  const std::string file = root + "/proc/meminfo";
  const auto all = disk::number_in<std::uint64_t>(file, "MemTotal:");
  const auto available = disk::number_in<std::uint64_t>(file, "MemAvailable:");
  if (!all || !available || *all == 0) return {};
  MemoryFigures least{*all * 1024, std::min(*all * 1024, *available * 1024 + spare_cache_of_zfs(root)), false};
  const std::uint64_t machine = least.bytes;

  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {  // "0::/PATH" or "4:memory:/PATH"
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string kinds = "," + line.substr(first + 1, second - first - 1) + ",";
    const bool v2 = kinds == ",,";
    if (!v2 && !kinds.contains(",memory,")) continue;
    std::string path = line.substr(second + 1);
    for (bool more = true; more;) {
      while (path.ends_with('/')) path.pop_back();
      const MemoryFigures group = memory_of_group(root + "/sys/fs/cgroup" + (v2 ? "" : "/memory") + path, v2);
      if (group.bytes != 0 && group.bytes < machine && part_left(group) < part_left(least)) least = group;
      more = !path.empty();
      path.resize(path.empty() ? 0 : path.rfind('/') == std::string::npos ? 0 : path.rfind('/'));
    }
  }
  return least;
}

std::optional<LoadFigures> read_load(const std::string& root) {
  LoadFigures load;
  double minute = 0;
  std::ifstream averages(root + "/proc/loadavg");
  if (!(averages >> minute >> load.average)) return std::nullopt;
  load.processors = static_cast<unsigned>(std::max(::sysconf(_SC_NPROCESSORS_ONLN), 1L));
  std::ifstream pressure(root + "/proc/pressure/cpu");  // "some avg10=0.12 avg60=0.34 avg300=0.56 total=789"
  static constexpr std::string_view kWord = "avg300=";
  for (std::string word; !load.waiting_percent && pressure >> word;) {
    double percent = 0;
    if (word.starts_with(kWord) && std::istringstream(word.substr(kWord.size())) >> percent)
      load.waiting_percent = percent;
  }
  return load;
}

}  // namespace hearsay::agent
