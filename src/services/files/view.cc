#include "services/files/view.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <set>

#include "base/hash.h"
#include "hearsay/state.h"

namespace hearsay::services::files {
namespace {

constexpr std::string_view kHeldHead = "v1";
constexpr std::size_t kShortIdDigits = 16;
// Among the ids of a member that publishes receipts. Version 0.3 takes both for files that it does not know.
constexpr std::string_view kReceiptsMark = "0000000000000000";
constexpr std::size_t kErrorBytesMax = 200;
constexpr Duration kUnreportedMax = std::chrono::seconds(20);
constexpr Duration kUnheardMax = std::chrono::seconds(5);

std::string short_id(const Contents& contents) { return to_hex(contents.id).substr(0, kShortIdDigits); }

std::string receipt_of(const Announced& file) {
  base::Hasher hasher;
  hasher.add(ByteView(file.record.contents.id));
  hasher.add(file.version.time);
  Contents receipt;
  base::store_big(hasher.value(), 8, receipt.id.data());
  return short_id(receipt);
}

// The ids are sorted and equally long, so this is quick with many files and many members.
bool has_whole(const MemberFiles& member, std::string_view id) {
  if (!member.held || !member.held->starts_with(kHeldHead)) return false;
  const std::string_view ids = std::string_view(*member.held).substr(kHeldHead.size());
  for (std::size_t low = 0, high = ids.size() / (kShortIdDigits + 1); low < high;) {
    const std::size_t middle = (low + high) / 2;
    const int order = ids.compare(middle * (kShortIdDigits + 1) + 1, kShortIdDigits, id);
    if (order == 0) return true;
    if (order < 0) low = middle + 1;
    if (order > 0) high = middle;
  }
  return false;
}

std::uint32_t percent_of(const Progress& progress, const Contents& contents) {
  return static_cast<std::uint32_t>(progress.bytes_here * 100 / std::max<std::uint64_t>(contents.size, 1));
}

std::string describe_delay(std::uint64_t quiet_s, std::string_view error) {
  if (quiet_s == 0) return std::string(error);
  return "nothing from anybody for " + std::to_string(quiet_s) + "s" +
         (error.empty() ? "" : " (" + std::string(error) + ")");
}

// One line of the value of kComingKey: "ID PERCENT STUCK QUIET ERROR".
struct ComingLine {
  std::uint32_t percent = 0;
  std::uint32_t stuck = 0;
  std::uint32_t quiet_s = 0;
  std::string_view error;
};
ComingLine coming_line(const MemberFiles& member, const std::string& id) {
  ComingLine out;
  const std::size_t begin = member.coming.find(id + " ");
  if (begin == std::string::npos) return out;
  std::string_view rest = std::string_view(member.coming).substr(begin + id.size() + 1);
  rest = rest.substr(0, rest.find('\n'));
  for (std::uint32_t* number : {&out.percent, &out.stuck, &out.quiet_s}) {
    const char* end = std::from_chars(rest.data(), rest.data() + rest.size(), *number).ptr;
    rest.remove_prefix(std::min(rest.size(), static_cast<std::size_t>(end - rest.data()) + 1));
  }
  out.percent = std::min(out.percent, 100u);
  out.error = rest.substr(0, kErrorBytesMax);
  return out;
}

FileStatus::Lacking lacking_of(const MemberFiles& member, const std::string& id, Duration file_age) {
  const ComingLine line = coming_line(member, id);
  const auto age_s = static_cast<std::uint64_t>(member.coming_age / std::chrono::seconds(1));
  std::string error = describe_delay(line.quiet_s == 0 ? 0 : line.quiet_s + age_s, line.error);
  if (file_age > kUnreportedMax && !member.coming.contains(id))
    error = "it has not heard of the file, or refuses its announcement";
  if (member.member.status == Status::suspect) error = "it does not answer";
  if (member.member.unreachable_since) error = "its zone is cut off";
  return {member.member.name, line.percent, std::move(error)};
}

void take_values(MemberFiles& member, const NodeState& state) {
  for (const StateItem& item : state.items) {
    if (item.key == kHeldKey) {
      member.held = item.value;
    } else if (item.key == kComingKey) {
      member.coming = item.value;
      member.coming_age = item.age;
    } else if (member.member.zone.empty() && !item.value.contains('\n')) {
      member.zone = item.value;  // "zone" comes after "dc"
    }
  }
}

std::vector<std::string> keys_of_view() {
  return {std::string(kHeldKey), std::string(kComingKey), std::string(state_keys::kDc),
          std::string(state_keys::kZone)};
}

}  // namespace

std::string held_text(const OwnProgress& own, const std::vector<Announced>& files) {
  std::set<std::string> ids;
  for (const auto& [contents, progress] : own) {
    if (progress.state == FileInfo::State::held) ids.insert(short_id(contents));
  }
  for (const Announced& file : files) {
    if (ids.contains(short_id(file.record.contents))) ids.insert(receipt_of(file));
  }
  if (!ids.empty() && !files.empty()) ids.emplace(kReceiptsMark);
  std::string text(kHeldHead);
  for (const std::string& id : ids) text += " " + id;
  return text;
}

std::string coming_text(const OwnProgress& own, bool with_seconds) {
  std::string text;
  for (const auto& [contents, progress] : own) {
    const bool stuck = progress.state == FileInfo::State::stuck;
    if (!stuck && progress.state != FileInfo::State::coming) continue;
    text += short_id(contents) + " " + std::to_string(percent_of(progress, contents)) + (stuck ? " 1 " : " 0 ") +
            std::to_string(with_seconds ? progress.quiet_s : std::min(progress.quiet_s, 1u)) + " " +
            progress.error.substr(0, std::min(progress.error.find('\n'), kErrorBytesMax)) + "\n";
  }
  return text;
}

const Announced* View::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(files, name, std::less<>(), &Announced::name);
  return found != files.end() && found->name == name ? &*found : nullptr;
}

const MemberFiles* View::find_member(std::string_view name) const {
  const auto found = std::ranges::lower_bound(
      members, name, {}, [](const MemberFiles& holder) -> std::string_view { return holder.member.name; });
  return found != members.end() && found->member.name == name ? &*found : nullptr;
}

const MemberFiles& View::self() const {
  return *std::ranges::find_if(members, [](const MemberFiles& holder) { return holder.member.is_self; });
}

std::vector<Announced> read_announced(const Reader& read, std::string_view prefix) {
  std::vector<Announced> files;
  for (const KvEntry& entry : answer_in<ListKv>(read(ListKv{std::string(kFileKeyPrefix) + std::string(prefix)}))) {
    std::string name = entry.key.substr(kFileKeyPrefix.size());
    auto record = decode_record(entry.value);
    if (record && !fault_of_file_name(name)) files.push_back({std::move(name), *std::move(record), entry.version});
  }
  return files;
}

View read_view(const Reader& read, const std::vector<Member>& members, Now now) {
  View view{read_announced(read), {}, now.wall};
  const auto states = answer_in<ReadStates>(read(ReadStates{keys_of_view()}));
  for (const Member& member : members) {
    MemberFiles& holder = view.members.emplace_back(MemberFiles{member, member.zone, std::nullopt, ""});
    const auto state = std::ranges::lower_bound(states, member.name, {}, &NodeState::member);
    if (state != states.end() && state->member == member.name) take_values(holder, *state);
    holder.is_unheard = !holder.held && now.steady - member.status_since < kUnheardMax;
  }
  return view;
}

bool concerns_files(const std::vector<std::string>& state_keys) {
  const auto ours = keys_of_view();
  return std::ranges::find_first_of(state_keys, ours) != state_keys.end();
}

std::vector<Peer> peers_for(const View& view, const Contents& contents) {
  const std::string id = short_id(contents);
  std::vector<const Record*> records;
  for (const auto* files : {&view.files, &view.kept}) {
    for (const Announced& file : *files) {
      if (file.record.contents == contents) records.push_back(&file.record);
    }
  }
  std::vector<Peer> peers;
  for (const MemberFiles& holder : view.members) {
    const Member& member = holder.member;
    if (member.is_self || !holder.is_up() || !holder.held || member.unreachable_since) continue;
    const bool holds = has_whole(holder, id);
    const bool takes_part = std::ranges::any_of(records, [&](const Record* record) {
      return record->origin == member.name || is_wanted(*record, member.tags);
    });
    if (holds || (takes_part && coming_line(holder, id).stuck == 0))
      peers.push_back({member.name, holder.zone, holds});
  }
  return peers;
}

std::uint32_t count_holders(const View& view, const Contents& contents, const OwnProgress& own) {
  const std::string id = short_id(contents);
  const bool is_here = own.contains(contents) && own.at(contents).state == FileInfo::State::held;
  return static_cast<std::uint32_t>(std::ranges::count_if(view.members, [&](const MemberFiles& holder) {
    return holder.member.is_self ? is_here : holder.is_up() && has_whole(holder, id);
  }));
}

FileInfo info_of(const Announced& file, const OwnProgress& own, const Tags& own_tags) {
  const Record& record = file.record;
  const auto known = own.find(record.contents);
  Progress progress = known != own.end() ? known->second : Progress{};
  if (progress.state != FileInfo::State::held && !is_wanted(record, own_tags))
    progress = {FileInfo::State::unwanted};
  return {file.name,
          record.contents.size,
          record.mode,
          to_hex(record.sha256),
          to_hex(record.contents.id),
          record.origin,
          record.where,
          file.version.written(),
          progress.state,
          progress.bytes_here,
          progress.bytes_sent,
          describe_delay(progress.quiet_s, progress.error)};
}

Error no_such_file(std::string_view name) {
  return {Errc::not_found, "no file \"" + std::string(name) + "\" is known", "`hearsay file list` shows all"};
}

Result<FileStatus> status_of(const View& view, std::string_view name, const OwnProgress& own) {
  const Announced* file = view.find(name);
  if (file == nullptr) return Failure(no_such_file(name));
  FileStatus status;
  status.file = info_of(*file, own, view.self().member.tags);
  const std::string id = short_id(file->record.contents), receipt = receipt_of(*file);
  for (const MemberFiles& holder : view.members) {
    const Member& member = holder.member;
    if (!is_wanted(file->record, member.tags)) continue;
    if (member.status == Status::failed) ++status.failed;
    if (!holder.is_up()) continue;
    if (!holder.held && !holder.is_unheard) {
      ++status.others;
      continue;
    }
    ++status.members;
    const bool has_reported = has_whole(holder, has_whole(holder, kReceiptsMark) ? receipt : id);
    if (member.is_self ? status.file.state == FileInfo::State::held : has_reported) {
      ++status.held;
    } else if (member.is_self) {
      const Progress progress{status.file.state, status.file.bytes_here};
      status.lacking.push_back({member.name, percent_of(progress, file->record.contents), status.file.trouble});
    } else {
      status.lacking.push_back(lacking_of(holder, id, view.at - status.file.put_at));
    }
  }
  return status;
}

}  // namespace hearsay::services::files
