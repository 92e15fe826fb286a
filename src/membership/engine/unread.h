// Finds nodes that use other keys than this one, and tells people what to do.
//
// A member that missed a change of the keys cannot read the others' messages, and they cannot read its messages.
// Each side takes the other for failed, although all processes run. Keys do not say which of them is newer. So a
// node offers its own keys only while it can talk to a majority, and the advice always names its exception.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "hearsay/keys.h"
#include "hearsay/notice.h"
#include "membership/component/context.h"
#include "wire/envelope.h"

namespace hearsay::engine {

// How many senders are remembered. If there are more, the one that was silent longest is dropped.
inline constexpr std::size_t kUnreadMax = 64;
// How long after its last packet a sender is still reported. Nodes that look for their cluster send more often.
inline constexpr Duration kUnreadFor = std::chrono::minutes(5);
// Packets that were sent just before a change of the keys, or are damaged, cannot be read either. A sender is
// reported once this has lasted for so long.
inline constexpr Duration kUnreadLasts = std::chrono::seconds(2);
// A warning is delayed by this time, so that it names all senders at once.
inline constexpr Duration kUnreadWarns = std::chrono::seconds(4);

class Unread {
 public:
  explicit Unread(const wire::Keyring& keyring) : keyring_(&keyring) {}

  // How something came: as a datagram, on a stream that the peer opened (from any port), or as an answer on a
  // stream that we opened to its address.
  enum class By : std::uint8_t { datagram, stream, answer };
  // Something could not be read.
  void on_unread(component::Context& context, const Address& from, By by, wire::DecodeError error);
  // Something was decrypted with the key of this number. This node encrypts with number 0.
  void on_read(component::Context& context, const Address& from, By by, std::size_t key) {
    if (key != 0 || !heard_.empty()) take_read(context, from, by, key);
  }

  // What was heard from a member since it is suspected or down; none if it is alive.
  std::optional<Unreadable> of(Time now, const table::MemberTable& members, MemberId member) const;
  KeyFigures figures(Time now, const table::MemberTable& members, const Counters& counters) const;

 private:
  struct Heard {
    Address from;        // port 0: some node of that machine
    bool asked = false;  // it answered on a stream of ours
    Time since{};
    Unreadable what;
    bool told = false;  // a warning named it
  };
  // The names of those to report.
  struct Groups {
    std::vector<std::string> other_key, plaintext, old_key;
    std::string old;      // the fingerprint that the last of old_key uses
    Time since = kNever;  // the earliest of them
    std::size_t size() const { return other_key.size() + plaintext.size() + old_key.size(); }
  };

  void take_read(component::Context& context, const Address& from, By by, std::size_t key);
  void note(component::Context& context, const Address& place, bool asked, Unreadable what);
  bool needs_warning(Time now, const table::MemberTable& members, const Heard& heard) const;
  Groups groups(Time now, const table::MemberTable& members) const;
  std::string describe(const Groups& groups, const table::MemberTable& members, const Counters& counters) const;

  const wire::Keyring* keyring_;
  std::vector<Heard> heard_;
  Time next_warning_{};
};

}  // namespace hearsay::engine
