#include "agent/handlers/program.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <system_error>
#include <utility>

namespace hearsay::agent {
namespace asio = boost::asio;

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
// After a program has written more than is kept, we read one piece per pause: 6 MB per second, which costs next to
// nothing.
constexpr std::chrono::milliseconds kFloodPause{10};
constexpr std::size_t kLastWordsBytesMax = 500;
// The largest capacity of a pipe (F_SETPIPE_SZ of an ordinary user), in pieces.
constexpr int kLastPieces = 16;

// Owns a file descriptor.
class Fd {
 public:
  explicit Fd(int fd = -1) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Fd() {
    if (fd_ >= 0) ::close(fd_);
  }
  int get() const { return fd_; }
  int release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

Error cannot(const std::string& what, int error) {
  const bool full = error == EMFILE || error == ENFILE || error == EAGAIN || error == ENOMEM;
  return {Errc::io, "cannot " + what + ": " + std::generic_category().message(error),
          error == ENOEXEC  ? "does it begin with a line such as #!/bin/sh?"
          : error == ENOENT ? "is it there, and what its first line names?"
          : error == EFBIG  ? "raise the limit on the size of files: `ulimit -f`, in systemd LimitFSIZE"
          : full            ? "raise the limits of this process, or lower limits.handlers_max"
                            : "check its rights"};
}

// A file in memory with this text, to be read from its beginning.
Result<Fd> file_of(std::string_view text) {
  Fd file(::memfd_create("input", MFD_CLOEXEC));
  if (file.get() < 0) return Failure(cannot("hold its input", errno));
  while (!text.empty()) {
    const ssize_t written = ::write(file.get(), text.data(), text.size());
    if (written < 0 && errno != EINTR) return Failure(cannot("hold its input", errno));
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
  ::lseek(file.get(), 0, SEEK_SET);
  return file;
}

// Our end is non-blocking. The program's end blocks, as programs expect.
Result<std::array<Fd, 2>> make_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return Failure(cannot("make a pipe", errno));
  std::array<Fd, 2> pipe{Fd(ends[0]), Fd(ends[1])};
  ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  return pipe;
}

// A null-terminated list for system calls. The texts must outlive it.
std::vector<char*> pointers(std::vector<std::string>& texts) {
  std::vector<char*> out;
  for (std::string& text : texts) out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

// The environment of this process, with the job's variables replacing equal names.
std::vector<std::string> whole_environment(const Environment& more) {
  std::vector<std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    if (!more.contains(text.substr(0, text.find('=')))) out.emplace_back(text);
  }
  for (const auto& [name, value] : more) out.push_back(name + "=" + value);
  return out;
}

// It leaves the process to be waited for.
bool has_succeeded(int pid) {
  siginfo_t ended{};
  return ::waitid(P_PID, static_cast<id_t>(pid), &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
         ended.si_code == CLD_EXITED && ended.si_status == 0;
}

// Starts a script in a process group of its own. Returns its process ID; 0: that has failed.
int start_script(const std::string& script, int input) {
  ::fcntl(input, F_SETFL, 0);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  std::vector<std::string> words{"/bin/sh", "-c", "exec >/dev/null 2>&1; " + script};
  int pid = 0;
  if (::posix_spawn(&pid, words.front().c_str(), &files, &attributes, pointers(words).data(), environ) != 0)
    pid = 0;
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  return pid;
}

// A daemon would die of SIGPIPE with its next line of output. So the pipe gets a reader that outlives this process,
// and ends with the last writer.
void discard_from(int pipe) {
  if (const int pid = start_script("exec 3<&0; cat <&3 &", pipe); pid != 0) ::waitpid(pid, nullptr, 0);
}

// Kills a process group if this process dies, however that happens. A script waits for the end of a pipe that only
// this process has open.
class GroupKiller {
 public:
  GroupKiller() = default;
  GroupKiller(const GroupKiller&) = delete;
  GroupKiller& operator=(const GroupKiller&) = delete;
  ~GroupKiller() {
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);  // before the pipe is closed
    ::waitpid(pid_, nullptr, 0);
  }
  // If it cannot start, the program runs without it.
  void watch(int group) {
    auto pipe = make_pipe();
    if (!pipe) return;
    pid_ = start_script("read -r line; kill -9 -" + std::to_string(group), (*pipe)[0].get());
    held_ = std::move((*pipe)[1]);
  }

 private:
  int pid_ = 0;
  Fd held_;
};

std::string last_line(std::string_view text) {
  while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.remove_suffix(1);
  return std::string(text.substr(text.rfind('\n') + 1));
}

}  // namespace

// A running process, and our ends of its pipes. The destructor kills it and the rest of its process group.
struct Program::Process {
  ~Process() {
    if (pid == 0) return;
    ::kill(-pid, SIGKILL);
    ::waitpid(pid, nullptr, WNOHANG);  // must not block if the process hangs in the kernel
  }
  static Result<std::shared_ptr<Process>> spawn(const Job& job);

  int pid = 0;
  Clock::time_point began = Clock::now();
  Fd end;  // its pidfd
  Fd out;
  Fd err;
  GroupKiller killer;
};

Result<std::shared_ptr<Program::Process>> Program::Process::spawn(const Job& job) {
  auto input = file_of(job.input);
  if (!input) return Failure(input.error());
  auto out = make_pipe();
  if (!out) return Failure(out.error());
  auto err = make_pipe();
  if (!err) return Failure(err.error());

  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, input->get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, (*out)[1].get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, (*err)[1].get(), STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
  ::posix_spawnattr_setpgroup(&attributes, 0);
  sigset_t signals;
  ::sigfillset(&signals);  // we ignore SIGPIPE, but the program must not inherit that
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);

  const auto process = std::make_shared<Process>();
  std::vector<std::string> words = job.run;
  std::vector<std::string> environment = whole_environment(job.environment);
  int pid = 0;
  const int error = ::posix_spawn(&pid, words.front().c_str(), &files, &attributes, pointers(words).data(),
                                  pointers(environment).data());
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  if (error != 0) return Failure(cannot("run " + words.front(), error));
  process->pid = pid;
  if (job.ends_with_owner) process->killer.watch(pid);
  // The header of glibc 2.36 for this call does not work with C++.
  process->end = Fd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (process->end.get() < 0) return Failure(cannot("watch a program, which takes Linux 5.3", errno));
  process->out = std::move((*out)[0]);
  process->err = std::move((*err)[0]);
  return process;
}

Program::Program(asio::io_context& loop, const Job& job, std::function<void(Ended)> done)
    : done_(std::move(done)),
      timeout_(job.timeout),
      mercy_(job.mercy),
      keeps_children_(job.keeps_children),
      detaches_children_(job.detaches_children),
      end_(loop),
      out_(loop),
      err_(loop),
      deadline_(loop) {}

Program::~Program() = default;

std::shared_ptr<Program> Program::start(asio::io_context& loop, asio::thread_pool& starter, Job job,
                                        std::function<void(Ended)> done) {
  std::shared_ptr<Program> program(new Program(loop, job, std::move(done)));
  asio::post(starter,
             [&loop, busy = asio::make_work_guard(loop), job = std::move(job), weak = std::weak_ptr(program)] {
               if (weak.expired()) return;
               asio::post(loop, [weak, process = Process::spawn(job)] {
                 if (const auto self = weak.lock()) self->on_started(process);
               });
             });
  return program;
}

void Program::on_started(Result<std::shared_ptr<Process>> process) {
  if (!process) {
    Ended ended;
    ended.error = process.error().cause + "; " + process.error().cure;
    return std::exchange(done_, nullptr)(std::move(ended));
  }
  process_ = std::move(*process);
  end_.assign(process_->end.release());
  out_.end.assign(process_->out.release());
  err_.end.assign(process_->err.release());
  wait_for_end();
  wait_for(out_);
  wait_for(err_);
  set_deadline(Clock::now() + timeout_);
}

void Program::wait_for_end() {
  end_.async_wait(asio::posix::descriptor_base::wait_read,
                  [weak = weak_from_this()](const boost::system::error_code& error) {
                    const auto self = weak.lock();
                    if (!self || error || !self->process_) return;
                    // The loop may report an event of an older descriptor with the same number.
                    siginfo_t ended{};
                    const auto pid = static_cast<id_t>(self->process_->pid);
                    const int looked = ::waitid(P_PID, pid, &ended, WEXITED | WNOHANG | WNOWAIT);
                    if (looked == 0 && ended.si_pid == 0) return self->wait_for_end();
                    self->on_end();
                  });
}

void Program::wait_for(Pipe& pipe) {
  const auto when_ready = [weak = weak_from_this(), &pipe](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (!self || error || !self->take(pipe)) return;
    if (pipe.bytes <= kOutputBytesMax) return self->wait_for(pipe);
    pipe.pause.expires_after(kFloodPause);
    pipe.pause.async_wait([weak, &pipe](const boost::system::error_code& cancelled) {
      const auto again = weak.lock();
      if (again && !cancelled) again->wait_for(pipe);
    });
  };
  pipe.end.async_wait(asio::posix::descriptor_base::wait_read, when_ready);
}

bool Program::take(Pipe& pipe) {
  char piece[kPieceBytes];
  ssize_t count = 0;
  do {
    count = ::read(pipe.end.native_handle(), piece, sizeof piece);
  } while (count < 0 && errno == EINTR);
  if (count <= 0) return count < 0 && errno == EAGAIN;
  const std::string_view text(piece, static_cast<std::size_t>(count));
  pipe.bytes += text.size();
  if (&pipe == &out_) {
    pipe.kept += text.substr(0, kOutputBytesMax - pipe.kept.size());
  } else {  // only the last bytes are kept
    pipe.kept += text;
    if (pipe.kept.size() > kLastWordsBytesMax) pipe.kept.erase(0, pipe.kept.size() - kLastWordsBytesMax);
  }
  return true;
}

void Program::hurry(Duration timeout, Duration mercy) {
  hurried_ = true;
  timeout_ = std::min(timeout_, timeout);
  mercy_ = std::min(mercy_, mercy);
  if (process_ && !late_) set_deadline(std::min(deadline_.expiry(), Clock::now() + timeout_));
}

void Program::set_deadline(Clock::time_point at) {
  deadline_.expires_at(at);
  deadline_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self && !cancelled) self->on_deadline();
  });
}

void Program::on_deadline() {
  if (!process_) return;
  ::kill(-process_->pid, late_ ? SIGKILL : SIGTERM);
  if (!std::exchange(late_, true)) set_deadline(Clock::now() + mercy_);
}

void Program::on_end() {
  // Until waitpid(), the number of its group cannot be used again.
  const bool detaches = detaches_children_ && !late_ && has_succeeded(process_->pid);
  if (late_ || !(keeps_children_ || detaches)) ::kill(-process_->pid, SIGKILL);
  int how = 0;
  ::waitpid(std::exchange(process_->pid, 0), &how, 0);
  deadline_.cancel();
  Ended ended;
  ended.status = WIFEXITED(how) ? WEXITSTATUS(how) : 0;
  ended.signal = WIFSIGNALED(how) ? WTERMSIG(how) : 0;
  ended.late = late_;
  ended.hurried = late_ && hurried_;
  ended.took = Clock::now() - process_->began;
  process_.reset();
  // A process that left the group may still hold the pipes open, so we only read what is there now.
  for (Pipe* pipe : {&out_, &err_}) {
    for (int i = 0; i < kLastPieces && take(*pipe); ++i) continue;
    if (detaches && take(*pipe)) discard_from(pipe->end.native_handle());
    pipe->pause.cancel();
    pipe->end.close();
  }
  end_.close();
  ended.output = std::move(out_.kept);
  ended.more_output = out_.bytes > kOutputBytesMax;
  ended.last_words = last_line(err_.kept);
  std::exchange(done_, nullptr)(std::move(ended));
}

}  // namespace hearsay::agent
