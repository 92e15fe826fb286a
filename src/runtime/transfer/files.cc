// hearsay::Files: calls that wait, on top of the engine.
#include "hearsay/files.h"

#include <poll.h>

#include "runtime/disk/file.h"
#include "runtime/host/on_loop.h"
#include "runtime/net/signature.h"
#include "runtime/transfer/engine.h"
#include "runtime/transfer/local_file.h"
#include "runtime/transfer/upload.h"
#include "runtime/transfer/waiting.h"
#include "services/files/versions.h"

namespace hearsay {
namespace {

constexpr Duration kAnnouncePatience = std::chrono::seconds(30);
constexpr Duration kFilePoll = std::chrono::milliseconds(50);

services::files::Reader reader_of(const Host& host) {
  return [&host](const std::any& question) { return host.read_any(question); };
}

services::files::View view_of(const Host& host) {
  const MemberList members = host.members();
  return services::files::read_view(reader_of(host), {members.begin(), members.end()}, net::SystemClock().now());
}

// No record: the file is deleted.
Result<KvVersion> announce(Host& host, const std::string& name, std::optional<std::string> record,
                           const std::string& key_file) {
  const std::string key = std::string(kFileKeyPrefix) + name;
  if (!key_file.empty()) {
    auto value = net::Signer::load(key_file).and_then(
        [&](const net::Signer& signer) { return signer.sign_value(key, record); });
    if (!value) return Failure(value.error());
    record = *std::move(value);
  }
  return host.ask(WriteKv{{KvChange{key, std::move(record)}}}, kAnnouncePatience);
}

Failure<Error> files_ended() { return fail(Errc::wrong_state, "the Files were destroyed meanwhile"); }

// True if they are, or will be within this time.
bool are_ending(const transfer::Engine& engine, Duration within = {}) {
  pollfd stopping{engine.stopping(), POLLIN, 0};
  return ::poll(&stopping, 1, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(within).count())) > 0;
}

// Sleeps a moment; false: the patience is over, or the Files end.
bool wait_a_little(const transfer::Engine& engine, std::chrono::steady_clock::time_point began, Duration patience) {
  const Duration waited = std::chrono::steady_clock::now() - began;
  return waited < patience && !are_ending(engine, std::min(kFilePoll, patience - waited));
}

// False: the store has lost the file meanwhile.
Result<bool> copy_out(const transfer::Engine& engine, const FileInfo& file, const std::string& path) {
  const services::files::Contents contents{file.size, *services::files::hash_of_hex(file.id)};
  const auto destination = transfer::Destination::open(path, file.size);
  if (!destination) return Failure(destination.error());
  for (std::uint32_t piece = 0; piece < contents.pieces(); ++piece) {
    if (are_ending(engine)) return files_ended();
    const auto bytes = engine.store()->read(contents, piece, 1);
    if (!bytes && bytes.error().code == Errc::not_found) return false;
    if (!bytes) return Failure(bytes.error());
    if (!disk::write_all((*destination)->fd(), *bytes))
      return disk::io_error("cannot write " + path, errno, "path");
  }
  return (*destination)->commit(file.mode).map([] { return true; });
}

}  // namespace

Result<std::unique_ptr<Files>> Files::start(Host& host, FilesOptions options) {
  auto engine = transfer::Engine::start(host, std::move(options));
  if (!engine) return Failure(engine.error());
  return std::unique_ptr<Files>(new Files(host, *std::move(engine)));
}

Files::~Files() {
  host::OnLoop::hand_over_files(host_);
  engine_->stop();
  host_.ask(WriteState{{StateWrite{std::string(services::files::kHeldKey)}}});  // so that nobody waits for us
}

Result<FileInfo> Files::put(const std::string& name, const std::string& path, const PutFileOptions& options) {
  const transfer::Engine::Call call(*engine_);
  auto source = transfer::Source::open(path);
  if (!source) return Failure(source.error());
  const std::uint32_t mode = options.mode.value_or(source->mode());
  const auto view = view_of(host_);
  if (auto error = transfer::validate_put(view, name, mode, options.where)) return Failure(*std::move(error));
  const auto upload = transfer::Upload::begin(engine_->store(), source->size());
  if (!upload) return Failure(upload.error());
  for (;;) {
    const auto bytes = source->read(services::files::kPieceBytes, engine_->stopping());
    if (!bytes) return Failure(bytes.error());
    if (bytes->empty()) break;
    if (auto done = (*upload)->append(as_bytes(*bytes)); !done) return Failure(done.error());
  }
  auto record = (*upload)->finish();
  if (!record) return Failure(record.error());
  record->mode = mode;
  record->where = options.where;
  set_origin(*record, view);
  const auto version = announce(host_, name, encode(*record), options.key_file);
  engine_->on_put(record->contents);
  if (!version) return Failure(version.error());
  return services::files::info_of({name, *record, *version},
                                  {{record->contents, {FileInfo::State::held, record->contents.size}}}, {});
}

Result<FileInfo> Files::get(const std::string& name, const std::string& path, Duration patience) {
  const transfer::Engine::Call call(*engine_);
  if (auto error = fault_of_file_name(name)) return Failure(*std::move(error));
  for (const auto began = std::chrono::steady_clock::now();;) {
    const auto all = list(name);
    const FileInfo* file = !all.empty() && all.front().name == name ? &all.front() : nullptr;
    if (file != nullptr && file->state == FileInfo::State::unwanted)
      return fail(Errc::not_found, name + " is not for this member", "it was put for members with other tags");
    if (file != nullptr && file->state == FileInfo::State::held) {
      const auto copied = copy_out(*engine_, *file, path);
      if (!copied) return Failure(copied.error());
      if (*copied) return *file;
      engine_->look_at_store();
    }
    if (wait_a_little(*engine_, began, patience)) continue;
    if (are_ending(*engine_)) return files_ended();
    if (file == nullptr) return Failure(services::files::no_such_file(name));
    return fail(Errc::timed_out, name + " is not here yet" + (file->trouble.empty() ? "" : ": " + file->trouble),
                "it is still being fetched; wait for longer");
  }
}

Result<FileStatus> Files::wait(const std::string& name, Holders wanted, Duration patience) {
  const transfer::Engine::Call call(*engine_);
  if (auto error = fault_of(wanted)) return Failure(*std::move(error));
  for (const auto began = std::chrono::steady_clock::now();;) {
    auto now = status(name);
    if (!now) return now;
    const auto error = transfer::why_wait_continues(
        wanted, now->held, now->members, {Errc::timed_out, now->line(), "the transfer continues; wait for longer"});
    if (!error) return now;
    if (now->members > 0 && wait_a_little(*engine_, began, patience)) continue;
    if (are_ending(*engine_)) return files_ended();
    return Failure(*error);
  }
}

Result<FileInfo> Files::rollback(const std::string& name, const std::string& key_file) {
  const transfer::Engine::Call call(*engine_);
  const auto view = view_of(host_);
  auto record = services::files::rollback_target(reader_of(host_), view, name, engine_->progress());
  if (!record) return Failure(record.error());
  if (auto error = transfer::validate_announcement(view, name, record->mode, record->where))
    return Failure(*std::move(error));
  return announce(host_, name, encode(*record), key_file).map([&](const KvVersion& version) {
    return services::files::info_of({name, *record, version}, engine_->progress(), view.self().member.tags);
  });
}

Result<void> Files::remove(const std::string& name, const std::string& key_file) {
  const transfer::Engine::Call call(*engine_);
  if (!host_.read(ReadKv{std::string(kFileKeyPrefix) + name})) return Failure(services::files::no_such_file(name));
  return announce(host_, name, std::nullopt, key_file).map([](const KvVersion& /*version*/) {});
}

std::vector<FileInfo> Files::list(std::string_view prefix) const {
  const auto own = engine_->progress();
  const Tags tags = host_.info().self.tags;
  std::vector<FileInfo> all;
  for (const auto& file : services::files::read_announced(reader_of(host_), prefix))
    all.push_back(services::files::info_of(file, own, tags));
  return all;
}

Result<FileStatus> Files::status(const std::string& name) const {
  auto status = services::files::status_of(view_of(host_), name, engine_->progress());
  if (status) transfer::count_unheard(*status, host_.info());
  return status;
}

Result<std::vector<FileVersion>> Files::history(const std::string& name) const {
  return services::files::history_of(reader_of(host_), view_of(host_), name, engine_->progress());
}

FileFigures Files::figures() const { return engine_->figures(); }

Result<void> Files::set_limits(const FileLimits& limits) {
  if (auto error = fault_of(limits)) return Failure(*std::move(error));
  engine_->set_limits(limits);
  return {};
}

}  // namespace hearsay
