// Runs an external program until it ends. The program may hang, write too much, leave children behind or ignore
// signals; the loop never waits for it.
//
// It gets its own process group, and no descriptors except its standard streams. An inherited socket would outlive
// this process, and others would take that for a sign of life. Its input is in memory, so nobody has to write it.
// When the program ends, the rest of its group is killed.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/handlers/serf_script.h"
#include "hearsay/result.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// How much of the standard output is kept. An answer to a query is no longer than this.
inline constexpr std::size_t kOutputBytesMax = std::size_t{256} << 10;

struct Job {
  std::vector<std::string> run;  // the path of the program, and its arguments
  Environment environment;       // in addition to that of this process
  std::string input;
  Duration timeout{};                        // after this, its group gets SIGTERM
  Duration mercy = std::chrono::seconds(5);  // after this, SIGKILL
  bool keeps_children = false;               // if it ends in time, the rest of its group may go on
  bool detaches_children = false;            // the same if it succeeds, and they may go on writing to its output
  bool ends_with_owner = false;  // its group is killed if this process is, which takes a further process
};

struct Ended {
  std::string error;     // why it could not be started; empty: it was
  int status = 0;        // exit status; 0 if a signal ended it
  int signal = 0;        // the signal that ended it
  bool late = false;     // the timeout has passed
  bool hurried = false;  // ... because Program::hurry shortened it
  Duration took{};
  std::string output;
  bool more_output = false;  // more than is kept
  std::string last_words;    // the last line on standard error

  bool well() const { return error.empty() && status == 0 && signal == 0 && !late; }
};

// Belongs to the loop's thread. The destructor kills the program.
class Program : public std::enable_shared_from_this<Program> {
 public:
  // `done` is called once, later. `starter` must end before the loop does.
  static std::shared_ptr<Program> start(boost::asio::io_context& loop, boost::asio::thread_pool& starter, Job job,
                                        std::function<void(Ended)> done);
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // Shortens the timeouts, counted from now.
  void hurry(Duration timeout, Duration mercy);

 private:
  struct Process;
  // One of the program's output pipes.
  struct Pipe {
    explicit Pipe(boost::asio::io_context& loop) : end(loop), pause(loop) {}
    boost::asio::posix::stream_descriptor end;
    boost::asio::steady_timer pause;
    std::string kept;
    std::size_t bytes = 0;
  };

  Program(boost::asio::io_context& loop, const Job& job, std::function<void(Ended)> done);
  void on_started(Result<std::shared_ptr<Process>> process);
  void wait_for_end();
  void wait_for(Pipe& pipe);
  // Reads one piece, if there is one. False: there will be no more.
  bool take(Pipe& pipe);
  void set_deadline(std::chrono::steady_clock::time_point at);
  void on_deadline();
  void on_end();

  std::function<void(Ended)> done_;
  Duration timeout_;
  Duration mercy_;
  const bool keeps_children_;
  const bool detaches_children_;
  std::shared_ptr<Process> process_;           // null: not started yet, or ended
  boost::asio::posix::stream_descriptor end_;  // readable once it has ended
  Pipe out_;
  Pipe err_;
  boost::asio::steady_timer deadline_;
  bool late_ = false;
  bool hurried_ = false;
};

}  // namespace hearsay::agent
