#include "agent/checks/proc_sockets.h"

#include <charconv>
#include <cstring>
#include <string>
#include <string_view>

namespace hearsay::agent {
namespace {

constexpr std::string_view kListens = "0A";  // TCP_LISTEN

template <class Number>
bool take_hex(std::string_view digits, Number& to) {
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), to, 16);
  return error == std::errc() && end == digits.data() + digits.size() && !digits.empty();
}

// "0100007F:1F90" is 127.0.0.1:8080: the kernel writes each four bytes as one number of this machine.
Address address_of_hex(std::string_view text) {
  const std::size_t colon = text.find(':');
  std::uint16_t port = 0;
  if ((colon != 8 && colon != 32) || !take_hex(text.substr(colon + 1), port)) return {};
  std::uint8_t ip[16] = {};
  for (std::size_t at = 0; at < colon; at += 8) {
    std::uint32_t word = 0;
    if (!take_hex(text.substr(at, 8), word)) return {};
    std::memcpy(ip + at / 2, &word, sizeof word);
  }
  return Address::from_ip({ip, colon / 2}, port);
}

}  // namespace

std::vector<Address> read_proc_listeners(std::istream& from) {
  std::vector<Address> found;
  std::string line, number, local, remote, state;
  std::getline(from, line);  // the names of the columns
  while (from >> number >> local >> remote >> state) {
    const Address address = state == kListens ? address_of_hex(local) : Address{};
    if (address.valid()) found.push_back(address);
    std::getline(from, line);
  }
  return found;
}

}  // namespace hearsay::agent
