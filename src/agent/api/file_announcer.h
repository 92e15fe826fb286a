// Announces a version of a file under the conditions of a request, and waits until members have its contents.
#pragma once

#include <chrono>
#include <string>

#include "agent/api/kv_writer.h"
#include "agent/api/router.h"
#include "agent/api/waiting.h"
#include "services/files/view.h"

namespace hearsay::agent {

class LocalFiles;

struct FileConditions {
  api::Preconditions only_if{};
  Duration ttl{};
  Wait wait{};
};
// A caller that signs writes the announcement itself, so it can have none here. Errors: invalid_argument.
Result<FileConditions> read_file_conditions(const api::Preconditions& only_if, Duration ttl,
                                            const Result<Wait>& wait, bool is_signed);

class FileAnnouncer {
 public:
  FileAnnouncer(Cluster& cluster, const Router& router, LocalFiles& files)
      : writer_(cluster, router), files_(files) {}
  const KvWriter& writer() const { return writer_; }

  // `file` is for the answer, which adds its version.
  void announce(const FileInfo& file, const services::files::Record& record, const FileConditions& conditions,
                const ReplyWith<api::FileStored>& reply) const;

 private:
  void wait_for_holders(const api::FileInfo& file, const Wait& wait, std::chrono::steady_clock::time_point began,
                        const ReplyWith<api::FileStored>& reply) const;

  KvWriter writer_;
  LocalFiles& files_;
};

}  // namespace hearsay::agent
