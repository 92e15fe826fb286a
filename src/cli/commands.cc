#include "cli/client/api_client.h"
#include "cli/command.h"

namespace hearsay::cli {

// All commands, in the order of --help and under its headings. X(wait) stands for wait_command(), which is in
// wait.cc; the commands of a group may share a file. Each command needs an example in help/examples.cc.
#define HEARSAY_COMMANDS(HEADING, X)        \
  HEADING("Run an agent")                   \
  X(agent)                                  \
  X(join)                                   \
  X(wait)                                   \
  X(leave)                                  \
  X(tags)                                   \
  X(reload)                                 \
  X(repair_generation)                      \
  HEADING("See and manage the members")     \
  X(members)                                \
  X(summary)                                \
  X(top)                                    \
  X(zones)                                  \
  X(rtt)                                    \
  X(force_leave)                            \
  HEADING("Diagnose problems")              \
  X(info)                                   \
  X(why)                                    \
  X(monitor)                                \
  X(timeline)                               \
  X(reach)                                  \
  X(spread)                                 \
  HEADING("Deploy configuration and files") \
  X(kv_get)                                 \
  X(kv_put)                                 \
  X(kv_deploy)                              \
  X(kv_delete)                              \
  X(kv_list)                                \
  X(kv_watch)                               \
  X(kv_history)                             \
  X(kv_siblings)                            \
  X(kv_status)                              \
  X(kv_repair)                              \
  X(kv_export)                              \
  X(kv_import)                              \
  X(kv_sync)                                \
  X(kv_sign)                                \
  X(file_put)                               \
  X(file_get)                               \
  X(file_list)                              \
  X(file_status)                            \
  X(file_history)                           \
  X(file_rollback)                          \
  X(file_delete)                            \
  X(file_sync)                              \
  X(sync)                                   \
  X(render)                                 \
  X(rollout_status)                         \
  X(rollout_resume)                         \
  X(rollout_abort)                          \
  X(rollout_skip)                           \
  X(snapshot_save)                          \
  X(snapshot_inspect)                       \
  X(snapshot_restore)                       \
  HEADING("Find services and leaders")      \
  X(services)                               \
  X(service_register)                       \
  X(service_deregister)                     \
  X(service_maintenance)                    \
  X(service_report)                         \
  X(service_list)                           \
  X(leader)                                 \
  X(ring_owners)                            \
  X(ring_status)                            \
  HEADING("Send events and publish values") \
  X(event)                                  \
  X(query)                                  \
  X(state_get)                              \
  X(state_set)                              \
  X(state_publish)                          \
  X(state_delete)                           \
  X(state_watch)                            \
  X(aggregate)                              \
  HEADING("Secure the cluster")             \
  X(identity_init)                          \
  X(identity_invite)                        \
  X(identity_revoke)                        \
  X(identity_adopt)                         \
  X(identity_require)                       \
  X(identity_list)                          \
  X(identity_certify)                       \
  X(identity_cancel)                        \
  X(identity_keygen)                        \
  X(identity_add_owner)                     \
  X(identity_remove_owner)                  \
  X(invite)                                 \
  X(revoke)                                 \
  X(keys_list)                              \
  X(keys_rotate)                            \
  X(keys_install)                           \
  X(keys_use)                               \
  X(keys_remove)                            \
  X(keygen)                                 \
  X(token_create)                           \
  X(token_list)                             \
  X(token_revoke)                           \
  X(token_show)                             \
  HEADING("Simulate and learn")             \
  X(sim_cluster)                            \
  X(sim_replay)                             \
  X(sim_swarm)                              \
  X(sim_spread)                             \
  X(sim_relay)                              \
  X(sim_sweep)                              \
  X(sim_files)                              \
  X(help)                                   \
  X(completion)                             \
  X(version)

#define HEARSAY_HEADING(text)
#define HEARSAY_COMMAND(name) Command name##_command();
HEARSAY_COMMANDS(HEARSAY_HEADING, HEARSAY_COMMAND)
#undef HEARSAY_COMMAND
#undef HEARSAY_HEADING

// People look for these two beside `identity cancel`, so they are there as well.
Command identity_invite_command() { return invite_command().in_group("identity"); }
Command identity_revoke_command() { return revoke_command().in_group("identity"); }

Command Command::in_group(const std::string& group) const {
  Command command = *this;
  command.name = group + " " + name;
  return command;
}

Run Command::declare(CLI::App& app) const {
  body_->declare(app);
  return [body = body_, command = name](Terminal& terminal) {
    if (body->client_options == nullptr) return body->run(nullptr, terminal);
    const auto client = ApiClient::create(*body->client_options);
    if (!client) return report(terminal, command, client.error());
    if (client->has_empty_token_file())
      terminal.err("warning: the first line of " + printable(body->client_options->token_file) +
                   " is empty, so no token is sent\n");
    return body->run(&*client, terminal);
  };
}

std::vector<CommandSection> all_sections() {
  std::vector<CommandSection> sections;
#define HEARSAY_HEADING(text) sections.push_back({text, {}});
#define HEARSAY_COMMAND(name) sections.back().commands.push_back(name##_command());
  HEARSAY_COMMANDS(HEARSAY_HEADING, HEARSAY_COMMAND)
#undef HEARSAY_COMMAND
#undef HEARSAY_HEADING
  return sections;
}

std::vector<Group> all_groups() {
  return {{"kv", "Read and change the key-value store that all members share"},
          {"file", "Copy large files to all members"},
          {"state", "Show or change the values that members publish about themselves"},
          {"keys", "List or rotate the cluster's shared encryption keys"},
          {"snapshot", "Back up the keys, files and rollouts of the cluster, and restore them"},
          {"rollout", "Follow and control changes that members apply in stages"},
          {"service", "Register services of this agent, and report their health"},
          {"identity", "Control who is a member, with a key and a role for each"},
          {"token", "Give a program only the permissions that it needs"},
          {"ring", "Find the owners of a key on the consistent hash ring"},
          {"sim", "Simulate a cluster before you deploy it"}};
}

}  // namespace hearsay::cli
