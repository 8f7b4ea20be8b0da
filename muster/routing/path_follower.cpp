#include "muster/routing/path_follower.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/path_observation.hpp"
#include "muster/actor/remote_ref.hpp"
#include "muster/cluster/node.hpp"
#include "muster/cluster/roles.hpp"
#include "muster/cluster/wire/path_messages.hpp"
#include "muster/routing/routee_table.hpp"

namespace muster::routing {
namespace {

constexpr duration question_retry_delay = std::chrono::milliseconds{500};

struct local_routee_changed {
  static constexpr bool skips_dead_letter = true;
};
struct retry_questions {
  static constexpr bool skips_dead_letter = true;
};
using follower_message =
    std::variant<cluster::member_news, cluster::path_answer, local_routee_changed, retry_questions>;

/// The system actor that keeps a path router's routees up to date. It drives a `routee_table`, which decides which
/// members to watch, and which to ask whether they have an actor at the path (a *question*). This actor runs no user
/// code.
class follower_actor final : public actor<follower_message> {
 public:
  follower_actor(std::shared_ptr<cluster::node> cluster_node, routee_table table, path_follower::listener on_change)
      : node_{std::move(cluster_node)}, table_{std::move(table)}, on_change_{std::move(on_change)} {}

  void on_start(context& self) override {
    local_path_observation_.emplace(self.here().kernel, table_.path(),
                                    [follower = self.self()] { (void)follower.try_tell(local_routee_changed{}); });
    node_->subscribe(self.self());
    apply_effects(self);
  }

  void receive(context& self, follower_message input) override {
    if (const auto* membership_update = std::get_if<cluster::member_news>(&input)) {
      is_subscribed_ = true;
      table_.handle_members(*membership_update);
    } else if (const auto* answer = std::get_if<cluster::path_answer>(&input)) {
      table_.handle_answer(answer->address);
    } else if (std::holds_alternative<retry_questions>(input)) {
      is_retry_pending_ = false;
      // Repeat the subscription to membership changes until it succeeds, because a node ignores subscriptions between
      // leaving its cluster and joining again.
      if (!is_subscribed_) node_->subscribe(self.self());
      table_.handle_retry();
    }
    apply_effects(self);
  }

  void on_terminated(context& self, const terminated& notice) override {
    table_.handle_watch_ended(notice.ref.address());
    apply_effects(self);
  }

  void on_drained(context& self) override {
    on_change_(table_.routees(), table_.is_settled());
    if (!table_.wants_retry() && is_subscribed_) return;
    if (!std::exchange(is_retry_pending_, true)) self.after(question_retry_delay, retry_questions{});
  }

  void on_stop(context&) override { on_change_(/*routees=*/{}, /*is_settled=*/true); }

 private:
  void apply_effects(context& self) {
    const routee_table::effects effects = table_.poll_effects();
    for (const auto& [target, is_wanted] : effects.watches) {
      is_wanted ? self.watch(cluster::path_ref(self.here().kernel, target))
                : self.unwatch(cluster::path_ref(self.here().kernel, target));
    }
    for (const actor_address& target : effects.questions)
      (void)cluster::path_ref(self.here().kernel, target).try_tell({self.self().address()});
    self.call_when_drained();
  }

  const std::shared_ptr<cluster::node> node_;
  routee_table table_;
  const path_follower::listener on_change_;
  std::optional<actor_kernel::path_observation> local_path_observation_;
  bool is_subscribed_{false};  // the first `member_news` has arrived
  bool is_retry_pending_{false};
};

result<void> check_routee_path(std::string_view path) {
  constexpr std::string_view root = "/user/";
  constexpr std::size_t bytes_max = 1024;
  if (!path.starts_with(root) || path.size() > bytes_max) {
    return fail(errc::invalid_argument, "the path '{}' of a router must begin with {} and have at most {} bytes",
                path.substr(0, bytes_max), root, bytes_max);
  }
  const std::string subject = fmt::format("in the path '{}' of a router, the name", path);
  for (std::size_t begin = root.size(); begin <= path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    if (auto valid = actor_kernel::check_name(subject, path.substr(begin, end - begin)); !valid) return valid;
    begin = end + 1;
  }
  return {};
}

}  // namespace

path_follower::path_follower(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, std::string path,
                             std::string role, listener on_change)
    : kernel_{system.kernel()}, path_{std::move(path)}, role_{std::move(role)} {
  result<void> valid = check_routee_path(path_);
  if (valid && !role_.empty()) valid = cluster::check_role(role_);
  if (!valid) throw refused{valid.error()};
  if (cluster_node == nullptr) {
    throw refused{
        {errc::invalid_argument,
         fmt::format("the router for the path {} was given a null cluster node; pass the node from cluster::join",
                     path_)}};
  }
  const auto members = cluster_node->members();
  *is_syncing_ = members->view == cluster::view_state::gathering;
  routee_table table{path_, role_, members};
  on_change(table.routees(), table.is_settled());
  listener publish = [on_change = std::move(on_change), is_syncing = is_syncing_, kernel = kernel_,
                      source = early_key_.hash()](std::span<const actor_address> routees, bool is_settled) {
    on_change(routees, is_settled);
    if (is_settled) *is_syncing = false;
    kernel->waits.wake_each(source);  // see `early_messages::listing_wait_key`
  };
  // `is_brief` gives a system actor priority over user actors. Without that priority, busy user actors could delay the
  // removal of a leaving member from the routees.
  actor_ = system.spawn_system<follower_actor>(
      spawn_options{.name = fmt::format("routers/{}", kernel_->next_unique_number()), .is_brief = true}, cluster_node,
      std::move(table), std::move(publish));
}

path_follower::~path_follower() { actor_kernel::refs::target(actor_)->handle_stop(stop_when::drained); }

void path_follower::publish_unrouted(const actor_kernel::message_type& type) const {
  const actor_kernel::ref_target_ptr missing_routee{
      new actor_kernel::typed_stopped_target<std::monostate>{kernel_, {kernel_->node(), path_, any_incarnation}}};
  kernel_->dead_letter_sink().publish(actor_kernel::refs::any(missing_routee), type, dead_letter_reason::unreachable);
}

error path_follower::no_actor_error() const {
  return {errc::unavailable, fmt::format("no reachable member{} has an actor at {}",
                                         role_.empty() ? "" : fmt::format(" with the role '{}'", role_), path_)};
}

}  // namespace muster::routing
