#include "agent/consul/endpoint.h"

#include <algorithm>

namespace hearsay::agent::consul {
namespace {

class RowReading final : public Reading {
 public:
  RowReading(const Context& context, Call call, Endpoint::Read read, bool has_index)
      : context_(context), call_(std::move(call)), read_(read), has_index_(has_index) {}

  std::shared_ptr<const Answer> advance(const std::shared_ptr<const Nodes>& nodes) override {
    if (!rows_) {
      call_.nodes = nodes;
      const auto datacenter = nodes->pick_datacenter(call_.request, context_.cluster);
      call_.datacenter = datacenter.value_or("");
      Found next = datacenter ? read_(context_, call_) : found(no_such_datacenter());
      if (answer_ && next.basis && next.basis == found_.basis) return answer_;
      found_ = std::move(next);
      answer_ = nullptr;
      found_.write(rows_.emplace(call_.request));
    }
    if (rows_->advance()) return nullptr;
    Answer answer{rows_->take(), rows_->index};
    if (has_index_ && !answer.index && answer.response.status == 200) {
      Indexes& indexes = context_.indexes;
      const std::uint64_t version = found_.version ? indexes.of_version(*found_.version) : indexes.of_now();
      answer.index =
          indexes.of_answer(call_.request.target, rows_->hash, std::max(version, rows_->highest_index()));
      answer.is_of_catalogue = true;
    }
    bytes_ = rows_->bytes();
    rows_.reset();
    found_.write = nullptr;
    return answer_ = std::make_shared<const Answer>(std::move(answer));
  }

  std::size_t bytes() const override { return rows_ ? rows_->bytes() : bytes_; }

 private:
  const Context& context_;
  Call call_;
  const Endpoint::Read read_;
  const bool has_index_;
  Found found_;
  std::optional<Rows> rows_;  // while the answer is written
  std::shared_ptr<const Answer> answer_;
  std::size_t bytes_ = 0;
};

}  // namespace

std::unique_ptr<Reading> open_read(const Context& context, Call call, Endpoint::Read read, bool has_index) {
  return std::make_unique<RowReading>(context, std::move(call), read, has_index);
}

}  // namespace hearsay::agent::consul
