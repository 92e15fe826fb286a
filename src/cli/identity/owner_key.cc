#include "cli/identity/owner_key.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <filesystem>

#include "console/secret.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

// OpenSSL opens no key with a longer one.
constexpr std::size_t kPassphraseBytesMax = 1023;

Result<std::string> ask_passphrase(const std::string& question) {
  if (::isatty(STDIN_FILENO) == 0)
    return fail(Errc::invalid_argument, "there is no terminal on which to ask for the passphrase",
                "give it with --passphrase-file FILE");
  auto typed = console::ask_secret(question);
  if (!typed) return fail(Errc::invalid_argument, "no passphrase was typed");
  return *std::move(typed);
}

// The first line, as for OpenSSL.
Result<std::string> read_passphrase(const std::string& path) {
  auto text = disk::read_text_file(path);
  if (!text) return text;
  text->resize(std::min(text->size(), text->find_first_of("\r\n")));
  if (text->empty()) return fail(Errc::invalid_argument, path + " has no passphrase", "put it into the first line");
  return text;
}

// Empty: the key is to have none.
Result<std::string> choose_passphrase(const OwnerKeyOptions& options) {
  if (!options.passphrase_file.empty()) return read_passphrase(options.passphrase_file);
  if (!options.wants_passphrase) return std::string();
  const auto first = ask_passphrase("Passphrase for the new key: ");
  if (!first) return first;
  if (first->empty())
    return fail(Errc::invalid_argument, "the passphrase is empty", "type one, or leave out --passphrase");
  const auto second = ask_passphrase("The same again: ");
  if (second && *second != *first) return fail(Errc::invalid_argument, "the two passphrases differ", "try again");
  return second;
}

}  // namespace

CLI::Option* add_owner_key_options(CLI::App& app, OwnerKeyOptions& options, const std::string& help) {
  CLI::Option* key = app.add_option("--key", options.file, help)->type_name("FILE");
  app.add_option("--passphrase-file", options.passphrase_file,
                 "has the key's passphrase (default: ask if it needs one)")
      ->type_name("FILE")
      ->needs(key);
  return key;
}

void add_new_owner_key_options(CLI::App& app, OwnerKeyOptions& options) {
  add_owner_key_options(app, options, "the owner's private key; it is made if the file does not exist")->required();
  app.add_flag("--passphrase", options.wants_passphrase, "ask for a passphrase with which to encrypt the new key");
}

Result<net::Signer> load_owner_key(const OwnerKeyOptions& options) {
  auto signer = net::Signer::load(options.file, [&] {
    return options.passphrase_file.empty() ? ask_passphrase("Passphrase for " + printable(options.file) + ": ")
                                           : read_passphrase(options.passphrase_file);
  });
  std::error_code ignored;
  if (signer || std::filesystem::exists(options.file, ignored)) return signer;
  return fail(signer.error().code, signer.error().cause,
              "give the file of an owner, as for `hearsay identity init`");
}

Result<net::Signer> load_or_make_owner_key(const OwnerKeyOptions& options, Terminal& terminal) {
  if (std::error_code ignored; std::filesystem::exists(options.file, ignored)) {
    const bool names_passphrase = options.wants_passphrase || !options.passphrase_file.empty();
    if (names_passphrase && net::Signer::load(options.file))
      return fail(Errc::invalid_argument, options.file + " exists, and has no passphrase",
                  "encrypt it with `openssl pkey -aes256 -in " + options.file + " -out NEW`, or name a new file");
    return load_owner_key(options);
  }
  const auto passphrase = choose_passphrase(options);
  if (!passphrase) return Failure(passphrase.error());
  if (passphrase->size() > kPassphraseBytesMax)
    return fail(Errc::too_large, "the passphrase has more than " + std::to_string(kPassphraseBytesMax) + " bytes",
                "choose a shorter one");
  const auto key = net::make_signing_key(*passphrase);
  if (!key) return Failure(key.error());
  if (const auto saved = disk::replace_file(options.file, *key, "--key"); !saved) return Failure(saved.error());
  terminal.err("Made the owner's key " + printable(options.file) +
               ". Keep two copies of it, away from the cluster.\n");
  return net::Signer::load(options.file, [&] { return passphrase; });
}

}  // namespace hearsay::cli
