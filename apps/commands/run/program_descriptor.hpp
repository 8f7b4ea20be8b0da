#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "apps/commands/run/placement.hpp"
#include "apps/commands/run/program_template.hpp"

namespace muster::apps {

/// The application of one service of `muster run`.
struct program_application {
  std::string name{};
  program_template program{};
  placed_copies copies{};
  std::vector<std::string> allowed_nodes{};  ///< of `--on`; they are stored for a later change of `--copies` alone
  /// After `--copies 0`: where the copies were, and may have their files. Also after an update that has removed copies
  /// for want of `--copies`, which tells a rollback to bring them back.
  std::vector<std::string> former_nodes{};
  /// With `--start-first` the old and the new copies run side by side, so their ids change between `web-1` and
  /// `web-1b`.
  bool has_second_ids{false};

  /// What follows the name in the id of a copy's server.
  [[nodiscard]] std::string label_of(int number) const;
  [[nodiscard]] std::string server_of(int number) const { return name + '-' + label_of(number); }
};

[[nodiscard]] std::string descriptor_text(const program_application& application);

/// Reads the JSON of a descriptor. Returns nothing unless it has the description of `muster run`. If it was edited
/// beyond what that command writes, the result may have fewer copies, or no program.
[[nodiscard]] std::optional<program_application> read_program_application(const std::string& name,
                                                                          const boost::json::value& descriptor);

}  // namespace muster::apps
