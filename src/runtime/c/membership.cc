// hearsay/c.h: starting, joining, leaving, members and tags.
#include <cstdio>
#include <future>
#include <string>

#include "hearsay/readiness.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"
#include "runtime/c/options.h"

namespace hearsay::c {

namespace {

std::shared_ptr<Running> start(const hearsay_options& given, const char* const* pairs) {
  std::vector<std::string> warnings;
  HostOptions options = options_of(given, pairs, warnings);
  auto running = std::make_shared<Running>();
  options.log = [self = running.get()](LogLevel level, std::string_view line) {
    const std::lock_guard lock(self->mutex);
    if (self->log_readers.empty() && self->first_lines.size() < kFirstLinesMax)
      self->first_lines.emplace_back(level, line);
    for (const auto& reader : self->log_readers) {
      if (const auto queue = reader.lock()) queue->put(HEARSAY_LOG, name_of(level), "", line);
    }
  };
  for (const std::string& warning : warnings) options.log(LogLevel::warning, warning);
  running->host = Host::start(options).value();
  running->elections = std::make_unique<Elections>(*running->host, options);
  return running;
}

hearsay_code wrong_version(int version) {
  char text[200];
  std::snprintf(text, sizeof text,
                "this program was built for hearsay %d.%d, but the library is %d.%d; "
                "build the program again, or install the library that it was built for",
                version / 10000, version / 100 % 100, HEARSAY_VERSION_MAJOR, HEARSAY_VERSION_MINOR);
  return failed(HEARSAY_WRONG_VERSION, text);
}

void set_tag(Host& host, const std::string& key, const char* value) {
  const auto end = std::make_shared<std::promise<Result<std::uint32_t>>>();
  auto ended = end->get_future();
  const auto done = [end](Result<std::uint32_t> result) { end->set_value(std::move(result)); };
  if (value == nullptr) {
    host.change_tags({}, {key}, done);
  } else {
    host.change_tags({{key, value}}, {}, done);
  }
  if (ended.wait_for(kCallPatience) != std::future_status::ready)
    throw_no_value(
        {Errc::timed_out, "the tag was not changed within 30 s", "read the members to see if it is now"});
  ended.get().value();
}

}  // namespace

extern "C" {

hearsay_code hearsay_start_version(int version, const hearsay_options* options, hearsay_host** host) {
  return hearsay_start_with_version(version, options, nullptr, host);
}

hearsay_code hearsay_start_with_version(int version, const hearsay_options* options, const char* const* settings,
                                        hearsay_host** host) {
  if (host != nullptr) *host = nullptr;
  if (version / 100 != HEARSAY_VERSION / 100) return wrong_version(version);
  return call([&] {
    auto& result = cleared(host, "host");
    result = new hearsay_host{start(*required(options, "options"), settings)};
  });
}

hearsay_code hearsay_join(hearsay_host* host, const char* const* peers) {
  return call([&] { host_of(host).join(texts_of(peers), kCallPatience).value(); });
}

hearsay_code hearsay_wait_until_ready(hearsay_host* host, uint64_t timeout_ms) {
  return call(
      [&] { host_of(host).ask(AwaitReady{}, timeout_ms == 0 ? kCallPatience : from_ms(timeout_ms)).value(); });
}

hearsay_code hearsay_leave(hearsay_host* host) {
  return call([&] { host_of(host).leave(kCallPatience).value(); });
}

void hearsay_close(hearsay_host* host) { delete host; }

hearsay_code hearsay_list_members(hearsay_host* host, const hearsay_members** members) {
  return call([&] {
    auto& result = cleared(members, "members");
    const MemberList list = host_of(host).members();
    Copy copy;
    auto* items = copy.array<hearsay_member>(list.size());
    for (std::size_t i = 0; i < list.size(); ++i) items[i] = copy.member(list[i]);
    result = copy.release(hearsay_members{items, list.size()});
  });
}

hearsay_code hearsay_set_tag(hearsay_host* host, const char* key, const char* value) {
  return call([&] { set_tag(host_of(host), required(key, "key"), value); });
}

}  // extern "C"

}  // namespace hearsay::c
