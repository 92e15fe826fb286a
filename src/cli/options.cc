#include "cli/options.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "cli/command_line.h"
#include "settings/types.h"

namespace hearsay::cli {

void add_formats(CLI::App& app, OutputOptions& options, bool csv) {
  const auto take = [&options](const std::string& format) {
    options.json = format == "json";
    options.csv = format == "csv";
  };
  std::vector<std::string_view> formats{"text", "json"};
  if (csv) formats.emplace_back("csv");
  one_of(app.add_option_function<std::string>(
             "--format", take,
             csv ? "text for people, json for programs, csv: a line of names, then figures"
                 : "text for people, json for programs"),
         std::move(formats))
      ->type_name(csv ? "text|json|csv" : "text|json");
  const std::string no_color = "no colours, as with NO_COLOR";
  app.add_flag("--no-color", no_color);  // cli/run handles it for all commands
}

void add_output_options(CLI::App& app, OutputOptions& options) { add_formats(app, options, false); }

void add_client_options(CLI::App& app, ClientOptions& options) {
  // CLI11's envname would change the text of --help.
  if (const char* address = std::getenv("HEARSAY_HTTP_ADDR"); address != nullptr && *address != '\0') {
    options.http = address;
  }
  app.add_option(
         "--http", options.http,
         "the agent, HOST:PORT, https://HOST:PORT or unix:PATH (default: HEARSAY_HTTP_ADDR, or 127.0.0.1:7980)")
      ->type_name("ADDR");
  if (const char* file = std::getenv("HEARSAY_HTTP_TOKEN_FILE"); file != nullptr) options.token_file = file;
  app.add_option("--token-file", options.token_file,
                 "a file with the token that users other than the agent's need; \"\": none (default: "
                 "HEARSAY_HTTP_TOKEN_FILE)")
      ->type_name("FILE");
  if (const char* file = std::getenv("HEARSAY_HTTP_CA_FILE"); file != nullptr) options.ca_file = file;
  app.add_option("--ca-file", options.ca_file,
                 "for https://: the authority that signed the agent's certificate (default: HEARSAY_HTTP_CA_FILE, "
                 "or those of the system)")
      ->type_name("FILE");
  add_output_options(app, options);
}

CLI::Option* add_words(CLI::App& app, const char* name, std::vector<std::string>& options, const char* help) {
  app.allow_extras();
  app.callback([&app, &options] {
    const auto rest = app.remaining();
    bool are_options_over = false;
    for (const std::string& word : rest) {
      if (!are_options_over && word == "--") {
        are_options_over = true;
        continue;
      }
      if (looks_like_option(word) && !are_options_over) throw CLI::ExtrasError(app.get_name(), rest);
      options.push_back(word);
    }
  });
  return app
      .add_option_function<std::string>(
          name, [&options](const std::string& word) { options.push_back(word); }, help)
      ->type_name("");
}

void hide_options(CLI::App& app, std::initializer_list<const char*> names) {
  for (const char* name : names) app.get_option(name)->group("");
}

void repeatable(CLI::Option* option, const char* type) {
  option->type_name(type)->type_size(1)->allow_extra_args(false);
}

CLI::Option* one_of(CLI::Option* option, std::vector<std::string_view> words) {
  return option->transform(CLI::Validator(
      [words = std::move(words)](std::string& text) {
        std::size_t index = 0;
        if (const auto error = settings::read_choice(text, words, index)) return error->cause + "; " + error->cure;
        text = words[index];
        return std::string();
      },
      ""));
}

CLI::Option* count_from(CLI::Option* option, std::uint64_t least, const char* type) {
  const auto read = [least](std::string& text) {
    std::uint64_t number = 0;
    if (settings::read_number(text, number) || number < least)
      return "\"" + text + "\" is not a whole number from " + std::to_string(least) + " on";
    text = std::to_string(number);
    return std::string();
  };
  return option->transform(CLI::Validator(read, ""))->type_name(type);
}

CLI::Option* add_each(CLI::App& app, const std::string& flag, const char* type, const char* help,
                      std::function<void(const std::string&)> take) {
  const auto take_all = [take = std::move(take)](const std::vector<std::string>& values) {
    for (const auto& value : values) take(value);
  };
  CLI::Option* option = app.add_option_function<std::vector<std::string>>(flag, take_all, help);
  repeatable(option, type);
  return option;
}

agent::Given pair_of(const std::string& pair) {
  const std::size_t equals = std::min(pair.find('='), pair.size());
  const std::string key = pair.substr(0, equals);
  return {key, "--set " + key, pair.substr(std::min(equals + 1, pair.size()))};
}

}  // namespace hearsay::cli
