#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/core_distance.hpp"
#include "bench/receptionist/measures.hpp"

namespace muster::bench {
namespace {

double thread_count_of(peer_process& node) {
  const std::filesystem::directory_iterator threads{fmt::format("/proc/{}/task", node.child().pid())};
  return static_cast<double>(std::distance(begin(threads), end(threads)));
}

/// Returns the mean nanoseconds of a message in the command `bursts`.
double ns_per_message(peer_process& sender, std::size_t bursts, std::size_t size, std::size_t unanswered_max) {
  const auto total_ns = sender.ask(fmt::format("bursts {} {} {}", bursts, size, unanswered_max)).at(0);
  return static_cast<double>(total_ns) / static_cast<double>(bursts * size);
}

/// Returns the mean nanoseconds of an ask in the command `payload-asks`, after a warm-up.
double ns_per_payload_ask(peer_process& sender, std::size_t count, std::size_t payload_bytes) {
  sender.ask(fmt::format("payload-asks {} {}", count / 10, payload_bytes));
  const auto total_ns = sender.ask(fmt::format("payload-asks {} {}", count, payload_bytes)).at(0);
  return static_cast<double>(total_ns) / static_cast<double>(count);
}

/// The samples of one product.
struct remote_samples {
  void add_round_trip(const receptionist_context& env, peer_process& sender) {
    (void)ns_per_message(sender, 1'000, 1, 1);  // warms up
    round_trip_us.push_back(ns_per_message(sender, env.scaled(10'000), 1, 1) / 1e3);
  }
  void add_stream(const receptionist_context& env, peer_process& sender) {
    stream_rate.push_back(1e9 / ns_per_message(sender, env.scaled(500), 1'000, 4));
  }
  void add_asks(const receptionist_context& env, peer_process& sender) {
    const auto count = env.scaled(10'000);
    const auto totals = sender.ask(fmt::format("asks {}", count));
    ask_us.push_back(static_cast<double>(totals.at(0)) / static_cast<double>(count) / 1e3);
    ask_segments.push_back(static_cast<double>(totals.at(1)) / static_cast<double>(count));
  }
  void add_small_asks(const receptionist_context& env, peer_process& sender) {
    small_ask_us.push_back(ns_per_payload_ask(sender, env.scaled(10'000), /*payload_bytes=*/100) / 1e3);
  }
  void add_large_asks(const receptionist_context& env, peer_process& sender) {
    large_ask_rate.push_back(1e9 / ns_per_payload_ask(sender, env.scaled(300), /*payload_bytes=*/1'000'000));
  }
  void add_integers(const receptionist_context& env, peer_process& sender) {
    const auto count = env.scaled(100'000);
    const auto total_bytes = sender.ask(fmt::format("integers {}", count)).at(0);
    integer_bytes.push_back(static_cast<double>(total_bytes) / static_cast<double>(count));
  }

  std::vector<double> round_trip_us;
  std::vector<double> stream_rate;
  std::vector<double> ask_us;
  std::vector<double> ask_segments;
  std::vector<double> small_ask_us;
  std::vector<double> large_ask_rate;
  std::vector<double> integer_bytes;
};

/// A product's best round trips and its best stream, which may come from different settings.
struct best_samples {
  remote_samples samples;
  std::string round_trip_setting;
  std::string stream_setting;
};

best_samples best_of(const std::map<std::string, remote_samples>& by_setting) {
  best_samples best;
  for (const auto& [setting, samples] : by_setting) {
    if (best.samples.stream_rate.empty()) best = {samples, setting, setting};
    if (median(samples.stream_rate) > median(best.samples.stream_rate)) {
      best.samples.stream_rate = samples.stream_rate;
      best.stream_setting = setting;
    }
    if (median(samples.round_trip_us) < median(best.samples.round_trip_us)) {
      best.samples.round_trip_us = samples.round_trip_us;
      best.round_trip_setting = setting;
    }
  }
  return best;
}

/// The best number of Erlang's schedulers, and whether they should spin, depend on the machine and on the use of TLS.
/// So each row takes the best of these settings.
const std::map<std::string, std::vector<std::string>>& erlang_settings() {
  static const std::map<std::string, std::vector<std::string>> flags_by_name{
      {"pg: defaults", {}},
      {"pg: +sbwt none +zdbbl 32768", {"+sbwt", "none", "+zdbbl", "32768"}},
      {"pg: +S 1", {"+S", "1"}},
      {"pg: +S 1 +sbwt very_long", {"+S", "1", "+sbwt", "very_long"}}};
  return flags_by_name;
}

/// Two connected processes that form no cluster: those of CAF, of gRPC, or of bare TCP.
struct connected_pair {
  connected_pair(receptionist_context& env, const std::string& name, const std::vector<std::string>& command)
      : sender{name + " a", command, env.folder.make(name) / "log"},
        receiver{name + " b", command, env.folder.make(name) / "log"} {
    sender.ask(fmt::format("connect {}", receiver.ask("publish").at(0)));
  }

  peer_process sender;
  peer_process receiver;
};

struct remote_comparison {
  void sample_muster(receptionist_context& env) {
    peer_group nodes{env, side::muster, /*count=*/2};
    nodes[1].ask("echo");
    own.add_round_trip(env, nodes[0]);
    own.add_asks(env, nodes[0]);
    own.add_small_asks(env, nodes[0]);
    own.add_stream(env, nodes[0]);
    own.add_integers(env, nodes[0]);
    own.add_large_asks(env, nodes[0]);
  }
  void sample_erlang(receptionist_context& env) {
    for (const auto& [setting, flags] : erlang_settings()) {
      peer_group nodes{env, side::pg, /*count=*/2, flags};
      nodes[1].ask("echo");
      erlang_by_setting[setting].add_round_trip(env, nodes[0]);
      erlang_by_setting[setting].add_stream(env, nodes[0]);
    }
  }
  void sample_bare_tcp(receptionist_context& env) {
    connected_pair pair{env, "tcp", {env.own_program, "--tcp-peer"}};
    bare_tcp.add_round_trip(env, pair.sender);
    bare_tcp.add_small_asks(env, pair.sender);
  }
  void sample_grpc(receptionist_context& env) {
    if (env.grpc_version.empty()) return;
    grpc_remark = "limit: " + env.grpc_version;
    connected_pair pair{env, "grpc", {env.sibling_program("bench-grpc")}};
    grpc.add_large_asks(env, pair.sender);
  }
  void sample_caf(receptionist_context& env) {
    for (const actor_library& library : env.libraries) {
      if (!library.has_network) continue;
      caf_remark = "limit: " + library.version;
      for (const std::string& setting : library.settings) {
        connected_pair pair{env, "caf", {library.program, setting}};
        caf_by_setting[setting].add_round_trip(env, pair.sender);
        caf_by_setting[setting].add_stream(env, pair.sender);
      }
    }
  }
  [[nodiscard]] std::vector<row> rows() const;

  remote_samples own;
  std::map<std::string, remote_samples> erlang_by_setting;
  std::map<std::string, remote_samples> caf_by_setting;
  std::string caf_remark;
  remote_samples bare_tcp;
  remote_samples grpc;
  std::string grpc_remark;
};

std::vector<row> remote_comparison::rows() const {
  const std::string measurement = "remote-messages";
  const std::string round_trip = "round trip between actors of two processes, mean";
  const auto erlang = best_of(erlang_by_setting).samples;
  const auto caf = best_of(caf_by_setting).samples;
  return {
      {.measurement = measurement,
       .label = "small messages to another process",
       .unit = "1/s",
       .stock = erlang.stream_rate,
       .muster = own.stream_rate,
       .constant = caf.stream_rate,
       .targets = {at_least(5, times_stock)},
       .remark = caf_remark},
      {.measurement = measurement,
       .label = round_trip,
       .unit = "µs",
       .stock = erlang.round_trip_us,
       .muster = own.round_trip_us,
       .constant = bare_tcp.round_trip_us,
       .targets = {at_most(0.8, times_stock), at_most(1.4, times_constant)},
       .remark = "limit: bare TCP"},
      {.measurement = measurement,
       .label = round_trip + ", compared with CAF",
       .unit = "µs",
       .muster = own.round_trip_us,
       .constant = caf.round_trip_us,
       .remark = caf_remark},
      {.measurement = measurement,
       .label = "`ask` to another process, mean",
       .unit = "µs",
       .muster = own.ask_us,
       .constant = own.round_trip_us,
       .targets = {at_most(1.15, times_constant)},
       .remark = "limit: a round trip"},
      {.measurement = measurement,
       .label = "TCP segments of such an `ask`, in both directions",
       .unit = "segments",
       .muster = own.ask_segments},
      {.measurement = measurement,
       .label = "`ask` of 100 bytes to another process, mean",
       .unit = "µs",
       .muster = own.small_ask_us,
       .constant = bare_tcp.small_ask_us,
       .targets = {at_most(1.6, times_constant)},
       .remark = "limit: bare TCP"},
      {.measurement = measurement,
       .label = "asks of 1 MB to another process, one at a time",
       .unit = "1/s",
       .muster = own.large_ask_rate,
       .constant = grpc.large_ask_rate,
       .targets = {at_least(1.5, times_constant)},
       .remark = grpc_remark},
      {.measurement = measurement,
       .label = "an integer on the wire",
       .unit = "bytes",
       .muster = own.integer_bytes,
       .targets = {at_most(16, absolute)}},
  };
}

}  // namespace

void measure_remote_messages(receptionist_context& env) {
  remote_comparison comparison;
  std::vector<void (remote_comparison::*)(receptionist_context&)> samplers{
      &remote_comparison::sample_caf, &remote_comparison::sample_grpc, &remote_comparison::sample_bare_tcp};
  for (const side contender : env.sides) {
    samplers.push_back(contender == side::pg ? &remote_comparison::sample_erlang : &remote_comparison::sample_muster);
  }
  core_distance cores;
  interleaved(env.rounds, samplers.size(), [&](std::size_t n) {
    cores.sample();
    std::invoke(samplers[n], comparison, env);
  });
  for (auto& line : comparison.rows()) env.rows.push_back(std::move(line));
  env.rows.push_back(cores.as_row("remote-messages", "remote messages", env.rounds));
}

void measure_remote_tls(receptionist_context& env) {
  const certificate_authority authority{env.folder.make("tls")};
  const auto sample = [&](side contender, const std::vector<std::string>& options, remote_samples& samples) {
    peer_group nodes{env, contender, /*count=*/2, options, &authority};
    nodes[1].ask("echo");
    samples.add_round_trip(env, nodes[0]);
    samples.add_stream(env, nodes[0]);
  };
  remote_samples own;
  std::map<std::string, remote_samples> erlang_by_setting;
  interleaved(env.rounds, env.sides.size(), [&](std::size_t n) {
    if (env.sides[n] == side::muster) return sample(side::muster, {}, own);
    for (const auto& [setting, flags] : erlang_settings()) sample(side::pg, flags, erlang_by_setting[setting]);
  });
  const auto erlang = best_of(erlang_by_setting);
  env.rows.push_back({.measurement = "remote-tls",
                      .label = "small messages to another process, TLS",
                      .unit = "1/s",
                      .stock = erlang.samples.stream_rate,
                      .muster = own.stream_rate,
                      .targets = {at_least(4, times_stock)},
                      .remark = erlang.stream_setting});
  env.rows.push_back({.measurement = "remote-tls",
                      .label = "round trip between actors of two processes, mean, TLS",
                      .unit = "µs",
                      .stock = erlang.samples.round_trip_us,
                      .muster = own.round_trip_us,
                      .targets = {at_most(1, times_stock)},
                      .remark = erlang.round_trip_setting});
}

void measure_threads(receptionist_context& env) {
  peer_group without_cluster{env, side::muster, /*count=*/1};
  peer_group nodes{env, side::muster};
  env.rows.push_back({.measurement = "threads",
                      .label = "threads of an idle node beyond its pool",
                      .unit = "threads",
                      .muster = {thread_count_of(nodes[0]) - thread_count_of(without_cluster[0])},
                      .targets = {at_most(1, absolute)}});
}

}  // namespace muster::bench
