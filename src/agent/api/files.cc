// /v1/files: which files there are, and who has them. /v1/file-contents: their bytes.
// /v1/file-history and /v1/file-rollback: their earlier versions.
#include "agent/api/files.h"

#include <format>

#include "agent/api/file_announcer.h"
#include "agent/api/kv_views.h"
#include "agent/api/views.h"
#include "agent/member/local_files.h"
#include "api/text.h"
#include "runtime/transfer/upload.h"
#include "runtime/transfer/waiting.h"
#include "services/files/kept.h"
#include "services/files/versions.h"

namespace hearsay::agent {
namespace {

services::files::OwnProgress progress_of(LocalFiles& files) {
  return files.engine() != nullptr ? files.engine()->progress() : services::files::OwnProgress{};
}

api::FileStatus file_status_view(const FileStatus& status, const KvVersion& version) {
  api::FileStatus out{file_view(status.file, version),
                      status.members,
                      status.held,
                      {},
                      status.others,
                      status.failed,
                      status.line()};
  for (const FileStatus::Lacking& lacking : status.lacking)
    out.lacking.push_back({lacking.member, lacking.percent, lacking.trouble});
  return out;
}

class FileRoutes {
 public:
  FileRoutes(Router& router, Cluster& cluster, LocalFiles& files)
      : cluster_(cluster), files_(files), announcer_(cluster, router, files) {
    router.serve(api::kListFiles, &FileRoutes::list, *this);
    router.serve(api::kGetFile, &FileRoutes::status, *this);
    router.serve(api::kDeleteFile, &FileRoutes::remove, *this);
    router.serve(api::kGetFileHistory, &FileRoutes::history, *this);
    router.serve(api::kRollBackFile, &FileRoutes::roll_back, *this);
    router.serve(api::kGetFileContents, &FileRoutes::contents, *this, &FileRoutes::needs_of_contents);
  }

 private:
  services::files::OwnProgress own() const { return progress_of(files_); }
  FileInfo as_here(FileInfo file) const {
    if (files_.engine() != nullptr) return file;
    file.state = FileInfo::State::unwanted;
    file.trouble = describe(files_.why_not());
    return file;
  }

  void list(const api::FileQuery& request, const ReplyWith<api::FileList>& reply) {
    if (!request.count.value_or(true)) return list_own(request.prefix, reply);
    with_file_view(cluster_, [this, prefix = request.prefix, reply](const services::files::View& view) {
      const auto progress = own();
      std::vector<api::FileInfo> all;
      for (const auto& file : view.files) {
        if (!file.name.starts_with(prefix)) continue;
        const FileStatus status = *status_of(view, file.name, progress);
        api::FileInfo info = file_view(as_here(status.file), file.version);
        info.held = status.held;
        info.members = status.members;
        all.push_back(std::move(info));
      }
      reply.send({std::move(all)});
    });
  }

  // Its cost does not grow with the cluster, so programs may ask often.
  void list_own(const std::string& prefix, const ReplyWith<api::FileList>& reply) {
    cluster_.info([this, prefix, reply](const NodeInfo& info, const SocketCounters& /*sockets*/, Now /*now*/) {
      const auto progress = own();
      std::vector<api::FileInfo> all;
      for (const auto& file : services::files::read_announced(reader_of(cluster_), prefix))
        all.push_back(file_view(as_here(info_of(file, progress, info.self.tags)), file.version));
      reply.send({std::move(all)});
    });
  }

  void status(const api::FileName& request, const ReplyWith<api::FileStatus>& reply) {
    const std::string& name = request.name;
    if (const auto error = fault_of_file_name(name)) return reply.fail(*error);
    with_file_status(cluster_, files_, name, [this, reply](Result<FileStatus> status, const KvVersion& version) {
      if (!status) return reply.fail(status.error());
      status->file = as_here(status->file);
      reply.send(file_status_view(*status, version));
    });
  }

  void remove(const api::FileDeletion& request, const ReplyWith<api::Deleted>& reply) {
    const std::string key = key_of_file(request.name);
    const auto wait = read_wait(request.waiting);
    if (!wait) return reply.fail(wait.error());
    if (!cluster_.read(ReadKv{key})) return reply.fail(services::files::no_such_file(request.name));
    if (files_.needs_signature(key)) return reply.fail(lacks_signature(request.name));
    announcer_.writer().write({KvChange{key}}, request.only_if, reply,
                              [this, wait, reply](const KvVersion& version) {
                                wait_for_keys(cluster_, version, *wait, reply, then_send({true}, reply));
                              });
  }

  void history(const api::FileName& request, const ReplyWith<api::FileHistory>& reply) {
    if (const auto error = fault_of_file_name(request.name)) return reply.fail(*error);
    with_file_view(cluster_, [this, name = request.name, reply](const services::files::View& view) {
      const auto versions = services::files::history_of(reader_of(cluster_), view, name, own());
      if (!versions) return reply.fail(versions.error());
      std::vector<api::FileInfo> all;
      const auto announced = services::files::read_versions(reader_of(cluster_), name);  // in the same order
      for (const FileVersion& version : *versions)
        all.emplace_back(file_view(as_here(version.file), announced.at(all.size()).version)).held = version.held;
      reply.send({std::move(all)});
    });
  }

  void roll_back(const api::FileRollback& request, const ReplyWith<api::FileStored>& reply) {
    if (const auto error = fault_of_file_name(request.name)) return reply.fail(*error);
    const auto conditions = read_file_conditions(request.only_if, std::chrono::milliseconds(request.ttl_ms),
                                                 read_wait(request.waiting), request.signed_);
    if (!conditions) return reply.fail(conditions.error());
    with_file_view(cluster_, [this, request, conditions, reply](const services::files::View& view) {
      const std::string name = request.name, key = key_of_file(name);
      auto record = rollback_target(reader_of(cluster_), view, name, own(), request.to);
      if (!record) return reply.fail(record.error());
      if (const auto error = transfer::validate_announcement(view, name, record->mode, record->where))
        return reply.fail(*error);
      if (request.signed_) return reply.send({.key = key, .value = encode(*record)});
      if (files_.needs_signature(key)) return reply.fail(lacks_signature(name));
      const FileInfo file = as_here(info_of({name, *record, {}}, own(), view.self().member.tags));
      announcer_.announce(file, *record, *conditions, reply);
    });
  }

  // Several files may have the same contents. Those that no name has now belong to the names that had them. The
  // copy of a rollout comes last, because its writer may give them any name.
  Needs needs_of_contents(const api::FileRange& request) const {
    const auto hash = services::files::hash_of_hex(request.id);
    const auto read = reader_of(cluster_);
    Need need{Mode::read, {Resource::file}};
    const auto add_names = [&](const std::vector<services::files::Announced>& files) {
      for (const auto& file : files) {
        if (file.record.contents.id == hash) need.other_names.push_back(file.name);
      }
    };
    const auto present = services::files::read_announced(read);
    add_names(present);
    if (need.other_names.empty()) {
      for (const auto& file : present) add_names(services::files::read_versions(read, file.name));
    }
    if (need.other_names.empty()) add_names(services::files::read_kept(read));
    const bool is_here = std::ranges::any_of(own(), [&](const auto& held) { return held.first.id == hash; });
    return {is_here || !need.other_names.empty() ? need : need_for_some(Mode::read, Resource::file)};
  }

  // By the id, not by the name, so that all parts are of one version.
  void contents(const api::FileRange& request, const ReplyWith<api::Binary>& reply) {
    constexpr std::uint32_t kPiece = services::files::kPieceBytes;
    if (files_.engine() == nullptr) return reply.fail(files_.why_not());
    const auto hash = services::files::hash_of_hex(request.id);
    if (!hash) return reply.reject("the file ID is not valid", "take the id from /v1/files");
    const auto all = own();
    const auto found = std::ranges::find_if(all, [&](const auto& held) {
      return held.first.id == *hash && held.second.state == FileInfo::State::held;
    });
    if (found == all.end()) {
      return reply.fail(
          {Errc::not_found, "this agent does not have these contents", "they are still coming, or were replaced"});
    }
    const services::files::Contents wanted = found->first;
    const std::uint64_t from = std::min(request.offset, wanted.size);
    files_.in_background(
        [store = files_.engine()->store(), wanted, from] {
          auto bytes = store->read(wanted, static_cast<std::uint32_t>(from / kPiece), api::kFilePartBytes / kPiece);
          if (bytes) bytes->erase(0, from % kPiece);
          return bytes;
        },
        [engine = files_.engine(), reply](Result<std::string>& bytes) {
          if (bytes) return reply->respond({200, "application/octet-stream", *std::move(bytes), {}});
          engine->look_at_store();
          reply.fail(bytes.error());
        });
  }

  Cluster& cluster_;
  LocalFiles& files_;
  FileAnnouncer announcer_;
};

}  // namespace

api::FileInfo file_view(const FileInfo& file, const KvVersion& version) {
  return {.name = file.name,
          .size = file.size,
          .mode = std::format("{:03o}", file.mode),
          .sha256 = file.sha256,
          .id = file.id,
          .origin = file.origin,
          .where = file.where,
          .put_at = api::time_text(version.written()),
          .state = name_of(file.state),
          .bytes_here = file.bytes_here,
          .bytes_sent = file.bytes_sent,
          .trouble = file.trouble,
          .version = version_text(version)};
}

services::files::Reader reader_of(const Cluster& cluster) {
  return [&cluster](const std::any& question) { return cluster.read_any(question); };
}

void with_file_view(Cluster& cluster, std::function<void(const services::files::View&)> then) {
  cluster.members([&cluster, then = std::move(then)](const Cluster::Members& members, Now now) {
    then(services::files::read_view(reader_of(cluster), *members, now));
  });
}

void with_file_status(Cluster& cluster, LocalFiles& files, const std::string& name,
                      std::function<void(const Result<FileStatus>&, const KvVersion&)> then) {
  with_file_view(cluster, [&cluster, &files, name, then = std::move(then)](const services::files::View& view) {
    auto status = status_of(view, name, progress_of(files));
    if (!status) return then(status, {});
    cluster.info([status, version = view.find(name)->version, then](const NodeInfo& node, const SocketCounters&,
                                                                    Now) mutable {
      transfer::count_unheard(*status, node);
      then(status, version);
    });
  });
}

Error lacks_signature(const std::string& name) {
  return {Errc::refused, "kv.signers demands a signature for the file " + name,
          "name your private key with --key FILE"};
}

void add_file_routes(Router& router, Cluster& cluster, LocalFiles& files) {
  router.own<FileRoutes>(router, cluster, files);
}

}  // namespace hearsay::agent
