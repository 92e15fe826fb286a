// Drives the Swarm of one open file: makes its connections, sends pieces from the disk, and checks and writes those
// that arrive. A piece is collected in memory, so only checked bytes reach the file.
//
// With a basis, a piece is assembled from chunks on this disk and ranges from the peer. If it then has the wrong
// hash, the error may be ours. So it is fetched again in full before the peer is blamed.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/transfer/connection.h"
#include "runtime/transfer/context.h"
#include "services/files/swarm.h"

namespace hearsay::transfer {

class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  // Called later on the loop, and not after the exchange's end.
  struct Handlers {
    std::function<void()> whole;                     // all pieces are written, but not synced
    std::function<void()> damaged;                   // a piece on our disk is wrong, or cannot be read
    std::function<void(const Error&)> write_failed;  // nothing more is fetched
  };
  // `bytes_sent` is counted up, and outlives the exchange.
  Exchange(Context& context, const files::Announced& file, std::shared_ptr<OpenFile> open,
           std::uint64_t& bytes_sent, Handlers handlers);
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  void on_view();
  void on_time();
  // Takes a connection whose peer has said hello.
  void accept(const std::shared_ptr<Connection>& connection, const std::string& peer);
  void close_all();

  const std::shared_ptr<OpenFile>& file() const { return file_; }
  const files::Swarm& swarm() const { return swarm_; }
  bool is_idle() const { return swarm_.is_idle() && untold_ == 0; }
  std::size_t connections() const { return links_.size(); }
  // The last error of a peer, if it is recent.
  std::string error() const;

 private:
  struct Arriving {
    Bytes bytes;
    std::vector<wire::FileRange> missing;
    std::uint32_t reused_bytes = 0;
  };
  struct Link {
    std::shared_ptr<Connection> connection;
    std::string peer;
    Time dialled = kNever;                         // while it waits for the peer's hello
    std::map<std::uint32_t, Arriving> arriving{};  // only pieces that the swarm has asked for
    std::deque<files::Swarm::Upload> uploads{};    // with the ranges that are not sent yet
    bool has_turn = false;
  };
  files::LinkId add(const std::shared_ptr<Connection>& connection, const std::string& peer);
  void greet(Connection& connection) const;
  void dial(const std::string& peer);
  void on_message(files::LinkId id, const wire::FileMessage& message);
  Arriving& arriving_on(Link& link, std::uint32_t piece);
  void on_chunks(files::LinkId id, Link& link, const wire::FileChunks& list);
  void on_data(files::LinkId id, Link& link, const wire::FileData& data);
  void finish_piece(files::LinkId id, Link& link, std::uint32_t piece);
  bool verify_piece(std::uint32_t piece, ByteView bytes) const;
  Result<void> write_piece(std::uint32_t piece, ByteView bytes);
  void lose(files::LinkId id, const std::string& why);
  void lose_broken(files::LinkId id);
  void perform();
  void recheck(std::uint32_t piece);
  void queue_turn(files::LinkId id);
  std::uint32_t send_part(files::LinkId id, std::uint32_t most);
  void notify(std::function<void(const Handlers&)> call);
  void set_error(std::string error, std::string unreachable_peer = {});

  Context& context_;
  const std::string name_;
  const files::Contents contents_;
  const std::shared_ptr<OpenFile> file_;
  std::uint64_t& bytes_sent_;
  const Handlers handlers_;
  files::Swarm swarm_;
  std::map<files::LinkId, Link> links_;
  std::vector<Bytes> buffers_;  // of finished pieces, for the next ones
  files::LinkId next_link_ = 1;
  unsigned untold_ = 0;  // calls of handlers that wait on the loop
  std::string error_;
  std::string unreachable_peer_;  // a connection to this peer clears the error; empty: none does
  Time error_at_{};
};

}  // namespace hearsay::transfer
