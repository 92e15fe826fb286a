// What a node knows about files: those that are announced, and what each member has published about them.
//
// A member that holds files publishes two values (hearsay/state.h): which files it has, and how far it is with the
// others. So every member can say who lacks what without asking, also across zones.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/files.h"
#include "hearsay/kv.h"
#include "services/files/neighbours.h"
#include "services/files/record.h"

namespace hearsay::services::files {

inline constexpr std::string_view kHeldKey = "_files";
inline constexpr std::string_view kComingKey = "_files_coming";

struct Announced {
  std::string name;
  Record record;
  KvVersion version;
  std::vector<Contents> earlier{};  // other contents that the name has had, the newest first; see add_earlier
};

// How far a member is with one file.
struct Progress {
  FileInfo::State state = FileInfo::State::coming;
  std::uint64_t bytes_here = 0;
  std::uint64_t bytes_sent = 0;
  std::uint32_t quiet_s = 0;  // for how long nothing has come; 0: not long
  std::string error{};
};
using OwnProgress = std::map<Contents, Progress>;
// The values of kHeldKey and kComingKey. Readers count on the quiet seconds by themselves, so a text without them
// tells whether the second value must be published again.
//
// The first value also has a receipt for each announcement among `files` whose contents are here. An id alone may
// be left over from an earlier announcement, whose copy has been deleted since.
std::string held_text(const OwnProgress& own, const std::vector<Announced>& files = {});
std::string coming_text(const OwnProgress& own, bool with_seconds);

struct MemberFiles {
  Member member;
  std::string zone;                 // its zone, or else its published "zone" or "dc"
  std::optional<std::string> held;  // none: it holds no files
  std::string coming;
  Duration coming_age{};
  bool is_unheard = false;  // it is new, and may yet say that it holds files
  bool is_up() const { return member.status == Status::alive || member.status == Status::suspect; }
};

struct View {
  std::vector<Announced> files;      // by name
  std::vector<MemberFiles> members;  // by name
  WallTime at{};
  std::vector<Announced> kept{};  // for rollouts (kept.h); read_view leaves it empty
  const Announced* find(std::string_view name) const;
  const MemberFiles* find_member(std::string_view name) const;
  // REQUIRES: the view has members.
  const MemberFiles& self() const;
};

// Answers questions to the services: Node::read_any or Services::read_any.
using Reader = std::function<std::any(const std::any&)>;
// Keys that announce no file are left out.
std::vector<Announced> read_announced(const Reader& read, std::string_view prefix = {});
// `members`: by name.
View read_view(const Reader& read, const std::vector<Member>& members, Now now);
// Whether a change of these published values may change a view.
bool concerns_files(const std::vector<std::string>& state_keys);

// The other members with which this one may exchange these contents.
std::vector<Peer> peers_for(const View& view, const Contents& contents);
// How many members are up and have these contents.
std::uint32_t count_holders(const View& view, const Contents& contents, const OwnProgress& own);
FileInfo info_of(const Announced& file, const OwnProgress& own, const Tags& own_tags);
// Errors: not_found.
Result<FileStatus> status_of(const View& view, std::string_view name, const OwnProgress& own);
Error no_such_file(std::string_view name);

// This member announces the file.
inline void set_origin(Record& record, const View& view) {
  record.origin = view.self().member.name;
  record.zone = view.self().zone;
}

}  // namespace hearsay::services::files
