#include "services/identity/file.h"

namespace hearsay::services::identity {
namespace {

constexpr std::string_view kFileMark = "hearsay identity file\n";
constexpr std::uint8_t kFileFormat = 1;

}  // namespace

Bytes write_file(const trust::Keys& keys, const std::vector<SavedInvitation>& invitations) {
  Bytes file = to_bytes(as_bytes(kFileMark));
  base::ByteWriter out(file);
  out.u8(kFileFormat);
  out.raw(keys.secrets().signing);
  out.raw(keys.secrets().exchange);
  wire::write_block(out, keys.records.root());
  out.u32(static_cast<std::uint32_t>(keys.records.log().size()));
  for (const auto& entry : keys.records.log()) wire::write_block(out, entry.bytes);
  out.u32(static_cast<std::uint32_t>(invitations.size()));
  for (const SavedInvitation& one : invitations) {
    out.raw(one.hash);
    wire::write_name(out, one.name);
    wire::write_role(out, one.role);
    out.u32(one.uses);
    out.u64(static_cast<std::uint64_t>(Duration(one.expires.time_since_epoch()).count()));
    out.u8(one.replace ? 1 : 0);
  }
  out.raw(keys.crypto.hash(file));
  return file;
}

Result<std::vector<SavedInvitation>> read_file(ByteView file, trust::Keys& keys) {
  const auto damaged = fail(Errc::invalid_config, "the file \"identity\" in the data directory is damaged",
                            "restore it from a backup; or remove it, and join with `hearsay invite --replace`");
  if (!as_text(file).starts_with(kFileMark) || file.size() <= kFileMark.size() + sizeof(IdentityKey))
    return damaged;
  const ByteView body = file.first(file.size() - sizeof(IdentityKey));
  if (!same_bytes(keys.crypto.hash(body), file.last(sizeof(IdentityKey)))) return damaged;
  wire::CheckedReader in(body.subspan(kFileMark.size()));
  if (in.u8() != kFileFormat)
    return fail(Errc::invalid_config, "a later version has written the file \"identity\" in the data directory",
                "run that version");
  keys.set_own({wire::read_identity_key(in), wire::read_identity_key(in)});
  keys.set_root(wire::read_block(in));
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left)
    in.require(keys.records.add(wire::read_block(in), true) == trust::Records::Added::added,
               wire::Fault::malformed);
  std::vector<SavedInvitation> invitations;
  for (std::uint32_t left = in.u32(); left > 0 && in.good(); --left) {
    invitations.push_back({wire::read_identity_key(in), std::string(in.name()), wire::read_role(in), in.u32(),
                           WallTime(Duration(static_cast<std::int64_t>(in.u64()))), in.u8() != 0});
  }
  if (!in.good()) return damaged;
  return invitations;
}

}  // namespace hearsay::services::identity
