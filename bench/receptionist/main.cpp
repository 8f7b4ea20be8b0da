// ./dev bench receptionist: compares Muster's receptionist with Erlang's pg (process groups) on one machine. This
// program starts all nodes. A Muster node is this same program, run with --peer; an Erlang node runs pg_peer.erl.
// Some measurements also compare with CAF, SObjectizer and gRPC, whose sides are the programs in peers/.
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "bench/receptionist/measures.hpp"
#include "bench/receptionist/muster_peer.hpp"
#include "bench/receptionist/raw_peer.hpp"
#include "bench/receptionist/tcp_peer.hpp"
#include "bench/suite.hpp"

namespace muster::bench {

const std::vector<receptionist_measurement>& all_receptionist_measurements() {
  static const std::vector<receptionist_measurement> measurements{
      {"one-change", "register -> listing at a remote subscriber, one change at a time", measure_one_change},
      {"many-changes", "100,000 registrations under different keys -> all visible at a remote node",
       measure_many_changes},
      {"first-message", "a newcomer's first message, compared with a known peer's", measure_first_message},
      {"large-cluster", "10 and 100 nodes: forming, the spread of a registration, idle load and sockets",
       measure_large_cluster},
      {"guests", "a guest's whole life, its asks beside a member's, and 1,000 idle guests", measure_guests},
      {"remote-messages", "round trips, asks and a stream of messages between two processes", measure_remote_messages},
      {"remote-tls", "round trips and a stream of messages between two processes, with mutual TLS", measure_remote_tls},
      {"local-actors", "ten workloads, asks, latency and spawning within a process, compared with CAF and SObjectizer",
       measure_local_actors},
      {"threads", "threads of an idle node beyond its pool", measure_threads},
      {"reads", "lookup and find of a key with 100 remote actors", measure_reads},
      {"throughput", "register and deregister on one node, acknowledged", measure_throughput},
      {"loss", "kill -9 of a node with 10 and 200,000 registrations", measure_loss},
      {"idle", "traffic of an idle node with 1,000 and 100,000 registrations", measure_idle_traffic},
      {"memory", "memory per registration, local and remote", measure_memory},
      {"messages", "tell from a thread outside the pool, compared with a post to a strand", measure_messages},
      {"path-router", "a message through a path router, compared with a direct ref", measure_path_router},
      {"topic", "the frames of a message to 1,000 subscribers on four nodes", measure_topic},
      {"overload", "a service at twice its capacity, and after a stall, with callers that retry", measure_overload},
      {"entities", "memory per entity; a message to an entity, compared with a direct ref", measure_entities},
      {"singleton", "kill -9 of a singleton's node -> it answers again", measure_singleton},
      {"turns", "an actor's longest uninterrupted work while a node with 1,000,000 registrations joins or leaves",
       measure_turns},
  };
  return measurements;
}

namespace {

struct arguments {
  std::vector<std::string> selected_names;
  bool list_only = false;
  bool quick = false;
  int rounds = 5;
  std::filesystem::path json;
  std::filesystem::path directory = std::filesystem::temp_directory_path();
  std::vector<std::string> products{"pg", "muster", "caf", "sobjectizer", "grpc"};
  std::filesystem::path pg_source = MUSTER_BENCH_PG_SOURCE;
  muster_node_options peer;
  bool is_raw_peer = false;  ///< run only the cluster transport, as a baseline for the "one-change" measurement
  bool is_tcp_peer = false;  ///< run only a TCP socket, as a baseline for the "remote-messages" measurement
};

std::optional<int> read_arguments(int argc, char** argv, arguments& out) {
  CLI::App app{"Measures Muster's receptionist and Erlang's pg alternately, and prints a table of ratios.",
               "bench-receptionist"};
  const auto validate_name = [](const std::string& name) {
    std::string names;
    for (const auto& entry : all_receptionist_measurements()) {
      if (entry.name == name) return std::string{};
      names += fmt::format("{}{}", names.empty() ? "" : ", ", entry.name);
    }
    return fmt::format("there is no measurement \"{}\"; choose one of: {}", name, names);
  };
  app.add_option("--only", out.selected_names, "Only these measurements (may be repeated); see --list")
      ->check(CLI::Validator{validate_name, "NAME"});
  app.add_flag("--list", out.list_only, "List the measurements and exit");
  app.add_flag("--quick", out.quick, "Use a tenth of the data, to check that everything works");
  app.add_option("--pairs", out.rounds, "How many times each measurement is repeated")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--json", out.json, "Where to write all figures (default: ./build/bench/receptionist-TIME.json)");
  app.add_option("--directory", out.directory, "The folder for the nodes' temporary logs")
      ->check(CLI::ExistingDirectory)
      ->capture_default_str();
  app.add_option("--products", out.products, "Measure only these products")
      ->check(CLI::IsMember({"pg", "muster", "caf", "sobjectizer", "grpc"}))
      ->delimiter(',');
  app.add_option("--pg-source", out.pg_source, "The source file of the Erlang nodes")
      ->check(CLI::ExistingFile)
      ->capture_default_str();
  // Hidden options for child processes.
  app.add_option("--peer", out.peer.name)->group("");
  app.add_option("--listen", out.peer.listen)->group("");
  app.add_option("--seed", out.peer.seeds)->group("");
  app.add_option("--tls-directory", out.peer.tls_directory)->group("");
  app.add_flag("--keep-majority", out.peer.keep_majority)->group("");
  app.add_flag("--spin", out.peer.should_spin)->group("");
  app.add_flag("--raw-peer", out.is_raw_peer)->group("");
  app.add_flag("--tcp-peer", out.is_tcp_peer)->group("");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  return std::nullopt;
}

/// Adds the library and prints its version, if its program was built.
void add_library(receptionist_context& env, const std::string& name, const std::vector<std::string>& settings) {
  const auto program = env.sibling_program("bench-" + name);
  if (!std::filesystem::exists(program)) {
    fmt::print("Left out: {}, because CMake has not found it; add its installation to CMAKE_PREFIX_PATH\n", name);
    return;
  }
  peer_process probe{name, {program, settings.front()}, env.folder.make(name) / "log"};
  env.libraries.push_back({.name = name,
                           .version = probe.ask_text("version"),
                           .program = program,
                           .settings = settings,
                           .has_network = name == "caf",
                           .has_asks = name == "caf"});
  fmt::print("Compared with {}\n", env.libraries.back().version);
}

/// Adds gRPC and prints its version, if its program was built.
void add_grpc(receptionist_context& env) {
  const auto program = env.sibling_program("bench-grpc");
  if (!std::filesystem::exists(program)) {
    fmt::print("Left out: grpc, because CMake has not found it; install libgrpc++-dev and libprotobuf-dev\n");
    return;
  }
  env.grpc_version = peer_process{"grpc", {program}, env.folder.make("grpc") / "log"}.ask_text("version");
  fmt::print("Compared with {}\n", env.grpc_version);
}

int measure(const arguments& args, const std::string& command) {
  work_directory folder{args.directory};
  receptionist_context env{.rounds = args.rounds,
                           .quick = args.quick,
                           .own_program = std::filesystem::read_symlink("/proc/self/exe").string(),
                           .pg_source = args.pg_source,
                           .folder = folder};
  env.sides.clear();
  for (const auto& name : args.products) {
    if (name == "caf") {
      add_library(env, name, {"stealing", "sharing"});
    } else if (name == "sobjectizer") {
      add_library(env, name, {"eager", "lazy"});
    } else if (name == "grpc") {
      add_grpc(env);
    } else if (name == "pg") {
      env.sides.push_back(side::pg);
      fmt::print("Compared with Erlang/OTP {}\n", peer_group{env, side::pg, /*count=*/1}[0].ask_text("version"));
    } else {
      env.sides.push_back(side::muster);
    }
  }
  suite plan{.program = "bench-receptionist",
             .command = command,
             .file_prefix = "receptionist-",
             .json = args.json,
             .rounds = args.rounds,
             .names = names_of_sides()};
  for (const auto& entry : all_receptionist_measurements()) {
    const bool is_selected =
        std::find(args.selected_names.begin(), args.selected_names.end(), entry.name) != args.selected_names.end();
    if (!args.selected_names.empty() && !is_selected) continue;
    plan.tasks.push_back({entry.name, entry.description, [&env, &entry] { entry.run(env); }});
  }
  return measure(plan, env.rows);
}

int run(int argc, char** argv) {
  arguments args;
  if (const auto code = read_arguments(argc, argv, args)) return *code;
  if (args.is_raw_peer) return serve_as_raw_peer();
  if (args.is_tcp_peer) return serve_as_tcp_peer();
  if (!args.peer.name.empty()) return serve_as_muster_peer(args.peer);
  if (args.list_only) {
    for (const auto& entry : all_receptionist_measurements()) fmt::print("{:16}{}\n", entry.name, entry.description);
    return 0;
  }
  ::signal(SIGPIPE, SIG_IGN);  // so that a write to a dead node fails instead of killing this program
  std::string command = "bench-receptionist";
  for (int n = 1; n < argc; ++n) command += fmt::format(" {}", argv[n]);
  return measure(args, command);
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  try {
    return muster::bench::run(argc, argv);
  } catch (const std::exception& error) {
    fmt::print(stderr, "bench-receptionist: {}\n", error.what());
    return 1;
  }
}
