#pragma once

#include <span>
#include <string>
#include <string_view>

#include <CLI/CLI.hpp>

#include "apps/daemons/registry_command_line.hpp"

namespace muster::config {

/// Parses the options that a registry and a node have in common.
class daemon_parser {
 public:
  /// Some options apply to a node only if it also runs a replica of the registry. The help text lists them under
  /// `registry_heading`.
  daemon_parser(std::string_view program, const std::string& summary, const std::string& registry_heading);

  /// The underlying CLI11 parser, to which a program can add its own options.
  [[nodiscard]] CLI::App& app() { return app_; }

  [[nodiscard]] result<registry_command_line> parse(std::span<const std::string> arguments);
  [[nodiscard]] std::string help(std::string footer);

 private:
  CLI::App app_;
  registry_command_line line_;
  bool shows_help_{};
  bool shows_version_{};
  bool lists_properties_{};
  bool no_security_warnings_{};
};

}  // namespace muster::config
