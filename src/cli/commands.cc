#include "cli/client/api_client.h"
#include "cli/command.h"

namespace hearsay::cli {

// The list of all commands, in the order of --help. X(wait) stands for wait_command(), which is in wait.cc. ring.cc
// and service.cc have all commands of their groups, kv.cc and file.cc most.
#define HEARSAY_COMMANDS(X) \
  X(agent)                  \
  X(members)                \
  X(join)                   \
  X(wait)                   \
  X(leave)                  \
  X(force_leave)            \
  X(tags)                   \
  X(reload)                 \
  X(info)                   \
  X(why)                    \
  X(monitor)                \
  X(top)                    \
  X(summary)                \
  X(timeline)               \
  X(reach)                  \
  X(spread)                 \
  X(kv_get)                 \
  X(kv_put)                 \
  X(kv_deploy)              \
  X(kv_delete)              \
  X(kv_list)                \
  X(kv_watch)               \
  X(kv_history)             \
  X(kv_siblings)            \
  X(kv_status)              \
  X(kv_repair)              \
  X(kv_export)              \
  X(kv_import)              \
  X(kv_sync)                \
  X(kv_sign)                \
  X(file_put)               \
  X(file_get)               \
  X(file_list)              \
  X(file_status)            \
  X(file_history)           \
  X(file_rollback)          \
  X(file_delete)            \
  X(file_sync)              \
  X(sync)                   \
  X(render)                 \
  X(snapshot_save)          \
  X(snapshot_inspect)       \
  X(snapshot_restore)       \
  X(rollout_status)         \
  X(rollout_resume)         \
  X(rollout_abort)          \
  X(rollout_skip)           \
  X(services)               \
  X(service_register)       \
  X(service_deregister)     \
  X(service_maintenance)    \
  X(service_report)         \
  X(service_list)           \
  X(state)                  \
  X(aggregate)              \
  X(event)                  \
  X(query)                  \
  X(zones)                  \
  X(rtt)                    \
  X(ring_owners)            \
  X(ring_status)            \
  X(leader)                 \
  X(keys)                   \
  X(invite)                 \
  X(revoke)                 \
  X(identity_init)          \
  X(identity_adopt)         \
  X(identity_require)       \
  X(identity_list)          \
  X(identity_certify)       \
  X(identity_cancel)        \
  X(identity_keygen)        \
  X(identity_add_owner)     \
  X(identity_remove_owner)  \
  X(token_create)           \
  X(token_list)             \
  X(token_revoke)           \
  X(token_show)             \
  X(keygen)                 \
  X(repair_generation)      \
  X(sim_cluster)            \
  X(sim_replay)             \
  X(sim_swarm)              \
  X(sim_spread)             \
  X(sim_relay)              \
  X(sim_sweep)              \
  X(sim_files)              \
  X(help)                   \
  X(completion)             \
  X(version)

#define HEARSAY_COMMAND(name) Command name##_command();
HEARSAY_COMMANDS(HEARSAY_COMMAND)
#undef HEARSAY_COMMAND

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

std::vector<Command> all_commands() {
#define HEARSAY_COMMAND(name) name##_command(),
  return {HEARSAY_COMMANDS(HEARSAY_COMMAND)};
#undef HEARSAY_COMMAND
}

std::vector<Group> all_groups() {
  return {{"kv",
           "Read and change the configuration of the whole cluster",
           {"lock", "unlock", "cas", "txn", "transaction", "lease", "semaphore", "incr", "elect"},
           "two members can write at once and neither hears of the other, so there are no locks, transactions or "
           "counters here; etcd has them (`etcdctl lock`, `etcdctl txn`)"},
          {"file",
           "Copy large files to all members",
           {"ls", "rm", "cp", "add", "remove"},
           "`hearsay file list` shows files, `put` and `get` copy them, `delete` removes them"},
          {"snapshot", "Back up the keys, files and rollouts of the cluster, and restore them"},
          {"rollout", "Follow and control changes that members apply in stages"},
          {"service", "Register services of this agent, and report their health"},
          {"identity", "Give each member a key of its own"},
          {"token", "Give a program only the permissions that it needs"},
          {"ring", "Find out who owns which key"},
          {"sim", "Try a cluster before you deploy it"}};
}

}  // namespace hearsay::cli
