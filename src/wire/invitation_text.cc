#include "wire/invitation_text.h"

#include <algorithm>

#include "base/base64.h"
#include "base/sha256.h"

namespace hearsay::wire {
namespace {

constexpr std::string_view kSecretMark = "hs1-";
constexpr std::string_view kPlacesMark = "hs2-";
constexpr std::size_t kInvitationSumBytes = 5;  // so that base64 needs no padding

// Appends a checksum, and uses only letters that a shell leaves alone. `plus` stands for base64's "+".
std::string to_letters(Bytes bytes, char plus) {
  const auto sum = base::sha256(bytes);
  ByteWriter(bytes).raw(ByteView(sum).first(kInvitationSumBytes));
  std::string text = base::to_base64(bytes);
  std::ranges::replace(text, '+', plus);
  std::ranges::replace(text, '/', '_');
  return text;
}

// Without the checksum. The caller checks it by making the text again.
Bytes from_letters(std::string text, char plus) {
  std::ranges::replace(text, plus, '+');
  std::ranges::replace(text, '_', '/');
  Bytes bytes = base::from_base64(text).value_or(Bytes());
  bytes.resize(bytes.size() - std::min(bytes.size(), kInvitationSumBytes));
  return bytes;
}

// It has no "-", so that it cannot contain kSecretMark.
std::string places_text(const std::vector<std::string>& places) {
  if (places.empty()) return {};
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(static_cast<std::uint8_t>(places.size()));
  for (const std::string& place : places) write_name(out, place);
  while ((bytes.size() + kInvitationSumBytes) % 3 != 0) out.u8(0);
  // The "." keeps letters that end in "hs1" apart from the "-".
  return std::string(kPlacesMark) + to_letters(std::move(bytes), '.') + ".-";
}

std::vector<std::string> read_places(std::string_view text) {
  const std::size_t frame = kPlacesMark.size() + 2;
  if (text.size() < frame) return {};
  const Bytes bytes = from_letters(std::string(text.substr(kPlacesMark.size(), text.size() - frame)), '.');
  CheckedReader in(bytes);
  std::vector<std::string> places(in.count(in.u8(), 1));
  for (std::string& place : places) place = as_text(in.raw(in.u8()));
  return places;
}

}  // namespace

std::string invitation_text(const InvitationSecret& invitation) {
  Bytes bytes;
  ByteWriter out(bytes);
  write_plain_address(out, invitation.admitter);
  out.raw(invitation.exchange);
  out.raw(invitation.secret);
  return places_text(invitation.places) + std::string(kSecretMark) + to_letters(std::move(bytes), '-');
}

Result<InvitationSecret> read_invitation(std::string_view text) {
  std::string letters(text);
  std::erase_if(letters, [](unsigned char c) { return c <= ' ' || c == '"' || c == '\''; });
  const std::size_t mark = letters.find(kSecretMark);
  const std::size_t begin = std::min(mark, letters.find(kPlacesMark));
  if (begin == std::string::npos)
    return fail(Errc::invalid_argument,
                letters.empty() ? "the invitation is empty, or its file cannot be read"
                                : "the invitation does not begin with hs1- or hs2-",
                "`hearsay invite` on an admitter makes one");
  const Bytes bytes =
      mark == std::string::npos ? Bytes() : from_letters(letters.substr(mark + kSecretMark.size()), '-');
  CheckedReader in(bytes);
  InvitationSecret invitation{read_plain_address(in), read_identity_key(in)};
  std::ranges::copy(in.raw(invitation.secret.size()), invitation.secret.begin());
  invitation.places = read_places(std::string_view(letters).substr(begin, mark - begin));
  if (in.good() && invitation_text(invitation) == letters.substr(begin)) return invitation;
  return fail(Errc::invalid_argument, "the invitation is mistyped or incomplete",
              "copy all of it again, with its capital letters and nothing after it");
}

}  // namespace hearsay::wire

std::optional<hearsay::Error> hearsay::fault_of_invitation(std::string_view text) {
  const auto read = wire::read_invitation(text);
  return read ? std::nullopt : std::optional(read.error());
}
