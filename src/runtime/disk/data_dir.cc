#include "runtime/disk/data_dir.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <ctime>
#include <functional>
#include <limits>
#include <utility>

#include "base/base64.h"
#include "base/byte_io.h"
#include "hearsay/state.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"
#include "runtime/disk/keyring_file.h"
#include "runtime/disk/writers.h"

namespace hearsay::disk {
namespace {

constexpr const char* kFile = DataDir::kStateFile;
constexpr const char* kKeysFile = "keys.json";
constexpr const char* kLock = "lock";
constexpr const char* kLogEnding = "-wal";
constexpr std::size_t kDamagedMax = 3;
constexpr std::int64_t kFormat = 1;
constexpr off_t kKeptBytesMax = 4 << 20;
constexpr std::chrono::seconds kRetry{10};

// Files whose contents we trust.
constexpr const char* kBelieved[] = {kFile, kKeysFile, DataDir::kKvFile, "kv.db-wal", "kv.db-shm", "kv.db-journal"};

// Checks who may write to the directory. Returns a warning for the log; empty: nobody else may write there.
Result<std::string> belongs_to_us(const std::string& path, const std::string& setting, int directory) {
  const auto writers = writers_of(directory);
  if (!writers) return io_error("cannot open the data directory " + path, errno, setting);
  const std::string other = "choose another " + setting + "; one that is not there yet is made";
  switch (writers->who) {
    case Writers::Who::we:
      return std::string();
    case Writers::Who::our_group:
      return "the group " + std::to_string(writers->group) + " may write to the data directory " + path +
             ": its users can change this node's keys, tags and configuration" +
             (writers->may_narrow ? "; unless that is meant, `chmod g-w " + path + "`" : "");
    case Writers::Who::our_mount:
      break;
    case Writers::Who::others:
      if (writers->owner) {
        return fail(
            Errc::refused,
            "the data directory " + path + " belongs to another user (" + std::to_string(*writers->owner) + ")",
            "run this as that user, or " + other);
      }
      return fail(
          Errc::refused, "other users may write to the data directory " + path,
          (writers->may_narrow ? "`chmod go-w " + path + "`" : "name a new one in it, " + path + "/hearsay") +
              ", or " + other);
  }
  // Everybody may write to the directory, so we trust only files of this user and root.
  for (const char* name : kBelieved) {
    struct stat status{};
    if (::fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0) continue;
    if (status.st_uid == 0 || status.st_uid == ::geteuid()) continue;
    return fail(Errc::refused,
                path + "/" + name + " belongs to another user (" + std::to_string(status.st_uid) +
                    "), and everybody may write to that directory",
                "remove the file if it is not this node's, or " + other);
  }
  return "everybody who shares the mount " + path +
         " may write to it: they can remove what this node keeps there. A new directory in it, such as " + path +
         "/hearsay, is made for this user alone";
}

std::optional<std::uint64_t> number_at(const boost::json::object& object, const char* key, std::uint64_t most) {
  const auto* value = object.if_contains(key);
  if (value == nullptr) return std::nullopt;
  std::uint64_t number = 0;
  if (value->is_int64() && value->get_int64() >= 0) {
    number = static_cast<std::uint64_t>(value->get_int64());
  } else if (value->is_uint64()) {
    number = value->get_uint64();
  } else {
    return std::nullopt;
  }
  if (number > most) return std::nullopt;
  return number;
}

std::optional<std::string> text_at(const boost::json::object& object, const char* key) {
  const auto* value = object.if_contains(key);
  if (value == nullptr || !value->is_string()) return std::nullopt;
  return std::string(value->get_string().data(), value->get_string().size());
}

boost::json::object encode_tags(const Tags& tags) {
  boost::json::object object;
  for (const auto& [key, value] : tags) object[clean_text(key)] = clean_text(value);
  return object;
}

std::optional<Tags> tags_at(const boost::json::object& object, const char* key) {
  const auto* value = object.if_contains(key);
  if (value == nullptr || !value->is_object()) return std::nullopt;
  Tags tags;
  for (const auto& tag : value->get_object()) {
    if (!tag.value().is_string()) return std::nullopt;
    const auto& text = tag.value().get_string();
    tags[std::string(tag.key().data(), tag.key().size())] = std::string(text.data(), text.size());
  }
  return tags;
}

// Hashes are numbers of 64 bits, which many readers of JSON round. So they are bytes in base64.
boost::json::object encode_events(const saving::SavedEvents& events) {
  Bytes handled;
  for (const EventId& id : events.handled) {
    base::ByteWriter writer(handled);
    writer.u64(id.time.value);
    writer.u64(id.hash);
  }
  Bytes queries;
  for (const std::uint64_t hash : events.queries) base::ByteWriter(queries).u64(hash);
  boost::json::array waiting;
  for (const UserEvent& event : events.waiting) {
    waiting.push_back(boost::json::object{{"time", event.time.value},
                                          {"name", base::to_base64(as_bytes(event.name))},
                                          {"payload", base::to_base64(as_bytes(event.payload))},
                                          {"coalesce", event.coalesce}});
    if (!event.from.empty()) waiting.back().as_object()["from"] = clean_text(event.from);
  }
  return {{"event_time", events.event_time.value},
          {"since", events.since.value},
          {"new", events.is_new},
          {"handled", base::to_base64(handled)},
          {"queries", base::to_base64(queries)},
          {"waiting", std::move(waiting)}};
}

std::optional<Bytes> bytes_at(const boost::json::object& object, const char* key) {
  const auto text = text_at(object, key);
  return text ? base::from_base64(*text) : std::nullopt;
}

std::optional<bool> flag_at(const boost::json::object& object, const char* key) {
  const auto* value = object.if_contains(key);
  return value != nullptr && value->is_bool() ? std::optional(value->get_bool()) : std::nullopt;
}

std::optional<UserEvent> decode_waiting(const boost::json::value& value) {
  if (!value.is_object()) return std::nullopt;
  const auto& object = value.get_object();
  const auto time = number_at(object, "time", std::numeric_limits<std::uint64_t>::max());
  const auto name = bytes_at(object, "name");
  const auto payload = bytes_at(object, "payload");
  const auto coalesce = flag_at(object, "coalesce");
  if (!time || !name || !payload || !coalesce) return std::nullopt;
  UserEvent event{{*time}, std::string(as_text(*name)), std::string(as_text(*payload)), *coalesce};
  event.from = text_at(object, "from").value_or("");
  return event;
}

std::optional<saving::SavedEvents> decode_events(const boost::json::value& value) {
  if (!value.is_object()) return std::nullopt;
  const auto& object = value.get_object();
  const auto event_time = number_at(object, "event_time", std::numeric_limits<std::uint64_t>::max());
  const auto since = number_at(object, "since", std::numeric_limits<std::uint64_t>::max());
  const auto is_new = flag_at(object, "new");
  const auto handled = bytes_at(object, "handled");
  const auto queries = bytes_at(object, "queries");
  const auto* waiting = object.if_contains("waiting");
  if (!event_time || !since || !is_new || !handled || handled->size() % 16 != 0 || !queries ||
      queries->size() % 8 != 0 || waiting == nullptr || !waiting->is_array()) {
    return std::nullopt;
  }
  saving::SavedEvents events{{*since}, *is_new};
  events.event_time.value = *event_time;
  for (base::ByteReader in(*handled); !in.empty();) {
    const LamportTime time{in.u64().value_or(0)};
    events.handled.push_back({time, in.u64().value_or(0)});
  }
  for (base::ByteReader in(*queries); !in.empty();) events.queries.push_back(in.u64().value_or(0));
  for (const auto& entry : waiting->get_array()) {
    auto event = decode_waiting(entry);
    if (!event) return std::nullopt;
    events.waiting.push_back(*std::move(event));
  }
  return events;
}

Result<SavedKeys> decode_keys(std::string_view text) {
  const auto parsed = parse_json(text);
  if (!parsed) return Failure(parsed.error());
  SavedKeys saved;
  for (const auto& [name, keys] : {std::pair{"keys", &saved.keys}, std::pair{"configured", &saved.configured}}) {
    const auto* list = parsed->is_object() ? parsed->get_object().if_contains(name) : nullptr;
    auto read = list == nullptr ? KeyringText{{}, {"is missing"}} : keyring_in(*list);
    if (!read.errors.empty()) return fail(Errc::invalid_argument, std::string(name) + " " + read.errors[0]);
    *keys = std::move(read.keys);
  }
  const auto* removed = parsed->get_object().if_contains("removed");  // since 0.3
  if (removed != nullptr && removed->is_array()) {
    for (const auto& key : removed->get_array()) {
      if (key.is_string()) saved.removed.emplace_back(key.get_string().c_str());
    }
  }
  return saved;
}

std::optional<WallTime> wall_time_at(const boost::json::object& object, std::string_view key) {
  constexpr std::int64_t kLatestMs = Duration::max() / std::chrono::milliseconds(1);
  const auto* value = object.if_contains(key);
  if (value == nullptr || !value->is_int64() || value->get_int64() < 0 || value->get_int64() > kLatestMs)
    return std::nullopt;
  return WallTime(std::chrono::milliseconds(value->get_int64()));
}

Result<void> check_state_format(const boost::json::object& object) {
  const auto format = number_at(object, "format", std::numeric_limits<std::uint64_t>::max());
  if (!format) return fail(Errc::invalid_argument, "the format number is missing");
  if (*format != kFormat) {
    return fail(Errc::invalid_argument, "format " + std::to_string(*format) + " is not known to this version");
  }
  return {};
}

// Every release writes these fields, except for two flags that are written only if they are set.
Result<void> decode_required_fields(const boost::json::object& object, SavedState& state) {
  const auto name = text_at(object, "name");
  const auto incarnation = number_at(object, "incarnation", std::numeric_limits<std::uint32_t>::max());
  const auto lamport = number_at(object, "lamport", std::numeric_limits<std::uint64_t>::max());
  const auto left = flag_at(object, "left");
  const auto* peers = object.if_contains("peers");
  if (!name || !incarnation || !lamport || !left.has_value() || peers == nullptr || !peers->is_array())
    return fail(Errc::invalid_argument, "a field is missing or of the wrong kind");
  state.name = *name;
  state.incarnation.value = static_cast<std::uint32_t>(*incarnation);
  state.lamport.value = *lamport;
  state.left = *left;
  state.is_incomplete = object.contains("incomplete");
  state.overflows = object.contains("overflows");
  return {};
}

// Files of earlier versions lack these counters, so a missing one keeps its default. A malformed one is an error,
// because the default would silently set it back.
Result<void> decode_clocks(const boost::json::object& object, SavedState& state) {
  for (const auto& [key, time] :
       {std::pair{"event_time", &state.event_time}, std::pair{"query_time", &state.query_time}}) {
    if (!object.contains(key)) continue;
    const auto value = number_at(object, key, std::numeric_limits<std::uint64_t>::max());
    if (!value || *value == 0) return fail(Errc::invalid_argument, std::string(key) + " is not a Lamport time");
    time->value = *value;
  }
  if (!object.contains("generation")) return {};
  const auto generation = number_at(object, "generation", kFirstGenerationMax);
  if (!generation) return fail(Errc::invalid_argument, "the generation is not a number, or too high");
  state.generation = static_cast<std::uint32_t>(*generation);
  return {};
}

// A name and an address are enough to contact a peer, so its other fields may be missing or malformed.
std::optional<saving::SavedPeer> decode_peer(const boost::json::value& value) {
  if (!value.is_object()) return std::nullopt;
  const auto& object = value.get_object();
  const auto name = text_at(object, "name");
  const auto address = text_at(object, "addr");
  if (!name || !address) return std::nullopt;
  return saving::SavedPeer{*name,
                           *address,
                           text_at(object, "zone").value_or(""),
                           bytes_at(object, "meta").value_or(Bytes()),
                           wall_time_at(object, "down_since_ms"),
                           flag_at(object, "ephemeral").value_or(false)};
}

// REQUIRES: decode_required_fields has accepted `object`.
Result<void> decode_peers(const boost::json::object& object, SavedState& state) {
  std::size_t near = 0;
  std::size_t far = 0;
  for (const auto& entry : object.at("peers").get_array()) {
    auto peer = decode_peer(entry);
    if (!peer) return fail(Errc::invalid_argument, "a peer is not of the form {name, addr}");
    // Peers with metadata are those of other zones. They have their own limit, so neither kind displaces the other.
    const bool fits = peer->meta.empty() ? ++near <= kSavedPeersMax : ++far <= kSavedFarPeersMax;
    if (fits) state.peers.push_back(*std::move(peer));
  }
  return {};
}

// The tags are of no use without the configured ones, which show whether the configuration has changed since.
Result<void> decode_saved_tags(const boost::json::object& object, SavedState& state) {
  if (!object.contains("tags")) return {};
  auto tags = tags_at(object, "tags");
  auto configured = tags_at(object, "configured_tags");
  if (!tags || !configured) return fail(Errc::invalid_argument, "its tags are not tables of texts");
  state.tags = SavedTags{std::move(*tags), std::move(*configured)};
  return {};
}

RolloutParticipant::Kind kind_of_participant(const boost::json::object& entry, const std::string& prefix,
                                             std::uint64_t left_run) {
  using Kind = RolloutParticipant::Kind;
  if (prefix.empty()) return Kind::left_without_sync;
  if (left_run != 0) return Kind::left;
  return entry.contains("unheard") ? Kind::unheard : Kind::counted;
}

Result<void> decode_participants(const boost::json::object& object, SavedState& state) {
  const auto* list = object.if_contains("rollout_participants");
  if (list == nullptr) return {};
  const auto malformed = [] {
    return fail(Errc::invalid_argument, "a participant of a rollout is not of the form {prefix, name, last_up_ms}");
  };
  if (!list->is_array()) return malformed();
  for (const auto& entry : list->get_array()) {
    if (!entry.is_object()) return malformed();
    const auto prefix = text_at(entry.get_object(), "prefix");
    const auto name = text_at(entry.get_object(), "name");
    const auto last_up = wall_time_at(entry.get_object(), "last_up_ms");
    if (!prefix || !name) return malformed();
    // Only a wrong clock gives an unusable time, and that must not cost the whole file.
    if (!last_up) continue;
    const auto* left_run = entry.get_object().if_contains("left_run");
    boost::system::error_code error;
    const std::uint64_t run = left_run == nullptr ? 0 : left_run->to_number<std::uint64_t>(error);
    if (error) return malformed();
    state.participants.push_back({*prefix, *name, *last_up, kind_of_participant(entry.get_object(), *prefix, run),
                                  entry.get_object().contains("ends_list"), run});
  }
  return {};
}

boost::json::array encode_participants(const std::vector<RolloutParticipant>& participants) {
  boost::json::array list;
  for (const RolloutParticipant& member : participants) {
    list.push_back({{"prefix", clean_text(member.prefix)},
                    {"name", clean_text(member.name)},
                    {"last_up_ms", member.last_up.time_since_epoch() / std::chrono::milliseconds(1)}});
    if (member.ends_list) list.back().get_object()["ends_list"] = true;
    if (member.kind == RolloutParticipant::Kind::left) list.back().get_object()["left_run"] = member.left_run;
    if (member.kind == RolloutParticipant::Kind::unheard) list.back().get_object()["unheard"] = true;
  }
  return list;
}

Result<void> decode_saved_events(const boost::json::object& object, SavedState& state) {
  const auto* events = object.if_contains("events");
  if (events == nullptr) return {};  // as in files of earlier versions
  state.events = decode_events(*events);
  if (!state.events) return fail(Errc::invalid_argument, "its record of events is incomplete");
  return {};
}

}  // namespace

std::string encode_state(const SavedState& state) {
  boost::json::array peers;
  for (const auto& peer : state.peers) {
    peers.push_back({{"name", clean_text(peer.name)}, {"addr", clean_text(peer.address)}});
    if (!peer.zone.empty()) peers.back().as_object()["zone"] = clean_text(peer.zone);
    if (!peer.meta.empty()) peers.back().as_object()["meta"] = base::to_base64(peer.meta);
    if (peer.down_since)
      peers.back().as_object()["down_since_ms"] =
          peer.down_since->time_since_epoch() / std::chrono::milliseconds(1);
    if (peer.is_ephemeral) peers.back().as_object()["ephemeral"] = true;
  }
  boost::json::object object;
  object["format"] = kFormat;
  object["name"] = clean_text(state.name);
  object["incarnation"] = state.incarnation.value;
  object["lamport"] = state.lamport.value;
  object["event_time"] = state.event_time.value;
  object["query_time"] = state.query_time.value;
  object["generation"] = state.generation;
  object["left"] = state.left;
  if (state.is_incomplete) object["incomplete"] = true;
  if (state.overflows) object["overflows"] = true;
  object["peers"] = std::move(peers);
  if (state.tags) {
    object["tags"] = encode_tags(state.tags->tags);
    object["configured_tags"] = encode_tags(state.tags->configured);
  }
  if (!state.participants.empty()) object["rollout_participants"] = encode_participants(state.participants);
  if (state.events) object["events"] = encode_events(*state.events);
  return pretty(object) + "\n";
}

Result<SavedState> decode_state(std::string_view text) {
  const auto parsed = parse_json(text);
  if (!parsed) return Failure(parsed.error());
  if (!parsed->is_object()) return fail(Errc::invalid_argument, "not a JSON object");
  const auto& object = parsed->get_object();
  // The format comes first, because the fields of another format may mean something else.
  if (const auto known = check_state_format(object); !known) return Failure(known.error());
  SavedState state;
  for (const auto step : {decode_required_fields, decode_clocks, decode_peers, decode_saved_tags,
                          decode_saved_events, decode_participants}) {
    if (const auto done = step(object, state); !done) return Failure(done.error());
  }
  return state;
}

Result<std::unique_ptr<DataDir>> DataDir::open(std::string path, std::string setting) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    return io_error("cannot make the data directory " + path, errno, setting);
  }
  net::Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0) {
    return io_error("cannot open the data directory " + path, errno, setting);
  }
  auto warning = belongs_to_us(path, setting, directory.get());
  if (!warning) return Failure(warning.error());
  net::Fd lock(::openat(directory.get(), kLock, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  // A disk that has become read-only can still be read.
  if (lock.get() < 0 && errno == EROFS) {
    lock = net::Fd(::openat(directory.get(), kLock, O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
    if (lock.get() < 0 && errno == ENOENT) errno = EROFS;
  }
  if (lock.get() < 0) return io_error("cannot write to the data directory " + path, errno, setting);
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return io_error("cannot lock the data directory " + path, errno, setting);
    char owner[32] = {};
    const ssize_t got = ::pread(lock.get(), owner, sizeof owner - 1, 0);
    std::string who = "another node";
    if (got > 0) who += " (process " + std::string(owner, std::strcspn(owner, "\n")) + ")";
    return fail(Errc::wrong_state, "the data directory " + path + " is in use by " + who,
                "stop that one, or give this one a " + setting + " of its own");
  }
  // The number only serves the message above, so a full disk may refuse it.
  const std::string pid = std::to_string(::getpid()) + "\n";
  const ssize_t written = ::pwrite(lock.get(), pid.data(), pid.size(), 0);
  [[maybe_unused]] const int cut = ::ftruncate(lock.get(), std::max<ssize_t>(written, 0));
  std::unique_ptr<DataDir> opened(
      new DataDir(std::move(path), std::move(setting), std::move(directory), std::move(lock)));
  opened->warning_ = *std::move(warning);
  return opened;
}

template <class Value>
Result<std::optional<Value>> DataDir::load(const char* name, Result<Value> (*decode)(std::string_view),
                                           const char* cure, std::int64_t bytes_max) const {
  const std::string file = path_ + "/" + name;
  const auto damaged = [&](const std::string& how) {
    return fail(Errc::invalid_argument, file + " is damaged: " + how, cure);
  };
  // Opened without blocking, because it might be a pipe.
  const net::Fd fd(::openat(directory_.get(), name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (fd.get() < 0) {
    if (errno == ENOENT) return std::nullopt;
    if (errno == ELOOP) return damaged("it is a link");
    return io_error("cannot read " + file, errno, setting_);
  }
  struct stat status{};
  if (::fstat(fd.get(), &status) != 0) return io_error("cannot read " + file, errno, setting_);
  if (!S_ISREG(status.st_mode) || status.st_size > bytes_max) return damaged("it is too large or not a file");
  std::string text(static_cast<std::size_t>(status.st_size), '\0');
  std::size_t filled = 0;
  while (filled < text.size()) {
    const ssize_t got = ::read(fd.get(), text.data() + filled, text.size() - filled);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return damaged(std::strerror(errno));
    if (got == 0) break;
    filled += static_cast<std::size_t>(got);
  }
  text.resize(filled);
  auto value = decode(text);
  if (!value) return damaged(value.error().cause);
  return std::optional(std::move(*value));
}

Result<std::optional<SavedState>> DataDir::load() const {
  return load(kFile, decode_state, "start the node: it puts the file aside and continues without it",
              kKeptBytesMax);
}

Result<std::optional<SavedKeys>> DataDir::load_keys() const {
  return load(kKeysFile, decode_keys, "remove it to begin with the keys of the configuration", kKeptBytesMax);
}

Result<std::optional<Bytes>> DataDir::load_identity() const {
  const auto copy = [](std::string_view file) -> Result<Bytes> { return to_bytes(as_bytes(file)); };
  return load<Bytes>("identity", copy, "restore it from a backup", std::int64_t{256} << 20);
}

Result<void> DataDir::save_identity(ByteView file) const {
  return replace_file_in(directory_.get(), path_ + "/identity", as_text(file), setting_);
}

Result<void> DataDir::save_keys(const SavedKeys& keys) const {
  boost::json::array removed;
  for (const std::string& key : keys.removed) removed.emplace_back(key);
  const boost::json::object object{
      {"keys", keyring_json(keys.keys)}, {"configured", keyring_json(keys.configured)}, {"removed", removed}};
  return replace_file_in(directory_.get(), path_ + "/" + kKeysFile, pretty(object) + "\n", setting_);
}

Result<std::string> DataDir::put_aside(const std::string& file) const {
  char date[32] = {};
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  std::strftime(date, sizeof date, "%Y%m%d-%H%M%S", ::gmtime_r(&now, &utc));
  const std::string damaged = file.substr(0, file.find('.')) + ".damaged-";
  const std::string name = damaged + date;
  const auto rename = [&](const char* ending) {
    return ::renameat(directory_.get(), (file + ending).c_str(), directory_.get(), (name + ending).c_str()) == 0;
  };
  if (!rename("")) return io_error("cannot rename " + path_ + "/" + file, errno, setting_);
  // The write-ahead log may have data that SQLite has not yet moved into the file, so it is kept too. SQLite makes
  // the -shm file anew.
  rename(kLogEnding);
  ::unlinkat(directory_.get(), (file + "-shm").c_str(), 0);
  std::vector<std::string> all;
  if (DIR* listing = ::fdopendir(::openat(directory_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC))) {
    while (const dirent* entry = ::readdir(listing)) {
      const std::string_view found = entry->d_name;
      if (found.starts_with(damaged) && !found.ends_with(kLogEnding)) all.emplace_back(found);
    }
    ::closedir(listing);
  }
  std::sort(all.begin(), all.end(), std::greater<>());
  for (std::size_t i = kDamagedMax; i < all.size(); ++i) {
    for (const char* ending : {"", kLogEnding}) ::unlinkat(directory_.get(), (all[i] + ending).c_str(), 0);
  }
  return path_ + "/" + name;
}

Result<void> DataDir::save(const SavedState& state) const {
  return replace_file_in(directory_.get(), path_ + "/" + kFile, encode_state(state), setting_);
}

StateWriter::StateWriter(const DataDir& dir, std::function<void(const Result<void>&)> on_result)
    : dir_(dir), on_result_(std::move(on_result)), thread_([this] { run(); }) {}

StateWriter::~StateWriter() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void StateWriter::save(SavedState state) {
  {
    const std::lock_guard lock(mutex_);
    waiting_ = std::move(state);
  }
  wake_.notify_one();
}

void StateWriter::when_saved(std::function<void(const Result<void>&)> done) {
  {
    const std::lock_guard lock(mutex_);
    asked_.push_back(std::move(done));
  }
  wake_.notify_one();
}

void StateWriter::run() {
  const auto has_work = [this] { return waiting_ || ending_ || !asked_.empty(); };
  std::optional<SavedState> state;  // not saved yet
  std::unique_lock lock(mutex_);
  for (;;) {
    if (state) {
      wake_.wait_for(lock, kRetry, has_work);
    } else {
      wake_.wait(lock, has_work);
    }
    if (waiting_) state = std::exchange(waiting_, std::nullopt);
    const auto asked = std::exchange(asked_, {});
    const bool last = ending_;
    lock.unlock();
    Result<void> result;
    if (state) {
      result = dir_.save(*state);
      if (result) state.reset();
      on_result_(result);
    }
    for (const auto& done : asked) done(result);
    lock.lock();
    if (last) return;
  }
}

}  // namespace hearsay::disk
