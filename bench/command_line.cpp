#include "bench/command_line.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

namespace muster::bench {

namespace {

std::filesystem::path executable_path() { return std::filesystem::read_symlink("/proc/self/exe"); }

// The folder for the registries' databases. Prefers the build folder, because the temporary folder may be in memory,
// where commits are unrealistically fast.
std::filesystem::path default_directory() {
  return std::filesystem::is_directory("build/bench") ? std::filesystem::path{"build/bench"}
                                                      : std::filesystem::temp_directory_path();
}

std::string default_muster_path() {
  if (const char* path = std::getenv("MUSTER_BINARY"); path != nullptr && *path != '\0') return path;
  return (executable_path().parent_path() / "muster").string();
}

std::string measurement_names() {
  std::string text;
  for (const auto& entry : all_measurements()) text += fmt::format("{}{}", text.empty() ? "" : ", ", entry.name);
  return text;
}

std::string validate_name(const std::string& name) {
  const auto& measurements = all_measurements();
  const bool is_known =
      std::any_of(measurements.begin(), measurements.end(), [&](const auto& item) { return item.name == name; });
  return is_known ? "" : fmt::format("there is no measurement \"{}\"; choose one of: {}", name, measurement_names());
}

void apply_quick_settings(command_line& args, bool has_explicit_rounds) {
  auto& run = args.run;
  if (!has_explicit_rounds) run.rounds = 2;
  run.warm_up = std::chrono::milliseconds{100};
  run.length = std::chrono::milliseconds{300};
  run.many_objects = 10'000;
  run.very_many_objects = 50'000;
  run.stalled_call_timeout = std::chrono::seconds{10};  // the longest wait for a change after a slave has failed
}

}  // namespace

std::optional<int> read_command_line(int argc, char** argv, command_line& out) {
  CLI::App app{"Measures Muster and stock IceGrid alternately, and prints a table of ratios.", "muster-bench"};
  std::vector<std::string> product_names;
  std::uint16_t constant_port = 0;
  out.run.programs.own_program = executable_path().string();
  out.run.programs.muster = default_muster_path();
  out.run.programs.server = (executable_path().parent_path() / "bench-server").string();
  out.directory = default_directory();

  app.add_option("--only", out.selected_names, "Only these measurements (may be repeated); see --list")
      ->check(CLI::Validator{[](const std::string& name) { return validate_name(name); }, "NAME"});
  auto* nodes_flag = app.add_flag("--nodes")->description("Only the measurements with nodes: node-* (about 3 minutes)");
  app.add_flag("--list", out.list_only, "List the measurements and exit");
  app.add_flag("--large", out.large, "Also run the measurement with 1,000,000 objects (a few minutes)");
  app.add_flag("--quick", out.run.quick, "Use short runs and little data, only to check that everything works");
  auto* rounds_option = app.add_option("--pairs", out.run.rounds, "How many times to measure stock and muster in turn")
                            ->check(CLI::Range(1, 1000))
                            ->capture_default_str();
  app.add_option("--json", out.json, "Where to write all figures (default: ./build/bench/TIME.json)");
  app.add_option("--directory", out.directory,
                 "The folder for the databases; use a real disk, so that commits have their real cost")
      ->check(CLI::ExistingDirectory)
      ->capture_default_str();
  app.add_option("--products", product_names, "Measure only stock, or only muster")
      ->check(CLI::IsMember({"stock", "muster"}))
      ->delimiter(',');
  app.add_option("--muster", out.run.programs.muster, "The program muster (or the variable MUSTER_BINARY)")
      ->capture_default_str();
  app.add_option("--stock", out.run.programs.stock, "The program icegridregistry")->capture_default_str();
  app.add_option("--stock-node", out.run.programs.stock_node, "The program icegridnode")->capture_default_str();
  // The benchmark starts a copy of itself with this option, to run a servant that gives every locate request the same
  // answer (constant_servant.hpp). `group("")` hides the option from --help.
  auto* constant_option = app.add_option("--constant-servant", constant_port)->group("");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    const int code = app.exit(error);
    return code == 0 ? 0 : 2;
  }
  if (constant_option->count() > 0) out.constant_servant_port = constant_port;
  for (const auto& entry : all_measurements()) {
    if (nodes_flag->count() > 0 && entry.name.starts_with("node-")) out.selected_names.emplace_back(entry.name);
  }
  if (out.run.quick) apply_quick_settings(out, rounds_option->count() > 0);
  if (!product_names.empty()) {
    out.run.products.clear();
    for (const auto& name : product_names) {
      out.run.products.push_back(name == "stock" ? product::stock : product::muster);
    }
  }
  return std::nullopt;
}

}  // namespace muster::bench
