#include "agent/consul/kv_listing.h"

#include <algorithm>
#include <map>
#include <set>

#include "agent/consul/kv_entries.h"
#include "base/hash.h"

namespace hearsay::agent::consul {
namespace {

constexpr std::uint32_t kKeysInPage = 256;
// If keys change faster than pages are written, the answer is given after so many passes, as it is then.
constexpr unsigned kPassesMax = 4;

class KvListing final : public Reading {
 public:
  KvListing(const Context& context, Call call)
      : context_(context),
        call_(std::move(call)),
        only_names_(has(call_.request, "keys")),
        separator_(value_of(call_.request, has(call_.request, "separator") ? "separator" : "seperator")),
        depth_(has(call_.request, "pretty") ? 1 : 0) {}

  std::shared_ptr<const Answer> advance(const std::shared_ptr<const Nodes>& nodes) override {
    if (!nodes->pick_datacenter(call_.request, context_.cluster))
      return std::make_shared<const Answer>(Answer{no_such_datacenter()});
    if (outdated_.empty() && answer_) return answer_;
    answer_ = nullptr;
    const auto next = position_ ? outdated_.upper_bound(*position_) : outdated_.begin();
    if (next != outdated_.end()) {
      write_page(outdated_.extract(next).value());
      return nullptr;
    }
    position_.reset();
    if (!outdated_.empty() && ++passes_ < kPassesMax) return nullptr;
    passes_ = 0;
    return answer_ = std::make_shared<const Answer>(assemble());
  }

  void on_change(std::string_view key) override { outdated_.insert(std::prev(pages_.lower_bound(key))->first); }
  std::size_t bytes() const override { return bytes_; }

 private:
  struct Page {
    std::shared_ptr<const std::string> text{};  // its rows, each after a comma; null: none
    std::uint64_t hash = 0;                     // a sum, so that it does not matter where pages begin
    // With a separator, the same name may end one page and begin the next.
    std::string first{};
    std::string last{};
    std::size_t first_bytes = 0;
  };

  void write_page(const std::string& after) {
    const auto place = pages_.find(after);
    ReadKvPage question{call_.name, after, std::nullopt, kKeysInPage, !only_names_};
    if (std::next(place) != pages_.end()) question.until = std::next(place)->first;
    const KvPage found = context_.cluster.read(question);
    if (!position_) pass_began_ = found.latest;
    position_ = after;
    changed_ = std::max(changed_, found.changed);
    if (found.after) outdated_.insert(pages_.try_emplace(*found.after).first->first);
    if (place->second.text) bytes_ -= place->second.text->size();
    place->second = page_of(found.entries);
    if (place->second.text) {
      bytes_ += place->second.text->size();
    } else if (place != pages_.begin()) {
      pages_.erase(place);  // its range becomes a part of the previous page
    }
  }

  Page page_of(const std::vector<KvEntry>& entries) {
    const bool has_flags =
        context_.cluster.read(ReadKvPage{flags_key(call_.name), "", std::nullopt, 1}).changed != 0;
    Page page;
    std::string text;
    for (const KvEntry& entry : entries) {
      if (entry.key.starts_with(kFlagsPrefix)) continue;
      const auto flags = has_flags ? context_.cluster.read(ReadKv{flags_key(entry.key)}) : std::nullopt;
      changed_ = std::max(changed_, index_of_key(entry, flags));
      const std::size_t cut =
          only_names_ && !separator_.empty() ? entry.key.find(separator_, call_.name.size()) : std::string::npos;
      std::string name = cut == std::string::npos ? entry.key : entry.key.substr(0, cut + separator_.size());
      if (name == page.last) continue;
      const std::string row =
          only_names_ ? row_text(text_of(name), depth_) : row_text(kv_view(entry, flags), depth_);
      text.append(",").append(row);
      if (page.first.empty()) page = {nullptr, 0, name, "", text.size()};
      if (!only_names_) page.hash += base::quick_hash(as_bytes(row));
      page.last = std::move(name);
    }
    if (!text.empty()) page.text = std::make_shared<const std::string>(text);
    return page;
  }

  Answer assemble() const {
    http::Response response{200, "application/json", "[", {}};
    // A client must not take the index for proof that it has seen changes of the pages that are still outdated.
    const std::uint64_t changed = outdated_.empty() ? changed_ : std::min(changed_, pass_began_);
    std::uint64_t hash = 0;
    std::string_view last;
    for (const auto& [after, page] : pages_) {
      if (!page.text) continue;
      hash += page.hash;
      const std::size_t skipped = response.parts.empty() ? 1 : page.first == last ? page.first_bytes : 0;
      last = page.last;
      if (skipped == page.text->size()) continue;
      response.parts.push_back(skipped == 0 ? page.text : std::make_shared<const std::string>(*page.text, skipped));
    }
    const bool is_empty = response.parts.empty();
    response.parts.push_back(std::make_shared<const std::string>(depth_ == 0 ? "]" : is_empty ? "]\n" : "\n]\n"));
    if (is_empty && !(only_names_ && call_.name.empty())) response = text_answer(404, "");
    return {std::move(response), context_.indexes.of_keys(call_.request.target, hash, changed)};
  }

  const Context& context_;
  const Call call_;
  const bool only_names_;
  const std::string separator_;
  const unsigned depth_;
  // A page has the keys after its own name here, up to and including the name of the next page.
  std::map<std::string, Page, std::less<>> pages_{{"", Page{}}};
  std::set<std::string> outdated_{""};
  std::optional<std::string> position_;  // the last page of this pass
  unsigned passes_ = 0;
  std::uint64_t pass_began_ = 0;  // KvPage::latest then
  std::uint64_t changed_ = 0;
  std::size_t bytes_ = 0;
  std::shared_ptr<const Answer> answer_;
};

}  // namespace

std::unique_ptr<Reading> open_kv_listing(const Context& context, Call call) {
  return std::make_unique<KvListing>(context, std::move(call));
}

}  // namespace hearsay::agent::consul
