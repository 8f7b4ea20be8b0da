// `muster logs` and `muster servers logs`.

#include <algorithm>
#include <list>
#include <map>
#include <ranges>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/log_printer.hpp"
#include "apps/commands/operate/log_sources.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/duration_text.hpp"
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
    has_new_text_ = false;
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
      has_new_text_ |= !text.empty();
      lines_.add(text);
    }
    has_text_ |= has_new_text_;
    if (has_new_text_ && line_.follows && line_.shows_times && file_ != grid::node::protocol::journal_log) {
      warn_of_unused("--timestamps", "on servers that write their own log files");
    }
    if (!line_.follows || !has_new_text_) lines_.flush(/*ends_them=*/!line_.follows);
    return {};
  }
  [[nodiscard]] bool has_failed() const noexcept { return failures_ != 0; }
  /// Whether the command may still switch from this file to the server's journal, the file that combines stdout and
  /// stderr. It may do so until some text of this file has been printed.
  [[nodiscard]] bool is_provisional() const { return !has_text_ && file_ != grid::node::protocol::journal_log; }
  /// Whether `catch_up` has nothing to do until the file changes: no unfinished line to show, no failure to confirm.
  [[nodiscard]] bool is_idle() const noexcept {
    return !has_new_text_ && (failures_ == 0 || failures_ >= quiet_failures_max);
  }

 private:
  static constexpr std::uint64_t quiet_failures_max = 8;

  const command_line& line_;
  std::string server_;
  std::string file_;
  log_lines lines_;
  std::string cursor_;
  bool has_text_{false};
  bool has_new_text_{false};   ///< the last `catch_up` has read some text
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

/// Chooses the files of one server, unless `followers` already has the final choice.
void follow_server(const command_line& line, const api_client& registry, const log_source& source, log_printer& printer,
                   std::list<log_follower>& followers) {
  const auto& id = source.server;
  const auto chosen = std::ranges::find(line.parameters, "file", &pairs::value_type::first);
  if (chosen != line.parameters.end()) {
    if (followers.empty()) followers.emplace_back(line, printer, id, chosen->second);
    return;
  }
  if (!std::ranges::all_of(followers, &log_follower::is_provisional)) return;
  if (!source.identify(registry, grid::node::protocol::journal_log).empty()) {
    followers.clear();
    followers.emplace_back(line, printer, id, std::string{grid::node::protocol::journal_log});
  } else if (followers.empty()) {
    if (line.shows_times && !line.follows) {
      print_warning(line.program, printable(id + ": --timestamps works only for programs without Ice"));
    }
    for (const auto& file : streams_of(registry, source, line.follows)) followers.emplace_back(line, printer, id, file);
  }
}

/// Gets the next answer of the route `log-marks`, in which a server's mark changes when its logs may have more to read.
/// Returns null if the replica does not answer that, so that all logs are polled.
json::value next_marks(const command_line& line, const api_client& registry, const json::value& previous, bool waits) {
  // End the wait before the command would announce it as a slow request.
  const auto timeout = waits ? registry.timeouts().notice() * 3 / 4 : duration{};
  pairs parameters = line.selection;
  parameters.insert(parameters.end(), {{"index", field(previous, "index")}, {"timeout", to_duration_text(timeout)}});
  const auto next = registry.call("GET", {"log-marks"}, parameters).value_or(nullptr);
  return next.is_null() || next.as_object().contains("marks") ? next : previous;
}

/// Prints the logs of the servers that `select` returns. With --follow, `select` is called again after each change.
result<int> print_logs(const command_line& line, const api_client& registry,
                       const std::function<std::vector<log_source>()>& select) {
  log_printer printer{line};
  // A removed server keeps its followers and their read positions, because the next start-first update reuses its id.
  std::map<std::string, std::list<log_follower>> followers;
  std::vector<log_source> sources;
  json::value answer;
  json::value marks;
  bool is_idle = false;
  do {
    if (line.follows) answer = next_marks(line, registry, answer, /*waits=*/is_idle);
    const auto old_marks = std::exchange(marks, answer.is_null() ? answer : answer.at("marks"));
    if (marks.is_null() || marks != old_marks) sources = select();
    // With no log to read, make one call anyway, to notice if the credentials are no longer accepted.
    if (const auto caller = sources.empty() ? registry.call("GET", {"caller"}) : json::value{};
        !caller && caller.error().code == errc::permission_denied) {
      return fail(caller.error());
    }
    if (sources.size() > 1) printer.name_servers();
    is_idle = true;
    for (const auto& source : sources) {
      auto& files = followers[source.server];
      const auto mark = field(marks, source.server);
      const bool is_unchanged = !mark.empty() && mark == field(old_marks, source.server);
      if (is_unchanged && !files.empty() && std::ranges::all_of(files, &log_follower::is_idle)) continue;
      follow_server(line, registry, source, printer, files);
      for (auto& file : files) {
        if (const auto outcome = file.catch_up(registry, source); !outcome) return fail(outcome.error());
        // A removed server has no mark either, but it writes nothing more that is worth polling for.
        is_idle &= file.is_idle() && (!mark.empty() || !source.node.empty());
      }
    }
  } while (line.follows && pause_while_read(std::chrono::milliseconds{250}));
  auto all_files = followers | std::views::values | std::views::join;
  return !line.follows && std::ranges::any_of(all_files, &log_follower::has_failed) ? 1 : 0;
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
