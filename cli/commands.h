// The families of the core's commands, and the texts that one takes from another.
#pragma once

#include "cli/cli.h"

namespace covey {

void add_setup_commands(Command root, ServeNode serve);
void add_serve_commands(Command root, ServeNode serve);
void add_invite_commands(Command root);
void add_status_command(Command root);
void add_reload_command(Command root);
void add_trace_command(Command root);
void add_who_command(Command root);
void add_doctor_command(Command root);
void add_bench_command(Command root);
void add_node_commands(Command root);
void add_repair_commands(Command root);
void add_meta_commands(Command root);
void add_layout_commands(Command root);
void add_self_healing_commands(Command root);
void add_recover_command(Command root);
void add_secret_commands(Command root);
void add_key_commands(Command root);
void add_bucket_commands(Command root);
void add_class_commands(Command root);
void add_local_reads_commands(Command root);
void add_kms_commands(Command root);
void add_user_commands(Command root);
void add_access_commands(Command root);
void add_sso_commands(Command root);
void add_policy_commands(Command user);

void print_network(const api::Network& network);
void print_bucket(const api::Bucket& bucket);
// The progress of a layout change and the nodes that it waits for, in one line.
std::string change_progress(const api::LayoutChange& change);

}  // namespace covey
