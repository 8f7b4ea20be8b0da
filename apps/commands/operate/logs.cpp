// `muster logs` and `muster servers logs`.

#include <algorithm>
#include <list>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/json_output.hpp"

namespace muster::apps::operate {
namespace {

/// Prints one file of a server, line by line.
class log_follower {
 public:
  log_follower(const command_line& line, std::string server, std::string file)
      : line_{line}, server_{std::move(server)}, file_{std::move(file)} {}

  /// Prints what is new. Fails only if the session is lost; a file that cannot be read is reported once.
  [[nodiscard]] result<void> catch_up(const api_client& registry, bool names_server) {
    names_server_ = names_server;
    for (bool is_at_end = false; !is_at_end;) {
      pairs parameters = line_.parameters;
      parameters.insert(parameters.end(), {{"file", file_}, {"cursor", cursor_}});
      const auto chunk = registry.call("GET", {"servers", server_, "logs"}, parameters);
      if (!chunk && chunk.error().code != errc::conflict) return fail(chunk.error());
      // A follower meets copies whose files do not exist yet, and copies that have just been removed.
      failures_ = chunk ? 0 : failures_ + 1;
      if (failures_ == (line_.follows ? quiet_failures_max : 1)) {
        print_error(line_.program, printable(server_ + ": " + chunk.error().message));
      }
      if (!chunk) break;
      cursor_ = field(*chunk, "cursor");
      is_at_end = chunk->at("at_end").as_bool();
      for (const char c : chunk->at("text").as_string()) c == '\n' ? print_line() : partial_line_.push_back(c);
      constexpr std::size_t line_bytes_max = std::size_t{1} << 20U;
      if (partial_line_.size() > line_bytes_max) print_line();
    }
    if (!line_.follows && !partial_line_.empty()) print_line();
    return {};
  }
  [[nodiscard]] bool has_failed() const noexcept { return failures_ != 0; }
  [[nodiscard]] const std::string& server() const noexcept { return server_; }

 private:
  static constexpr std::uint64_t quiet_failures_max = 8;

  void print_line() {
    const auto text = std::exchange(partial_line_, {});
    if (line_.writes_json) {
      return fmt::print("{}\n", serialize_json(json::object{{"server", server_}, {"file", file_}, {"line", text}}));
    }
    fmt::print("{}{}\n", names_server_ ? painted(server_, colour::bold) + " | " : "",
               is_terminal() ? printable(text) : text);
  }

  const command_line& line_;
  std::string server_;
  std::string file_;
  bool names_server_{false};
  std::string cursor_;
  std::string partial_line_;
  std::uint64_t failures_{0};  ///< in a row
};

/// The standard streams that go to a file, and only one if they share it. The files `may_appear` at the first start.
std::vector<std::string> streams_of(const api_client& registry, const std::string& server, bool may_appear) {
  const auto identify = [&](const char* file) {
    const auto end = registry.call("GET", {"servers", server, "logs"}, {{"file", file}, {"lines", "0"}});
    return end ? field(*end, "file_id") : "";
  };
  const auto output = identify("stdout");
  const auto errors = identify("stderr");
  if (output.empty() && errors.empty() && may_appear) return {"stdout", "stderr"};
  if (output.empty() || output == errors) return {"stderr"};
  if (errors.empty()) return {"stdout"};
  return {"stdout", "stderr"};
}

/// Drops the followers of servers that have gone, and adds those of new ones.
void follow_servers(const command_line& line, const api_client& registry, const json::array& servers,
                    std::list<log_follower>& followers) {
  const auto id_of = [](const json::value& server) { return field(server, "id"); };
  followers.remove_if([&](const auto& follower) { return std::ranges::count(servers, follower.server(), id_of) == 0; });
  const auto chosen = std::ranges::find(line.parameters, "file", &pairs::value_type::first);
  for (const auto& server : servers) {
    const auto id = id_of(server);
    if (std::ranges::count(followers, id, &log_follower::server) != 0) continue;
    for (const auto& file :
         chosen != line.parameters.end() ? std::vector{chosen->second} : streams_of(registry, id, line.follows)) {
      followers.emplace_back(line, id, file);
    }
  }
}

}  // namespace

result<int> show_logs(const command_line& line, const api_client& registry, const json::array& servers) {
  std::list<log_follower> followers;
  bool names_servers = false;
  for (json::value selected = servers;;) {
    follow_servers(line, registry, selected.as_array(), followers);
    names_servers |= selected.as_array().size() > 1;
    for (auto& follower : followers) {
      if (const auto outcome = follower.catch_up(registry, names_servers); !outcome) return fail(outcome.error());
    }
    if (!line.follows || !pause_while_read(std::chrono::milliseconds{250})) break;
    if (auto current = registry.call("GET", {"servers"}, line.selection)) selected = *std::move(current);
  }
  return std::ranges::any_of(followers, &log_follower::has_failed) ? 1 : 0;
}

result<int> show_logs_by_name(command_line line, const api_client& registry) {
  for (const char* key : {"app", "group", "id"}) {
    line.selection = {{key, line.name}};
    const auto servers = registry.call("GET", {"servers"}, line.selection);
    if (!servers && servers.error().code != errc::conflict) return fail(servers.error());
    if (!servers) continue;
    if (servers->as_array().empty() && !line.follows) return fail(errc::not_found, "'{}' has no copies", line.name);
    return show_logs(line, registry, servers->as_array());
  }
  return fail(errc::not_found, "there is no application, deployed service, replica group or server '{}'", line.name);
}

}  // namespace muster::apps::operate
