// Measures a run. It is told the truth (which nodes run, which were stopped, what was published), sees what every
// node shows, and compares the two. It does not know how the run is driven.
//
// It stores how each node sees each other one, in one byte per pair: 1/64 of the nodes' own tables.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "hearsay/notice.h"
#include "sim/measure/report.h"

namespace hearsay::sim {

class Measurements {
 public:
  // How many observers are followed, over all crashes and changes; and how many turns, over all stories.
  static constexpr std::size_t kFollowedMax = 8'000'000;
  static constexpr std::size_t kStoriesMax = 12;
  static constexpr std::size_t kAccusedMax = 4;  // of these stories, the ones about members without a fault
  static constexpr std::size_t kTurnsMax = 500'000;
  // If nobody has missed a restarted node, its return is looked for during this time.
  static constexpr Duration kSeekMax = std::chrono::minutes(1);
  static constexpr Duration kWriteSeekMax = std::chrono::minutes(10);

  explicit Measurements(std::size_t nodes);

  // The truth. A place beyond `nodes` is a newcomer. `now` never goes back. A call that changes nothing has no
  // effect. A process starts with empty memory; after a crash it starts at `incarnation`, and had claimed `held`
  // before.
  void on_start(Place place, Duration now, Incarnation incarnation = Incarnation{1}, Incarnation held = {});
  void on_crash(Place place, Duration now, bool for_ever);
  void on_pause(Place place, Duration now);
  void on_go_on(Place place, Duration now);
  void on_leave(Place place, Duration now);
  void on_tags(Place place, Duration now, const Tags& tags);

  // The first `nodes` nodes show each other as alive.
  void on_joined(std::size_t nodes);
  void on_change(Place observer, Place subject, const MemberChange& change, Duration now);
  // If a node was back before an observer missed it, the observer shows no change. Then one has to check whether
  // it knows the new run. Returns true if that may be so for some node now.
  bool seeks_returned() const { return !returned_.empty(); }
  // `life_of`: the incarnation of a node that this observer knows; none: it does not know the node.
  void seek_returned(Place observer, Duration now, const std::function<std::optional<Incarnation>(Place)>& life_of);

  // The node has written the shared configuration. After each input of another node, `holds` is asked whether that
  // one has the write, for at most kWriteSeekMax.
  void on_write(Place place, Duration now, std::function<bool(Place)> holds);
  bool seeks_writes() const { return !writes_.empty(); }
  void seek_writes(Place observer, Duration now);

  // The plan's clock starts. All reported values count from here.
  void begin(Duration now);
  // The times between which ClusterReport::node_milliseconds counts; by default from `begin` to `end`.
  void count_from(Duration now);
  void count_until(Duration now);
  // Ends the measurement and writes the results into the report.
  void end(Duration now, ClusterReport& report);

  // Up, not paused, and not about to leave.
  bool is_running(Place place) const { return truths_[place].is_running(); }

 private:
  static constexpr Duration kNo{-1};
  struct Truth {
    bool up = false;
    bool paused = false;
    bool leaves = false;
    bool crashed = false;     // forever
    Duration steady_since{};  // up and not paused
    Duration up_since{};
    Duration up_for{};
    bool is_running() const { return up && !paused && !leaves; }
    bool is_steady() const { return up && !paused; }
    bool stands_still() const { return up && paused && !leaves; }
  };
  // The wrong views of one observer about one subject.
  struct Pair {
    Duration began = kNo;  // start of the last mistake
    Duration since = kNo;  // since when it has lasted while both ran
    Duration lasted{};     // time before `since`
    bool open = false;
  };
  enum Level { suspecting, failing };
  static constexpr std::size_t kLevels = 2;
  struct Mistakes {
    std::vector<std::map<Place, Pair>> by_subject;
    Quality quality;
  };
  struct Followed {  // one crash
    Detection detection;
    std::vector<Duration> suspected;  // by observer; kNo: not suspected
    std::vector<Duration> failed;
    bool over = false;  // it runs again
  };
  struct News {  // a published change
    Dissemination dissemination;
    Tags tags;
    Incarnation incarnation;
    std::vector<Duration> known;  // by observer; kNo: not known
    std::function<bool(Place)> holds{};
    std::size_t lacking = 0;
  };

  static bool is_wrong(Level level, std::uint8_t shown);
  std::uint8_t& shown(Place observer, Place subject) { return shown_[observer][subject]; }
  void make_room(Place place);
  Duration clock(Duration now) const { return now - zero_; }
  void set_truth(Place place, Duration now, bool up, bool paused, bool leaves);
  void begin_mistake(Level level, Place observer, Place subject, Duration now);
  void end_mistake(Level level, Pair& pair, Duration now);
  void halt_mistake(Pair& pair, Duration now) const;
  bool may_follow();
  News* follow(Dissemination::What what, Place place, Duration now);
  void maybe_tell(Place subject, Duration now, std::size_t stories_max);
  // The observer had declared a running process failed, and takes that back now.
  bool takes_death_back(Place observer, Place subject, std::uint8_t after);
  void on_shown(Place observer, Place subject, std::uint8_t before, std::uint8_t after, Duration now);
  void learn(Place observer, Place subject, const MemberChange& change, Duration now);
  // It ran without a stop from `since` to the end.
  bool is_observer(Place place, Place subject, Duration since) const;
  std::vector<Duration> times_of(const std::vector<Duration>& by_observer, Place subject, Duration since) const;

  std::vector<Truth> truths_;
  std::vector<std::vector<std::uint8_t>> shown_;  // by observer, by subject
  Duration zero_{};
  bool measuring_ = false;
  std::size_t running_ = 0;
  Duration counted_to_{};  // pair_seconds
  double pair_seconds_ = 0;
  Mistakes mistakes_[kLevels];
  std::size_t followed_ = 0;
  std::vector<Followed> crashes_;
  std::vector<News> news_;
  std::map<Place, std::vector<std::size_t>> crashes_of_;  // by subject
  std::map<Place, std::vector<std::size_t>> news_of_;
  std::map<Place, std::set<Place>> buried_;  // by member that is up: the observers that show it as failed
  std::vector<std::size_t> returned_;        // indexes in news_ of runs that began lately
  std::vector<std::size_t> writes_;          // indexes in news_ of writes that some node may lack
  std::map<Place, std::size_t> story_of_;
  std::size_t turns_ = 0;
  bool counted_ = false;  // the time that nodes run has been counted
  ClusterReport found_;   // the values that are counted during the run
};

}  // namespace hearsay::sim
