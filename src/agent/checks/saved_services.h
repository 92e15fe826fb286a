// What an agent keeps of its services across restarts: registrations over HTTP, maintenance, and the last known
// health. It is a JSON file that is replaced, never changed. Releases ignore top-level keys that they do not know,
// but refuse registrations with unknown keys, so new facts go to the top level.
#pragma once

#include <boost/json/object.hpp>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "agent/checks/definition.h"
#include "agent/log/log.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// The last result of a check.
struct SavedReport {
  Health health = Health::critical;
  std::string output{};
  WallTime until{};  // for the kind ttl
  bool operator==(const SavedReport&) const = default;
};

// A port on which the process of an instance has listened.
struct SavedListener {
  std::uint16_t port = 0;
  bool is_gone = false;
  bool operator==(const SavedListener&) const = default;
};

// An entry of the file that this version cannot read gets a placeholder: a check that is always critical, with the
// reason in its notes. While the placeholder exists, the entry is saved as it was found.
inline bool is_placeholder(const CheckDefinition& check) { return check.kind == CheckDefinition::Kind::none; }
using UnreadEntries = std::map<std::string, boost::json::object>;  // by the id of their placeholder

struct SavedServices {
  std::vector<ServiceDefinition> services;
  std::vector<std::pair<std::string, CheckDefinition>>
      checks;                                      // added by themselves, with the id of their instance
  std::map<std::string, std::string> maintenance;  // the reason by instance; "": the whole member
  std::map<std::string, SavedReport> reports;      // by check
  std::map<std::string, SavedListener> listeners;  // by instance
  std::string boot;                                // the run of the machine in which the results were found
  UnreadEntries unread;
  bool operator==(const SavedServices&) const = default;
};

std::string encode_services(const SavedServices& services);
// Leaves out only entries without a valid name, and adds the reasons to `errors`. Errors: invalid_argument, if
// the text as a whole is damaged.
Result<SavedServices> decode_services(std::string_view text, std::vector<std::string>& errors);

// Encodes and writes in its own thread, because a disk may take seconds. Only the latest text is written. If that
// fails, it is tried again every 10 s, and at the end.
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
  void save(SavedServices services);
  // Why the latest services are not saved, with the cure; empty: they are, or nobody has tried yet.
  std::string error() const;

 private:
  void run();

  const std::string path_;
  Log& log_;
  std::string latest_ = encode_services({});  // after load(), only the thread uses it
  bool keeps_file_ = false;
  mutable std::mutex mutex_;
  std::string error_;
  std::condition_variable wake_;
  std::optional<SavedServices> waiting_;
  bool ending_ = false;
  std::thread thread_;  // begins with the first save
};

}  // namespace hearsay::agent
