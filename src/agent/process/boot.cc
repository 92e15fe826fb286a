#include "agent/process/boot.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <thread>

#include "agent/log/log.h"
#include "base/duration_text.h"
#include "runtime/net/interfaces.h"

namespace hearsay::agent {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kLook{1};
constexpr std::chrono::minutes kSayAgain{5};

// Nothing is open yet that would need to be closed.
void end_at_once(int /*signal*/) { ::_exit(0); }

std::string missing_at(const std::string& key, const Address& address) {
  if (net::can_bind(address)) return {};
  return key + ": no interface of this machine has the address " + ip_to_string(address) + " so far";
}

}  // namespace

std::string awaited(const Loaded& loaded) {
  std::string all;
  const auto add = [&](const std::string& part) { all += (all.empty() || part.empty() ? "" : "; ") + part; };
  for (const ConfigError& error : loaded.errors) {
    if (!error.may_pass) return {};
    add(error.key + ": " + error.cause);
  }
  if (!all.empty()) return all;
  add(missing_at("bind", loaded.config.bind));
  if (loaded.config.http) add(missing_at("http", *loaded.config.http));
  if (loaded.config.https) add(missing_at("https", *loaded.config.https));
  if (loaded.config.dns) add(missing_at("dns", *loaded.config.dns));
  if (loaded.config.consul) add(missing_at("consul", *loaded.config.consul));
  if (loaded.config.consul_https) add(missing_at("consul_https", *loaded.config.consul_https));
  if (loaded.config.serf_rpc) add(missing_at("serf_rpc", *loaded.config.serf_rpc));
  return all;
}

ReadAgain read_again(const Loaded& before, const Loaded& now) {
  const auto had_text = [&](const EmptyFile& file) {
    return std::ranges::none_of(before.empty_files,
                                [&](const EmptyFile& known) { return known.error.where == file.error.where; });
  };
  const auto lost = std::ranges::find_if(now.empty_files, had_text);
  if (lost == now.empty_files.end()) return ReadAgain::counts;
  return lost->why == EmptyFile::Why::read_before ? ReadAgain::is_lost : ReadAgain::waits;
}

Loaded wait_until_booted(Loaded loaded, const std::function<Loaded()>& load) {
  std::string missing = awaited(loaded);
  if (missing.empty()) return loaded;
  Log log(loaded.config.log_level, loaded.config.log_format);
  for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, end_at_once);
  std::signal(SIGHUP, SIG_IGN);
  const auto began = steady_clock::now();
  std::string told;
  auto say_again = began;
  while (!missing.empty()) {
    if (missing != told || steady_clock::now() >= say_again) {
      log.warning("waiting for this machine, which may still be booting: " + missing + "; its interfaces are " +
                  net::interface_names());
      told = missing;
      say_again = steady_clock::now() + kSayAgain;
    }
    std::this_thread::sleep_for(kLook);
    Loaded again = load();
    const ReadAgain what = read_again(loaded, again);
    if (what == ReadAgain::counts) loaded = std::move(again);
    // The configuration cannot be read again, so its names cannot be looked up again, either.
    if (what == ReadAgain::is_lost && !loaded.errors.empty()) return loaded;
    missing = awaited(loaded);
  }
  const auto waited = std::chrono::duration_cast<std::chrono::seconds>(steady_clock::now() - began);
  if (loaded.errors.empty()) log.info("it is there, after " + base::duration_text(waited));
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_DFL);
  return loaded;
}

}  // namespace hearsay::agent
