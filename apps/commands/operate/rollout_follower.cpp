#include "apps/commands/operate/rollout_follower.hpp"

#include <algorithm>
#include <thread>

#include "apps/commands/operate/interrupt_notice.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/common/grid_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/shell_word.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/entropy.hpp"

namespace muster::apps::operate {
namespace {

void warn_of_left_out(const std::string& program, const json::value& update) {
  if (const auto servers = left_out_text(update); !servers.empty()) {
    print_warning(
        program,
        fmt::format("the rollout skipped these servers, which get the change only when their nodes work again: {}",
                    servers));
  }
}

}  // namespace

std::string new_rollout_id(const result<json::value>& replicas) {
  const auto is_master = [](const json::value& one) { return field(one, "role") == "master"; };
  return replicas && std::ranges::any_of(replicas->as_array(), is_master) ? os::random_uuid().str() : "";
}

std::optional<rollout_target> rollout_target_of(const json::value& application) {
  const auto* target = application.as_object().if_contains("rollout_target");
  if (target == nullptr || target->is_null()) return std::nullopt;
  return rollout_target{field(*target, "id"), target->at("descriptor"),
                        parse_duration(field(*target, "delay")).value_or(duration{}),
                        parse_duration(field(*target, "stable")).value_or(duration{})};
}

std::string rollout_follower::interruption_text() const {
  return fmt::format("\nAn unfinished rollout goes on, and `muster status` shows it. To {}: muster app undo {}{}\n",
                     subject_.is_restart ? "cancel it" : "roll it back", printable(shell_word(subject_.application)),
                     grid_options_text(properties_));
}

result<void> rollout_follower::await(const std::function<result<void>()>& request) {
  const interrupt_notice notice{interruption_text()};
  auto answer = request();
  if (id().empty() || (answer && subject_.is_restart)) return answer;
  if (answer) {
    api_client master{properties_, grid::ice::admin_client::purpose::for_writing};
    const auto found = master.call("GET", {"rollouts"}, {{"rollout", id()}});
    if (found && !found->as_array().empty()) warn_of_left_out(subject_.program, found->at(0));
    return answer;
  }
  if (answer.error().code == errc::permission_denied) return answer;
  answer = follow(answer.error());
  show_progress({});
  return answer;
}

result<void> rollout_follower::await_or_join(const std::function<result<void>()>& request,
                                             const std::function<std::string()>& find_same) {
  auto same = find_same();
  if (same.empty()) {
    auto answer = await(request);
    const bool was_rejected = !answer && answer.error().code != errc::outcome_unknown && record_.is_null();
    if (was_rejected) same = find_same();
    if (same.empty()) return answer;
  }
  subject_.id = std::move(same);
  const interrupt_notice notice{interruption_text()};
  print_warning(subject_.program, "this change is already being rolled out; following that rollout");
  has_announced_wait_ = true;
  auto answer = follow({errc::outcome_unknown, "the result of the running rollout is unknown (see `muster status`)"});
  show_progress({});
  return answer;
}

result<void> rollout_follower::follow(const error& refusal) {
  std::optional<api_client> master{std::in_place, properties_, grid::ice::admin_client::purpose::for_writing};
  std::string wait_reason;
  const auto timeouts = master->timeouts();
  auto deadline = timeouts.deadline();
  do {
    if (!master) master.emplace(properties_, grid::ice::admin_client::purpose::for_writing);
    const auto found = master->call("GET", {"rollouts"}, {{"rollout", id()}, {"at", "master"}});
    if (!found && found.error().code == errc::permission_denied) {
      return fail(errc::outcome_unknown, "{}; the command cannot follow the rollout: {}", refusal.message,
                  found.error().message);
    }
    if (found && found->as_array().empty()) {
      return record_.is_null()
                 ? fail(refusal)
                 : fail(errc::conflict,
                        "the master no longer has this rollout; check the deployed version with `muster app list`");
    }
    if (found) record_ = found->at(0);
    if (found && field(record_, "state") != "running") {
      const bool is_own_answer =
          !has_announced_wait_ && refusal.code != errc::outcome_unknown && field(record_, "taken_over") != "true";
      return is_own_answer ? fail(refusal) : outcome();
    }
    if (!std::exchange(has_announced_wait_, true)) {
      print_warning(
          subject_.program,
          found ? "the master has not finished the rollout; waiting for it or its successor to continue"
                : fmt::format("this command reaches no master ({}); waiting for a master to continue the rollout",
                              printable(found.error().message)));
    }
    if (found && field(record_, "running") == "true") {
      deadline = timeouts.deadline();
      // Print why the rollout is waiting as a warning too, because the progress line appears only on a terminal and not
      // in a CI log.
      if (const auto reason = field(record_, "waiting");
          std::exchange(wait_reason, reason) != reason && !reason.empty()) {
        show_progress({});
        print_warning(subject_.program, "the rollout is waiting: " + printable(reason));
      }
      show_progress(printable(rollout_text(record_)) + " ...");
    } else {
      master.reset();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{250});  // tidy: allow, because it polls another process
  } while (os::now() < deadline);
  if (const auto reason = field(record_, "waiting"); !reason.empty()) {
    return fail(errc::outcome_unknown, "the rollout is unfinished: {}", printable(reason));
  }
  return fail(errc::outcome_unknown,
              "this command has seen no master continue the rollout within {}, so its outcome is unknown; the next "
              "master resumes it automatically; see `muster app rollouts`",
              to_duration_text(timeouts.silence));
}

result<void> rollout_follower::outcome() const {
  const auto state = field(record_, "state");
  const auto failure = printable(field(record_, "failure"));
  if (state == "failed") {
    return fail(errc::conflict, "the rollout has failed{}, because {}",
                subject_.is_restart ? "" : " and its update was discarded", failure);
  }
  if (state != "complete") {
    return fail(errc::conflict, "the rollout is interrupted until you run `muster app resume` or `muster app undo`{}{}",
                failure.empty() ? "" : ": ", failure);
  }
  if (!subject_.is_restart) warn_of_left_out(subject_.program, record_);
  return {};
}

}  // namespace muster::apps::operate
