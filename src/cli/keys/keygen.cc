// `hearsay keygen`: makes a key.
#include <sys/random.h>
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "base/base64.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

struct KeygenOptions : OutputOptions {
  unsigned bytes = 32;
};

void declare_keygen(CLI::App& app, KeygenOptions& options) {
  add_output_options(app, options);
  count_from(app.add_option("--bytes", options.bytes, "16, 24 or 32")->check(CLI::IsMember({16u, 24u, 32u})), 0,
             "N")
      ->capture_default_str();
}

int run_keygen(const KeygenOptions& options, Terminal& terminal) {
  Bytes key(options.bytes);
  if (::getrandom(key.data(), key.size(), 0) != static_cast<ssize_t>(key.size())) {
    return report(terminal, "keygen", {Errc::io, "the system has no random numbers", "try again"});
  }
  const std::string text = base::to_base64(key);
  terminal.out(options.json ? http::pretty(boost::json::object{{"key", text}}) + "\n" : text + "\n");
  return kDone;
}

}  // namespace

Command keygen_command() {
  return {"keygen", "Make a key for --encrypt or a keyring file", &declare_keygen, &run_keygen};
}

}  // namespace hearsay::cli
