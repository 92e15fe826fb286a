// The library's calls, with real hosts. tests/e2e/files_test.py has the failures.
#include "hearsay/files.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>

#include "hearsay/host.h"
#include "hearsay/readiness.h"

namespace hearsay {
namespace {

namespace fs = std::filesystem;
constexpr std::chrono::seconds kLong{60};

class FilesOfHosts : public testing::Test {
 protected:
  struct Machine {
    std::unique_ptr<Host> host;
    std::unique_ptr<Files> files;
  };
  FilesOfHosts() { fs::create_directories(dir_); }
  ~FilesOfHosts() override { fs::remove_all(dir_); }

  Machine start(const std::string& name, const Machine* seed = nullptr, FileLimits limits = {}) {
    HostOptions options;
    options.config.name = name;
    options.config.crypto.keys = {Bytes(32, 7)};
    options.bind = parse_address("127.0.0.1", 0).value();
    Machine machine{Host::start(options).value(), nullptr};
    machine.files =
        Files::start(*machine.host, {dir_ / name, limits, [this](const FileArrived&) { ++arrived_; }}).value();
    if (seed != nullptr) machine.host->join({to_string(seed->host->bound())}).value();
    return machine;
  }
  std::string write(std::size_t size) {
    std::string bytes(size, '\0');
    for (std::size_t i = 0; i < size; i += 97) bytes[i] = static_cast<char>(i / 97 % 251);
    std::ofstream(dir_ / "in", std::ios::binary) << bytes;
    return bytes;
  }
  std::string read() const {
    std::ifstream file(dir_ / "out", std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  const fs::path dir_ = testing::TempDir() + "files." + std::to_string(::getpid());
  std::atomic<int> arrived_ = 0;
};

TEST_F(FilesOfHosts, what_one_puts_another_gets) {
  const Machine a = start("a"), b = start("b", &a);
  for (const std::size_t size : {0u, 1u, 1u << 20, (2u << 20) + 1}) {
    const std::string bytes = write(size), name = "web/" + std::to_string(size);
    ASSERT_TRUE(a.files->put(name, dir_ / "in", {.mode = 0750}));
    const auto got = b.files->get(name, dir_ / "out", kLong);
    ASSERT_TRUE(got) << describe(got.error());
    EXPECT_TRUE(read() == bytes) << size;
    EXPECT_EQ(fs::status(dir_ / "out").permissions(), fs::perms(0750));
    EXPECT_EQ(a.files->wait(name, {false, 2}, kLong).value().held, 2u);
  }
  EXPECT_EQ(b.files->list("web/").at(0).sha256, "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  EXPECT_EQ(b.files->figures().held, 4u);
  EXPECT_GE(arrived_, 4);
  EXPECT_TRUE(b.files->remove("web/0"));
  EXPECT_EQ(b.files->status("web/0").error().code, Errc::not_found);
}

TEST_F(FilesOfHosts, what_one_puts_just_before_its_end_is_handed_over) {
  const Machine a = start("a");
  Machine b = start("b", &a);
  ASSERT_TRUE(b.host->ask(AwaitReady{}, kLong));
  const std::string bytes = write(100'000);
  ASSERT_TRUE(b.files->put("x", dir_ / "in"));
  b.files.reset();
  b.host.reset();
  ASSERT_TRUE(a.files->get("x", dir_ / "out", kLong));
  EXPECT_TRUE(read() == bytes);
}

TEST_F(FilesOfHosts, a_rollback_brings_back_the_version_before) {
  const Machine a = start("a"), b = start("b", &a);
  const auto put = [&] { return a.files->put("x", dir_ / "in") && a.files->wait("x", {false, 2}, kLong); };
  const std::string first = write(1000);
  ASSERT_TRUE(put());
  EXPECT_EQ(b.files->rollback("x").error().code, Errc::not_found);
  write(2000);
  ASSERT_TRUE(put());
  EXPECT_EQ(b.files->rollback("x").value().size, 1000u);
  ASSERT_TRUE(b.files->get("x", dir_ / "out", kLong));
  EXPECT_TRUE(read() == first);
  EXPECT_EQ(b.files->history("x").value().at(1).file.size, 2000u);
  EXPECT_EQ(b.files->history("y").error().code, Errc::not_found);
}

TEST_F(FilesOfHosts, a_call_that_waits_ends_with_them) {
  Machine a = start("a");
  const std::string pipe = dir_ / "pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  auto put = std::async(std::launch::async, [&pipe, files = a.files.get()] { return files->put("x", pipe); });
  const std::ofstream writer(pipe);  // opens when the call has begun
  a.files.reset();
  EXPECT_EQ(put.get().error().code, Errc::wrong_state);
  EXPECT_TRUE(Files::start(*a.host, {dir_ / "b"}));
}

TEST_F(FilesOfHosts, a_start_removes_broken_uploads_and_nothing_else) {
  fs::create_directory(dir_ / "a");
  fs::permissions(dir_ / "a", fs::perms::owner_all);
  for (const char* name : {"upload-7", "upload-photos"}) std::ofstream(dir_ / "a" / name) << "x";
  const Machine a = start("a");
  EXPECT_FALSE(fs::exists(dir_ / "a/upload-7"));
  EXPECT_TRUE(fs::exists(dir_ / "a/upload-photos"));
}

TEST_F(FilesOfHosts, mistakes_have_their_errors_and_leave_nothing) {
  const Machine a = start("a", nullptr, {0, 1000});
  write(2000);
  EXPECT_EQ(a.files->put("../x", dir_ / "in").error().code, Errc::invalid_argument);
  EXPECT_EQ(a.files->put("x", dir_).error().code, Errc::invalid_argument);
  EXPECT_EQ(a.files->put("x", dir_ / "missing").error().code, Errc::io);
  EXPECT_EQ(a.files->put("x", dir_ / "in").error().code, Errc::too_large);
  EXPECT_EQ(a.files->get("x", dir_ / "out", {}).error().code, Errc::not_found);
  EXPECT_EQ(a.files->remove("x").error().code, Errc::not_found);
  EXPECT_TRUE(fs::is_empty(dir_ / "a"));
  EXPECT_EQ(Files::start(*a.host, {dir_ / "second"}).error().code, Errc::wrong_state);
  EXPECT_FALSE(a.files->set_limits({1, 0}));
  ASSERT_TRUE(a.files->set_limits({0, 5000}));
  EXPECT_TRUE(a.files->put("x", dir_ / "in"));
  EXPECT_TRUE(a.files->put("nobody's", dir_ / "in", {.where = {{"role", "none"}}}));
  EXPECT_EQ(a.files->wait("nobody's", {}, kLong).error().code, Errc::not_found);
  EXPECT_EQ(a.files->put("x/y", dir_ / "in").error().code, Errc::invalid_argument);
}

}  // namespace
}  // namespace hearsay
