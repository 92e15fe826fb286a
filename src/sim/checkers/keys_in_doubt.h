// The only case in which a deleted key may return: a member was away while more than kv.past_writers_max writers
// came and went. No bounded memory can tell its keys from those that never got out (decision 0074). So checkers
// accept such a key, but only if the limit was low enough to be reached, and the operator was told its name.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "hearsay/config.h"
#include "hearsay/notice.h"

namespace hearsay::sim {

class KeysInDoubt {
 public:
  void on_notice(const Config& config, const Notice& notice) {
    const auto* warning = notice.as<Warning>();
    if (warning == nullptr || config.kv.past_writers_max >= KvConfig{}.past_writers_max) return;
    if (warning->text.contains("kv.past_writers_max"))
      lists_.push_back(warning->text.substr(warning->text.rfind(':')) + ",");
  }
  bool has(const std::string& key) const {
    return std::ranges::any_of(lists_, [&](const std::string& list) {
      return list.find(" " + key + ",") != list.npos || list.find(" " + key + " ") != list.npos;
    });
  }

 private:
  std::vector<std::string> lists_;
};

}  // namespace hearsay::sim
