#include "services/files/swarm.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

namespace hearsay::services::files {
namespace {

using std::chrono::seconds;

// The member m lacks a file of four pieces, and is linked with a (1) and z (2).
class FileSwarm : public testing::Test {
 protected:
  FileSwarm() {
    swarm_.set_peers(now_, {{"a"}, {"z"}});
    swarm_.on_link(now_, 1, "a", true);
    swarm_.on_link(now_, 2, "z", true);
    swarm_.take_actions();
  }
  // What was asked for, by link; closed links have the piece 99.
  using Asked = std::multimap<LinkId, std::uint32_t>;
  Asked asked() {
    Asked all;
    for (const Swarm::Action& action : swarm_.take_actions()) {
      if (const auto* close = std::get_if<Swarm::Close>(&action)) all.emplace(close->link, 99);
      const auto* send = std::get_if<Swarm::Send>(&action);
      const auto* request = send != nullptr ? std::get_if<wire::FileRequest>(&send->message) : nullptr;
      if (request != nullptr) all.emplace(send->link, request->piece);
    }
    return all;
  }

  Time now_ = Time(seconds(100));
  RateLimit limit_;
  Swarm swarm_{now_, {{1, "m"}, PieceSet(4), true, 1000}, base::Rng(1), limit_};
};

TEST_F(FileSwarm, the_rarest_piece_is_asked_for_first) {
  limit_.set(1);
  limit_.take(now_, 1, {});
  swarm_.on_message(now_, 1, wire::FileBitmap{{0b1111}});
  swarm_.on_message(now_, 2, wire::FileBitmap{{0b1011}});
  EXPECT_EQ(asked(), Asked{});
  swarm_.on_message(now_ + seconds(1), 1, wire::FileStarving{});
  EXPECT_EQ(asked(), (Asked{{1, 2}}));
}

TEST_F(FileSwarm, a_peer_that_announces_and_never_sends_is_left_out_and_named) {
  swarm_.on_message(now_, 1, wire::FileHave{3});
  swarm_.on_message(now_, 2, wire::FileHave{3});
  EXPECT_EQ(asked(), (Asked{{1, 3}}));
  swarm_.on_time(now_ + seconds(3));
  EXPECT_EQ(asked(), (Asked{{1, 99}, {2, 3}}));
  EXPECT_EQ(swarm_.take_blames().at(0).peer, "a");
  swarm_.on_link(now_ + seconds(4), 3, "a", false);
  EXPECT_EQ(asked(), (Asked{{3, 99}}));
}

TEST_F(FileSwarm, a_wrong_piece_is_neither_kept_nor_announced) {
  swarm_.on_message(now_, 1, wire::FileHave{3});
  swarm_.on_piece(now_, 1, false);
  EXPECT_EQ(swarm_.have().count(), 0u);
  EXPECT_TRUE(swarm_.take_blames().at(0).wrong);
  EXPECT_FALSE(swarm_.on_message(now_, 2, wire::FileRequest{3}));
}

TEST_F(FileSwarm, bytes_that_nobody_asked_for_and_pieces_that_do_not_exist_end_a_link) {
  EXPECT_FALSE(swarm_.on_message(now_, 1, wire::FileData{0, 0, {}}));
  EXPECT_FALSE(swarm_.on_message(now_, 2, wire::FileHave{4}));
}

TEST_F(FileSwarm, of_two_connections_that_of_the_smaller_name_stays) {
  swarm_.on_link(now_, 3, "a", false);
  swarm_.on_link(now_, 4, "z", false);
  EXPECT_EQ(asked(), (Asked{{1, 99}, {4, 99}}));
}

TEST_F(FileSwarm, chunks_that_nobody_asked_for_end_a_link) {
  swarm_.on_message(now_, 1, wire::FileCanChunk{});
  swarm_.on_message(now_, 1, wire::FileHave{3});
  EXPECT_FALSE(swarm_.on_message(now_, 1, wire::FileChunks{3}));
}

TEST_F(FileSwarm, with_a_basis_only_able_peers_are_asked_for_chunks_and_may_finish_in_any_order) {
  for (const bool is_able : {false, true}) {
    Swarm swarm(now_, {{1, "m"}, PieceSet(4), true, 1000, true}, base::Rng(1), limit_);
    swarm.on_link(now_, 1, "a", false);
    if (is_able) swarm.on_message(now_, 1, wire::FileCanChunk{});
    for (const std::uint32_t piece : {0u, 1u}) swarm.on_message(now_, 1, wire::FileHave{piece});
    const auto actions = swarm.take_actions();
    EXPECT_EQ(std::holds_alternative<wire::FileChunksRequest>(std::get<Swarm::Send>(actions.back()).message),
              is_able);
    ASSERT_EQ(swarm.on_message(now_, 1, wire::FileChunks{1}), is_able);
    if (is_able) swarm.on_piece(now_, 1, true);
    EXPECT_EQ(swarm.have().has(1), is_able);
  }
}

TEST(FileNeighbours, a_file_whose_zone_no_longer_has_it_is_fetched_from_another_at_once) {
  for (const char* zone : {"jobs", "third"}) {
    Neighbours neighbours({7, "job-2", zone, "job-1", "jobs"}, base::Rng(1));
    neighbours.set_peers({{"server", "main", true}, {"new-server", "main", false}});
    EXPECT_EQ(neighbours.next(Time{}, {}, Duration{}, false).dial, std::vector<std::string>{"server"}) << zone;
  }
}

TEST(FileNeighbours, everybody_has_eight_and_they_agree) {
  std::map<std::string, std::set<std::string>> dials;
  for (int self = 0; self < 50; ++self) {
    std::vector<Peer> peers;
    for (int other = 0; other < 50; ++other) {
      if (other != self) peers.push_back({std::to_string(other)});
    }
    Neighbours neighbours({7, std::to_string(self)}, base::Rng(1));
    neighbours.set_peers(peers);
    for (const auto& name : neighbours.next({}, {}, Duration{}, false).dial)
      dials[std::to_string(self)].insert(name);
  }
  for (const auto& [self, names] : dials) {
    EXPECT_EQ(names.size(), 8u);
    for (const auto& name : names) EXPECT_TRUE(dials.at(name).contains(self));
  }
}

}  // namespace
}  // namespace hearsay::services::files
