#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "apps/commands/run/placement.hpp"
#include "apps/commands/run/program_template.hpp"

namespace muster::apps {

/// The application that `muster run` deploys for one service: a program, and the nodes of its copies.
struct program_application {
  std::string name{};
  program_template program{};
  placed_copies copies{};
  /// The nodes of `--on`. They are stored, so that a later command with only `--copies` still respects them.
  std::vector<std::string> allowed_nodes{};
  /// The nodes that had the copies before `--copies 0`, and may still have their files. It is also set if an update has
  /// removed copies because `--copies` was omitted, so that a rollback can restore them.
  std::vector<std::string> former_nodes{};
  /// Whether the server ids end in `b`. With `--start-first` the old and the new copies run side by side, so each such
  /// update switches the ids, as between `web-1` and `web-1b`.
  bool has_second_ids{false};
  /// Whether agents give the program its own user id. A new program gets one, and a deployed program keeps its user.
  bool has_own_user{true};

  /// The suffix of a copy's server id, such as `1` or `1b`.
  [[nodiscard]] std::string label_of(int number) const;
  [[nodiscard]] std::string server_of(int number) const { return name + '-' + label_of(number); }
};

[[nodiscard]] std::string descriptor_text(const program_application& application);

/// Reads a deployed application from its descriptor's JSON. Returns nullopt unless it has the description that
/// `muster run` sets. If the descriptor was edited by hand, the result may lack some copies or the program.
[[nodiscard]] std::optional<program_application> read_program_application(const std::string& name,
                                                                          const boost::json::value& descriptor);

}  // namespace muster::apps
