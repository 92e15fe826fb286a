#include "runtime/host/saver.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <string>

#include "hearsay/host.h"
#include "runtime/host/callbacks.h"
#include "runtime/host/lifetime.h"

namespace hearsay::host {

TEST(Saver, a_change_of_the_keyring_after_the_last_save_is_refused) {
  boost::asio::io_context loop;
  const Lifetime lifetime;
  Callbacks callbacks({}, {});
  Saver saver(loop, lifetime, callbacks);
  HostOptions options;
  options.keyring_file = testing::TempDir() + "hearsay_unwritten_keyring";
  options.config.crypto.keys = {Bytes(16, 1)};
  ASSERT_FALSE(saver.open(options, nullptr));
  ASSERT_TRUE(saver.saves_keys());
  saver.finish(nullptr);

  std::string answer;
  saver.save_keys({Bytes(16, 2)}, [&](const std::string& error) { answer = error; });
  EXPECT_EQ(answer, "this node is stopping");
}

}  // namespace hearsay::host
