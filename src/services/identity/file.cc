#include "services/identity/file.h"

#include <algorithm>

namespace hearsay::services::identity {
namespace {

constexpr std::string_view kFileMark = "hearsay identity file\n";
constexpr std::uint8_t kFileFormat = 1;

void write_old_records(base::ByteWriter& out, const trust::Records& records) {
  const auto suits = [](const auto& item) { return item.second.suits_old_release; };
  out.u32(static_cast<std::uint32_t>(std::ranges::count_if(records.log(), suits)));
  for (const auto& [sequence, entry] : records.log()) {
    if (entry.suits_old_release) wire::write_block(out, entry.bytes);
  }
}

// This member's own, so that they still work after a downgrade.
void write_old_invitations(base::ByteWriter& out, const trust::Keys& keys) {
  const trust::Records& records = keys.records;
  std::vector<wire::KeyId> ids = records.invitations();
  std::erase_if(ids, [&](wire::KeyId id) { return records.invitation(id)->record.issuer != keys.own().signing; });
  out.u32(static_cast<std::uint32_t>(ids.size()));
  for (const wire::KeyId id : ids) {
    const wire::Record& invitation = records.invitation(id)->record;
    MemberRole role = invitation.role;
    std::erase_if(role.write, [](const std::string& text) { return !wire::is_first_format_permission(text); });
    // Release 0.4 subtracts the certificates that it has, and those do not include the retired ones.
    const std::uint32_t used = records.uses_of(id);
    const bool is_over = !records.revocations_of(id).empty() || used >= invitation.terms.uses;
    const auto held = static_cast<std::uint32_t>(records.admitted_by(id).size());
    out.raw(invitation.subject.signing);
    wire::write_name(out, invitation.name);
    wire::write_role(out, role);
    out.u32(is_over ? 0 : invitation.terms.uses - used + held);
    wire::write_wall_time(out, invitation.terms.expires);
    out.u8(invitation.terms.replaces_member ? 1 : 0);
  }
}

// Each with its place among all records.
void write_later_records(base::ByteWriter& out, const trust::Records& records) {
  const auto is_later = [](const auto& item) { return !item.second.suits_old_release; };
  out.u32(static_cast<std::uint32_t>(std::ranges::count_if(records.log(), is_later)));
  std::uint32_t place = 0;
  for (const auto& [sequence, entry] : records.log()) {
    if (!entry.suits_old_release) {
      out.u32(place);
      wire::write_block(out, entry.bytes);
    }
    ++place;
  }
}

void write_offers(base::ByteWriter& out, const std::vector<Offer>& offers) {
  out.u32(static_cast<std::uint32_t>(offers.size()));
  for (const Offer& offer : offers) {
    out.u64(offer.subject);
    out.u64(offer.nonce);
  }
}

void write_departed(base::ByteWriter& out, const trust::Keys& keys) {
  if (keys.departed.empty()) return;
  out.u32(static_cast<std::uint32_t>(keys.departed.size()));
  for (const wire::KeyId key : keys.departed) out.u64(key);
}

void read_departed(wire::CheckedReader& in, trust::Keys& keys) {
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left) keys.departed.insert(in.u64());
}

OldInvitation read_old_invitation(wire::CheckedReader& in) {
  wire::Record record{.kind = wire::Record::Kind::invitation, .subject = {wire::read_identity_key(in)}};
  record.name = in.name();
  record.role = trust::with_implied_permissions(wire::read_role(in));
  const std::uint32_t uses = in.u32();  // 0: it was cancelled
  record.terms = {uses, wire::read_wall_time(in), in.u8() != 0};
  return {std::move(record), uses == 0};
}

std::vector<ByteView> merge_later_records(wire::CheckedReader& in, const std::vector<ByteView>& old) {
  std::vector<ByteView> all;
  auto next = old.begin();
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left) {
    for (const std::uint32_t place = in.u32(); all.size() < place && next != old.end();) all.push_back(*next++);
    all.push_back(wire::read_block(in));
  }
  all.insert(all.end(), next, old.end());
  return all;
}

std::vector<Offer> read_offers(wire::CheckedReader& in) {
  std::vector<Offer> offers;
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left) offers.push_back({in.u64(), in.u64()});
  return offers;
}

}  // namespace

Bytes write_file(const trust::Keys& keys, const std::vector<Offer>& offers) {
  Bytes file = to_bytes(as_bytes(kFileMark));
  base::ByteWriter out(file);
  out.u8(kFileFormat);
  out.raw(keys.secrets().signing);
  out.raw(keys.secrets().exchange);
  wire::write_block(out, keys.records.root());
  write_old_records(out, keys.records);
  write_old_invitations(out, keys);
  write_later_records(out, keys.records);
  if (!offers.empty() || !keys.departed.empty()) write_offers(out, offers);
  write_departed(out, keys);
  out.raw(keys.crypto.hash(file));
  return file;
}

Result<FileExtras> read_file(ByteView file, trust::Keys& keys) {
  const auto damaged = fail(Errc::invalid_config, "the file \"identity\" in the data directory is damaged",
                            "restore it from a backup; or remove it, and join with `hearsay invite --replace`");
  const auto too_new =
      fail(Errc::invalid_config, "a later version has written the file \"identity\" in the data directory",
           "run that version");
  if (!as_text(file).starts_with(kFileMark) || file.size() <= kFileMark.size() + sizeof(IdentityKey))
    return damaged;
  const ByteView body = file.first(file.size() - sizeof(IdentityKey));
  if (!same_bytes(keys.crypto.hash(body), file.last(sizeof(IdentityKey)))) return damaged;
  wire::CheckedReader in(body.subspan(kFileMark.size()));
  if (in.u8() != kFileFormat) return too_new;
  keys.set_own({wire::read_identity_key(in), wire::read_identity_key(in)});
  keys.set_root(wire::read_block(in));
  std::vector<ByteView> records;
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left) records.push_back(wire::read_block(in));
  FileExtras extras;
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left)
    extras.old_invitations.push_back(read_old_invitation(in));
  if (in.good() && in.left() > 0) {
    extras.old_invitations.clear();  // the records have them, too
    records = merge_later_records(in, records);
  }
  if (in.good() && in.left() > 0) extras.offers = read_offers(in);
  if (in.good() && in.left() > 0) read_departed(in, keys);
  if (!in.good()) return damaged;
  if (!keys.records.load(records)) return too_new;
  keys.records.clear_changes();
  return extras;
}

}  // namespace hearsay::services::identity
