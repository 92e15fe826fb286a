// Streams all entries under a prefix, and then every change. Sends an event "change" for each key, and "current"
// whenever the reader has all entries as they were at one moment.
//
// For a slow reader, only the names of changed keys are kept. Values are read when the reader can take them. So it
// always gets the latest value, and the changes that it missed are counted.
//
// A raw stream is for complete copies: values have their signatures, and all values of a key are sent, the latest
// last. "siblings" then counts those sent before.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/member/cluster.h"
#include "hearsay/kv.h"
#include "http/server.h"

namespace hearsay::agent {

class KvStream : public std::enable_shared_from_this<KvStream> {
 public:
  static void start(Cluster& cluster, std::string prefix, bool raw, const std::shared_ptr<http::Exchange>& reply);

 private:
  struct News {
    KvVersion version;        // of the last change; unknown for listed entries
    std::uint64_t times = 0;  // how often it changed
  };

  KvStream(Cluster& cluster, std::string prefix, bool raw)
      : cluster_(cluster), prefix_(std::move(prefix)), raw_(raw) {}
  void open(const std::shared_ptr<http::Exchange>& reply);
  void on_updates(const KvUpdates& updates);
  void on_end(const Error& error);
  // Sends as much as the reader can take.
  void send_more();
  void send_changes(const std::string& key, const News& news);
  std::vector<KvEntry> values_of(const std::string& key) const;
  void list_more();

  Cluster& cluster_;
  const std::string prefix_;
  const bool raw_;
  std::function<void()> withdraw_;
  std::shared_ptr<http::EventStream> stream_;  // null: not open yet, or closed
  std::map<std::string, News> news_;
  std::string listed_;  // keys up to this one were listed; they were sent, or are in news_
  bool lists_ = true;   // there are more keys to list
  bool current_ = false;
  bool is_due_ = false;    // send_more() waits for its turn
  std::size_t ahead_ = 0;  // bytes that the reader has not yet read
};

}  // namespace hearsay::agent
