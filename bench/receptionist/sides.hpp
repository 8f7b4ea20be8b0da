#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/processes.hpp"
#include "bench/receptionist/peer_process.hpp"
#include "bench/report.hpp"
#include "bench/tls.hpp"

namespace muster::bench {

/// The two compared products. `pg` is Erlang's module for process groups.
enum class side : std::uint8_t { pg, muster };

[[nodiscard]] std::string_view to_text(side contender) noexcept;

/// The headings of the two columns with which Muster's figures are compared:
/// - "pg" for `row::stock`, the figures of the competing product.
/// - "limit" for `row::constant`, a yardstick such as the time that the transport alone takes.
[[nodiscard]] baseline_names names_of_sides();
[[nodiscard]] inline std::vector<double>& column_of(row& line, side contender) {
  return contender == side::pg ? line.stock : line.muster;
}

/// What the Erlang nodes need: the compiled pg_peer.erl, and a private port mapper (epmd) that ends with the benchmark.
class pg_environment {
 public:
  pg_environment(work_directory& folder, const std::filesystem::path& source);

  /// The command that starts a node and connects it to the nodes named in `others`. `flags` are Erlang's.
  [[nodiscard]] std::vector<std::string> command(const std::string& name, const std::vector<std::string>& others,
                                                 const std::vector<std::string>& flags = {}) const;

 private:
  std::filesystem::path beam_folder_;
  std::uint16_t epmd_port_;
  process epmd_;
};

/// Another actor library, whose side is a program in peers/ and one in bench/workloads/peers/.
struct actor_library {
  std::string name;     ///< such as "caf"
  std::string version;  ///< such as "CAF 1.1.0"
  std::string program;
  std::vector<std::string> settings;  ///< each program takes one of them; each row shows the best
  bool has_network{false};
  bool has_asks{false};  ///< whether it has requests with a reply and a timeout
};

/// The inputs and outputs of a measurement.
struct receptionist_context {
  int rounds = 5;  ///< how often each measurement is repeated
  bool quick = false;
  std::string own_program;  ///< the path of this program, which also runs as each Muster node
  std::vector<actor_library> libraries{};
  std::string grpc_version{};  ///< such as "gRPC 1.51.1"; empty if gRPC is left out
  std::vector<side> sides{side::pg, side::muster};
  std::filesystem::path pg_source;
  work_directory& folder;
  std::optional<pg_environment> pg{};
  std::vector<row> rows{};

  [[nodiscard]] std::size_t scaled(std::size_t count) const noexcept { return quick ? count / 10 : count; }
  /// The path of a program in the same directory as this one.
  [[nodiscard]] std::string sibling_program(const std::string& name) const {
    return std::filesystem::path{own_program}.replace_filename(name);
  }
};

/// A cluster of either Erlang or Muster nodes. Each node is a process. The nodes are named a, b, c and so on.
class peer_group {
 public:
  /// `options` are added to each node's command line. With `tls`, throws unless each node requires mutual TLS.
  peer_group(receptionist_context& env, side contender, std::size_t count = 3,
             const std::vector<std::string>& options = {}, const certificate_authority* tls = nullptr);
  struct all_at_once {};
  /// For a large cluster, whose nodes are numbered. Muster's only seed is the first node.
  peer_group(receptionist_context& env, side contender, std::size_t count, all_at_once);

  [[nodiscard]] peer_process& operator[](std::size_t number) { return nodes_[number]; }
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] const std::string& first_address() const noexcept { return first_address_; }
  /// Starts one more Muster node, whose only seed is node a. Does not wait until it has joined.
  [[nodiscard]] peer_process& add_node(receptionist_context& env);

 private:
  std::deque<peer_process> nodes_;
  std::string first_address_;
};

/// Calls `sample`, which returns one value per row, for pg and Muster alternately. Adds the filled rows to `env.rows`.
void measure_interleaved(receptionist_context& env, std::vector<row> rows,
                         const std::function<std::vector<double>(side)>& sample);

}  // namespace muster::bench
