// Contents of Serf's internal queries and their answers (Serf internal_query.go, keymanager.go, messages.go).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/byte_io.h"
#include "hearsay/member.h"
#include "wire/decode_error.h"

namespace hearsay::wire {

using base::ByteWriter;

// 7: payload of the key queries. For list-keys `key` is empty, or the hash of a check (serf/key_check.h).
struct KeyRequest {
  ByteView key;
};

// How far a key command of a node has come.
enum class KeyTurn : std::uint8_t { none, checking, changing };

// What a hearsay node adds to its answer to a check, and to the refusal of an outdated query. It is the field
// "Hearsay", which other readers skip.
struct KeyStanding {
  LamportTime clock{};  // of its queries
  KeyTurn turn = KeyTurn::none;
  bool saves = true;  // it keeps changed keys over a restart
  // Only if it knows other members than the asker: how many, and as many of their names as fit.
  std::uint32_t known = 0;
  std::vector<std::string> up{};
  std::vector<std::string> down{};
};

// 8: Result, Message, Keys (base64), PrimaryKey (base64).
struct KeyResponse {
  bool result = false;
  std::string message;
  std::vector<std::string> keys;
  std::string primary;
  std::optional<KeyStanding> standing{};
};
inline constexpr std::size_t kKeysListedMax = 64;

// 6: a member as another one knows it; the answer to the query for the owner of a name.
struct ConflictResponse {
  std::string_view name;
  ByteView addr;
  std::uint16_t port = 0;
  Tags tags;
  std::uint8_t status = 0;  // Serf: 0 none, 1 alive, 2 leaving, 3 left, 4 failed
  Versions versions{};
};

// Each writes Serf's type byte, too.
void encode(ByteWriter& out, const KeyRequest& message);
void encode(ByteWriter& out, const KeyResponse& message);
void encode(ByteWriter& out, const ConflictResponse& message);
// The answer if the name is unknown: type 6 and nil.
void encode_unknown_member(ByteWriter& out);

Decoded<KeyRequest> decode_key_request(ByteView payload);
Decoded<KeyResponse> decode_key_response(ByteView payload);
// Skips tags. If the answering node does not know the name, it sends nil, and the address is empty.
Decoded<ConflictResponse> decode_conflict_response(ByteView payload);

// Filters of a query: only members with these names; only members whose tag matches.
Bytes filter_by_name(const std::vector<std::string>& names);
Bytes filter_by_tag(std::string_view tag, std::string_view expression);

// True if all filters of a query accept a node with this name, and with the tags in this meta. Tag filters are Go
// regular expressions, of which base/pattern.h supports a part. Unknown or invalid filters, unsupported
// expressions, and more than kTagFiltersMax tag filters accept nobody.
inline constexpr std::size_t kTagFiltersMax = 8;
bool filters_pass(const std::vector<ByteView>& filters, std::string_view name, ByteView meta);

}  // namespace hearsay::wire
