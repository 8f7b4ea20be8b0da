#pragma once

#include <string>
#include <utility>
#include <vector>

#include "apps/commands/run/run_command_line.hpp"

namespace muster::apps {

/// What all copies of a program have in common. The strings use descriptor syntax, so a literal `${` is written `$${`.
struct program_template {
  std::string exe{};
  std::string pwd{};
  std::string activation{};
  std::string user{};
  std::string deactivation_timeout{};
  std::vector<std::string> options{};
  std::vector<std::string> environment{};
  std::vector<std::pair<std::string, std::string>> properties{};

  /// Whether the program listens on a fixed port, in which case each node can run only one copy.
  [[nodiscard]] bool has_fixed_port() const;
  [[nodiscard]] bool has_environment_file() const;
  [[nodiscard]] bool has_named_ports() const;

  friend bool operator==(const program_template&, const program_template&) = default;
};

/// Builds the template from a command line, which must include a program, and makes its paths absolute. Fails with
/// `invalid_argument` if options conflict, or if a descriptor cannot represent a value.
[[nodiscard]] result<program_template> template_of(deploy_program wanted);

/// Checks a command line without a program. Fails with `invalid_argument` if it has an option that configures the
/// program, unless it also has `--keep`.
[[nodiscard]] result<void> check_only_scales(const deploy_program& wanted);

}  // namespace muster::apps
