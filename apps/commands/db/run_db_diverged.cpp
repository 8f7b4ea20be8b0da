#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/common/print_result.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/deployment/server_changes.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/ice/admin/reapply.hpp"
#include "muster/grid/replication/journal/diverged_tail.hpp"
#include "muster/grid/replication/store/undecided_tails.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

// The size limit for the file that `muster db diverged` reads. The file holds changes that a replica has dropped from
// the end of its log, so it is at most as large as that log.
constexpr std::size_t tail_bytes_max = std::size_t{1} << 30U;

constexpr std::string_view diverged_program = "muster db diverged";

int fail_diverged(const error& cause) {
  print_error(diverged_program, cause);
  return 1;
}

/// Reapplies the changes, through the agent if possible and otherwise over Ice. Returns how many succeeded.
result<std::size_t> apply_again(const grid_address& grid, std::span<const grid::catalog::change> changes,
                                const std::function<void(std::size_t, const result<std::string>&)>& report) {
  const auto* agent = grid.agent_for_changes();
  if (agent == nullptr) {
    return grid.for_ice().and_then(
        [&](const auto& properties) { return grid::ice::reapply(changes, properties, report); });
  }
  grid.warn_of_options_for_ice();
  std::size_t applied_count = 0;
  for (std::size_t index = 0; index < changes.size(); ++index) {
    const auto outcome = operate::send_change(*agent, changes[index]);
    if (outcome) ++applied_count;
    report(index, outcome);
  }
  return applied_count;
}

/// Prints the output of `muster db diverged`: text immediately, or with `--json` one object at the end.
class diverged_report {
 public:
  explicit diverged_report(bool writes_json) : writes_json_{writes_json} {}

  void add_change(grid::lineage::serial number, const std::string& description) {
    numbers_.push_back(number);
    changes_.emplace_back(boost::json::object{{"number", number.value()},
                                              {"change", grid::front_end::api::to_json_text(description)},
                                              {"applied", false},
                                              {"replaced", nullptr},
                                              {"error", nullptr}});
    add_line(fmt::format("{:>8}  {}", number, description));
  }

  void add_outcome(std::size_t index, const result<std::string>& old_proxy) {
    auto& change = changes_.at(index).as_object();
    change["applied"] = old_proxy.has_value();
    std::string text = "done";
    if (!old_proxy) {
      text = old_proxy.error().message;
      change["error"] = grid::front_end::api::to_json_text(text);
    } else if (!old_proxy->empty()) {
      text += ", in place of " + *old_proxy;
      change["replaced"] = grid::front_end::api::to_json_text(*old_proxy);
    }
    add_line(fmt::format("{:>8}  {}", numbers_.at(index), text));
  }

  [[nodiscard]] std::uint64_t number_of(std::size_t index) const { return numbers_.at(index).value(); }

  void add_line(std::string_view line) const {
    if (!writes_json_) fmt::print("{}\n", printable(line));
  }

  void finish(const grid::replication::diverged_tail& tail) const {
    print_result(writes_json_,
                 {{"replica", grid::front_end::api::to_json_text(tail.replica)},
                  {"master_term", tail.master_term.number},
                  {"total", tail.entries.size()},
                  {"changes", changes_}},
                 /*text=*/"");
  }

 private:
  bool writes_json_;
  std::vector<grid::lineage::serial> numbers_;
  boost::json::array changes_;
};

bool replaces_descriptor(const grid::catalog::change& change) {
  return std::holds_alternative<grid::catalog::sync_application>(change) ||
         std::holds_alternative<grid::catalog::update_application>(change);
}

/// Rejects a saved change that would delete a server's data, by trying it on a copy of the master's applications. A
/// saved descriptor lacks the servers that the new master has added, and nodes erase the data of removed servers.
class erasure_check {
 public:
  explicit erasure_check(grid::catalog::state deployed) : deployed_{std::move(deployed)} {}

  [[nodiscard]] result<void> admit(const grid::catalog::change& change) {
    auto next = rehearsed_;
    std::vector<grid::catalog::row> unused_rows;
    // Let a change that fails on the local copy pass, so that the master accepts or rejects it.
    if (!grid::catalog::apply(next, change, ++last_serial_, unused_rows)) return {};
    if (const auto erased = replaces_descriptor(change) ? find_erased(next) : names{}; !erased.empty()) {
      return fail(
          errc::conflict,
          "this change would remove '{}' with its data from its node; merge the change into the current descriptor and "
          "deploy that, or use --force",
          fmt::join(erased, "', '"));
    }
    rehearsed_ = std::move(next);
    return {};
  }

 private:
  using names = std::vector<std::string>;

  [[nodiscard]] names find_erased(const grid::catalog::state& next) const {
    names out;
    for (const auto& server : deployed_.servers()) {
      const auto is_elsewhere = [&](const grid::catalog::state& state) {
        const auto* found = state.find_server(server.entry.id);
        return found != nullptr && found->entry.node != server.entry.node;
      };
      if (is_elsewhere(next) && !is_elsewhere(rehearsed_)) out.push_back(server.entry.id);
      for (const auto& removed : grid::deployment::removals_of(server.entry, next)) {
        if (!grid::deployment::is_deployed(removed, rehearsed_)) continue;
        out.push_back(server.entry.id + (removed.service.empty() ? "" : "/" + removed.service));
      }
    }
    return out;
  }

  const grid::catalog::state deployed_;
  grid::catalog::state rehearsed_{deployed_};
  std::uint64_t last_serial_{deployed_.applications().size()};
};

/// Fetches the master's applications, to check that no reapplied change deletes a server's data. Returns an empty
/// catalog if that check is not needed.
result<grid::catalog::state> applications_to_protect(const show_diverged_tail& command,
                                                     std::span<const grid::catalog::change> changes) {
  if (command.is_forced || std::ranges::none_of(changes, replaces_descriptor)) return grid::catalog::state{};
  app_command_line line;
  line.properties = command.properties;
  return app::registry_access{line, grid::ice::admin_client::purpose::for_writing}.copy_applications();
}

/// Runs `muster db diverged --apply`, and returns the exit status. `total` is the number of changes in the whole file.
int apply_diverged(const show_diverged_tail& command, std::span<const grid::catalog::change> changes, std::size_t total,
                   diverged_report& report) {
  const auto grid = find_grid(diverged_program, command.properties);
  if (!grid) return fail_diverged(grid.error());
  auto applied = grid::replication::read_applied(command.file);
  if (!applied) return fail_diverged(applied.error());
  const auto deployed = applications_to_protect(command, changes);
  if (!deployed) return fail_diverged(deployed.error());

  erasure_check erasures{*deployed};
  std::vector<grid::catalog::change> to_send;
  std::vector<std::size_t> indexes;  // for each entry of `to_send`, its index in `changes`
  std::size_t skipped = 0;
  for (std::size_t index = 0; index < changes.size(); ++index) {
    if (command.only.empty() && applied->contains(report.number_of(index))) {
      report.add_line(fmt::format("{:>8}  was applied before", report.number_of(index)));
      ++skipped;
    } else if (const auto admitted = erasures.admit(changes[index]); !admitted) {
      report.add_outcome(index, fail(admitted.error()));
    } else {
      to_send.push_back(changes[index]);
      indexes.push_back(index);
    }
  }
  const auto sent = apply_again(*grid, to_send, [&](std::size_t position, const result<std::string>& outcome) {
    report.add_outcome(indexes[position], outcome);
    if (outcome) applied->insert(report.number_of(indexes[position]));
  });
  if (!sent) return fail_diverged(sent.error());
  report.add_line(fmt::format("{} of {} changes applied", skipped + *sent, changes.size()));
  if (const auto noted = grid::replication::note_applied(command.file, *applied, total); !noted) {
    print_warning(
        diverged_program,
        noted.error().message +
            "; to clear the problem in `muster status`, run this command with --discard as the replica's user");
  }
  return skipped + *sent == changes.size() ? 0 : 1;
}

int discard_diverged(const show_diverged_tail& command) {
  const auto was_undecided = grid::replication::mark_decided(command.file);
  if (!was_undecided) return fail_diverged(was_undecided.error());
  if (!*was_undecided) {
    return fail_diverged(
        {errc::not_found,
         fmt::format("no pending changes to discard are recorded for '{}'; give the file that `muster status` names",
                     command.file)});
  }
  print_result(command.writes_json, {{"discarded", true}},
               "the changes are discarded; their file has not been deleted\n");
  return 0;
}

}  // namespace

int run(const show_diverged_tail& command) {
  if (!command.should_apply) warn_of_unused_except(command.properties, {}, "without --apply");
  if (command.should_discard) return discard_diverged(command);  // works even if the file is corrupt
  const auto content = os::read_file(command.file, tail_bytes_max);
  if (!content) return fail_diverged(content.error());
  const auto tail = grid::replication::decode_tail(*content);
  if (!tail) return fail_diverged(tail.error());

  std::vector<grid::catalog::change> changes;
  diverged_report report{command.writes_json};
  for (const auto& entry : tail->entries) {
    if (!command.only.empty() && !std::ranges::contains(command.only, entry.number.value())) continue;
    auto change = grid::catalog::decode(entry.change.view());
    if (!change) return fail_diverged(change.error());
    report.add_change(entry.number, grid::catalog::describe(*change));
    changes.push_back(*std::move(change));
  }
  if (changes.empty() && !command.only.empty() && !tail->entries.empty()) {
    return fail_diverged({errc::not_found, fmt::format("--only {}: no such change; the file has changes {} to {}",
                                                       fmt::join(command.only, ","), tail->entries.front().number,
                                                       tail->entries.back().number)});
  }
  for (const auto number : command.only) {
    if (std::ranges::any_of(tail->entries, [&](const auto& entry) { return entry.number.value() == number; })) continue;
    warn_of_unused(fmt::format("--only {}", number), "because the file has no change with that number");
  }
  report.add_line(fmt::format("{} of {} changes that replica '{}' dropped in favour of term {}", changes.size(),
                              tail->entries.size(), tail->replica, tail->master_term));
  const int status = command.should_apply ? apply_diverged(command, changes, tail->entries.size(), report) : 0;
  report.finish(*tail);
  return status;
}

}  // namespace muster::apps
