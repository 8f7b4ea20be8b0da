// `muster __complete`: prints the candidates for shell completion, including names that it fetches from the grid.

#include <algorithm>

#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/subcommands.hpp"

namespace muster::apps {
namespace {

/// Fetches names from the grid for shell completion. A failed call is ignored, because completion cannot show an error.
class live_names {
 public:
  explicit live_names(const operate::pairs& properties) : grid_{properties} {}

  void add(completion_kind kind) {
    switch (kind) {
      case completion_kind::application: return add_fields(list("applications"), "name");
      case completion_kind::group: return add_groups();
      case completion_kind::instance: return add_registered_instances();
      case completion_kind::node: return add_fields(list("nodes"), "name");
      case completion_kind::replica: return add_fields(list("replicas"), "name");
      case completion_kind::server: return add_fields(list("servers"), "id");
      case completion_kind::service: return add_fields(list("services"), "name");
      case completion_kind::tag: return add_tags();
      case completion_kind::token: return add_fields(list("tokens"), "name");
      case completion_kind::file:
      case completion_kind::folder: return;
    }
  }

  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }

 private:
  [[nodiscard]] boost::json::array list(std::string_view route) const {
    const auto answer = grid_.call("GET", {route});
    return answer && answer->is_array() ? answer->get_array() : boost::json::array{};
  }

  [[nodiscard]] boost::json::array services_from(const char* source) const {
    boost::json::array out;
    for (const auto& service : list("services")) {
      const auto& sources = service.at("sources").as_array();
      if (std::ranges::count(sources, boost::json::value(source)) != 0) out.push_back(service);
    }
    return out;
  }

  void add_name(std::string name) {
    // Skip a name with a control character, which could start a terminal escape sequence or split the name over two
    // lines.
    if (printable(name) == name) names_.push_back(std::move(name));
  }

  void add_fields(const boost::json::array& items, std::string_view field) {
    for (const auto& item : items) add_name(operate::field(item, field));
  }

  void add_groups() {
    add_fields(list("groups"), "id");
    add_fields(services_from("deployed"), "name");
  }

  void add_tags() {
    for (const auto& service : list("services")) {
      for (const auto& tag : service.at("tags").as_array()) add_name(std::string{tag.as_string()});
    }
  }

  void add_registered_instances() {
    for (const auto& service : services_from("registered")) {
      const auto described = grid_.call("GET", {"services", operate::field(service, "name")});
      if (!described) continue;
      for (const auto& instance : described->at("instances").as_array()) {
        if (operate::field(instance, "source") == "registered") add_name(operate::field(instance, "id"));
      }
    }
  }

  operate::api_client grid_;
  std::vector<std::string> names_;
};

}  // namespace

int run(const complete_word& command) {
  const auto offers = [&](completion_kind kind) { return std::ranges::count(command.kinds, kind) != 0; };
  if (offers(completion_kind::file) || offers(completion_kind::folder)) {
    fmt::print("{}\n", offers(completion_kind::file) ? "files" : "folders");
    return 0;
  }
  std::vector<std::string> names;
  if (!command.kinds.empty()) {
    live_names grid{command.properties};
    for (const auto kind : command.kinds) grid.add(kind);
    names = grid.names();
  }
  fmt::print("words\n");
  for (const auto& word : replacements(command, std::move(names))) fmt::print("{}\n", word);
  return 0;
}

}  // namespace muster::apps
