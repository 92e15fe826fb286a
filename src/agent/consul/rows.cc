#include "agent/consul/rows.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "agent/consul/request.h"
#include "base/hash.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

constexpr std::size_t kRowPartBytes = std::size_t{64} << 10;

std::string new_line(unsigned depth) { return "\n" + std::string(std::size_t{2} * depth, ' '); }

}  // namespace

std::string row_text(const boost::json::value& row, unsigned depth) {
  if (depth == 0) return boost::json::serialize(row);
  const std::string line = new_line(depth);
  std::string text = line;
  for (const char c : http::pretty(row)) c == '\n' ? text += line : text += c;
  return text;
}

Rows::Rows(const http::Request& request) : request_(request), depth_(has(request, "pretty") ? 1 : 0) {}

void Rows::put_into(boost::json::object outer, std::string_view name) {
  constexpr std::string_view kPlace = "null";
  outer[name] = nullptr;
  const std::string text = json_answer(request_, outer).body;
  const std::size_t place = text.rfind(kPlace);
  text_ = text.substr(0, place);
  end_ = text.substr(place + kPlace.size());
  hash += base::quick_hash(as_bytes(text));
  note_indexes(outer);
  depth_ *= 2;
}

void Rows::begin(Shape shape, const char* open, const char* close) {
  text_ += open;
  end_ = close + (end_.empty() && depth_ > 0 ? "\n" : end_);
  const std::string wanted = value_of(request_, "filter");
  if (wanted.empty()) return;
  auto filter = Filter::parse(wanted, example_of(shape));
  if (!filter) return answer(error_answer(filter.error()));
  filter_ = *std::move(filter);
}

void Rows::add(const boost::json::value& row) {
  if (accepts(row)) append(row_text(row, depth_), row);
}

void Rows::add(std::string_view key, const boost::json::value& row) {
  if (accepts(row)) add_accepted(key, row);
}

void Rows::add_accepted(std::string_view key, const boost::json::value& row) {
  std::string text = row_text(row, depth_);
  text.insert(text.find_first_not_of("\n "),
              boost::json::serialize(boost::json::value(http::clean_text(key))) + (depth_ > 0 ? ": " : ":"));
  append(text, row);
}

void Rows::append(const std::string& text, const boost::json::value& row) {
  if (is_whole_) return;
  base::Hasher hasher;
  hasher.add(text);
  hash += hasher.value();
  note_indexes(row);
  bytes_ += text.size();
  if (!std::exchange(is_empty_, false)) text_ += ',';
  text_ += text;
  if (text_.size() < kRowPartBytes) return;
  response_.parts.push_back(std::make_shared<const std::string>(text_));
  text_.clear();
}

void Rows::note_indexes(const boost::json::value& value) {
  if (const auto* list = value.if_array()) {
    for (const auto& item : *list) note_indexes(item);
  } else if (const auto* object = value.if_object()) {
    const auto* own = object->if_contains("ModifyIndex");
    if (own == nullptr) {
      for (const auto& entry : *object) note_indexes(entry.value());
    } else if (own->is_uint64()) {
      highest_index_ = std::max(highest_index_, own->get_uint64());
    }
  }
}

void Rows::answer(http::Response whole) {
  is_whole_ = true;
  bytes_ = whole.body.size();
  hash += base::quick_hash(as_bytes(whole.body));
  response_ = std::move(whole);
}

bool Rows::advance() {
  while (!is_whole_ && !loops_.empty()) {
    if (loops_.back()()) return true;
    loops_.pop_back();
  }
  return false;
}

http::Response Rows::take() {
  if (is_whole_) return std::move(response_);
  text_ += (depth_ > 0 && !is_empty_ ? new_line(depth_ - 1) : "") + end_;
  response_.parts.push_back(std::make_shared<const std::string>(text_));
  return std::move(response_);
}

}  // namespace hearsay::agent::consul
