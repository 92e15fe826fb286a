#include "agent/api/kv_writer.h"

#include <algorithm>
#include <utility>

#include "agent/api/kv_polls.h"
#include "agent/api/kv_views.h"
#include "agent/api/preconditions.h"

namespace hearsay::agent {

bool KvWriter::check(const std::string& key, const api::Preconditions& only_if, const AnyReply& reply) const {
  const std::string version = present_version(cluster_, key);
  return check_preconditions(only_if, key, version.empty() ? std::nullopt : std::optional(version), reply);
}

// Clients have versions with the writer percent-encoded.
void KvWriter::decode_versions(KvChange& change) const {
  const auto entry = change.if_version ? cluster_.read(ReadKv{change.key}) : std::nullopt;
  if (entry && *change.if_version == version_text(entry->version)) change.if_version = to_string(entry->version);
  if (!change.replaces) return;
  for (const KvEntry& sibling : cluster_.read(ReadKvSiblings{change.key}))
    std::ranges::replace(*change.replaces, version_text(sibling.version), to_string(sibling.version));
}

void KvWriter::write(std::vector<KvChange> changes, const api::Preconditions& only_if, const AnyReply& reply,
                     Written written) const {
  // Other writes may be waiting for the disk, so the node compares these versions again.
  std::vector<std::pair<std::string, std::string>> checked;
  for (KvChange& change : changes) {
    if (!has_any(only_if)) break;
    if (!check(change.key, only_if, reply)) return;
    checked.emplace_back(change.key, present_version(cluster_, change.key));
    if (!change.if_version) change.if_version = checked.back().second;
  }

  // "Only if it does not exist" needs all of the cluster's keys.
  const auto absent = std::ranges::find_if(changes, [&](const KvChange& change) {
    return change.if_version == "" && !cluster_.read(ReadKv{change.key});
  });
  const Completeness copy = router_.completeness(SharedData::keys);
  if (absent != changes.end() && copy.blocks_writes()) {
    if (copy.level == Completeness::Level::awaited)
      return router_.wait_for_copy(reply, [=, this] { write(changes, only_if, reply, written); });
    return reply.try_again_later(in_quotes(absent->key) + " is not here, but may exist: " + std::string(copy.why),
                                 "ask another member, or write it without the condition");
  }

  for (KvChange& change : changes) decode_versions(change);
  cluster_.ask(WriteKv{std::move(changes)}, [&cluster = cluster_, checked, reply,
                                             written = std::move(written)](const Result<KvVersion>& version) {
    if (version) return written(*version);
    auto response = http::error_response(version.error());
    for (const auto& [key, before] : checked) {
      if (present_version(cluster, key) != before) response.status = 412;
    }
    reply->respond(std::move(response));
  });
}

}  // namespace hearsay::agent
