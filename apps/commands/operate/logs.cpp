// `muster servers logs`.

#include <algorithm>

#include <boost/json/serialize.hpp>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/subcommands.hpp"

namespace muster::apps::operate {
namespace {

/// Prints one file of a server, line by line.
class log_follower {
 public:
  log_follower(const command_line& line, std::string server, std::string file, bool names_server)
      : line_{line}, server_{std::move(server)}, file_{std::move(file)}, names_server_{names_server} {}

  /// Prints what is new. Fails only if the session is lost; a file that cannot be read is reported once.
  [[nodiscard]] result<void> catch_up(const api_client& registry) {
    for (bool is_at_end = false; !is_at_end;) {
      pairs parameters = line_.parameters;
      parameters.insert(parameters.end(), {{"file", file_}, {"cursor", cursor_}});
      const auto chunk = registry.call("GET", {"servers", server_, "logs"}, parameters);
      if (!chunk && chunk.error().code != errc::conflict) return fail(chunk.error());
      if (!std::exchange(has_failed_, !chunk) && !chunk) {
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
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }

 private:
  void print_line() {
    const auto text = std::exchange(partial_line_, {});
    if (line_.writes_json) {
      return fmt::print("{}\n", json::serialize(json::object{{"server", server_}, {"file", file_}, {"line", text}}));
    }
    fmt::print("{}{}\n", names_server_ ? painted(server_, colour::bold) + " | " : "",
               is_terminal() ? printable(text) : text);
  }

  const command_line& line_;
  std::string server_;
  std::string file_;
  bool names_server_;
  std::string cursor_;
  std::string partial_line_;
  bool has_failed_{false};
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

}  // namespace

result<int> show_logs(const command_line& line, const api_client& registry, const json::array& servers) {
  const auto chosen = std::ranges::find(line.parameters, "file", &pairs::value_type::first);
  std::vector<log_follower> followers;
  for (const auto& server : servers) {
    const auto id = field(server, "id");
    for (const auto& file :
         chosen != line.parameters.end() ? std::vector{chosen->second} : streams_of(registry, id, line.follows)) {
      followers.emplace_back(line, id, file, /*names_server=*/servers.size() > 1);
    }
  }
  do {
    for (auto& follower : followers) {
      if (const auto outcome = follower.catch_up(registry); !outcome) return fail(outcome.error());
    }
  } while (line.follows && pause_while_read(std::chrono::milliseconds{250}));
  return std::ranges::any_of(followers, &log_follower::has_failed) ? 1 : 0;
}

}  // namespace muster::apps::operate
