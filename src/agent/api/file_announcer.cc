#include "agent/api/file_announcer.h"

#include <algorithm>

#include "agent/api/files.h"
#include "agent/api/preconditions.h"
#include "agent/api/views.h"
#include "runtime/transfer/waiting.h"

namespace hearsay::agent {
namespace {

// The pause between two counts grows with the cluster, so that their cost does not.
constexpr Duration kCountPause = std::chrono::milliseconds(50);
constexpr Duration kCountPausePerMember = std::chrono::milliseconds(1);

api::WaitResult file_holders_view(const FileStatus& status, const Holders& wanted, Duration took) {
  api::WaitCounts counts{needed(wanted, status.members), status.held, status.members, status.others};
  for (const FileStatus::Lacking& lacking : status.lacking) {
    if (counts.missing.size() < kMissingToldMax) counts.missing.push_back(lacking.member);
  }
  counts.more = status.lacking.size() > counts.missing.size();
  counts.took_ms = whole_ms(took);
  const auto error = transfer::why_wait_continues(
      wanted, status.held, status.members,
      {Errc::timed_out, status.line(), "the transfer continues; `hearsay file status` shows it"});
  return {.counts = counts, .error = error ? std::optional(error_view(*error)) : std::nullopt};
}

}  // namespace

Result<FileConditions> read_file_conditions(const api::Preconditions& only_if, Duration ttl,
                                            const Result<Wait>& wait, bool is_signed) {
  if (!wait) return Failure(wait.error());
  if (is_signed && (has_any(only_if) || ttl != Duration{} || wait->wanted)) {
    return fail(Errc::invalid_argument, "with \"signed\" this announces nothing, so it takes no conditions",
                "send them with the write of the signed value");
  }
  if (ttl != Duration{} && (ttl < std::chrono::seconds(1) || ttl > kKvTtlMax))
    return fail(Errc::invalid_argument, "the time to live is out of range", "give 1 second to 10 years");
  return FileConditions{only_if, ttl, *wait};
}

void FileAnnouncer::announce(const FileInfo& file, const services::files::Record& record,
                             const FileConditions& conditions, const ReplyWith<api::FileStored>& reply) const {
  const auto written = [this, file, wait = conditions.wait, reply](const KvVersion& version) {
    if (!wait.wanted) return reply.send({file_view(file, version)});
    reply->on_gone([] {});  // so that the server notices a client that leaves, which ends the counting
    wait_for_holders(file_view(file, version), wait, std::chrono::steady_clock::now(), reply);
  };
  writer_.write({KvChange{key_of_file(file.name), encode(record), conditions.ttl}}, conditions.only_if, reply,
                written);
}

void FileAnnouncer::wait_for_holders(const api::FileInfo& file, const Wait& wait,
                                     std::chrono::steady_clock::time_point began,
                                     const ReplyWith<api::FileStored>& reply) const {
  with_file_status(
      writer_.cluster(), files_, file.name, [=, this](const Result<FileStatus>& status, const KvVersion&) {
        const Waited send = then_send({file}, reply);
        if (!status || status->file.id != file.id)
          return send(
              api::WaitResult{.error = error_view({Errc::outdated, "it was replaced or deleted meanwhile", ""})});
        const Duration took = std::chrono::steady_clock::now() - began;
        const api::WaitResult result = file_holders_view(*status, *wait.wanted, took);
        if (!result.error || status->members == 0 || took >= wait.timeout) return send(result);
        const Duration pause = std::min(kCountPause + kCountPausePerMember * status->members, wait.timeout - took);
        reply->on_late(std::chrono::ceil<std::chrono::milliseconds>(pause),
                       [=, this] { wait_for_holders(file, wait, began, reply); });
      });
}

}  // namespace hearsay::agent
