#include <chrono>
#include <utility>

#include "apps/commands/backup/restorer.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/registry/deploy/update_policy.hpp"

namespace muster::apps::backup {
namespace {

using grid::catalog::transfer::restore_step;

/// Gathers small changes, so that they share a request and a commit.
class change_batch {
 public:
  explicit change_batch(const operate::api_client& master) : master_{master} {}

  [[nodiscard]] result<void> add(std::span<const grid::catalog::change> changes) {
    constexpr std::size_t bytes_max = std::size_t{128} << 10U;
    for (const auto& change : changes) {
      body_.blob(grid::catalog::encode(change));
      if (++count_ < grid::front_end::api::batch_changes_max && body_.written_bytes() < bytes_max) continue;
      if (auto sent = send(); !sent) return sent;
    }
    return {};
  }
  [[nodiscard]] result<void> send() {
    if (std::exchange(count_, 0) == 0) return {};
    return master_
        .call("POST", {"changes", "batch"}, /*parameters=*/{}, bytes_to_base64(std::exchange(body_, {}).take()))
        .transform([](const auto&) {});
  }

 private:
  const operate::api_client& master_;
  byte_writer body_;
  std::size_t count_{0};
};

bool rolls_servers(const restore_step& step, const grid::catalog::application* before) {
  const auto* sync = std::get_if<grid::catalog::sync_application>(&step.changes.front());
  if (sync == nullptr) return false;
  if (before->rollout) return true;
  const auto after = grid::catalog::descriptor::expand_application(*sync->descriptor);
  const auto difference = grid::catalog::descriptor::difference_of(*before->owned, after);
  const bool changes_servers = !difference.removed.empty() || !difference.added.empty() ||
                               !difference.restarted.empty() || !difference.changed.empty();
  return changes_servers && grid::catalog::check_can_roll(*before->owned, after);
}

/// Adds or updates one application at the master, and waits for its servers. `before` is null for a new application.
result<boost::json::value> send_application(const restore_step& step, const grid::catalog::application* before,
                                            const operate::api_client& master, bool allows_down) {
  operate::pairs parameters;
  // Also allow nodes to be down if the update rolls no server. Then it either changes no server, or it cannot roll and
  // `check_consent` has found that it stops no active server.
  if (allows_down || (before != nullptr && !rolls_servers(step, before))) parameters.emplace_back("allow-down", "true");
  // Set `rolling` for a new application too, so that the master protects any of its servers that are running. Nodes may
  // still run them if the registry has lost the application.
  if (before == nullptr) parameters.emplace_back("rolling", "true");
  const auto& change = step.changes.front();
  if (const auto* sync = std::get_if<grid::catalog::sync_application>(&change)) {
    if (before->rollout) return master.call("POST", {"applications", step.subject, "resume"}, parameters);
    const auto strategy = grid::catalog::strategy_of(*before);
    parameters.emplace_back("stable", to_duration_text(strategy.stable_time));
    if (grid::catalog::check_can_roll(*before->owned,
                                      grid::catalog::descriptor::expand_application(*sync->descriptor))) {
      parameters.insert(parameters.end(), {{"rolling", "true"}, {"delay", to_duration_text(strategy.delay)}});
    } else {
      parameters.emplace_back("restart", "true");
    }
  }
  parameters.insert(parameters.end(), {{"wait", "true"}, {"if-tag", grid::registry::tag_of(before)}});
  return master.call("POST", {"changes"}, parameters, bytes_to_base64(grid::catalog::encode(change)));
}

result<void> restore_application(const restore_step& step, const grid::catalog::state& planned_from,
                                 const operate::api_client& master, bool allows_down) {
  const auto outcome = send_application(step, planned_from.find_application(step.subject), master, allows_down);
  return outcome ? result<void>{}
                 : fail(outcome.error().code, "application '{}': {}", step.subject, outcome.error().message);
}

}  // namespace

std::vector<error> carry_out(std::span<const restore_step> steps, const grid::catalog::state& planned_from,
                             const operate::api_client& master, bool allows_down) {
  std::vector<error> failures;
  const auto succeeds = [&](const result<void>& outcome) {
    if (!outcome) failures.push_back(outcome.error());
    return outcome.has_value();
  };
  change_batch batch{master};
  for (const restore_step& step : steps) {
    if (step.changes.empty() || (step.verb == restore_step::action::remove && !failures.empty())) continue;
    const bool is_small = step.subject_kind != restore_step::kind::application;
    if (!succeeds(is_small ? batch.add(step.changes) : batch.send())) return failures;
    if (is_small) continue;
    operate::show_progress(printable(fmt::format("restoring application {} ...", step.subject)));
    const bool is_restored = succeeds(restore_application(step, planned_from, master, allows_down));
    operate::show_progress({});
    if (is_restored) continue;
    if (const auto code = failures.back().code; code != errc::conflict && code != errc::already_exists) return failures;
  }
  succeeds(batch.send());
  return failures;
}

}  // namespace muster::apps::backup
