#include "settings/node_types.h"

#include "base/words.h"
#include "settings/tables.h"
#include "settings/types.h"

namespace hearsay::settings {
namespace {

// Unlike other lists, it replaces that of an earlier source, so that a flag can allow less than a file.
Read read_networks(const Input& in, std::vector<Cidr>& to) {
  Texts all;
  if (auto wrong = read_names(in, all)) return wrong;
  if (!in.is_repeated) to.clear();
  for (const std::string& item : all) {
    const auto cidr = parse_cidr(item);
    if (!cidr) return to_value_error(cidr.error());
    to.push_back(*cidr);
  }
  return std::nullopt;
}

std::string show_networks(const std::vector<Cidr>& all) {
  Texts shown;
  for (const Cidr& cidr : all) shown.push_back(to_string(cidr));
  return toml_list(shown);
}

struct RuleForm {
  static constexpr std::string_view kNoun = "rule";
  AdmissionRule rule;
  std::string cidr, tag, action;

  static RuleForm of(const AdmissionRule& rule) {
    return {rule, rule.cidr ? to_string(*rule.cidr) : "", rule.tag.empty() ? "" : rule.tag + "=" + rule.value,
            rule.admit ? "admit" : "refuse"};
  }

  static Words actions() { return {"admit", "refuse"}; }

  Settings rows() {
    return {
        {"name", text(rule.name),
         "A pattern for the member's name, in which `*` matches any string and `?` matches one byte."},
        {"cidr", text(cidr), "A network that must contain the member's address."},
        {"tag", text(tag), "A tag that the member must have, as `key=pattern` or as a key alone."},
        {"action", choice(action, actions), "What happens to a member that matches. Required."},
        {"reason", text(rule.reason, kReasonBytesMax),
         "A message that a refused node receives when it tries to join."},
    };
  }

  Read add_to(std::vector<AdmissionRule>& rules, const Table& table, const Input& in) {
    if (action.empty())
      return ValueError{"a rule does not say what to do", "add action = \"admit\" or action = \"refuse\""};
    rule.admit = action == "admit";
    if (find_key(table, "cidr") != nullptr) {
      const auto network = parse_cidr(cidr);
      if (!network) return to_value_error(network.error());
      rule.cidr = *network;
    }
    rule.tag = tag.substr(0, tag.find('='));
    if (rule.tag != tag) rule.value = tag.substr(rule.tag.size() + 1);
    if (rule.tag.empty() && find_key(table, "tag") != nullptr)
      return ValueError{"\"" + tag + "\" is not of the form key=value", "write for example team=db*"};
    for (const std::string& pattern : {rule.name, tag}) {
      if (pattern.find_first_of(",;| [{!^$") != std::string::npos || pattern.contains("=="))
        in.warn("in " + toml_text(pattern) +
                ", everything but * and ? stands for itself, even spaces; for a list or a negation, write several "
                "rules");
    }
    if (rule.name.empty())
      in.warn("this rule has an empty name, so it matches nobody; leave the name out to match all");
    if (!rules.empty() && rules.back().name == "*" && !rules.back().cidr && rules.back().tag.empty())
      in.warn("this rule has no effect, because the one before it matches everybody; change their order");
    rules.push_back(rule);
    return std::nullopt;
  }
};

Read read_signers(const Input& in, std::vector<KvSigners>& to) {
  Tags given;
  if (auto wrong = read_map(in, given)) return wrong;
  for (const auto& entry : given) {
    if (entry.first.ends_with('*'))
      in.warn(toml_text(entry.first) +
              " is a prefix and no pattern, so it protects only keys with that *; remove the *");
    const auto earlier =
        std::ranges::find_if(to, [&](const KvSigners& rule) { return entry.first.starts_with(rule.prefix); });
    if (earlier == to.end()) {
      to.push_back({entry.first, split_list(entry.second)});
    } else {
      in.warn("the signers for " + toml_text(entry.first) + " have no effect, because " +
              toml_text(earlier->prefix) + " has signers already; add the keys there, or use separate prefixes");
    }
  }
  return std::nullopt;
}

std::string show_signers(const std::vector<KvSigners>& all) {
  Tags shown;
  for (const KvSigners& some : all) {
    std::string& keys = shown[some.prefix];
    for (const std::string& key : some.keys) keys += (keys.empty() ? "" : " ") + key;
  }
  return toml_map(shown);
}

// A prefix may contain separators, so a string is split only if each part ends with a slash.
Texts split_prefixes(const std::string& text) {
  const Texts parts = split_list(text);
  const bool is_clear = std::ranges::all_of(parts, [](const std::string& part) { return part.ends_with('/'); });
  return is_clear && !parts.empty() ? parts : Texts{text};
}

Read read_prefixes(const Input& in, Texts& to) {
  const auto* single = std::get_if<std::string>(&in.given.value);
  const auto* many = std::get_if<Texts>(&in.given.value);
  if (single == nullptr && many == nullptr) return in.wrong_type();
  Texts parts = many == nullptr ? Texts() : *many;
  if (single != nullptr) {
    for (const std::string& some : parse_written(*single) ? split_list(*single) : Texts{*single})
      std::ranges::copy(split_prefixes(some), std::back_inserter(parts));
  }
  for (const std::string& part : parts) {
    if (part.empty()) return ValueError{"an entry is empty", "remove it"};
    const bool may_be_several =
        (single != nullptr && part == *single ? split_list(part) : split_prefixes(part)).size() > 1;
    if (may_be_several || part == "-" || part == "true" || part.find_first_of("*#|[]{}\"'") != std::string::npos ||
        base::trim(part) != part)
      in.warn(toml_text(part) + " is read as one prefix, letter for letter; write a list such as [\"a/\", \"b/\"]");
    to.push_back(part);
  }
  return std::nullopt;
}

}  // namespace

Field networks(std::vector<Cidr>& place) {
  return field<read_networks, show_networks>(
      place, {Kind::list, "a list of networks, such as [\"10.0.0.0/8\"]", {0, kAdmissionEntriesMax}});
}

Field admission_rules(std::vector<AdmissionRule>& place) { return tables<RuleForm>(place, kAdmissionEntriesMax); }

Field signers(std::vector<KvSigners>& place) { return field<read_signers, show_signers>(place, kMap); }

Field prefixes(Texts& place) {
  return field<read_prefixes, toml_list>(place, {Kind::list, "a list of prefixes, such as [\"notes/\"]"});
}

}  // namespace hearsay::settings
