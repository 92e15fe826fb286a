// What a program does with its membership of a cluster. A Host implements it with real sockets, a VirtualCluster
// in tests (testing.h). Code that takes a Membership runs with both.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/member.h"
#include "hearsay/notice.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/state.h"

namespace hearsay {

// The members at one moment: shared, immutable, cheap to copy. It keeps what it shows alive, so `for (const auto&
// member : host->members())` is safe.
class MemberList {
 public:
  using Members = std::vector<Member>;
  explicit MemberList(std::shared_ptr<const Members> members) : members_(std::move(members)) {}
  Members::const_iterator begin() const { return members_->begin(); }
  Members::const_iterator end() const { return members_->end(); }
  std::size_t size() const { return members_->size(); }
  bool empty() const { return members_->empty(); }
  const Member& operator[](std::size_t index) const { return (*members_)[index]; }
  // The very same list, not just an equal one.
  bool same_as(const MemberList& other) const { return members_ == other.members_; }

 private:
  std::shared_ptr<const Members> members_;
};

// Services: ask(WriteState{...}, done) and read(ReadState{"n7"}), see service.h and the header of each service.
class Membership : public Services {
 public:
  // When a notice arrives, the list has what it told; when a command is done, the list has what it changed.
  virtual MemberList members() const = 0;
  // One member with its published keys: member("n7")->state("load"). None if the name is unknown.
  std::optional<MemberView> member(std::string_view name) const { return read(ReadMember{std::string(name)}); }

  // Calls the listener with the present members, and then with every change: none is missed, and none comes twice.
  // `members` is at least as new as the change, and may already have later ones. If `change` is null, start again
  // with these members. That is the first call, soon after this returns, and rarely a later one: when a zone is
  // cut off or back (zones.h), or your event loop was too slow for 10,000 notices, some of them changes. The
  // returned function ends it, as with on_notice.
  using OnMembers = std::function<void(const MemberList& members, const MemberChange* change)>;
  virtual std::function<void()> subscribe(OnMembers listener) = 0;

  // Adds a listener for everything that happens after this returns. The returned function removes it. When that
  // has returned, the listener is not called any more.
  virtual std::function<void()> on_notice(std::function<void(const Notice&)> listener) = 0;
  // The same for notices of one type: on<UserEvent>, on<StateChanged>, ...
  template <class T>
  std::function<void()> on(std::function<void(const T&)> listener) {
    return on_notice([listener = std::move(listener)](const Notice& notice) {
      if (const T* told = notice.as<T>()) listener(*told);
    });
  }

  // The end of a command. The value is the number of peers that answered (Host::join), otherwise 0.
  using Done = std::function<void(Result<std::uint32_t>)>;
  // Changes some tags of this member, and keeps the others. Errors: too_large, wrong_state.
  virtual void change_tags(Tags set, std::vector<std::string> remove, Done done = {}) = 0;
  // Leaves the cluster, which takes a second or two. Errors: unreachable (it has left, but heard from no other
  // member).
  virtual void leave(Done done) = 0;

 protected:
  ~Membership() = default;
};

}  // namespace hearsay
