#include "muster/grid/registry/rollout_requests.hpp"

#include "muster/grid/registry/rollout_keeper.hpp"

namespace muster::registry {

rollout_requests::rollout_requests(administration& owner)
    : owner_{owner}, keeper_{std::make_unique<rollout_keeper>(owner)} {}

rollout_requests::~rollout_requests() = default;

void rollout_requests::update(const requester& caller, const rollout_plan::shared_descriptor& target,
                              const update_policy& policy, done answer) {
  post_change(std::move(answer), [=, this](const done& then) { keeper_->begin_update(caller, target, policy, then); });
}

void rollout_requests::restart(const requester& caller, std::vector<std::string> servers, const update_policy& policy,
                               done answer) {
  post_change(std::move(answer), [=, this, servers = std::move(servers)](const done& then) {
    keeper_->begin_restart(caller, servers, policy, then);
  });
}

void rollout_requests::resume(const requester& caller, const std::string& name, rollout_goal goal, done answer) {
  post_change(std::move(answer), [=, this](const done& then) { keeper_->resume(caller, name, goal, then); });
}

void rollout_requests::take_over() {
  post([this] { keeper_->keep_watching(); });
}

void rollout_requests::leave() {
  post([this] { keeper_->close(); });
}

void rollout_requests::post_change(done answer, std::function<void(const done&)> use) {
  if (const auto allowed = owner_.may_change(); !allowed) return answer(refuse(allowed.error()));
  post([this, answer = std::move(answer), use = std::move(use)] {
    if (keeper_->is_closed()) return answer(refuse({errc::unavailable, "the master is shutting down"}));
    use(answer);
  });
}

void rollout_requests::post(std::function<void()> work) {
  owner_.ports_.service.sessions().strand().post(
      [keep_alive = owner_.shared_from_this(), work = std::move(work)] { work(); });
}

}  // namespace muster::registry
