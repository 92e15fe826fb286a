// The bytes that wait for the clients of a listener. Private to src/http.
#pragma once

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace hearsay::http {

using Part = std::shared_ptr<const std::string>;
// What is written at once. Unused elements are empty.
using Piece = std::array<std::string_view, 4>;
inline constexpr std::size_t kPieceBytes = 64u << 10;

// The memory of all unread answers and events. A part that several answers share counts once.
class Unread {
 public:
  explicit Unread(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  void hold(const Part& part);
  void release(const Part& part);
  // For bytes that are not in a part.
  void replace(std::size_t before, std::size_t after) { bytes_ = bytes_ - before + after; }
  // How many bytes these parts would add.
  std::size_t cost_of(const std::vector<Part>& parts) const;
  bool is_full() const { return bytes_ >= bytes_max_; }

  // When a client was last refused or kept waiting for lack of memory or connections.
  std::chrono::steady_clock::time_point last_shortage = std::chrono::steady_clock::time_point::min();

 private:
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::unordered_map<const std::string*, std::size_t> holders_;
};

// What one connection still has to write. Each part is released when it has been sent.
class Output {
 public:
  explicit Output(Unread& unread) : unread_(unread) {}
  ~Output() { clear(); }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  void append(Part part);
  bool empty() const { return parts_.empty(); }
  // At most kPieceBytes. They are valid until they are consumed or cleared.
  Piece next() const;
  void consume(std::size_t bytes);
  void clear();

 private:
  Unread& unread_;
  std::vector<Part> parts_;
  std::size_t first_ = 0;   // the parts before it have been sent
  std::size_t offset_ = 0;  // in that part
};

}  // namespace hearsay::http
