#include "cli/template/live_data.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "cli/client/incomplete.h"
#include "cli/kv/copy.h"
#include "hearsay/address.h"
#include "runtime/net/socket.h"

namespace hearsay::cli {
namespace {

// For members and tags, which have no stream, and while a stream cannot be opened.
constexpr int kTemplatePollMs = 2000;

void add_address(TemplateItem& item, const std::string& address) {
  item.fields["address"] = address;
  item.fields["host"] = address.contains(':') ? "[" + address + "]" : address;
}

Result<TemplateAnswer> fetch_instances(const ApiClient& client, const std::string& service) {
  const auto list = client.call(api::kGetService, {service});
  if (!list) return Failure(list.error());
  TemplateAnswer answer{{}, !list->instances.empty()};
  for (const auto& [member, id, details] : list->instances) {
    if (details.health == "critical") continue;
    TemplateItem item{"the instance " + id + " on " + member,
                      {{"id", id},
                       {"member", member},
                       {"port", std::to_string(details.port)},
                       {"weight", std::to_string(details.weight)},
                       {"health", details.health}},
                      {details.tags.begin(), details.tags.end()}};
    if (details.port == 0) item.fields.erase("port");
    add_address(item, details.address);
    for (const auto& [key, value] : details.meta) item.fields["meta." + key] = value;
    for (const std::string& tag : details.tags) item.fields["tags." + tag] = tag;
    answer.items.push_back(std::move(item));
  }
  return answer;
}

// A suspect stays, so that a short silence does not change the file.
Result<TemplateAnswer> fetch_members(const ApiClient& client, bool only_self) {
  const auto list = client.call(api::kListMembers);
  if (!list) return Failure(list.error());
  TemplateAnswer answer;
  for (const api::Member& member : list->members) {
    const bool is_up = (member.status == "alive" || member.status == "suspect") && !member.unreachable_since;
    if (only_self ? !member.self : !is_up) continue;
    TemplateItem item{"the member " + member.name, {{"name", member.name}, {"zone", member.zone}}};
    if (const auto address = parse_address(member.addr)) add_address(item, ip_to_string(*address));
    for (const auto& [key, value] : member.tags) {
      item.fields["tags." + key] = value;
      item.tags.insert(key + "=" + value);
    }
    answer.items.push_back(std::move(item));
  }
  return answer;
}

Result<TemplateAnswer> fetch_key(const ApiClient& client, const std::string& key) {
  const auto found = client.fetch(api::call_of(api::kGetKv, {key}));
  if (found) return TemplateAnswer{{item_of_key(key, key, found->body)}};
  if (found.error().code == Errc::not_found) return TemplateAnswer{};
  return Failure(found.error());
}

Result<TemplateAnswer> fetch_keys(const ApiClient& client, const std::string& prefix) {
  TemplateAnswer answer;
  const auto listed = each_entry(client, prefix, true, [&](const api::KvEntry& entry) {
    if (is_listed_key(entry.key)) answer.items.push_back(item_of_key(entry.key, prefix, value_of(entry.content)));
  });
  if (!listed) return Failure(listed.error());
  return answer;
}

Result<TemplateAnswer> fetch_answer(const ApiClient& client, const TemplateQuestion& question) {
  using Kind = TemplateQuestion::Kind;
  if (question.kind == Kind::service) return fetch_instances(client, question.name);
  if (question.kind == Kind::key) return fetch_key(client, question.name);
  if (question.kind == Kind::keys) return fetch_keys(client, question.name);
  return fetch_members(client, question.kind == Kind::self);
}

// To an agent that has just started, every service seems empty. It may also restart between two requests.
Result<SharedTemplateAnswer> fetch_complete_answer(const ApiClient& client, const TemplateQuestion& question) {
  if (auto complete = check_agent_complete(client); !complete) return Failure(complete.error());
  auto answer = fetch_answer(client, question);
  if (auto complete = check_agent_complete(client); !complete) return Failure(complete.error());
  if (!answer) return Failure(answer.error());
  std::ranges::sort(answer->items, {}, &TemplateItem::label);
  return std::make_shared<const TemplateAnswer>(*std::move(answer));
}

std::optional<http::Call> stream_for(const TemplateQuestion& question) {
  using Kind = TemplateQuestion::Kind;
  if (question.kind == Kind::members || question.kind == Kind::self) return std::nullopt;
  if (question.kind == Kind::service) return api::call_of(api::kGetService, {question.name, {.watch = true}});
  return api::call_of(api::kListKv, {.prefix = question.name, .watch = true});
}

}  // namespace

// A thread that says when to ask again.
class LiveTemplateData::Watch {
 public:
  Watch(const ApiClient& client, const std::optional<http::Call>& stream)
      : end_(::eventfd(0, EFD_CLOEXEC)), thread_([this, &client, stream] { run(client, stream); }) {}
  ~Watch() {
    ::eventfd_write(end_.get(), 1);
    thread_.join();
  }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  std::atomic<bool> has_news = false;
  std::atomic<bool> has_lost_stream = false;

 private:
  void run(const ApiClient& client, std::optional<http::Call> stream) {
    constexpr std::chrono::seconds kStreamSilenceMax{45};
    const auto on_event = [this](const http::Client::Event& /*event*/) { return has_news = true; };
    for (pollfd end{end_.get(), POLLIN, 0};; has_news = true) {
      bool was_open = false;
      const auto ended = stream ? client.client().events(
                                      *stream, kStreamSilenceMax, end_.get(), [&] { was_open = true; }, on_event)
                                : Result<void>();
      if (was_open) has_lost_stream = true;
      // A role may allow a key, but not its prefix. Each attempt would leave a line in the agent's log.
      if (!ended && ended.error().code == Errc::refused) stream.reset();
      if (::poll(&end, 1, kTemplatePollMs) > 0) return;
    }
  }

  net::Fd end_;
  std::thread thread_;
};

LiveTemplateData::LiveTemplateData(ApiClient client, Use use) : client_(std::move(client)), use_(use) {}
LiveTemplateData::~LiveTemplateData() = default;

Result<SharedTemplateAnswer> LiveTemplateData::ask(const TemplateQuestion& question) {
  Known& known = known_[question];
  if (use_ == Use::watching && !known.watch) known.watch = std::make_unique<Watch>(client_, stream_for(question));
  if (!known.answer) known.answer = fetch_complete_answer(client_, question);
  if (!*known.answer && known.watch) known.watch->has_news = true;  // no stream says when the agent is ready
  return *known.answer;
}

bool LiveTemplateData::may_have_changed() const {
  return std::ranges::any_of(known_,
                             [](const auto& entry) { return entry.second.watch && entry.second.watch->has_news; });
}

bool LiveTemplateData::take_lost_stream() {
  bool has_lost = false;
  for (auto& [question, known] : known_) has_lost |= known.watch && known.watch->has_lost_stream.exchange(false);
  return has_lost;
}

bool LiveTemplateData::forget_changed() {
  bool has_changed = false;
  for (auto next = known_.begin(); next != known_.end();) {
    const auto current = next++;
    Known& known = current->second;
    if (!known.watch || !known.watch->has_news.exchange(false)) continue;
    const bool was_asked_since_last_news = known.answer.has_value();
    known.answer.reset();
    if (!was_asked_since_last_news) known_.erase(current);
    has_changed = true;
  }
  return has_changed;
}

}  // namespace hearsay::cli
