#include "muster/cluster/guests/tunnel_actor.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/overloaded.hpp"
#include "muster/cluster/messaging/lost_messages.hpp"
#include "muster/cluster/wire/link_notices.hpp"

namespace muster::cluster::guests {

/// The transport that the links write to. It passes each frame to `send_frame`, and uses peers' names as addresses.
class tunnel_actor::tunnel final : public transport {
 public:
  explicit tunnel(tunnel_actor& owner) noexcept : owner_{owner} {}

  result<std::string> start(std::shared_ptr<transport_receiver>) override { return {}; }
  void stop() override {}
  send_outcome send(const std::string& peer, channel, const shared_frame& frame) override {
    return owner_.send_frame(peer, *frame);
  }

 private:
  tunnel_actor& owner_;
};

tunnel_actor::tunnel_actor(actor_system& system, options settings, actor_node self, std::shared_ptr<node_state> state,
                           std::shared_ptr<const arrivals> incoming)
    : system_{system},
      options_{std::move(settings)},
      self_{std::move(self)},
      state_{std::move(state)},
      actors_{options_, self_,
              [this](const actor_node& peer) { return state_->link_to(peer) ? std::optional{true} : std::nullopt; }},
      exchange_{system,
                state_,
                std::move(incoming),
                {.settings = options_,
                 .self = self_,
                 .actors = actors_,
                 .on_lost =
                     [this](const lost_message& message) {
                       message.name == link_notice::guest ? handle_lost_notice(message.to.node)
                                                          : report_lost(system_, message);
                     },
                 .on_traffic = [this](const link_traffic& traffic) { handle_traffic(traffic); },
                 .on_control =
                     [this](const actor_node& peer, byte_view envelope) {
                       (void)actors_.handle_link_control(peer, envelope, system_.now());
                     }}} {}

void tunnel_actor::on_start(context& self) {
  state_->inbox.open(self.self());
  state_->transport = std::make_shared<tunnel>(*this);
  exchange_.links().start(self.self());
  on_drained(self);
}

void tunnel_actor::receive(context& self, node_message message) {
  if (const auto* const flush = std::get_if<node_input::flush_link>(&message)) return exchange_.handle(self, *flush);
  std::visit(overloaded{[&](node_input::link_message& arrived) {
                          if (arrived.message.name != link_notice::guest) return exchange_.handle(self, arrived);
                          if (auto read = decode_notice(arrived.message.content)) {
                            handle_notice(self, arrived.link->settings().peer, *read);
                          }
                        },
                        [&](node_input::link_losses& losses) { exchange_.handle(self, losses); },
                        [&](node_input::local_ended& ended) { exchange_.handle(self, ended); },
                        [&](node_input::recheck_path& recheck) { exchange_.handle(self, recheck); },
                        [&](node_input::remote_watch& change) {
                          if (!change.is_wanted) return actors_.unwatch(change.watcher, self.now());
                          actors_.watch(change.watcher, /*is_known_gone=*/false, self.now());
                        },
                        [&](node_input::tick&) {
                          timer_deadline_ = instant_never;
                          // Call `advance` before the links' timers run, so that it detects a long pause of this
                          // process first. The links then give up their messages instead of resending them.
                          advance(self);
                          if (exchange_.links().next_deadline() <= self.now()) exchange_.links().tick();
                          actors_.handle_tick(self.now());
                        },
                        [&](auto&) { handle_input(self, message); }},
             message);
  self.call_when_drained();
}

void tunnel_actor::on_drained(context& self) {
  const instant own_deadline = advance(self);
  apply_effects(self);
  const instant deadline = std::min({own_deadline, actors_.next_deadline(), exchange_.links().next_deadline()});
  if (deadline >= timer_deadline_) return;
  if (timer_deadline_ != instant_never) self.cancel(timer_);
  timer_deadline_ = deadline;
  timer_ = self.after(deadline - self.now(), node_input::tick{});
}

void tunnel_actor::on_stop(context& self) {
  state_->inbox.close();
  const auto links = state_->links.with([](const auto& all) { return all; });
  exchange_.links().end();
  for (const auto& [name, link] : links) forget(link->settings().peer);
  actors_.handle_cluster_left();
  apply_effects(self);
  state_->transport = nullptr;
}

void tunnel_actor::apply_effects(context& self) {
  remote_actors::effects taken = actors_.take_effects();
  ready effects;
  effects.link_controls = std::move(taken.link_controls);
  effects.watches = std::move(taken.watches);
  effects.terminated = std::move(taken.terminated);
  exchange_.apply(self, effects);
}

bool tunnel_actor::send_notice(const std::string& peer, std::uint64_t visit, const notice_content& content) const {
  const auto link = state_->link_to(peer);
  return link && link->send_notice({.path = {}, .name = link_notice::guest}, encode_notice(visit, content)) ==
                     peer_link::outcome::accepted;
}

void tunnel_actor::forget(const actor_node& peer) {
  actors_.handle_node_removed(peer);
  system_.kernel()->handle_unreachable(peer);
}

}  // namespace muster::cluster::guests
