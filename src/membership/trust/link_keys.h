// This node's link keys, to which other members start sessions. They exist only in memory, and for a day. So what
// was sealed to one cannot be opened, or accepted again, after that day or after a restart.
#pragma once

#include <optional>
#include <set>

#include "base/wipe.h"
#include "wire/pair_frame.h"

namespace hearsay::trust {

// How long a link key or a session is used.
inline constexpr Duration kKeyLifetime = std::chrono::hours(24);
// ... and how much longer it is kept, for what is on its way.
inline constexpr Duration kKeyGrace = std::chrono::minutes(10);

class LinkKeys {
 public:
  // A key that has accepted this many sessions is replaced early, because it must remember each.
  static constexpr std::size_t kAcceptedMax = 100'000;

  struct Key {
    IdentityCrypto::KeyPair pair;
    Time made;
    std::set<wire::KeyId> accepted{};  // the IDs of the sessions' encapsulated keys

    Key(const IdentityCrypto& crypto, NonceSource& random, Time now) : made(now) {
      random.fill(pair.secret);
      pair.key = crypto.exchange_key(pair.secret);
    }
    Key(Key&&) = default;
    Key& operator=(Key&&) = default;
    ~Key() { base::wipe(pair.secret); }
  };

  LinkKeys(const IdentityCrypto& crypto, NonceSource& random) : crypto_(crypto), random_(random) {}

  // Returns true if the present key has been replaced.
  bool on_time(Time now) {
    now_ = now;
    if (previous_ && now - present_->made >= kKeyGrace) previous_.reset();
    if (!present_ || (now - present_->made < kKeyLifetime && present_->accepted.size() < kAcceptedMax))
      return false;
    previous_ = std::move(present_);
    present_.emplace(crypto_, random_, now);
    return true;
  }

  const IdentityKey& present() {
    if (!present_) present_.emplace(crypto_, random_, now_);
    return present_->pair.key;
  }

  // Null: it has none with this hint.
  Key* find(wire::LinkKeyHint hint) {
    for (std::optional<Key>* key : {&present_, &previous_}) {
      if (*key && wire::link_key_hint((*key)->pair.key) == hint) return &**key;
    }
    return nullptr;
  }

 private:
  const IdentityCrypto& crypto_;
  NonceSource& random_;
  Time now_{};
  std::optional<Key> present_;  // made when it is first needed
  std::optional<Key> previous_;
};

}  // namespace hearsay::trust
