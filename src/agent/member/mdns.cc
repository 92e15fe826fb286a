#include "agent/member/mdns.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/member/mdns_link.h"
#include "base/listed.h"
#include "dns/multicast.h"
#include "runtime/net/interfaces.h"

namespace hearsay::agent {
namespace {

constexpr std::chrono::seconds kMdnsPauseMin{1};
constexpr std::chrono::seconds kMdnsPauseMax{60};
// Answers that come within this time lead to one join.
constexpr std::chrono::milliseconds kMdnsGather{100};
// Of the answers to one question.
constexpr std::size_t kMdnsFoundMax = 1024;
// For each question. One agent that answers is enough to meet its whole cluster.
constexpr std::size_t kMdnsJoinsMax = 16;
constexpr std::size_t kMdnsAnswersASecond = 200;

}  // namespace

class Mdns::Search : public std::enable_shared_from_this<Search> {
 public:
  Search(boost::asio::io_context& loop, Cluster& cluster, Log& log, const AgentConfig& config,
         std::function<Address()> advertised)
      : loop_(loop),
        cluster_(cluster),
        log_(log),
        config_(config.discover),
        member_(config.node.name),
        advertised_(std::move(advertised)),
        ask_timer_(loop),
        join_timer_(loop) {}

  void ask_after(std::chrono::seconds pause) {
    ask_timer_.expires_after(pause);
    ask_timer_.async_wait([weak = weak_from_this(), pause](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (!self || cancelled) return;
      self->ask();
      self->ask_after(std::clamp(2 * pause, kMdnsPauseMin, kMdnsPauseMax));
    });
  }

 private:
  void ask() {
    open_links();
    seen_.clear();
    joins_ = 0;
    const Bytes question = dns::make_serf_question(config_.name, advertised_());
    for (const auto& [place, link] : links_) link->ask(question);
  }

  void open_links() {
    const auto places = mdns_places(config_, advertised_());
    std::erase_if(links_, [&](const auto& link) { return !places.contains(link.first); });
    std::string error;
    for (const MdnsPlace& place : places) {
      if (links_.contains(place)) continue;
      auto link = MdnsLink::open(loop_, place, [this](ByteView message) { return on_message(message); });
      if (!link) {
        error = "mDNS does not work on " + describe(link.error());
        continue;
      }
      links_[place] = *std::move(link);
      log_.info("looking for the cluster \"" + config_.name + "\" by mDNS on " + place.interface +
                (place.v6 ? " (IPv6)" : " (IPv4)"));
    }
    if (places.empty()) {
      error = "mDNS has no interface" + (config_.interface.empty() ? "" : " " + config_.interface) +
              " with an address so far; discover_interface chooses among " + net::interface_names();
    }
    warn_once(link_error_, error);
  }

  void warn_once(std::string& last, const std::string& error) {
    if (error != std::exchange(last, error) && !error.empty()) log_.warning(error);
  }

  Bytes on_message(ByteView message) {
    for (const Address& address : dns::read_serf_answer(message, config_.name)) {
      if (seen_.size() >= kMdnsFoundMax || !seen_.insert(address).second) continue;
      if (found_.empty()) join_soon();
      if (found_.size() < kMdnsFoundMax) found_.insert(address);
    }
    Bytes answer = dns::make_serf_answer(message, config_.name, member_, advertised_());
    return answer.empty() || may_answer() ? answer : Bytes();
  }

  bool may_answer() {
    if (const auto now = std::chrono::steady_clock::now(); now >= second_ends_) {
      second_ends_ = now + std::chrono::seconds(1);
      answers_ = 0;
    }
    return ++answers_ <= kMdnsAnswersASecond;
  }

  void join_soon() {
    join_timer_.expires_after(kMdnsGather);
    join_timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (!self || cancelled) return;
      self->cluster_.members([weak](const Cluster::Members& members, Now) {
        if (const auto again = weak.lock()) again->join_strangers(*members);
      });
    });
  }

  void join_strangers(const std::vector<Member>& members) {
    std::set<Address> strangers = std::exchange(found_, {});
    for (const Member& member : members) {
      // A join would undo our leave.
      if (member.is_self && (member.status == Status::leaving || member.status == Status::left)) return;
      if (member.status != Status::failed && member.status != Status::left) strangers.erase(member.address);
    }
    std::vector<std::string> peers;
    for (auto stranger = strangers.begin(); stranger != strangers.end() && joins_ < kMdnsJoinsMax;
         ++stranger, ++joins_)
      peers.push_back(to_string(*stranger));
    if (peers.empty()) return;
    const std::string names = base::listed(peers);
    cluster_.join(std::move(peers), [weak = weak_from_this(), names](const Result<std::uint32_t>& joined) {
      const auto self = weak.lock();
      if (!self) return;
      if (joined) self->log_.info("found " + names + " by mDNS, and joined");
      self->warn_once(self->join_error_,
                      joined ? "" : "found " + names + " by mDNS, but could not join: " + describe(joined.error()));
    });
  }

  boost::asio::io_context& loop_;
  Cluster& cluster_;
  Log& log_;
  const DiscoverConfig config_;
  const std::string member_;
  const std::function<Address()> advertised_;
  boost::asio::steady_timer ask_timer_;
  boost::asio::steady_timer join_timer_;
  std::map<MdnsPlace, std::shared_ptr<MdnsLink>> links_;
  std::set<Address> seen_;   // since the last question
  std::set<Address> found_;  // waiting for the join
  std::size_t joins_ = 0;    // since the last question
  std::chrono::steady_clock::time_point second_ends_;
  std::size_t answers_ = 0;  // within this second
  std::string link_error_;
  std::string join_error_;
};

Mdns::Mdns(boost::asio::io_context& loop, Cluster& cluster, Log& log, const AgentConfig& config,
           std::function<Address()> advertised)
    : search_(std::make_shared<Search>(loop, cluster, log, config, std::move(advertised))) {
  search_->ask_after(std::chrono::seconds(0));
}

}  // namespace hearsay::agent
