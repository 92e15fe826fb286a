#include "runtime/disk/keyring_file.h"

#include <boost/json/value.hpp>

#include "base/base64.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::disk {

KeyringText decode_keyring(std::string_view text) {
  const auto parsed = parse_json(text);
  if (!parsed) return {{}, {"is " + describe(parsed.error())}};
  return keyring_in(*parsed);
}

KeyringText keyring_in(const boost::json::value& keys) {
  if (!keys.is_array() || keys.get_array().empty()) return {{}, {"holds no list of keys"}};
  KeyringText out;
  std::size_t number = 0;
  for (const auto& entry : keys.get_array()) {
    ++number;
    std::optional<Bytes> key;
    if (entry.is_string()) key = base::from_base64({entry.get_string().data(), entry.get_string().size()});
    if (key && (key->size() == 16 || key->size() == 24 || key->size() == 32)) {
      out.keys.push_back(std::move(*key));
    } else {
      out.faults.push_back("its key " + std::to_string(number) + " is not base64 of 16, 24 or 32 bytes");
    }
  }
  return out;
}

boost::json::array keyring_json(const std::vector<Bytes>& keys) {
  boost::json::array list;
  for (const Bytes& key : keys) list.emplace_back(base::to_base64(key));
  return list;
}

Result<std::vector<Bytes>> load_keyring(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text) return Failure(text.error());
  auto read = decode_keyring(*text);
  if (!read.faults.empty())
    return fail(Errc::invalid_argument, path + " " + read.faults[0],
                "copy the keyring file of a member that is up");
  return std::move(read.keys);
}

Result<void> save_keyring(const std::string& path, const std::vector<Bytes>& keys) {
  return save_json_file(path, pretty(keyring_json(keys)) + "\n", false, "keyring file");
}

}  // namespace hearsay::disk
