#include "agent/serf/config/tags_file.h"

#include <unistd.h>

#include <boost/json/value.hpp>
#include <cerrno>
#include <chrono>
#include <mutex>
#include <utility>

#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {

Result<Tags> read_tags_file(const std::string& path, std::vector<std::string>& warnings) {
  if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) return Tags();
  const auto text = disk::read_text_file(path);
  if (!text) return Failure(text.error());
  const std::string cure = "it is JSON in UTF-8, such as {\"role\": \"web\"}";
  const auto parsed = disk::parse_json(*text);
  if (!parsed) return fail(Errc::invalid_argument, path + ": " + parsed.error().cause, cure);
  if (const std::string repeated = disk::describe_repeated_key(*text); !repeated.empty())
    warnings.push_back(path + ": " + repeated + "; only its last value counts");
  Tags tags;
  if (parsed->is_null()) return tags;  // Go writes that for no tags
  if (!parsed->is_object()) return fail(Errc::invalid_argument, path + " holds no object", cure);
  for (const auto& entry : parsed->get_object()) {
    const std::string key(entry.key().data(), entry.key().size());
    const auto* value = entry.value().if_string();
    if (value == nullptr) return fail(Errc::invalid_argument, path + ": the tag " + key + " is not a string", cure);
    tags[key] = std::string(value->data(), value->size());
  }
  return tags;
}

// Shared with the writer's thread, which outlives the log if the disk hangs.
struct TagsFile::Shared {
  Shared(std::string the_path, Log& the_log) : path(std::move(the_path)), log(&the_log) {}

  void replace(std::string_view text) {
    if (text.empty()) return;  // the report of dropped records
    const auto replaced = disk::save_json_file(path, std::string(text), true, "tags_file");
    const std::lock_guard lock(mutex);
    if (!replaced && log != nullptr) log->error("the changed tags are not saved: " + describe(replaced.error()));
  }

  const std::string path;
  std::mutex mutex;
  Log* log;  // null: it may be gone
};

TagsFile::TagsFile(std::string path, Log& log)
    : shared_(std::make_shared<Shared>(std::move(path), log)),
      writer_(
          [shared = shared_](std::string_view text) {
            shared->replace(text);
            return true;
          },
          [](std::uint64_t) { return std::string(); }) {}

TagsFile::~TagsFile() {
  writer_.end(std::chrono::seconds(2));
  const std::lock_guard lock(shared_->mutex);
  shared_->log = nullptr;
}

void TagsFile::write(const Tags& tags) {
  boost::json::object object;
  for (const auto& [key, value] : tags) object[disk::clean_text(key)] = disk::clean_text(value);
  writer_.write(disk::pretty(boost::json::value(std::move(object))) + "\n");
}

}  // namespace hearsay::agent
