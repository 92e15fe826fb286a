#include "agent/handlers/saved_news.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <optional>

#include "base/base64.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr std::int64_t kNewsFormat = 1;

std::string encoded(std::string_view text) { return base::to_base64(as_bytes(text)); }
std::optional<std::string> decoded(const json::value& value) {
  const auto* text = value.if_string();
  const auto bytes = text == nullptr ? std::nullopt : base::from_base64({text->data(), text->size()});
  return bytes ? std::optional(std::string(as_text(*bytes))) : std::nullopt;
}

// Names and values in base64, because events may have any bytes.
template <class Texts>
json::object texts_view(const Texts& texts) {
  json::object out;
  for (const auto& [name, text] : texts) out[encoded(name)] = encoded(text);
  return out;
}
template <class Texts>
bool read_texts(const json::value* from, Texts& to) {
  if (from == nullptr || !from->is_object()) return false;
  return std::ranges::all_of(from->get_object(), [&](const auto& entry) {
    const auto name = decoded(json::value(entry.key()));
    auto text = decoded(entry.value());
    if (!name || !text) return false;
    to[*name] = *std::move(text);
    return true;
  });
}

}  // namespace

std::string identity_of(const Handler& handler) {
  json::array parts{name_of(handler.of)};
  for (const auto* texts : {&handler.names, &handler.from, &handler.run}) {
    json::array list;
    for (const std::string& text : *texts) list.emplace_back(encoded(text));
    parts.emplace_back(std::move(list));
  }
  return json::serialize(parts);
}

std::string encode_news(const std::vector<SavedNews>& news) {
  json::array all;
  std::size_t bytes = 0;
  for (auto item = news.rbegin(); item != news.rend(); ++item) {
    json::object view{{"handler", item->handler},
                      {"about", encoded(item->about)},
                      {"environment", texts_view(item->environment)},
                      {"input", encoded(item->input)},
                      {"lines", texts_view(item->lines)}};
    bytes += json::serialize(view).size();
    if (bytes > kSavedNewsBytesMax) break;
    all.emplace_back(std::move(view));
  }
  std::ranges::reverse(all);
  return json::serialize(json::object{{"version", kNewsFormat}, {"news", std::move(all)}}) + "\n";
}

std::vector<SavedNews> decode_news(std::string_view text) {
  const auto parsed = disk::parse_json(text);
  const auto* all = parsed ? parsed->if_object() : nullptr;
  const auto* version = all == nullptr ? nullptr : all->if_contains("version");
  const auto* list = all == nullptr ? nullptr : all->if_contains("news");
  if (version == nullptr || *version != kNewsFormat || list == nullptr || !list->is_array()) return {};
  std::vector<SavedNews> news;
  for (const json::value& entry : list->get_array()) {
    const auto* fields = entry.if_object();
    const auto field = [&](const char* name) { return fields == nullptr ? nullptr : fields->if_contains(name); };
    const auto* handler = field("handler");
    const auto* about = field("about");
    const auto* input = field("input");
    if (handler == nullptr || !handler->is_string() || about == nullptr || input == nullptr) return {};
    SavedNews item;
    item.handler.assign(handler->get_string().data(), handler->get_string().size());
    auto read_about = decoded(*about);
    auto read_input = decoded(*input);
    if (!read_about || !read_input || !read_texts(field("environment"), item.environment) ||
        !read_texts(field("lines"), item.lines)) {
      return {};
    }
    item.about = *std::move(read_about);
    item.input = *std::move(read_input);
    news.push_back(std::move(item));
  }
  return news;
}

}  // namespace hearsay::agent
