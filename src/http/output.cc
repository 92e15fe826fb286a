#include "http/output.h"

#include <utility>

namespace hearsay::http {

void Unread::hold(const Part& part) {
  if (holders_[part.get()]++ == 0) bytes_ += part->size();
}

void Unread::release(const Part& part) {
  const auto held = holders_.find(part.get());
  if (--held->second != 0) return;
  bytes_ -= part->size();
  holders_.erase(held);
}

std::size_t Unread::cost_of(const std::vector<Part>& parts) const {
  std::size_t bytes = 0;
  for (const Part& part : parts) bytes += holders_.contains(part.get()) ? 0 : part->size();
  return bytes;
}

void Output::append(Part part) {
  if (part->empty()) return;
  unread_.hold(part);
  parts_.push_back(std::move(part));
}

Piece Output::next() const {
  Piece piece;
  std::size_t room = kPieceBytes;
  for (std::size_t i = 0; i < piece.size() && first_ + i < parts_.size(); ++i) {
    piece[i] = std::string_view(*parts_[first_ + i]).substr(i == 0 ? offset_ : 0, room);
    room -= piece[i].size();
  }
  return piece;
}

void Output::consume(std::size_t bytes) {
  offset_ += bytes;
  for (; first_ < parts_.size() && offset_ >= parts_[first_]->size(); ++first_) {
    offset_ -= parts_[first_]->size();
    unread_.release(std::exchange(parts_[first_], nullptr));
  }
  if (first_ == parts_.size()) clear();
}

void Output::clear() {
  for (; first_ < parts_.size(); ++first_) unread_.release(parts_[first_]);
  parts_ = std::vector<Part>();
  first_ = 0;
  offset_ = 0;
}

}  // namespace hearsay::http
