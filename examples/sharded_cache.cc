// A cache that is spread over all members. Each member stores the values of its own keys, and asks the owners for
// others. The ring follows the members by itself, and values move with their keys. In production, the cache gets a
// Host, and a way to call other members. Here the members run under virtual time. One of them leaves, and another
// one crashes.
#include <hearsay/ring.h>
#include <hearsay/testing.h>

#include <cstdio>
#include <map>

using namespace hearsay;
using namespace std::chrono_literals;

// For one thread: that of HostOptions::deliver.
class ShardedCache {
 public:
  // Calls value_of() and take() of the cache at that member.
  struct Others {
    std::function<std::string(const Member& owner, const std::string& key)> ask;
    std::function<void(const Member& owner, const std::string& key, const std::string& value)> give;
  };
  ShardedCache(Membership& membership, Others others)
      : others_(std::move(others)),
        ring_(membership, {}, [this](const RingMap&, const RingMap& now) { hand_over(now); }) {}

  std::string get(const std::string& key) {
    const auto owner = ring_.owner(key);
    if (owner && !owner->is_self && !values_.contains(key)) return others_.ask(*owner, key);
    return value_of(key);
  }

  // Called by other members. They may learn of a change before this one does. So it answers and accepts values even
  // if its own ring says that the key belongs to another member.
  std::string value_of(const std::string& key) {
    const auto [entry, is_new] = values_.try_emplace(key);
    if (is_new) entry->second = load(key);
    return entry->second;
  }
  void take(const std::string& key, const std::string& value) { values_.try_emplace(key, value); }

  std::size_t size() const { return values_.size(); }
  static inline int loads = 0;

 private:
  static std::string load(const std::string& key) {  // slow, which is the reason for the cache
    ++loads;
    return "the value of " + key;
  }
  // Also runs when this member leaves. It then owns nothing, and has another second to hand over its values.
  void hand_over(const RingMap& ring) {
    std::erase_if(values_, [&](const auto& entry) {
      const auto owner = ring.owner(entry.first);
      if (!owner || owner->is_self) return false;
      others_.give(*owner, entry.first, entry.second);
      return true;
    });
  }

  Others others_;
  std::map<std::string, std::string> values_;
  Ring ring_;  // must be the last member, because it calls hand_over until it is destroyed
};

int main() {
  VirtualCluster cluster({"ada", "bob", "cleo", "dan"});
  std::map<std::string, ShardedCache> caches;
  const ShardedCache::Others others{
      [&](const Member& owner, const std::string& key) { return caches.at(owner.name).value_of(key); },
      [&](const Member& owner, const std::string& key, const std::string& value) {
        if (caches.contains(owner.name)) caches.at(owner.name).take(key, value);
      }};
  for (const char* name : {"ada", "bob", "cleo", "dan"}) caches.try_emplace(name, cluster[name], others);

  // Returns how many values had to be loaded.
  const auto read_all = [&](const char* when) {
    const int before = ShardedCache::loads;
    for (int i = 0; i < 3000; ++i) caches.at("ada").get("user:" + std::to_string(i));
    std::printf("%s: %d loaded;", when, ShardedCache::loads - before);
    for (const auto& [name, cache] : caches) std::printf(" %s keeps %zu", name.c_str(), cache.size());
    std::puts("");
    return ShardedCache::loads - before;
  };
  const int at_first = read_all("at first");

  cluster["cleo"].leave([](const auto&) {});
  cluster.run_for(10s);
  caches.erase("cleo");
  const int after_leave = read_all("cleo has left");  // it has handed over its values

  const auto lost = static_cast<int>(caches.at("dan").size());
  cluster.crash("dan");
  caches.erase("dan");
  cluster.run_for(1min);
  const int after_crash = read_all("dan has crashed");  // only its values are loaded again
  return at_first == 3000 && after_leave == 0 && after_crash == lost ? 0 : 1;
}
