#include "agent/handlers/news_file.h"

#include "runtime/disk/file.h"

namespace hearsay::agent {

void NewsFile::restore(Handlers& handlers) {
  if (data_dir_.empty()) return;
  const auto text = disk::read_file(path());
  if (!text) return;  // usually there is none
  if (const auto removed = disk::remove_file(path(), "--data-dir"); !removed)
    log_.error("programs of [[on]] may run again after the next restart: " + describe(removed.error()));
  auto news = decode_news(*text);
  if (!news.empty()) log_.info(std::to_string(news.size()) + " updates waited for programs of [[on]]");
  handlers.restore(std::move(news));
}

void NewsFile::save(Handlers& handlers, std::chrono::milliseconds patience, std::function<void()> done) {
  const auto news = data_dir_.empty() ? std::vector<SavedNews>() : handlers.take_waiting();
  if (news.empty()) return done();
  const auto write = [file = path(), text = encode_news(news)] {
    return disk::replace_file(file, text, "--data-dir");
  };
  writer_.run(write, patience, [this, done = std::move(done)](const std::optional<Result<void>>& written) {
    if (!written || !*written)
      log_.error("updates that waited for programs of [[on]] are lost: " +
                 (written ? describe(written->error()) : "the disk of " + data_dir_ + " does not answer"));
    done();
  });
}

}  // namespace hearsay::agent
