#include "runtime/host/core.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <future>
#include <utility>

#include "base/listed.h"
#include "runtime/disk/keyring_file.h"
#include "runtime/net/identity_crypto.h"
#include "runtime/net/interfaces.h"
#include "runtime/net/signature.h"

namespace hearsay::host {
namespace {

constexpr auto kSnapshotAge = std::chrono::milliseconds(50);
// How long a reader waits for a new snapshot before it takes the old one. That only happens if the loop hangs.
constexpr auto kSnapshotPatience = std::chrono::seconds(1);
// How often this machine's addresses are checked. An address is gone after it was missing this many times in a row,
// because interfaces disappear for a moment while they are set up anew.
constexpr auto kAddressLook = std::chrono::seconds(1);
constexpr unsigned kMissedLooks = 3;
// How long after an answer the advertised host name is looked up again.
constexpr auto kHostLook = std::chrono::seconds(30);
// How many peers are used to find out from which of our addresses the system reaches the cluster.
constexpr std::size_t kPeersAsked = 8;

Error defunct() {
  return {Errc::defunct, "the node hit an internal error and stopped", "restart it and report the error"};
}

void add_contacts(Config& config, const std::vector<std::string>& more) {
  std::vector<std::string>& contacts = config.contact.seeds;
  for (const std::string& seed : more) {
    if (contacts.size() < kSeedsMax && std::ranges::find(contacts, seed) == contacts.end())
      contacts.push_back(seed);
  }
}

}  // namespace

Error stopped() { return {Errc::wrong_state, "the host was stopped", {}}; }

Core::Core(asio::io_context& loop, HostOptions& options)
    : loop_(loop),
      callbacks_(std::make_shared<Callbacks>(std::move(options.deliver), std::move(options.log))),
      pool_(loop, [callbacks = callbacks_](LogLevel level, std::string_view line) { callbacks->log(level, line); }),
      address_timer_(loop),
      host_timer_(loop),
      invitation_timer_(loop),
      invitation_file_(options.invitation_file) {
  if (options.notices) listeners_.push_back(std::make_shared<Listener>(Listener{std::move(options.notices)}));
}

std::optional<Error> Core::open_keyring(HostOptions& options) {
  if (!options.keyring_file.empty()) {
    keep_keys_ = [path = options.keyring_file](const auto& keys) { return disk::save_keyring(path, keys); };
    if (!options.config.crypto.keys.empty()) return std::nullopt;
    auto keys = disk::load_keyring(options.keyring_file);
    if (!keys) return keys.error();
    options.config.crypto.keys = std::move(*keys);
  } else if (persistence_ != nullptr) {
    keep_keys_ = persistence_->keeper_of_keys();
  }
  return std::nullopt;
}

void Core::add_remembered(Config& config) const {
  if (persistence_ != nullptr) add_contacts(config, persistence_->peers());
}

std::optional<Error> Core::open(HostOptions& options, std::shared_ptr<Persistence> persistence) {
  persistence_ = std::move(persistence);
  if (auto fault = open_keyring(options)) return fault;
  seeds_ = std::move(options.seeds);
  wanted_ = options.config.advertise;
  if (!wanted_.valid() && !options.advertise_interface.empty() &&
      net::interface_addresses(options.advertise_interface).empty()) {  // find_place would also take a host name
    return Error{Errc::invalid_config,
                 "advertise_interface: \"" + options.advertise_interface +
                     "\" is not an interface of this machine that is up and has an address",
                 "it has " + net::interface_names() + "; advertise_host takes host names"};
  }
  const std::string& place_name =
      options.advertise_interface.empty() ? options.advertise_host : options.advertise_interface;
  if (!wanted_.valid() && !place_name.empty()) {
    const auto place = net::find_place(place_name, 0);
    if (!place) return place.error();
    wanted_ = place->address;
  }
  const LocalAddresses seen = local_addresses();
  const Address reached = wanted_.valid() ? wanted_ : pick_own(parse_address("::").value(), seen);
  if (!options.bind.valid()) {
    const bool certain = wanted_.valid() || !seen.sources.empty();
    options.bind = net::pick_bind(certain ? std::vector{reached} : seen.addresses);
  }
  auto bound = pool_.open(options.bind);
  if (!bound) return bound.error();
  interface_ = std::move(options.advertise_interface);
  host_ = std::move(options.advertise_host);
  const Address own = pick_own(*bound, seen);
  auto advertise = net::pick_advertise(wanted_, *bound, own.valid() ? std::vector{own} : seen.addresses);
  if (!advertise) return advertise.error();
  advertised_ = *advertise;
  also_at_ = own_addresses(net::machine_addresses(net::Bridges::with));
  net::PooledNodeOptions node_options;
  node_options.config = std::move(options.config);
  node_options.config.advertise = advertised_;
  node_options.config.also_at = also_at_;
  node_options.config.kv.verify = &net::verify_ed25519;
  node_options.config.kv.keep = persistence_ != nullptr && persistence_->kv_file() != nullptr;
  node_options.config.kv.handles_save_kv = true;
  add_contacts(node_options.config, seeds_);
  add_remembered(node_options.config);
  if (persistence_ != nullptr) {
    const auto& peers = persistence_->peers();
    seeds_.insert(seeds_.end(), peers.begin(),
                  peers.begin() + static_cast<std::ptrdiff_t>(std::min(peers.size(), saving::kContactsJoined)));
  }
  if (persistence_ != nullptr) {
    node_options.former = persistence_->former();
    node_options.identity = &net::openssl_identity();
    node_options.saved_identity = persistence_->take_identity();
    const bool needs_identity = node_options.saved_identity || !node_options.config.invitation.empty();
    if (auto error = needs_identity ? net::check_openssl_identity() : std::nullopt) return error;
  }
  node_options.seed = options.seed != 0 ? options.seed : net::random_seed();
  if (options.save_keys) {
    program_saves_keys_ = true;
    node_options.save_keys = [this, save = std::move(options.save_keys)](const std::vector<Bytes>& keys,
                                                                         const auto& done) {
      const std::string thrown = callbacks_->guarded("HostOptions::save_keys", [&] { save(keys, done); });
      if (!thrown.empty()) done(thrown);
    };
  } else if (keep_keys_) {
    node_options.save_keys = [this](std::vector<Bytes> keys, auto done) {
      asio::post(disk_thread(), [keep = keep_keys_, keys = std::move(keys), done = std::move(done)] {
        const auto kept = keep(keys);
        done(kept ? std::string() : kept.error().cause + "; " + kept.error().cure);
      });
    };
  }
  node_options.save_kv = [this](const SaveKv& save) { save_kv(save); };
  node_options.on_notice = [this](const Notice& notice) { on_notice(notice); };
  node_options.on_members = [this](std::uint64_t version) { version_.store(version, std::memory_order_release); };
  auto added = pool_.add(std::move(node_options));
  if (!added) return added.error();
  pooled_ = *added;
  version_ = pooled_->node().members_version();
  build_snapshot();
  return std::nullopt;
}

void Core::begin() {
  if (stopping_) return;
  callbacks_->log(LogLevel::info, "listening on " + to_string(pool_.bound()) + ", advertising " +
                                      to_string(advertised_) + " (UDP and TCP)");
  if (advertised_.is_loopback() && pool_.bound().is_unspecified() && !wanted_.valid()) {
    callbacks_->log(
        LogLevel::warning,
        "this machine has no address yet that others can reach: as soon as it has one, it is advertised");
  }
  if (persistence_ != nullptr) {
    const auto log = [callbacks = callbacks_](LogLevel level, std::string_view line) {
      callbacks->log(level, line);
    };
    const auto release = [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->release_notices();
    };
    for (const Command& first : persistence_->begin(loop_, pooled_->node(), log, release)) pooled_->command(first);
  }
  restore_kv();
  pool_.start();
  look_for_seeds();
  if (!pool_.bound().is_loopback()) watch_addresses();
  if (!host_.empty()) watch_host();
  if (!invitation_file_.empty()) watch_invitation_file();
}

// Makes the first attempt to join. The node itself makes all later ones (Config::contact).
void Core::look_for_seeds() {
  if (seeds_.empty()) return;
  std::vector<std::string> peers(
      seeds_.begin(), seeds_.begin() + static_cast<std::ptrdiff_t>(std::min(seeds_.size(), kJoinPeersMax)));
  callbacks_->log(LogLevel::info, "joining " + base::listed(peers));
  command(
      [&](CommandId id) {
        return Join{id, peers};
      },
      [this, asked = peers.size()](const Result<std::uint32_t>& joined) {
        if (stopping_) return;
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

std::vector<Address> Core::own_addresses(const std::vector<Address>& machine) const {
  const Address bound = pool_.bound();
  std::vector<Address> own{bound};
  if (!bound.is_unspecified()) return own;
  for (Address address : machine) {
    address.port = bound.port;
    own.push_back(address);
  }
  return own;
}

std::vector<Address> Core::some_peers() const {
  std::vector<Address> peers;
  const auto take = [&](const Address& peer) {
    if (peers.size() < kPeersAsked && peer.valid()) peers.push_back(peer);
  };
  for (const std::string& seed : seeds_) {
    const std::string place = seed.substr(seed.rfind('/') + 1);  // without the node's name in "NODE/ADDRESS"
    const auto parts = split_host_port(place, kGossipPort);
    if (!parts) continue;
    if (const auto address = parse_address(parts->host, parts->port)) take(*address);
    if (pooled_ == nullptr) continue;
    for (const Address& address : pooled_->resolved(parts->host)) take(address);
  }
  return peers;
}

LocalAddresses Core::local_addresses() {
  LocalAddresses seen;
  const auto look = [&](const std::vector<Address>& peers) {
    for (const Address& peer : peers) {
      if (const Address source = net::source_towards(peer); source.valid()) seen.sources.push_back(source);
    }
  };
  look(some_peers());
  if (seen.sources.empty() && pooled_ != nullptr) {  // the others have joined this node, so it has no seeds
    std::vector<Address> places;
    for (const Member& member : *members()) {
      if (places.size() < kPeersAsked && !member.is_self) places.push_back(member.address);
    }
    look(places);
  }
  if (!interface_.empty()) {
    seen.addresses = net::interface_addresses(interface_);
    return seen;
  }
  seen.addresses = net::machine_addresses(net::Bridges::without);
  // The way to the peers may lead over a bridge, which machine_addresses left out.
  for (const Address& source : seen.sources) {
    if (std::ranges::find(seen.addresses, source) == seen.addresses.end()) seen.addresses.push_back(source);
  }
  return seen;
}

void Core::watch_addresses() {
  address_timer_.expires_after(kAddressLook);
  address_timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self == nullptr || cancelled || self->stopping_) return;
    self->look_at_addresses();
    self->watch_addresses();
  });
}

void Core::look_at_addresses() {
  const auto machine = net::machine_addresses(net::Bridges::with);
  if (machine.empty()) return;  // the system did not say, for example because no descriptors are left
  const auto is_here = [&](const Address& address) {
    return std::ranges::any_of(machine, [&](const Address& one) { return same_ip(one, address); });
  };
  const bool may_move = pool_.bound().is_unspecified() && (!wanted_.valid() || !interface_.empty());
  Address next = advertised_;
  missed_looks_ = is_here(advertised_) ? 0 : missed_looks_ + 1;
  if (may_move && (missed_looks_ >= kMissedLooks || advertised_.is_loopback())) {
    if (const Address found = pick_own(pool_.bound(), local_addresses()); found.valid() && !found.is_loopback())
      next = found;
  } else if (may_move && missed_looks_ == 0) {
    if (const Address found = better_.look(pool_.bound(), advertised_, local_addresses()); found.valid())
      next = found;
  }
  if (!interface_.empty()) next.port = advertised_.port;
  if (missed_looks_ == kMissedLooks && next == advertised_ && (may_move || same_ip(advertised_, pool_.bound()))) {
    callbacks_->log(LogLevel::warning,
                    "no interface that is up has " + ip_to_string(advertised_) +
                        ", where others reach this node; " +
                        (may_move ? "as soon as there is another address, that one is advertised"
                                  : "they reach it again when that is back; it is bound to that address, and only "
                                    "a restart binds another one"));
  }
  auto own = own_addresses(machine);
  if (next == advertised_ && own == also_at_) return;
  if (next != advertised_) {
    callbacks_->log(LogLevel::info, (missed_looks_ == 0 && !advertised_.is_loopback()
                                         ? "there is a better address to reach this node: advertising "
                                         : "this machine has another address now: advertising ") +
                                        to_string(next) + " instead of " + to_string(advertised_));
  }
  also_at_ = std::move(own);
  advertise(next);
}

void Core::watch_host() {
  host_timer_.expires_after(kHostLook);
  host_timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto core = weak.lock();
    if (core == nullptr || cancelled || core->stopping_) return;
    core->pool_.resolve(core->host_, core->advertised_.port, [weak](const Resolved& resolved) {
      const auto self = weak.lock();
      if (self == nullptr || self->stopping_) return;
      self->watch_host();
      if (resolved.addresses.empty()) return;  // no name server answers, so the old address stays
      const Address next = net::pick_of_host(self->host_, resolved.addresses, self->advertised_);
      if (next == self->advertised_ || (next.is_loopback() && !self->advertised_.is_loopback())) return;
      self->callbacks_->log(LogLevel::info, self->host_ + " has another address now: advertising " +
                                                to_string(next) + " instead of " + to_string(self->advertised_));
      self->advertise(next);
    });
  });
}

void Core::advertise(const Address& next) {
  {
    const std::lock_guard lock(mutex_);
    advertised_ = next;
  }
  command(
      [&](CommandId id) {
        return ChangeAddress{id, next, also_at_};
      },
      [this](const Result<std::uint32_t>& told) {
        if (!told && !stopping_)
          callbacks_->log(LogLevel::error, "the others are not told the new address: " + describe(told.error()));
      });
}

NodeInfo Core::info() {
  NodeInfo info = pooled_->node().info();
  info.services.emplace_back(OwnAddress{info.is_unseen, advertised()});
  return info;
}

void Core::command(const std::function<Command(CommandId)>& make, Host::Done done) {
  if (!done) return command(make, Waiting{});
  command(make, Waiting{[done = std::move(done)](const CommandDone& end) {
                          if (end.error) return done(Failure(*end.error));
                          done(end.value);
                        },
                        nullptr});
}

void Core::command(const std::function<Command(CommandId)>& make, Waiting waiting) {
  if (stopping_ || defunct_) {
    if (waiting.done) waiting.done({CommandId{}, 0, stopping_ ? stopped() : defunct()});
    return;
  }
  CommandId id;
  if (waiting.done) {
    id.value = next_command_++;
    waiting_.emplace(id.value, std::move(waiting));
  }
  pooled_->command(make(id));
}

void Core::ask(std::any what, const std::shared_ptr<CommandId>& id, std::function<void(Result<AnyAnswer>)> done,
               std::function<void(const std::any&)> part) {
  const auto make = [&](CommandId given) {
    *id = given;
    return Ask(given, std::move(what));
  };
  const bool hears = part != nullptr;
  Waiting waiting{nullptr, std::move(part)};
  if (hears) waiting.done = [](const CommandDone&) {};  // a caller may want the parts, but not the end
  if (done) {
    waiting.done = [done = std::move(done)](const CommandDone& end) {
      if (end.error) return done(Failure(*end.error));
      done(std::make_shared<const std::any>(end.answer));
    };
  }
  command(make, std::move(waiting));
}

void Core::manage_keys(KeyAction action, const Bytes& key, bool force, const Host::KeysDone& done) {
  const auto id = std::make_shared<CommandId>();
  const auto make = [&](CommandId given) {
    *id = given;
    return ManageKeys{given, action, key, force};
  };
  command(make, [this, id, done](const Result<std::uint32_t>& result) {
    const auto answers = key_answers_.extract(id->value);
    if (done) done(result, answers.empty() ? std::vector<KeyAnswer>() : answers.mapped());
  });
}

void Core::why(std::string member, std::function<void(Result<Explanation>)> done) {
  // The node first sends the explanation, then the end of the command, which only matters for its error.
  const auto answer = std::make_shared<Result<Explanation>>(Failure(stopped()));
  const std::uint64_t id = next_command_;
  explained_.emplace(id, answer);
  command(
      [&](CommandId command_id) {
        return Why{command_id, std::move(member)};
      },
      [this, id, answer, done = std::move(done)](const Result<std::uint32_t>& end) {
        explained_.erase(id);
        if (!end) *answer = Failure(end.error());
        done(std::move(*answer));
      });
}

void Core::use(const std::function<void(Node&, Now)>& work) {
  if (stopping_) return;
  pooled_->use(
      [&](Node& node, Now now) { callbacks_->guarded("a function for Host::post", [&] { work(node, now); }); });
}

void Core::attach(std::weak_ptr<Companion> companion) {
  if (stopping_) return;
  companion_ = std::move(companion);
  pooled_->set_divert([this](int fd, ByteView first) {
    const auto taker = companion_.lock();
    return taker != nullptr && taker->on_connection(fd, first);
  });
}

void Core::end_commands(const Error& error) {
  while (!waiting_.empty()) waiting_.extract(waiting_.begin()).mapped().done({CommandId{}, 0, error});
}

void Core::warn_unless_left() {
  const NodeInfo last = pooled_->node().info();
  if (last.has_left || last.defunct || last.members[static_cast<int>(Status::alive)] < 2) return;
  // Goodbye tells the members that watch this node that it restarts.
  const char* patience = last.watchers > 0 ? " unless it is back within CrashConfig::pause_max" : "";
  callbacks_->log(LogLevel::warning, "stopped without leaving: the others will find \"" + last.self.name +
                                         "\" failed" + patience + " (Host::leave says goodbye)");
}

void Core::close() {
  end_commands(stopped());
  // Goodbye says that this node restarts. One that was told to leave does not come back.
  if (pooled_ != nullptr && !leaves_) pooled_->command(Goodbye{});
  address_timer_.cancel();
  host_timer_.cancel();
  invitation_timer_.cancel();
  pool_.close();
  finish_saving();
}

void Core::finish_saving() {
  if (disk_) disk_->join();  // writes what waits
  disk_.reset();
  keep_keys_ = nullptr;
  if (persistence_ == nullptr) return;
  const bool saves_kv = pooled_ != nullptr && !defunct_ && persistence_->kv_file() != nullptr;
  if (const auto unsaved = saves_kv ? pooled_->node().read(ReadUnsavedKv{}) : nullptr) {
    if (const auto kept = persistence_->kv_file()->write(*unsaved); !kept)
      callbacks_->log(LogLevel::error, describe(kept.error()));
  }
  persistence_->end();
}

Core::Members Core::members() {
  if (snapshot_serves() || stopping_) return snapshot();
  if (on_loop()) {
    build_snapshot();
    return snapshot();
  }
  const auto built = std::make_shared<std::promise<void>>();
  auto future = built->get_future();
  asio::post(loop_, [self = shared_from_this(), built] {
    if (!self->snapshot_serves()) self->build_snapshot();
    built->set_value();
  });
  future.wait_for(kSnapshotPatience);
  return snapshot();
}

void Core::on_notice(const Notice& notice) {
  if (stopping_) return;
  if (notice.as<SaveIdentity>() != nullptr) return save_identity();
  if (const auto* warning = std::get_if<Warning>(&notice.body)) callbacks_->log(LogLevel::warning, warning->text);
  if (std::holds_alternative<Defunct>(notice.body)) {
    defunct_ = true;
    callbacks_->log(LogLevel::error, describe(notice));
  }
  if (std::holds_alternative<KeysChanged>(notice.body) && !keep_keys_ && !program_saves_keys_) {
    callbacks_->log(
        LogLevel::warning,
        "the changed keys are not kept: a restart begins with the old ones; a data_dir or a keyring_file "
        "keeps them");
  }
  if (persistence_ == nullptr || persistence_->on_notice(notice)) pass_on(notice);
}

void Core::release_notices() {
  if (stopping_) return;
  const saving::Released released = persistence_->release();
  for (const Notice& notice : released.notices) pass_on(notice);
  for (const Command& one : released.commands) pooled_->command(one);
}

void Core::pass_on(const Notice& notice) {
  if (stopping_) return;
  if (const auto companion = companion_.lock()) companion->on_notice(notice);
  expire_snapshot();
  if (const auto* answer = std::get_if<KeyAnswer>(&notice.body);
      answer != nullptr && waiting_.contains(answer->id.value))
    key_answers_[answer->id.value].push_back(*answer);
  // Only the caller gets the end of a command and its parts. Listeners do not.
  const auto* done = std::get_if<CommandDone>(&notice.body);
  if (const auto* part = std::get_if<PartOfAnswer>(&notice.body)) return hear_part(*part);
  if (done == nullptr) deliver_notice(notice);
  if (const auto* told = std::get_if<Explanation>(&notice.body)) {
    if (const auto asked = explained_.find(told->id.value); asked != explained_.end()) *asked->second = *told;
  }
  if (done != nullptr) end_command(*done);
  if (defunct_ && !stopping_) end_commands(defunct());
}

asio::thread_pool& Core::disk_thread() {
  if (!disk_) disk_.emplace(1);
  return *disk_;
}

void Core::restore_kv() {
  if (persistence_ == nullptr) return;
  for (auto& piece : persistence_->take_kv()) {
    pooled_->command(Ask(CommandId{}, RestoreKv{std::move(piece)}));  // gone before the next piece is sent
  }
}

// The node waits for the answer before it has more to keep, so nothing is kept without what came before.
void Core::save_kv(const SaveKv& save) {
  if (stopping_) return;
  asio::post(disk_thread(),
             [self = weak_from_this(), &loop = loop_, file = persistence_->kv_file(), what = save.what] {
               const auto kept = file->write(*what);
               KvKept answer{what->number, kept ? std::string() : describe(kept.error())};
               asio::post(loop, [self, answer = std::move(answer), warning = file->take_warning()] {
                 const auto core = self.lock();
                 if (core == nullptr || core->stopping_) return;
                 if (!warning.empty()) core->callbacks_->log(LogLevel::warning, warning);
                 core->pooled_->command(Ask(CommandId{}, answer));
               });
             });
}

void Core::save_identity() {
  asio::post(disk_thread(), [self = weak_from_this(), &loop = loop_, dir = persistence_->dir(),
                             file = pooled_->node().read(ReadIdentityFile{})] {
    const auto saved = dir->save_identity(file);
    asio::post(loop, [self, answer = IdentitySaved{saved ? std::string() : describe(saved.error())}] {
      if (const auto core = self.lock(); core != nullptr && !core->stopping_)
        core->pooled_->command(Ask(CommandId{}, answer));
    });
  });
}

void Core::deliver_notice(const Notice& notice) {
  if (listeners_.empty()) return;
  const auto each = [self = weak_from_this(),
                     listeners = listeners_](const std::function<void(const Listener&)>& speak_to) {
    const auto core = self.lock();
    // If a listener ends the host, the others hear nothing more.
    for (const Listening& listener : listeners) {
      if (core == nullptr || core->stopping_) return;
      if (!listener->removed) core->callbacks_->guarded("a listener", [&] { speak_to(*listener); });
    }
  };
  if (callbacks_->offer([each, notice] { each([&](const Listener& listener) { listener.hear(notice); }); })) return;
  // The warning waits behind the notices in the queue. It counts all that are missed until it runs.
  if (missed_++ != 0) return;
  callbacks_->run([self = weak_from_this(), each, at = notice.at] {
    const auto core = self.lock();
    if (core == nullptr) return;
    const Notice warning{at, Warning{std::to_string(core->missed_.exchange(0)) +
                                     " notices are missing here: the event loop that runs the callbacks was too "
                                     "slow; Host::members has the present state"}};
    each([&](const Listener& listener) {
      listener.hear(warning);
      if (listener.on_missed) listener.on_missed();
    });
  });
}

void Core::hear_part(const PartOfAnswer& part) {
  const auto waiting = waiting_.find(part.id.value);
  if (waiting == waiting_.end() || !waiting->second.part) return;
  const auto hear = waiting->second.part;  // a copy, because it may end the command
  hear(part.part);
}

void Core::end_command(const CommandDone& end) {
  auto entry = waiting_.extract(end.id.value);
  if (!entry.empty()) entry.mapped().done(end);
}

Core::Members Core::snapshot() const {
  const std::lock_guard lock(mutex_);
  return snapshot_;
}

bool Core::snapshot_serves() const {
  const std::uint64_t version = version_.load(std::memory_order_acquire);
  const std::lock_guard lock(mutex_);
  return snapshot_version_ == version || std::chrono::steady_clock::now() - snapshot_at_ < kSnapshotAge;
}

void Core::expire_snapshot() {
  const std::lock_guard lock(mutex_);
  snapshot_at_ = {};
}

void Core::build_snapshot() {
  const std::uint64_t version = pooled_->node().members_version();
  auto members = std::make_shared<const std::vector<Member>>(pooled_->node().members());
  const std::lock_guard lock(mutex_);
  snapshot_ = std::move(members);
  snapshot_version_ = version;
  snapshot_at_ = std::chrono::steady_clock::now();
}

}  // namespace hearsay::host
