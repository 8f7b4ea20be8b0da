#include "muster/cluster/guests/guest_actor.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/work_drain.hpp"
#include "muster/base/overloaded.hpp"
#include "muster/base/prng.hpp"
#include "muster/cluster/guests/connection_reader.hpp"
#include "muster/cluster/guests/gateway_selector.hpp"
#include "muster/cluster/guests/guest_listeners.hpp"
#include "muster/cluster/guests/tunnel_actor.hpp"
#include "muster/cluster/wire/path_messages.hpp"
#include "muster/membership/bounds.hpp"
#include "muster/membership/member.hpp"

namespace muster::cluster::guests {
namespace {

class guest_actor final : public tunnel_actor {
 public:
  guest_actor(std::reference_wrapper<actor_system> system, options settings, actor_node self,
              std::shared_ptr<node_state> state, std::shared_ptr<const arrivals> incoming,
              std::shared_ptr<transport> over, std::shared_ptr<connection_reader> reader)
      : tunnel_actor{system, std::move(settings), std::move(self), std::move(state), std::move(incoming)},
        over_{std::move(over)},
        reader_{std::move(reader)} {}

  void on_stop(context& self) override {
    tunnel_actor::on_stop(self);
    if (const welcomed* const visit = selector_.current()) {
      contacted_.erase(visit->gateway.name);
      for (const std::string& member : contacted_) write(visit->connection, signal_kind::bye, member);
      // Send `bye` to the gateway last, because that ends the session through which the other members are notified.
      write(visit->connection, signal_kind::bye, visit->gateway.name);
    }
    view_.end();
    listeners_.publish(view_.poll_effects());
    over_->stop();
    for (const auto& callback : std::exchange(leave_callbacks_, {})) {
      listeners_.call_user_code("the leave callback", callback);
    }
  }

 private:
  // --- inputs ---

  void handle_input(context& self, node_message& message) override {
    const auto show = [&](const auto& request) {
      apply_view(self);
      listeners_.handle(request);
    };
    std::visit(
        overloaded{[&](node_input::about_guests& about) { handle(self, about.content); },
                   [&](node_input::subscription& request) { show(request); },
                   [&](node_input::add_lease_holder& request) { show(request); },
                   [&](node_input::run_callback& request) { show(request); },
                   [&](node_input::drain& request) { request.on_done(); },
                   [&](node_input::finish_sending& request) { finish_sending(self, std::move(request.on_done)); },
                   [&](node_input::handed_over&) {
                     for (auto& on_done : std::exchange(finish_callbacks_, {}))
                       exchange_.links().finish_sending(std::move(on_done));
                   },
                   [&](node_input::leave& request) { leave(std::move(request.when_left)); },
                   [&](node_input::work_drained&) { self.stop(); }, [](auto&) {}},
        message);
  }

  void handle(context& self, any_input& content) {
    std::visit(overloaded{[&](welcomed& answer) { selector_.handle_welcome(answer, self.now()); },
                          [&](guest_connection_failed& failure) { selector_.handle_failure(failure, self.now()); },
                          [&](sought& question) { (void)send_frame(question.member, {}); },
                          [&](key_wanted& wanted) { view_.follow(wanted.key); },
                          [&](keys_wanted& wanted) { view_.list_keys(std::move(wanted)); }, [](auto&) {}},
               content);
  }

  void handle_notice(context& self, const actor_node& peer, notice& received) override {
    if (received.visit != selector_.number()) return;
    std::visit(overloaded{[&](member_list& members) {
                            view_.handle(peer.name, std::move(members));
                            apply_view(self);
                          },
                          [](request&) {}, [&](auto& rows) { view_.handle(std::move(rows)); }},
               received.content);
  }

  void handle_lost_notice(const actor_node& peer) override {
    const welcomed* const visit = selector_.current();
    if (visit != nullptr && visit->gateway == peer) reader_->handle_connection_lost(visit->connection);
  }

  // --- leaving ---

  void leave(std::function<void()> when_left) {
    leave_callbacks_.push_back(std::move(when_left));
    const auto& kernel = system_.kernel();
    actor_kernel::drain_work(kernel, kernel->stop_times(), actor_kernel::placed_actors::left_out, [state = state_] {
      state->inbox.tell_with_callback<node_input::finish_sending>(
          [state] { state->inbox.tell(node_input::work_drained{}); });
    });
  }

  void finish_sending(const context& self, std::function<void()> on_done) {
    finish_callbacks_.push_back(std::move(on_done));
    if (finish_callbacks_.size() == 1) {
      listeners_.hand_over([own = self.self()] { own.tell(node_input::handed_over{}); });
    }
  }

  // --- effects ---

  instant advance(context& self) override {
    if (reader_->take_traffic()) selector_.handle_traffic(self.now());
    const gateway_selector::effects effects = selector_.poll_effects(self.now());
    for (const std::string& connection : effects.disconnects) over_->disconnect(connection);
    for (const auto& [connection, kind] : effects.calls) write(connection, kind, selector_.last_gateway());
    if (effects.has_lost_cluster) view_.handle_lost_cluster();
    if (effects.has_new_gateway) {
      update_links(self);
      view_.handle_new_gateway();
    }
    if (effects.reminds_members) {
      for (const std::string& member : contacted_) (void)send_frame(member, {});
    }
    if (std::string blocker = selector_.blocker(self.now()); blocker != view_.snapshot().why_no_gateway) {
      self.write(blocker.empty() ? event{severity::warning, "gateway_found"}
                                       .with("node", self_.name)
                                       .with("message", "this guest has reached a gateway; no action is needed")
                                 : event{severity::warning, "gateway_missing"}
                                       .with("node", self_.name)
                                       .with("why", blocker)
                                       .with("message",
                                             "this guest cannot reach the cluster, and keeps trying; check --seed and "
                                             "that the seeds are running"));
      view_.set_blocker(std::move(blocker));
    }
    apply_view(self);
    return selector_.next_deadline();
  }

  void apply_view(context& self) {
    const guest_view::effects effects = view_.poll_effects();
    if (effects.members_changed) update_links(self);
    listeners_.publish(effects);
    for (const auto& [kind, node, address] : effects.events) {
      if (kind != member_event_kind::left && kind != member_event_kind::removed) continue;
      contacted_.erase(node.name);
      usable_.erase(node);
      forget(node);
    }
    const welcomed* const visit = selector_.current();
    if (visit == nullptr) return;
    for (const request& asked : effects.requests) {
      if (!send_notice(visit->gateway.name, visit->visit, asked)) return handle_lost_notice(visit->gateway);
    }
  }

  /// Creates a link to each member. The gateway gets its link even before it has sent the member list.
  void update_links(context& self) {
    const welcomed* const visit = selector_.current();
    member_snapshot peers;
    peers.self = self_;
    if (visit != nullptr) peers.members.push_back({visit->gateway, visit->gateway.name, /*meta=*/{}});
    for (const listed_member& listed : view_.members()) {
      const member& state = listed.state;
      if (visit != nullptr && state.node.name == visit->gateway.name) continue;
      peers.members.push_back({state.node, state.node.name, /*meta=*/{}, state.is_reachable && !state.has_broken_link});
    }
    exchange_.links().handle_members(peers);
    for (const member& peer : peers.members) {
      if (peer.is_reachable && usable_.insert(peer.node).second) actors_.handle_node_up(peer.node, self.now());
      if (peer.is_reachable || usable_.erase(peer.node) == 0) continue;
      actors_.handle_node_unreachable(peer.node);
      system_.kernel()->handle_unreachable(peer.node);
    }
  }

  send_outcome send_frame(const std::string& peer, byte_view frame) override {
    const welcomed* const visit = selector_.current();
    if (visit == nullptr) return send_outcome::refused;
    contacted_.insert(peer);
    return write(visit->connection, signal_kind::to_member, peer, frame);
  }

  send_outcome write(const std::string& connection, signal_kind kind, std::string_view member = {},
                     byte_view body = {}) {
    const signal content{kind, selector_.number(), self_.name, self_.incarnation.value(), member, body};
    return over_->send(connection, channel::actors, encode_signal(cluster_key_, self_, content));
  }

  const std::shared_ptr<transport> over_;
  const std::shared_ptr<connection_reader> reader_;
  const std::uint64_t cluster_key_{cluster_key(options_.cluster)};
  gateway_selector selector_{options_.seeds, system_.now()};
  guest_view view_{self_};
  guest_listeners listeners_{*state_, view_};
  std::set<std::string> contacted_;  // the members that know of this guest
  std::set<actor_node> usable_;      // the members whose links currently accept messages
  std::vector<std::function<void()>> finish_callbacks_;
  std::vector<std::function<void()>> leave_callbacks_;
};

}  // namespace

result<void> start_guest(actor_system& system, options settings, const attachment& dependencies,
                         const std::shared_ptr<node_state>& state, const std::shared_ptr<const arrivals>& incoming) {
  if (settings.seeds.empty()) return fail(errc::invalid_argument, "a guest needs a seed; set --seed (cluster.seeds)");
  prng random{dependencies.seed};
  constexpr std::uint64_t suffix_count = std::uint64_t{1} << 48U;
  const actor_node self{fmt::format("{}{}{:012x}", stem_of(settings.name), guest_mark, random.below(suffix_count)),
                        node_incarnation{membership::make_incarnation(dependencies.wall_clock_ms, random).value()}};
  if (auto valid =
          check_node_name("the guest's name (including its random suffix)", self.name, membership::name_bytes_max);
      !valid) {
    return fail(std::move(valid).error());
  }
  // Rotate the seeds, so that guests with the same list choose different gateways.
  std::rotate(settings.seeds.begin(),
              settings.seeds.begin() + static_cast<std::ptrdiff_t>(random.below(settings.seeds.size())),
              settings.seeds.end());
  // Extend the drain timeout, so that a guest's last messages can use all the time that the shutdown allows. They may
  // have to wait for a new gateway, or for a member to work off this guest's backlog.
  settings.drain_timeout = settings.link_timeout;

  const auto reader = std::make_shared<connection_reader>(self.name, state, incoming);
  if (auto started = dependencies.over->start(reader); !started) return fail(std::move(started).error());
  state->members.with(
      [&](auto& snapshot) { snapshot = std::make_shared<member_snapshot>(guest_view{self}.snapshot()); });
  const actor_node previous_identity = system.node();
  system.set_node(self);
  const auto spawned =
      system.try_spawn_system<guest_actor>({.name = std::string{node_actor_name}, .is_brief = true}, std::ref(system),
                                           std::move(settings), self, state, incoming, dependencies.over, reader);
  if (!spawned) {
    dependencies.over->stop();
    system.set_node(previous_identity);
    return fail(spawned.error());
  }
  state->inbox.open(*spawned);
  return {};
}

}  // namespace muster::cluster::guests
