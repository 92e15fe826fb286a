#include "cli/template/version.h"

#include "api/bytes.h"
#include "cli/kv/copy.h"
#include "cli/sync/modes.h"
#include "cli/template/names.h"
#include "cli/template/render.h"

namespace hearsay::cli {
namespace {

bool is_template_path(const std::string& path) {
  return path.ends_with(kTemplateEnding) && last_part(path) != kTemplateEnding;
}
std::string output_path_of(const std::string& path) { return path.substr(0, path.size() - kTemplateEnding.size()); }

SharedTemplateAnswer answer_from_version(const TemplateQuestion& question, const Files& sources,
                                         const std::string& prefix) {
  TemplateAnswer answer;
  const std::string wanted = question.name.substr(prefix.size());
  for (auto file = sources.lower_bound(wanted); file != sources.end() && file->first.starts_with(wanted); ++file) {
    const bool is_list = question.kind == TemplateQuestion::Kind::keys;
    if (is_list ? is_listed_key(prefix + file->first) : file->first == wanted)
      answer.items.push_back(item_of_key(prefix + file->first, question.name, file->second));
  }
  return std::make_shared<const TemplateAnswer>(std::move(answer));
}

}  // namespace

AskCluster ask_version_first(const Files& sources, const std::string& prefix, const AskCluster& ask) {
  return [&sources, prefix, ask](const TemplateQuestion& question) -> Result<SharedTemplateAnswer> {
    using Kind = TemplateQuestion::Kind;
    const bool is_own =
        (question.kind == Kind::key || question.kind == Kind::keys) && question.name.starts_with(prefix);
    return is_own ? answer_from_version(question, sources, prefix) : ask(question);
  };
}

RenderedVersion render_version(const Files& sources, const std::string& prefix, const AskCluster& ask) {
  RenderedVersion version;
  api::RolloutValues templates;
  for (const auto& [path, text] : sources) {
    if (path == kTemplatesFile) continue;
    if (!is_template_path(path)) {
      version.files[path] = text;
      continue;
    }
    templates.values[path] = api::kv_value_of(text);
    if (version.error && version.error->code == Errc::unreachable) continue;  // each would wait for the agent again
    auto output = render_template(path, text, ask_version_first(sources, prefix, ask), version.warnings);
    if (sources.contains(output_path_of(path)))
      output = fail(Errc::invalid_config, "there is both " + output_path_of(path) + " and " + path,
                    "delete one of them");
    if (output) {
      version.files[output_path_of(path)] = *std::move(output);
    } else if (!version.error) {
      version.error = output.error();
    }
  }
  if (!templates.values.empty()) version.files[std::string(kTemplatesFile)] = api::serialize(templates);
  return version;
}

Files sources_of_version(Files rendered) {
  const auto saved = rendered.extract(std::string(kTemplatesFile));
  if (saved.empty()) return rendered;
  for (const auto& [path, text] : api::parse<api::RolloutValues>(saved.mapped()).values) {
    rendered.erase(output_path_of(path));
    rendered[path] = value_of(text);
  }
  return rendered;
}

bool has_same_output(Files first, Files second) {
  first.erase(std::string(kTemplatesFile));
  second.erase(std::string(kTemplatesFile));
  return first == second;
}

}  // namespace hearsay::cli
