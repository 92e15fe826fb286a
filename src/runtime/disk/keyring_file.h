// The keyring file in Serf's format: a JSON list of keys in base64, the encrypting one first. Serf and hearsay
// agents can use the same file in turn.
//
// The file is replaced, never changed, so that a crash leaves either the old or the new keyring. Only its owner can
// read it. Several members of one cluster may share it: they take turns to write, and the last one counts.
#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/result.h"

namespace hearsay::disk {

struct KeyringText {
  std::vector<Bytes> keys;
  std::vector<std::string> errors;  // what is wrong, without showing any key; then some keys may be missing
};
KeyringText decode_keyring(std::string_view text);
KeyringText keyring_in(const boost::json::value& list);
boost::json::array keyring_json(const std::vector<Bytes>& keys);

// Errors: io, invalid_argument; they never show a key.
Result<std::vector<Bytes>> load_keyring(const std::string& path);

// Returns after the keys are on the disk. If `path` is a symbolic link, its target is replaced. Errors: io; the old
// file is kept.
Result<void> save_keyring(const std::string& path, const std::vector<Bytes>& keys);

}  // namespace hearsay::disk
