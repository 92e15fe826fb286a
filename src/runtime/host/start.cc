// The part of runtime/host/core that starts a member.
//
// open() runs on the caller's thread and does all that can fail, so that Host::start can return the error. begin()
// runs on the loop: it restores what the last run saved, starts to receive, and joins the cluster.
#include <algorithm>
#include <utility>

#include "base/listed.h"
#include "hearsay/kv.h"
#include "runtime/host/core.h"
#include "runtime/net/identity_crypto.h"
#include "runtime/net/seal.h"
#include "runtime/net/signature.h"

namespace hearsay::host {
namespace {

void add_contacts(Config& config, const std::vector<std::string>& more) {
  std::vector<std::string>& contacts = config.contact.seeds;
  for (const std::string& seed : more) {
    if (contacts.size() < kSeedsMax && !std::ranges::contains(contacts, seed)) contacts.push_back(seed);
  }
}

}  // namespace

std::optional<Error> Core::open(HostOptions& options, std::shared_ptr<Persistence> persistence) {
  persistence_ = std::move(persistence);
  // The node's configuration needs the keys and the advertised address, whose port is known only after binding.
  if (auto error = saver_.open(options, persistence_)) return error;
  if (auto error = advertiser_.open(options)) return error;
  seeds_ = std::move(options.seeds);

  net::PooledNodeOptions node_options;
  node_options.config = complete_config(std::move(options.config));
  if (auto error = continue_last_run(node_options)) return error;
  node_options.seed = options.seed != 0 ? options.seed : net::random_seed();
  connect_outputs(node_options);
  auto added = pool_.add(std::move(node_options));
  if (!added) return added.error();
  pooled_ = *added;

  // The program may ask for the members before the loop runs.
  snapshot_.on_version(pooled_->node().members_version());
  snapshot_.build(pooled_->node());
  return std::nullopt;
}

// Adds what only the host knows.
Config Core::complete_config(Config config) const {
  config.advertise = advertiser_.advertised();
  config.also_at = advertiser_.also_at();
  config.kv.verify = &net::verify_ed25519;
  config.kv.keep = saver_.saves_kv();
  config.kv.handles_save_kv = true;
  // The number of contacts is limited, so the configured ones come first.
  add_contacts(config, seeds_);
  add_remembered(config);
  return config;
}

void Core::add_remembered(Config& config) const {
  if (persistence_ != nullptr) add_contacts(config, persistence_->peers());
}

// Takes the former members and the identity from the data directory, if there is one.
std::optional<Error> Core::continue_last_run(net::PooledNodeOptions& options) {
  if (persistence_ == nullptr) return std::nullopt;
  // The configured seeds may be gone by now, so the first join also asks a few former members.
  const auto& peers = persistence_->peers();
  seeds_.insert(seeds_.end(), peers.begin(),
                peers.begin() + static_cast<std::ptrdiff_t>(std::min(peers.size(), saving::kContactsJoined)));
  options.former = persistence_->former();
  options.identity = &net::openssl_identity();
  options.saved_identity = persistence_->take_identity();
  // An OpenSSL that lacks the algorithms for identities must not stop a node that uses none.
  const bool needs_identity = options.saved_identity || !options.config.invitation.empty();
  return needs_identity ? net::check_openssl_identity() : std::nullopt;
}

// These callbacks need no Lifetime::guard, because this object owns the node that calls them.
void Core::connect_outputs(net::PooledNodeOptions& options) {
  if (saver_.saves_keys())
    options.save_keys = [this](auto keys, auto done) { saver_.save_keys(std::move(keys), std::move(done)); };
  options.save_kv = [this](const SaveKv& save) { saver_.save_kv(*pooled_, save); };
  options.on_notice = [this](const Notice& notice) { on_notice(notice); };
  options.on_members = [this](std::uint64_t version) { snapshot_.on_version(version); };
}

void Core::begin() {
  if (lifetime_.is_stopping()) return;
  advertiser_.log_addresses();
  restore_saved_state();  // before a peer can ask for it
  pool_.start();
  look_for_seeds();
  advertiser_.watch(*pooled_, seeds_,
                    {.members = [this] { return members(); }, .changed = [this] { announce_address(); }});
  if (!invitation_file_.empty()) watch_invitation_file();
}

void Core::restore_saved_state() {
  if (persistence_ == nullptr) return;
  const auto log = [callbacks = callbacks_](LogLevel level, std::string_view line) { callbacks->log(level, line); };
  const auto release = lifetime_.guard([this] { release_notices(); });
  for (const Command& first : persistence_->begin(loop_, pooled_->node(), log, release)) pooled_->command(first);
  for (auto& piece : persistence_->take_kv()) {
    pooled_->command(Ask(CommandId{}, RestoreKv{std::move(piece)}));  // freed before the next piece is sent
  }
}

// Makes the first attempt to join. The node itself makes all later ones (Config::contact).
void Core::look_for_seeds() {
  if (seeds_.empty()) return;
  std::vector<std::string> peers(
      seeds_.begin(), seeds_.begin() + static_cast<std::ptrdiff_t>(std::min(seeds_.size(), kJoinPeersMax)));
  callbacks_->log(LogLevel::info, "joining " + base::listed(peers));
  command([&](CommandId id) { return Join{id, peers}; },
          [this, asked = peers.size()](const Result<std::uint32_t>& joined) {
            if (lifetime_.is_stopping()) return;
            if (joined) {
              callbacks_->log(LogLevel::info, "joined the cluster: " + std::to_string(*joined) + " of " +
                                                  std::to_string(asked) + (asked == 1 ? " peer" : " peers") +
                                                  " answered");
            } else if (joined.error().code == Errc::invalid_argument) {
              callbacks_->log(LogLevel::info, joined.error().cause + "; others may join it");
            } else {
              callbacks_->log(LogLevel::warning,
                              "could not join: " + describe(joined.error()) + "; retrying at increasing intervals");
            }
          });
}

}  // namespace hearsay::host
