#include "muster/grid/agent_runtime/agent_resolver.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/os/entropy.hpp"

namespace muster::agent_runtime {
namespace {

/// Resolvers give up after five seconds.
constexpr duration dns_wait_max = std::chrono::seconds{3};

}  // namespace

agent_resolver::agent_resolver(agent_driver& agent, const config::service_settings& settings)
    : agent_{agent}, prompt_zone_{settings, os::entropy_seed()}, late_zone_{settings, os::entropy_seed()} {
  strand_.at_turn_end([this] { turn(); });
}

bytes agent_resolver::take(byte_view query, const config::ip_address& sender, bool is_stream,
                           const os::dns_server::postponer& postpone) {
  const auto over = is_stream ? dns::carrier::tcp : dns::carrier::udp;
  if (auto reply = answer(prompt_zone_, {query, sender, over})) return *std::move(reply);
  auto late = postpone();
  if (!late) return dns::server_failure(query);
  waiting_query entry{{query.begin(), query.end()}, sender, over, std::move(late), strand_.now() + dns_wait_max};
  strand_.post([this, entry = std::move(entry)]() mutable { waiting_.push_back(std::move(entry)); });
  return {};
}

std::optional<bytes> agent_resolver::answer(dns::responder& zone, const question& asked) const {
  using enum agents::coverage;
  const auto knowledge = agent_.current();
  const auto& view = knowledge->picture.services;
  auto worst = known;
  if (!knowledge->follows_everything || knowledge->of_topic(agents::everything) != known) {
    const auto need = [&](const std::string& topic) {
      const auto found = knowledge->of_topic(topic);
      // Anybody can ask for any name, so only those that exist are followed.
      if (topic == agents::all_hosts || view.has(topic)) agent_.want(topic, found == known);
      return found;
    };
    const auto names = zone.lookups_of(asked.query, asked.sender, view);
    bool has_own = false;
    for (const auto& name : names.services) {
      worst = std::max(worst, need(name));
      has_own |= view.by_name.get(name) != nullptr;
    }
    // Without outlines each other reading of the name is unknown, but an instance of the agent's own is an answer.
    if (worst == unknown && has_own && !knowledge->facts) worst = known;
    if (!names.nodes.empty()) worst = std::max(worst, need(std::string{agents::all_hosts}));
  }
  if (worst == awaited) return std::nullopt;
  return worst == known ? zone.answer(asked.query, asked.sender, asked.over, &view) : dns::server_failure(asked.query);
}

void agent_resolver::wake() {
  if (has_waiting_) strand_.post([] {});
}

void agent_resolver::turn() {
  // This comes before the look at the services, so that no later change is missed.
  has_waiting_ = !waiting_.empty();
  std::erase_if(waiting_, [this](const waiting_query& one) {
    auto reply = answer(late_zone_, {one.query, one.sender, one.over});
    if (!reply && strand_.now() < one.deadline) return false;
    one.reply(reply ? *std::move(reply) : dns::server_failure(one.query));
    return true;
  });
  strand_.wake_at(waiting_.empty() ? instant_never : waiting_.front().deadline);
}

}  // namespace muster::agent_runtime
