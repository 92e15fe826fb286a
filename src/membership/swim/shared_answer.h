// One compressed table for all who ask for it within a moment. A thousand nodes may join one member at once, and
// making the table costs much more than sending it.
#pragma once

#include "membership/component/context.h"
#include "wire/sealing.h"

namespace hearsay::swim {

class SharedAnswer {
 public:
  static constexpr Duration kKept = std::chrono::milliseconds(250);

  // `write` appends the encoded table. It is called only if there is no recent one with the same key.
  template <class Write>
  ByteView get(const component::Context& context, std::uint64_t key, Write write) {
    if (until_ != kNever && context.now.steady < until_ && key_ == key) return message_;
    until_ = context.after(kKept);
    key_ = key;
    message_.clear();
    write(message_);
    if (context.config.compression) {
      wire::SealScratch scratch;
      const ByteView packed = wire::compress_message(message_, scratch);
      if (packed.size() < message_.size()) message_ = to_bytes(packed);
    }
    return message_;
  }
  void on_time(Time now) {
    if (now >= until_) *this = {};
  }
  Time next_deadline() const { return until_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(message_, key_, until_);
  }

 private:
  Bytes message_;
  std::uint64_t key_ = 0;
  Time until_ = kNever;
};

}  // namespace hearsay::swim
