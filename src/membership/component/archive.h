// Each component lists its fields once: `template <class A> void fields(A& archive) { archive(a_, b_); }`.
// HashArchive makes state_hash() of them, which is the same for two nodes that had the same inputs.
#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "hearsay/address.h"
#include "hearsay/ids.h"
#include "hearsay/time.h"

namespace hearsay::component {

class HashArchive {
 public:
  template <class... Field>
  void operator()(Field&... field) {
    (add(field), ...);
  }
  std::uint64_t value() const { return hash_.value(); }

 private:
  template <class T>
    requires std::integral<T> || std::is_enum_v<T>
  void add(T value) {
    hash_.add(static_cast<std::uint64_t>(value));
  }
  template <class Tag, class Rep>
  void add(const Strong<Tag, Rep>& id) {
    add(id.value);
  }
  void add(double value) { hash_.add(std::bit_cast<std::uint64_t>(value)); }
  void add(const MemberId& id) { (*this)(id.index, id.reuse); }
  void add(const Time& time) { add(time.time_since_epoch().count()); }
  void add(const Duration& duration) { add(duration.count()); }
  void add(const std::string& text) { hash_.add(std::string_view(text)); }
  void add(const Bytes& bytes) { hash_.add(ByteView(bytes)); }
  void add(const Address& address) {
    hash_.add(address.ip_view());
    (*this)(address.port, address.scope);
  }
  template <class T>
  void add(std::optional<T>& value) {
    add(value.has_value());
    if (value) add(*value);
  }
  template <class A, class B>
  void add(std::pair<A, B>& both) {
    (*this)(both.first, both.second);
  }
  template <class A, class B>
  void add(std::pair<const A, B>& both) {
    A key = both.first;
    (*this)(key, both.second);
  }
  template <class T>
  void add(std::vector<T>& items) {
    sequence(items);
  }
  template <class T>
  void add(std::deque<T>& items) {
    sequence(items);
  }
  template <class T, std::size_t N>
  void add(std::array<T, N>& items) {
    sequence(items);
  }
  template <class T>
  void add(std::set<T>& items) {
    sequence(items);
  }
  template <class K, class V, class C>
  void add(std::map<K, V, C>& items) {
    sequence(items);
  }
  template <class T>
    requires requires(T& part, HashArchive& archive) { part.fields(archive); }
  void add(T& part) {
    part.fields(*this);
  }
  template <class Items>
  void sequence(Items& items) {
    add(items.size());
    for (auto& item : items) add(item);
  }
  base::Hasher hash_;
};

}  // namespace hearsay::component
