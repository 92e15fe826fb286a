#include "wire/extension.h"

#include <algorithm>

#include "base/hash.h"
#include "hearsay/config.h"
#include "wire/messages.h"

namespace hearsay::wire {

Decoded<std::string_view> read_name(base::ByteReader& in) {
  const auto size = in.u8();
  const auto text = size ? in.raw(*size) : std::nullopt;
  if (!text) return Failure(DecodeError::truncated);
  if (text->size() > kNameBytesMax) return Failure(DecodeError::too_large);
  return as_text(*text);
}

void begin_hearsay(ByteWriter& out, HearsayType type) {
  out.u8(static_cast<std::uint8_t>(Type::user));
  out.u8(kHearsayUserType);
  out.u8(static_cast<std::uint8_t>(type));
}

void write_name(ByteWriter& out, std::string_view text) {
  out.u8(static_cast<std::uint8_t>(text.size()));
  out.raw(text);
}

void encode(ByteWriter& out, const Extension& extension) {
  out.u8(extension.version);
  out.u8(extension.features);
  out.u32(extension.run_id);
  out.u64(extension.view_hash);
}

Bytes greeting(ByteView extension, std::string_view cluster) {
  Bytes bytes = to_bytes(extension);
  if (cluster.empty()) return bytes;
  ByteWriter out(bytes);
  write_name(out, cluster);
  return bytes;
}

std::string_view cluster_in(ByteView greeting) {
  if (greeting.size() <= kExtensionBytes) return {};
  base::ByteReader in(greeting.subspan(kExtensionBytes));
  return read_name(in).value_or("");
}

void encode(ByteWriter& out, const TableSummary& summary) {
  out.u64(summary.hash);
  out.u16(static_cast<std::uint16_t>(summary.failed.size()));
  for (const std::uint32_t name : summary.failed) out.u32(name);
}

Decoded<TableSummary> decode_table_summary(ByteView bytes) {
  base::ByteReader in(bytes);
  const auto hash = in.u64();
  const auto count = hash ? in.u16() : std::nullopt;
  if (!count) return Failure(DecodeError::truncated);
  if (*count > kSummaryFailedMax) return Failure(DecodeError::too_large);
  TableSummary summary{*hash, {}};
  for (unsigned i = 0; i < *count; ++i) {
    const auto name = in.u32();
    if (!name) return Failure(DecodeError::truncated);
    summary.failed.push_back(*name);
  }
  return summary;
}

Bytes greeting(ByteView extension, std::string_view cluster, const TableSummary& summary) {
  Bytes bytes = to_bytes(extension);
  ByteWriter out(bytes);
  write_name(out, cluster);
  encode(out, summary);
  return bytes;
}

ByteView summary_in(ByteView greeting) {
  if (greeting.size() <= kExtensionBytes) return {};
  base::ByteReader in(greeting.subspan(kExtensionBytes));
  return read_name(in) ? in.rest() : ByteView();
}

std::uint32_t hash_of_cluster(std::string_view cluster) {
  base::Hasher hash;
  hash.add(cluster);
  return static_cast<std::uint32_t>(hash.value());
}

void encode_cluster(ByteWriter& out, std::string_view cluster) {
  begin_hearsay(out, HearsayType::cluster);
  out.u32(hash_of_cluster(cluster));
}

std::optional<std::uint32_t> cluster_said(ByteView message) {
  const std::uint8_t head[] = {static_cast<std::uint8_t>(Type::user), kHearsayUserType,
                               static_cast<std::uint8_t>(HearsayType::cluster)};
  if (message.size() < kClusterBytes || !same_bytes(message.first(std::size(head)), head)) return std::nullopt;
  return base::load_big<std::uint32_t>(message.data() + std::size(head));
}

Decoded<Extension> decode_extension(ByteView bytes) {
  if (bytes.size() < kExtensionBytes) return Failure(DecodeError::truncated);
  base::ByteReader in(bytes);
  Extension extension;
  extension.version = *in.u8();
  extension.features = *in.u8();
  extension.run_id = *in.u32();
  extension.view_hash = *in.u64();
  if (extension.version == 0) return Failure(DecodeError::malformed);
  return extension;
}

ShortExtension shorten(ByteView extension) {
  ShortExtension brief{extension[1]};
  std::ranges::copy(extension.first(kExtensionBytes).last(brief.size() - 1), brief.begin() + 1);
  return brief;
}

Decoded<Extension> decode_extension(ByteView bytes, bool is_short) {
  if (!is_short) return decode_extension(bytes);
  if (bytes.size() < sizeof(ShortExtension)) return Failure(DecodeError::truncated);
  return Extension{.features = bytes[0], .view_hash = base::load_big<std::uint64_t>(bytes.data() + 1)};
}

void encode(ByteWriter& out, const ViewPull& message) {
  begin_hearsay(out, HearsayType::view_pull);
  out.u8(static_cast<std::uint8_t>(message.sender.size()));
  out.raw(message.sender);
  out.u16(static_cast<std::uint16_t>(message.entries.size()));
  for (const auto& entry : message.entries) {
    out.u32(entry.name_hash);
    out.u32(entry.incarnation.value);
    out.u8(entry.verdict);
  }
}

Decoded<ViewPull> decode_view_pull(ByteView body) {
  base::ByteReader in(body);
  const auto name_bytes = in.u8();
  const auto name = name_bytes ? in.raw(*name_bytes) : std::nullopt;
  const auto count = name ? in.u16() : std::nullopt;
  if (!count) return Failure(DecodeError::truncated);
  if (*count > kViewEntriesMax) return Failure(DecodeError::too_large);
  ViewPull message;
  message.sender = as_text(*name);
  message.entries.reserve(*count);
  for (unsigned i = 0; i < *count; ++i) {
    const auto hash = in.u32();
    const auto incarnation = in.u32();
    const auto verdict = in.u8();
    if (!hash || !incarnation || !verdict) return Failure(DecodeError::truncated);
    if (*verdict > 2) return Failure(DecodeError::malformed);
    message.entries.push_back({*hash, Incarnation{*incarnation}, *verdict});
  }
  return message;
}

void encode(ByteWriter& out, const EvidenceRequest& message) {
  begin_hearsay(out, HearsayType::evidence_request);
  out.u32(message.number);
  write_name(out, message.sender);
  write_name(out, message.subject);
}

Decoded<EvidenceRequest> decode_evidence_request(ByteView body) {
  base::ByteReader in(body);
  const auto number = in.u32();
  if (!number) return Failure(DecodeError::truncated);
  const auto sender = read_name(in);
  if (!sender) return Failure(sender.error());
  const auto subject = read_name(in);
  if (!subject) return Failure(subject.error());
  return EvidenceRequest{*number, *sender, *subject};
}

void encode(ByteWriter& out, const EvidenceAnswer& message) {
  begin_hearsay(out, HearsayType::evidence);
  out.u32(message.number);
  write_name(out, message.sender);
  out.u8(static_cast<std::uint8_t>(message.what));
  if (message.what == EvidenceAnswer::What::none) return;
  out.u8(static_cast<std::uint8_t>(message.source));
  out.u32(message.incarnation.value);
  out.u32(message.age_ms);
  out.u8(message.direct_probes);
  out.u8(message.indirect_probes);
  out.u8(message.nacks);
  out.u8(message.stream_probe_failed ? 1 : 0);
  out.u8(message.local_health);
  out.u32(message.silent_ms);
  write_name(out, message.accuser);
  const std::size_t told = std::min(message.helpers.size(), kHelpersToldMax);
  out.u8(static_cast<std::uint8_t>(told));
  for (std::size_t i = 0; i < told; ++i) write_name(out, message.helpers[i]);
  if (message.finding != EvidenceAnswer::Finding::none) out.u8(static_cast<std::uint8_t>(message.finding));
}

Decoded<EvidenceAnswer> decode_evidence(ByteView body) {
  base::ByteReader in(body);
  EvidenceAnswer message;
  const auto number = in.u32();
  if (!number) return Failure(DecodeError::truncated);
  message.number = *number;
  const auto sender = read_name(in);
  if (!sender) return Failure(sender.error());
  message.sender = *sender;
  const auto what = in.u8();
  if (!what) return Failure(DecodeError::truncated);
  if (*what > static_cast<std::uint8_t>(EvidenceAnswer::What::failed)) return Failure(DecodeError::malformed);
  message.what = static_cast<EvidenceAnswer::What>(*what);
  if (message.what == EvidenceAnswer::What::none) return message;
  const auto source = in.u8();
  const auto incarnation = in.u32();
  const auto age = in.u32();
  const auto direct = in.u8();
  const auto indirect = in.u8();
  const auto nacks = in.u8();
  const auto stream = in.u8();
  const auto health = in.u8();
  const auto silent = in.u32();
  if (!silent) return Failure(DecodeError::truncated);
  if (*source > static_cast<std::uint8_t>(EvidenceAnswer::Source::push_pull) || *stream > 1)
    return Failure(DecodeError::malformed);
  message.source = static_cast<EvidenceAnswer::Source>(*source);
  message.incarnation = Incarnation{*incarnation};
  message.age_ms = *age;
  message.direct_probes = *direct;
  message.indirect_probes = *indirect;
  message.nacks = *nacks;
  message.stream_probe_failed = *stream == 1;
  message.local_health = *health;
  message.silent_ms = *silent;
  const auto accuser = read_name(in);
  if (!accuser) return Failure(accuser.error());
  message.accuser = *accuser;
  const auto helpers = in.u8();
  if (!helpers) return Failure(DecodeError::truncated);
  if (*helpers > kHelpersToldMax) return Failure(DecodeError::too_large);
  for (unsigned i = 0; i < *helpers; ++i) {
    const auto helper = read_name(in);
    if (!helper) return Failure(helper.error());
    message.helpers.push_back(*helper);
  }
  const std::uint8_t finding = in.u8().value_or(0);
  if (finding <= static_cast<std::uint8_t>(EvidenceAnswer::Finding::unreachable))
    message.finding = static_cast<EvidenceAnswer::Finding>(finding);
  return message;
}

}  // namespace hearsay::wire
