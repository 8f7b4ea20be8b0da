#include <cstdio>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <system_error>
#include <type_traits>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <boost/system/system_error.hpp>

#include "apps/common/trusted_certificates.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/refused.hpp"
#include "muster/grid/node/processes/output_copier.hpp"

namespace muster::apps {

static int run(const show_text& command) {
  fmt::print("{}", command.text);
  return 0;
}

static int run(const run_registry& command) { return run_registry_daemon("muster registry", command.arguments); }

static int run(const run_agent& command) { return run_agent_daemon("muster agent", command.arguments); }

static int run(const run_node& command) { return run_node_daemon("muster node", command.arguments); }

/// Runs a command, and reports an error if an answer from the registry has an unexpected form. Boost.JSON throws if an
/// answer lacks a member or has one of another type. The type of that exception depends on the version of Boost.
template <typename Command>
static int run_checking_answers(const Command& command) {
  const auto report = [](const std::exception& cause) {
    print_error("muster", error{errc::incompatible,
                                fmt::format("an answer does not have the form that this command expects ({}); use the "
                                            "same version of muster as the replicas, and check whether a change that "
                                            "you asked for has taken effect",
                                            cause.what())});
    return 1;
  };
  try {
    return run(command);
  } catch (const std::out_of_range& cause) {
    return report(cause);
  } catch (const std::invalid_argument& cause) {
    return report(cause);
  } catch (const boost::system::system_error& cause) {
    return report(cause);
  }
}

template <typename Command>
constexpr bool reads_answers = std::is_same_v<Command, run_operate> || std::is_same_v<Command, run_app> ||
                               std::is_same_v<Command, deploy_program> || std::is_same_v<Command, run_events> ||
                               std::is_same_v<Command, complete_word>;

static int run_program(const std::string& program, const std::vector<std::string>& arguments) {
  // When started through a symlink with one of these names, `muster` acts as IceGrid's program of that name.
  if (program == "icegridregistry") return run_registry_daemon(program, arguments);
  if (program == "icegridnode") return run_node_daemon(program, arguments);
  if (program == grid::node::processes::output_copier_name) return grid::node::processes::copy_output();
  const auto command = parse_command_line(arguments);
  if (!command) {
    print_error("muster", command.error().message);
    return 2;
  }
  const auto run_command = []<typename Command>(const Command& parsed) {
    if constexpr (requires { parsed.writes_json; }) set_json_errors(parsed.writes_json);
    return reads_answers<Command> ? run_checking_answers(parsed) : run(parsed);
  };
  const int status = std::visit(run_command, *command);
  if (status == 1) print_json_errors();
  return status;
}

}  // namespace muster::apps

int main(int argc, char** argv) {
  const auto program = std::filesystem::path{argc > 0 ? argv[0] : "muster"}.filename().string();
  muster::apps::find_trusted_certificates();
  try {
    const int status = muster::apps::run_program(program, {argv + (argc > 0 ? 1 : 0), argv + argc});
    if (std::fflush(stdout) == 0) return status;
    muster::apps::print_error(program, "cannot write to standard output");
  } catch (const std::system_error& exception) {
    // fmt::print throws this if it cannot write.
    muster::apps::print_error(program, exception.what());
  } catch (const muster::refused& failure) {
    muster::apps::print_error(program, failure.what());
  }
  return 1;
}
