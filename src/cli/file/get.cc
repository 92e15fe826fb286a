// `hearsay file get`: waits until the agent has a file, and copies it as the user who asks.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <filesystem>

#include "cli/file/client.h"
#include "hearsay/files.h"
#include "http/json.h"
#include "runtime/disk/file.h"
#include "runtime/transfer/local_file.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

// A file that was put a moment ago on another member is not announced here yet.
constexpr std::chrono::seconds kAnnouncementPatience{3};
constexpr int kGetPauseMs = 100;

struct FileGetOptions : ClientOptions {
  std::string name;
  std::string to;
  std::optional<std::string> timeout;
};

void declare_file_get(CLI::App& app, FileGetOptions& options) {
  add_client_options(app, options);
  app.add_option("NAME", options.name, "the file's name in the cluster")->required()->type_name("");
  app.add_option("--to", options.to, "the file to write or replace, or its directory; - is standard output")
      ->required()
      ->type_name("PATH");
  app.add_option("--timeout", options.timeout,
                 "how long to wait, even for a name that is not known yet (default: while there is progress)")
      ->type_name("TIME");
}

class FileGetter {
 public:
  FileGetter(const ApiClient& client, const FileGetOptions& options, std::optional<Duration> timeout,
             Terminal& terminal)
      : client_(client), options_(options), timeout_(timeout), patience_(timeout), progress_(terminal) {}

  // Returns the file as the agent shows it.
  Result<api::FileInfo> run(const std::string& path) {
    for (;;) {
      auto file = wait_until_held();
      if (!file) return file;
      const auto copied = path == "-" ? copy(*file, STDOUT_FILENO, "standard output") : replace(*file, path);
      if (copied) return file;
      // If it was replaced meanwhile, or the agent repairs its copy or restarts, we begin anew.
      const bool is_lost = copied.error().code == Errc::not_found || copied.error().code == Errc::unreachable;
      if (!is_lost || path == "-" || interrupts_.wait(kGetPauseMs) || patience_.is_over(0, true))
        return Failure(copied.error());
    }
  }

 private:
  Result<api::FileInfo> ask() const {
    const auto status = client_.call(api::kGetFile, {options_.name});
    if (!status) return Failure(status.error());
    return status->file;
  }

  Result<api::FileInfo> wait_until_held() {
    for (;;) {
      auto file = ask();
      if (!file && was_known_ && is_restarting(file.error(), patience_, interrupts_)) continue;
      if (!file && was_known_ && !timeout_) return Failure(as_deleted(file.error(), options_.name));
      was_known_ |= file.has_value();
      if (!file &&
          (file.error().code != Errc::not_found || patience_.waited() >= timeout_.value_or(kAnnouncementPatience)))
        return file;
      if (file && file->state == "held") return file;
      if (auto reason = file ? reason_to_end(*file) : std::nullopt) return Failure(*std::move(reason));
      if (interrupts_.wait(kGetPauseMs)) return Failure(interrupted(""));
    }
  }

  std::optional<Error> reason_to_end(const api::FileInfo& file) {
    const std::string& error = file.trouble;
    if (file.state == "unwanted") {
      if (!error.empty()) return Error{Errc::wrong_state, error, ""};
      return Error{Errc::not_found, options_.name + " is only for members with " + tags_text(file.where),
                   "give this member these tags with `hearsay tags`, or get it on another one"};
    }
    const std::string has = base::size_text(file.bytes_here) + " of " + base::size_text(file.size);
    progress_.show_line("the agent has " + has + (error.empty() ? "" : ": " + printable(error)));
    if (!patience_.is_over(file.bytes_here, !error.empty())) return std::nullopt;
    return Error{Errc::timed_out, "the agent has only " + has + (error.empty() ? "" : ": " + error),
                 "the transfer continues; `hearsay file status " + options_.name + "` shows who has it"};
  }

  Result<void> copy(const api::FileInfo& file, int fd, const std::string& what) {
    double done = 0;
    return fetch_contents(client_, file, interrupts_, [&](std::string_view bytes) -> Result<void> {
      if (!disk::write_all(fd, bytes)) return disk::io_error("cannot write " + what, errno, "path");
      done += static_cast<double>(bytes.size());
      progress_.show("copied", done / static_cast<double>(file.size));
      return {};
    });
  }

  Result<void> replace(const api::FileInfo& file, const std::string& path) {
    const auto destination = transfer::Destination::open(path, file.size);
    if (!destination) return Failure(destination.error());
    return copy(file, (*destination)->fd(), path).and_then([&] {
      return (*destination)->commit(mode_of_file(file));
    });
  }

  const ApiClient& client_;
  const FileGetOptions& options_;
  const std::optional<Duration> timeout_;
  TransferPatience patience_;
  console::Progress progress_;
  const console::Interrupts interrupts_;
  bool was_known_ = false;
};

int run_file_get(const ApiClient& client, const FileGetOptions& options, Terminal& terminal) {
  const auto timeout = file_timeout(options.timeout);
  if (const auto error = timeout ? fault_of_file_name(options.name) : timeout.error())
    return wrong_usage(terminal, "file get", error->cause, error->cure);
  if (options.to == "-" && ::isatty(STDOUT_FILENO) != 0)
    return wrong_usage(terminal, "file get", "standard output is a terminal", "send it to a file or a program");
  std::filesystem::path path = options.to;
  if (std::error_code none;
      options.to != "-" && (options.to.ends_with('/') || std::filesystem::is_directory(path, none)))
    path /= options.name.substr(options.name.rfind('/') + 1);
  const auto file = FileGetter(client, options, *timeout, terminal).run(path);
  if (!file) return report(terminal, "file get", file.error());
  if (options.to == "-") return kDone;
  terminal.out(options.json ? http::pretty(json::object{{"file", api::to_json(*file)},
                                                        {"path", http::clean_text(path.string())}}) +
                                  "\n"
                            : printable(path.string()) + "  " + base::size_text(file->size) + "  sha256 " +
                                  printable(file->sha256.substr(0, 12)) + "\n");
  return kDone;
}

}  // namespace

Command file_get_command() {
  return {"file get", "Wait for a file of the cluster, and copy it to a path", &declare_file_get, &run_file_get};
}

}  // namespace hearsay::cli
