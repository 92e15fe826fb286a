// What an agent keeps of its services across restarts: registrations over HTTP, maintenance, and what applications
// reported. It is a JSON file that is replaced, never changed.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "agent/checks/definition.h"
#include "agent/log.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// The last report for a check of the kind ttl.
struct SavedReport {
  Health health = Health::critical;
  std::string output{};
  WallTime until{};
  bool operator==(const SavedReport&) const = default;
};

struct SavedServices {
  std::vector<ServiceDefinition> services;
  std::vector<std::pair<std::string, CheckDefinition>>
      checks;                                      // added by themselves, with the id of their instance
  std::map<std::string, std::string> maintenance;  // the reason by instance; "": the whole member
  std::map<std::string, SavedReport> reports;      // by check
  bool operator==(const SavedServices&) const = default;
};

std::string encode_services(const SavedServices& services);
// Leaves out entries that are not valid any more, and adds the reasons to `faults`. Errors: invalid_argument, if
// the text as a whole is damaged.
Result<SavedServices> decode_services(std::string_view text, std::vector<std::string>& faults);

// Writes in its own thread, because a disk may take seconds. Only the latest text is written. If that fails, it is
// tried again every 10 s, and at the end.
class ServicesFile {
 public:
  ServicesFile(std::string path, Log& log) : path_(std::move(path)), log_(log) {}
  // Writes what still waits.
  ~ServicesFile();
  ServicesFile(const ServicesFile&) = delete;
  ServicesFile& operator=(const ServicesFile&) = delete;

  // Without a file, there is nothing. A damaged one is renamed to PATH.damaged, and the log says so. One that
  // cannot be read stays as it is: from then on, save() does nothing.
  SavedServices load();
  // Does nothing if this is what the file has.
  void save(const SavedServices& services);
  // Why the latest services are not saved, with the cure; empty: they are, or nobody has tried yet.
  std::string fault() const;

 private:
  void run();

  const std::string path_;
  Log& log_;
  std::string latest_ = encode_services({});
  bool keeps_file_ = false;
  mutable std::mutex mutex_;
  std::string fault_;
  std::condition_variable wake_;
  std::optional<std::string> waiting_;
  bool ending_ = false;
  std::thread thread_;  // begins with the first save
};

}  // namespace hearsay::agent
