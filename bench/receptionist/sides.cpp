#include "bench/receptionist/sides.hpp"

#include <array>
#include <cstdlib>
#include <fstream>
#include <initializer_list>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>

#include "bench/interleaved.hpp"

namespace muster::bench {

namespace {

constexpr const char* cookie = "bench-receptionist";

std::string free_address() { return loopback_endpoint(free_port(), /*tls=*/nullptr); }

std::string pg_name(std::string_view name) { return fmt::format("{}@127.0.0.1", name); }

std::filesystem::path compile(work_directory& folder, const std::filesystem::path& source) {
  auto output_folder = folder.make("pg");
  const auto command = fmt::format("erlc -o '{}' '{}' >'{}' 2>&1", output_folder.string(), source.string(),
                                   (output_folder / "log").string());
  if (std::system(command.c_str()) != 0) {  // NOLINT(concurrency-mt-unsafe): no other thread runs yet
    throw std::runtime_error{fmt::format("{} does not compile (see {}/log); is erlang-base installed?", source.string(),
                                         output_folder.string())};
  }
  return output_folder;
}

std::vector<std::string> muster_command(const std::string& program, std::string_view name, const std::string& listen,
                                        const std::vector<std::string>& seeds) {
  std::vector<std::string> command{program, "--peer", std::string{name}};
  if (!listen.empty()) command.insert(command.end(), {"--listen", listen});
  for (const auto& seed : seeds) command.insert(command.end(), {"--seed", seed});
  return command;
}

/// The flags with which an Erlang node uses TLS distribution at `port`. Writes their options file into `directory`,
/// which comes from `certificate_authority::issue`.
std::vector<std::string> pg_tls_flags(const std::filesystem::path& directory, std::uint16_t port) {
  const auto common = fmt::format(R"({{cacertfile, "{0}/ca.pem"}}, {{certfile, "{0}/cert.pem"}},
      {{keyfile, "{0}/key.pem"}}, {{verify, verify_peer}}, {{versions, ['tlsv1.3']}}, {{ciphers, "{1}"}})",
                                  directory.string(), tls_cipher_suite);
  const auto path = directory / "erlang.conf";
  std::ofstream file{path};
  file << fmt::format("[{{server, [{}, {{fail_if_no_peer_cert, true}}]}},\n", common);
  file << fmt::format(" {{client, [{}]}}].\n", common);
  if (!file.flush()) throw std::runtime_error{fmt::format("cannot write {}", path.string())};
  std::vector<std::string> flags{"-proto_dist", "inet_tls", "-ssl_dist_optfile", path};
  flags.insert(flags.end(), {"-kernel", "inet_dist_listen_min", std::to_string(port)});
  return flags;
}

}  // namespace

std::string_view to_text(side contender) noexcept { return contender == side::pg ? "pg" : "muster"; }

baseline_names names_of_sides() { return {.stock = "pg", .constant = "limit"}; }

pg_environment::pg_environment(work_directory& folder, const std::filesystem::path& source)
    : beam_folder_{compile(folder, source)},
      epmd_port_{free_port()},
      epmd_{{"epmd", "-address", "127.0.0.1", "-port", std::to_string(epmd_port_)}, beam_folder_ / "epmd.log"} {}

std::vector<std::string> pg_environment::command(const std::string& name, const std::vector<std::string>& others,
                                                 const std::vector<std::string>& flags) const {
  // Erlang's log is switched off, because it would mix with the answers on standard output.
  std::vector<std::string> command{"env", fmt::format("ERL_EPMD_PORT={}", epmd_port_), "erl", "-noinput"};
  const auto add = [&](std::initializer_list<std::string> words) { command.insert(command.end(), words); };
  command.insert(command.end(), flags.begin(), flags.end());
  add({"-name", pg_name(name), "-setcookie", cookie, "-start_epmd", "false"});
  add({"-kernel", "inet_dist_use_interface", "{127,0,0,1}", "-kernel", "logger_level", "none"});
  add({"-pa", beam_folder_.string(), "-s", "pg_peer", "main", "-extra"});
  for (const auto& other : others) command.push_back(pg_name(other));
  return command;
}

peer_group::peer_group(receptionist_context& env, side contender, std::size_t count,
                       const std::vector<std::string>& options, const certificate_authority* tls) {
  const auto folder = env.folder.make(std::string{to_text(contender)});
  std::vector<std::string> others;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string name(1, static_cast<char>('a' + i));
    const auto log = folder / (name + ".log");
    const auto port = free_port();
    if (contender == side::pg) {
      if (!env.pg) env.pg.emplace(env.folder, env.pg_source);
      auto flags = tls != nullptr ? pg_tls_flags(tls->issue(name), port) : std::vector<std::string>{};
      flags.insert(flags.end(), options.begin(), options.end());
      nodes_.emplace_back("pg " + name, env.pg->command(name, others, flags), log);
      others.push_back(name);
    } else {
      const auto address = count > 1 ? loopback_endpoint(port, tls) : std::string{};
      auto command = muster_command(env.own_program, name, address, others);
      command.insert(command.end(), options.begin(), options.end());
      if (tls != nullptr) command.insert(command.end(), {"--tls-directory", tls->issue(name)});
      nodes_.emplace_back("muster " + name, command, log);
      others.push_back(address);
      first_address_ = others.front();
    }
    // An Erlang node connects to the earlier nodes when it starts, so wait for each node before starting the next.
    nodes_.back().ask(fmt::format("members {}", i + 1));
    if (tls != nullptr) tls->require_mutual_tls(port);
  }
  for (auto& node : nodes_) node.ask(fmt::format("members {}", count));
}

peer_group::peer_group(receptionist_context& env, side contender, std::size_t count, all_at_once) {
  // Erlang's schedulers would spin on the processors that all nodes share. And `global`, which pg does not need, would
  // take most of the time until the nodes are connected.
  const std::vector<std::string> pg_flags{"+sbwt",    "none", "+sbwtdcpu",    "none",
                                          "+sbwtdio", "none", "-connect_all", "false"};
  // Like a real program, each node subscribes and registers while it is still joining.
  constexpr std::array first_commands{"follow present", "follow absent", "register present"};
  const auto folder = env.folder.make(std::string{to_text(contender)});
  if (contender == side::pg && !env.pg) env.pg.emplace(env.folder, env.pg_source);
  std::vector<std::string> others;
  for (std::size_t i = 0; i < count; ++i) {
    const auto name = fmt::format("n{}", i);
    const auto address = contender == side::pg ? name : free_address();
    const auto command = contender == side::pg ? env.pg->command(name, others, pg_flags)
                                               : muster_command(env.own_program, name, address, others);
    nodes_.emplace_back(fmt::format("{} {}", to_text(contender), name), command, folder / (name + ".log"));
    for (const char* line : first_commands) nodes_.back().send_line(line);
    if (contender == side::pg || others.empty()) others.push_back(address);
  }
  first_address_ = others.front();
  for (auto& node : nodes_) {
    for (std::size_t i = 0; i < first_commands.size(); ++i) (void)node.read_answer();
    node.ask(fmt::format("members {}", count));
    node.ask(fmt::format("await present {}", count));
  }
}

peer_process& peer_group::add_node(receptionist_context& env) {
  const auto name = fmt::format("newcomer-{}", nodes_.size());
  return nodes_.emplace_back("muster " + name, muster_command(env.own_program, name, free_address(), {first_address_}),
                             env.folder.make(name) / "log");
}

void measure_interleaved(receptionist_context& env, std::vector<row> rows,
                         const std::function<std::vector<double>(side)>& sample) {
  interleaved(env.rounds, env.sides.size(), [&](std::size_t n) {
    const auto contender = env.sides[n];
    const auto samples = sample(contender);
    for (std::size_t i = 0; i < rows.size(); ++i) column_of(rows[i], contender).push_back(samples.at(i));
  });
  for (auto& line : rows) env.rows.push_back(std::move(line));
}

}  // namespace muster::bench
