#include "bench/command_line.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

namespace muster::bench {

namespace {

std::filesystem::path own_path() { return std::filesystem::read_symlink("/proc/self/exe"); }

// Prefers the build folder, because the temporary folder may not be on a real disk.
std::filesystem::path default_directory() {
  return std::filesystem::is_directory("build/bench") ? std::filesystem::path{"build/bench"}
                                                      : std::filesystem::temp_directory_path();
}

std::string default_muster() {
  if (const char* given = std::getenv("MUSTER_BINARY"); given != nullptr && *given != '\0') return given;
  return (own_path().parent_path() / "muster").string();
}

std::string known_measurements() {
  std::string text;
  for (const auto& entry : all_measurements()) text += fmt::format("{}{}", text.empty() ? "" : ", ", entry.name);
  return text;
}

std::string is_known(const std::string& name) {
  const auto& all = all_measurements();
  const bool known = std::any_of(all.begin(), all.end(), [&](const auto& item) { return item.name == name; });
  return known ? "" : fmt::format("there is no measurement \"{}\"; choose one of: {}", name, known_measurements());
}

void make_quick(command_line& line, bool pairs_given) {
  auto& run = line.run;
  if (!pairs_given) run.pairs = 2;
  run.warm_up = std::chrono::milliseconds{100};
  run.length = std::chrono::milliseconds{300};
  run.many_objects = 10'000;
  run.very_many_objects = 50'000;
  run.stall_max = std::chrono::seconds{10};
}

}  // namespace

std::optional<int> read_command_line(int argc, char** argv, command_line& into) {
  CLI::App app{"Measures Muster and stock IceGrid alternately, and prints a table of ratios.", "muster-bench"};
  std::vector<std::string> products;
  std::uint16_t constant_port = 0;
  into.run.programs.own_program = own_path().string();
  into.run.programs.muster = default_muster();
  into.run.programs.server = (own_path().parent_path() / "bench-server").string();
  into.directory = default_directory();

  app.add_option("--only", into.only, "Only these measurements (may be repeated); see --list")
      ->check(CLI::Validator{[](const std::string& name) { return is_known(name); }, "NAME"});
  auto* nodes = app.add_flag("--nodes")->description("Only the measurements with nodes: node-* (about 3 minutes)");
  app.add_flag("--list", into.list_only, "List the measurements and exit");
  app.add_flag("--large", into.large, "Also run the measurement with 1,000,000 objects (a few minutes)");
  app.add_flag("--quick", into.run.quick, "Use short runs and little data, only to check that everything works");
  auto* pairs = app.add_option("--pairs", into.run.pairs, "How many times to measure stock and muster in turn")
                    ->check(CLI::Range(1, 1000))
                    ->capture_default_str();
  app.add_option("--json", into.json, "Where to write all figures (default: ./build/bench/TIME.json)");
  app.add_option("--directory", into.directory,
                 "The folder for the databases; use a real disk, so that commits have their real cost")
      ->check(CLI::ExistingDirectory)
      ->capture_default_str();
  app.add_option("--products", products, "Measure only stock, or only muster")
      ->check(CLI::IsMember({"stock", "muster"}))
      ->delimiter(',');
  app.add_option("--muster", into.run.programs.muster, "The program muster (or the variable MUSTER_BINARY)")
      ->capture_default_str();
  app.add_option("--stock", into.run.programs.stock, "The program icegridregistry")->capture_default_str();
  app.add_option("--stock-node", into.run.programs.stock_node, "The program icegridnode")->capture_default_str();
  auto* constant = app.add_option("--constant-servant", constant_port)->group("");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& why) {
    const int code = app.exit(why);
    return code == 0 ? 0 : 2;
  }
  if (constant->count() > 0) into.constant_servant = constant_port;
  for (const auto& entry : all_measurements()) {
    if (nodes->count() > 0 && entry.name.starts_with("node-")) into.only.emplace_back(entry.name);
  }
  if (into.run.quick) make_quick(into, pairs->count() > 0);
  if (!products.empty()) {
    into.run.products.clear();
    for (const auto& name : products) {
      into.run.products.push_back(name == "stock" ? product::stock : product::muster);
    }
  }
  return std::nullopt;
}

}  // namespace muster::bench
