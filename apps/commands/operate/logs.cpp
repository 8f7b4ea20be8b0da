// `muster logs` and `muster servers logs`.

#include <algorithm>
#include <list>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/log_printer.hpp"
#include "apps/commands/operate/log_sources.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/node/protocol/inspection.hpp"

namespace muster::apps::operate {
namespace {

/// Reads one file of a server.
class log_follower {
 public:
  log_follower(const command_line& line, log_printer& printer, std::string server, std::string file)
      : line_{line},
        server_{std::move(server)},
        file_{std::move(file)},
        lines_{file_, std::bind_front(&log_printer::print, &printer, server_)} {}

  /// Prints the lines that were added since the last call. Fails only if the session is lost; a file that cannot be
  /// read is reported once.
  [[nodiscard]] result<void> catch_up(const api_client& registry, const log_source& source) {
    bool has_news = false;
    for (bool is_at_end = false; !is_at_end;) {
      pairs parameters = line_.parameters;
      parameters.insert(parameters.end(), {{"file", file_}, {"cursor", cursor_}});
      const auto chunk = source.read(registry, std::move(parameters));
      if (!chunk && chunk.error().code != errc::conflict) return fail(chunk.error());
      // Count consecutive failures, and with --follow report only a lasting one. Brief failures are normal: a server
      // may have no files yet, or may just have been removed.
      failures_ = chunk ? 0 : failures_ + 1;
      if (failures_ == (line_.follows ? quiet_failures_max : 1)) {
        print_error(line_.program, error{chunk.error().code, printable(server_ + ": " + chunk.error().message)});
      }
      if (!chunk) break;
      cursor_ = field(*chunk, "cursor");
      is_at_end = chunk->at("at_end").as_bool();
      const std::string_view text = chunk->at("text").as_string();
      has_news |= !text.empty();
      lines_.add(text);
    }
    has_text_ |= has_news;
    if (has_news && line_.follows && line_.shows_times && file_ != node_protocol::journal_log) {
      warn_of_unused("--timestamps", "on servers that write their own log files");
    }
    if (!line_.follows || !has_news) lines_.flush(/*ends_them=*/!line_.follows);
    return {};
  }
  [[nodiscard]] bool has_failed() const noexcept { return failures_ != 0; }
  /// Whether the command may still switch from this file to the server's journal, the file that combines stdout and
  /// stderr. It may do so until some text of this file has been printed.
  [[nodiscard]] bool is_provisional() const { return !has_text_ && file_ != node_protocol::journal_log; }
  [[nodiscard]] const std::string& server() const noexcept { return server_; }

 private:
  static constexpr std::uint64_t quiet_failures_max = 8;

  const command_line& line_;
  std::string server_;
  std::string file_;
  log_lines lines_;
  std::string cursor_;
  bool has_text_{false};
  std::uint64_t failures_{0};  ///< consecutive failed reads
};

/// Returns the standard streams that go to a file, or only one if both share a file. With `may_appear`, it returns both
/// while neither file exists, because the server may not have started yet.
std::vector<std::string> streams_of(const api_client& registry, const log_source& source, bool may_appear) {
  const auto output = source.identify(registry, "stdout");
  const auto errors = source.identify(registry, "stderr");
  if (output.empty() && errors.empty() && may_appear) return {"stdout", "stderr"};
  if (output.empty() || output == errors) return {"stderr"};
  if (errors.empty()) return {"stdout"};
  return {"stdout", "stderr"};
}

void follow_server(const command_line& line, const api_client& registry, const log_source& source, log_printer& printer,
                   std::list<log_follower>& followers) {
  const auto& id = source.server;
  const auto is_its = [&](const log_follower& one) { return one.server() == id; };
  const bool is_new = std::ranges::none_of(followers, is_its);
  const auto chosen = std::ranges::find(line.parameters, "file", &pairs::value_type::first);
  if (chosen != line.parameters.end()) {
    if (is_new) followers.emplace_back(line, printer, id, chosen->second);
    return;
  }
  if (std::ranges::any_of(followers, [&](const auto& one) { return is_its(one) && !one.is_provisional(); })) return;
  if (!source.identify(registry, node_protocol::journal_log).empty()) {
    followers.remove_if(is_its);
    followers.emplace_back(line, printer, id, std::string{node_protocol::journal_log});
  } else if (is_new) {
    if (line.shows_times && !line.follows) {
      print_warning(line.program, printable(id + ": --timestamps works only for programs without Ice"));
    }
    for (const auto& file : streams_of(registry, source, line.follows)) followers.emplace_back(line, printer, id, file);
  }
}

/// Prints the logs of the servers that `select` returns. With --follow, `select` is called again before each poll.
result<int> print_logs(const command_line& line, const api_client& registry,
                       const std::function<std::vector<log_source>()>& select) {
  log_printer printer{line};
  std::list<log_follower> followers;
  do {
    const auto sources = select();
    // With no log to read, make one call anyway, to notice if the credentials are no longer accepted.
    if (const auto caller = sources.empty() ? registry.call("GET", {"caller"}) : json::value{};
        !caller && caller.error().code == errc::permission_denied) {
      return fail(caller.error());
    }
    const auto source_of = [&](const log_follower& one) {
      return std::ranges::find(sources, one.server(), &log_source::server);
    };
    for (const auto& source : sources) follow_server(line, registry, source, printer, followers);
    if (sources.size() > 1) printer.name_servers();
    for (auto& follower : followers) {
      // Skip a removed server, but keep its follower and read position, because the next start-first update reuses the
      // server's id.
      if (source_of(follower) == sources.end()) continue;
      if (const auto outcome = follower.catch_up(registry, *source_of(follower)); !outcome) {
        return fail(outcome.error());
      }
    }
  } while (line.follows && pause_while_read(std::chrono::milliseconds{250}));
  return std::ranges::any_of(followers, &log_follower::has_failed) && !line.follows ? 1 : 0;
}

}  // namespace

result<int> show_logs(const command_line& line, const api_client& registry, const json::array& servers) {
  const bool is_whole_application = line.selection.size() == 1 && line.selection.front().first == "app";
  failed_servers failed{registry};
  json::array selected = servers;
  return print_logs(line, registry, [&] {
    if (line.follows) selected = registry.call("GET", {"servers"}, line.selection).value_or(selected).as_array();
    std::vector<log_source> out;
    for (const auto& server : selected) out.push_back({field(server, "id")});
    if (is_whole_application) out.append_range(failed.of_application(line.selection.front().second, selected));
    return out;
  });
}

result<int> show_logs_by_name(command_line line, const api_client& registry) {
  for (const char* key : {"app", "group", "id"}) {
    line.selection = {{key, line.name}};
    const auto servers = registry.call("GET", {"servers"}, line.selection);
    if (!servers && servers.error().code != errc::conflict) return fail(servers.error());
    if (!servers) continue;
    if (servers->as_array().empty() && !line.follows &&
        failed_servers{registry}.of_application(line.name, {}).empty()) {
      return fail(errc::not_found, "'{}' has no copies deployed, so there are no logs to show", line.name);
    }
    return show_logs(line, registry, servers->as_array());
  }
  if (auto removed = failed_servers{registry}.with_id(line.name); !removed.empty()) {
    return print_logs(line, registry, [&] { return removed; });
  }
  return fail(errc::not_found, "there is no application, deployed service, replica group or server '{}'", line.name);
}

}  // namespace muster::apps::operate
