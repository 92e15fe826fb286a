#include "agent/leader/elector.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <thread>
#include <utility>

#include "hearsay/leader.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace asio = boost::asio;
using std::chrono::milliseconds;

// The pause between two requests to etcd. It is shorter if the lease is short.
constexpr milliseconds kPause{1000};
constexpr milliseconds kPatience{2000};
// etcd's revision grows by one with each write, so it does not get this far.
constexpr std::uint64_t kRevisionMax = std::uint64_t{1} << 53;
// A leader that ends keeps running for this time, so that the others hear that it no longer leads.
constexpr milliseconds kFarewell{500};

std::vector<http::Endpoint> places_of(const Election& election) {
  std::vector<http::Endpoint> places;
  for (const std::string& text : election.etcd) places.push_back(parse_etcd_place(text, election.tls).value());
  return places;
}

milliseconds patience_of(const Election& election) {
  return std::min(kPatience, std::chrono::duration_cast<milliseconds>(election.lease / 3));
}

// The part of the lease for which we lead. Our clock and etcd's may run at slightly different rates, and the others
// learn a little later that we have given up.
Duration safe(Duration lease) { return lease * 4 / 5; }

}  // namespace

Elector::Elector(asio::io_context& loop, Cluster& cluster, Log& log, std::function<Address()> here,
                 Election election)
    : loop_(loop),
      cluster_(cluster),
      log_(log),
      here_(std::move(here)),
      election_(std::move(election)),
      next_(loop),
      etcd_(places_of(election_), patience_of(election_), {election_.username, election_.password_file}) {}

Elector::~Elector() {
  thread_.stop();
  thread_.join();
}

void Elector::turn() {
  if (stopping_) return;
  asio::post(thread_, [this, address = address()] {
    asio::post(loop_, [weak = weak_from_this(), answer = ask(address)] {
      if (const auto self = weak.lock()) self->on_answer(answer);
    });
  });
}

// ---- on the thread ----

Elector::Answer Elector::ask(const std::string& address) {
  const Time asked = clock_.now().steady;
  if (election_.of == Election::Of::election) return campaign(asked, address);
  if (election_.of == Election::Of::patroni) return ask_patroni(asked);
  const auto first = etcd_.oldest(election_.key);
  if (!first) return Failure(first.error());
  if (!*first) return std::nullopt;
  return Winner{(*first)->revision, (*first)->value, asked, election_.lease};
}

Elector::Answer Elector::campaign(Time asked, const std::string& address) {
  const auto lease = lease_.id == 0 ? etcd_.grant(election_.lease) : etcd_.renew(lease_.id);
  if (!lease) return Failure(lease.error());
  lease_ = lease->lasts == Duration{} ? Etcd::Lease{} : *lease;
  if (lease_.id == 0) return std::nullopt;  // it has expired; the next turn requests another one
  const auto first = etcd_.stand(election_.key, lease_.id, address);
  if (!first) return Failure(first.error());
  if (!*first || (*first)->key != Etcd::candidate(election_.key, lease_.id)) return std::nullopt;
  return Winner{(*first)->revision, address, asked, safe(lease_.lasts)};
}

// /service/SCOPE/leader has the name of the leader. /service/SCOPE/members/NAME has its address, in JSON.
Elector::Answer Elector::ask_patroni(Time asked) {
  const auto leader = etcd_.find(election_.key + "/leader");
  if (!leader) return Failure(leader.error());
  if (!*leader) return find_patroni();
  const std::string& member = (*leader)->value;
  const std::string place = election_.key + "/members/" + member;
  const auto entry = etcd_.find(place);
  if (!entry) return Failure(entry.error());
  if (!*entry) {
    return fail(Errc::wrong_state,
                "Patroni's leader " + member + " has not said yet where it is: there is no " + place,
                "wait until it has; if it does not, look at its log");
  }
  const auto facts = http::parse_json((*entry)->value);
  const auto* url = facts && facts->is_object() ? facts->get_object().if_contains("conn_url") : nullptr;
  if (url == nullptr || !url->is_string()) {
    return fail(Errc::wrong_state,
                "Patroni's leader " + member + " does not say where it is: " + place + " has no conn_url",
                "look at its log");
  }
  const auto& text = url->get_string();
  return Winner{(*leader)->revision, std::string(text.data(), text.size()), asked, election_.lease};
}

// Call if there is no leader. Returns an error if Patroni does not write these keys at all.
Elector::Answer Elector::find_patroni() {
  const auto any = etcd_.has_any(election_.key + "/");
  if (!any) return Failure(any.error());
  if (*any) return std::nullopt;
  if (etcd_.has_in_v2(election_.key + "/leader")) {
    return fail(Errc::not_found,
                "Patroni writes " + election_.key + " with etcd's API v2, whose keys are not seen with v3",
                "let Patroni use v3: the section `etcd3:` in place of `etcd:` (its manual says how to change)");
  }
  return fail(
      Errc::not_found, "etcd has no key that begins with " + election_.key + "/",
      "look for the scope and the namespace in Patroni's configuration, and for its section `etcd3:`: what it "
      "writes with `etcd:` is not seen here");
}

std::string Elector::address() const { return address_of(election_, here_()); }

// ---- on the loop ----

void Elector::on_answer(const Answer& answer) {
  if (stopping_) return;
  next_.expires_after(std::min<Duration>(kPause, election_.lease / 4));
  next_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self && !cancelled) self->turn();
  });
  if (!answer) {
    // This error also means that nobody leads.
    if (election_.of == Election::Of::patroni && answer.error().code == Errc::not_found) step_down();
    return log_error(&answer.error());
  }
  if (!*answer) {
    log_error(nullptr);
    return step_down();
  }
  const Winner& winner = **answer;
  if (winner.epoch > kRevisionMax) {
    const Error error{Errc::refused,
                      "etcd names the revision " + std::to_string(winner.epoch) + ", which none reaches",
                      "is there something between this agent and etcd?"};
    return log_error(&error);
  }
  TakeLead lead{election_.name, election_.first_epoch + winner.epoch, winner.address, winner.lasts, winner.asked};
  said_ = lead.epoch;
  cluster_.ask(std::move(lead), [weak = weak_from_this(), epoch = said_](const Result<Leader>& taken) {
    const auto self = weak.lock();
    if (self && !taken && taken.error().code == Errc::wrong_state) self->stand_anew(epoch);
    // timed_out: etcd's answer came too late. The next one counts.
    if (self) self->log_error(taken || taken.error().code == Errc::timed_out ? nullptr : &taken.error());
  });
}

void Elector::stand_anew(std::uint64_t epoch) {
  const auto known = cluster_.read(ReadLeader{election_.name});
  if (election_.of != Election::Of::election || !known || known->epoch != epoch) return;
  asio::post(thread_, [this] {
    if (lease_.id != 0) static_cast<void>(etcd_.revoke(std::exchange(lease_, {}).id));
  });
}

void Elector::step_down() {
  if (said_ != 0) cluster_.ask(StepDown{election_.name, std::exchange(said_, 0)});
}

void Elector::log_error(const Error* error) {
  const std::string message = error == nullptr ? "" : describe(*error);
  if (message == error_) return;
  error_ = message;
  if (error == nullptr) return log_.info("leader " + election_.name + ": all is well again");
  log_.warning("leader " + election_.name + ": " + message);
}

void Elector::stop(std::function<void()> done) {
  const bool leads = !std::exchange(stopping_, true) && said_ != 0;
  if (leads) step_down();
  next_.cancel();
  // `done` may hold the last reference to this object, whose destructor waits for the thread. So it must be
  // destroyed on the loop.
  asio::post(thread_, [this, leads, done = std::move(done)]() mutable {
    if (lease_.id != 0) static_cast<void>(etcd_.revoke(std::exchange(lease_, {}).id));
    if (leads) std::this_thread::sleep_for(kFarewell);
    asio::post(loop_, std::move(done));
  });
}

// ---- all of them ----

void Elections::configure(const std::vector<Election>& elections) {
  auto before = std::exchange(electors_, {});
  for (const Election& election : elections) {
    if (election.has_voters()) continue;
    const auto same =
        std::ranges::find_if(before, [&](const auto& running) { return running->election() == election; });
    if (same != before.end()) {
      electors_.push_back(std::move(*same));
      before.erase(same);
    } else {
      electors_.push_back(make_(election));
      electors_.back()->turn();
    }
  }
  for (const auto& old : before) old->stop([old] {});
}

void Elections::stop(const std::function<void()>& done) {
  if (electors_.empty()) return done();
  const auto left = std::make_shared<std::size_t>(electors_.size());
  for (const auto& elector : electors_) {
    elector->stop([left, done] {
      if (--*left == 0) done();
    });
  }
}

}  // namespace hearsay::agent
