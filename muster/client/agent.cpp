#include "muster/client/agent.hpp"

#include <utility>

#include "muster/client/agent_link.hpp"
#include "muster/client/renewer.hpp"
#include "muster/client/service_watcher.hpp"
#include "muster/config/service_follower.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::client {
namespace {

result<config::instance_list> follow_for_seeds(const std::string& service, std::shared_ptr<event_log> log) {
  constexpr std::chrono::milliseconds first_answer_timeout{200};
  auto link = agent_link::make({.log = log.get()});
  if (!link) return fail(std::move(link).error());
  try {
    // Use failing instances as seeds too, because an instance's health check may pass only after it has joined the
    // cluster. The callback exists only to keep the log alive.
    const auto watch = owning_process::make_shared<service_watcher>(
        std::make_shared<agent_link>(*std::move(link)), service, [log](const service_view&) {},
        follow_options{.includes_failing = true});
    (void)watch->view(first_answer_timeout);
    // Fail if the agent rejects the token. Otherwise the node would start and pass its check, but never find a seed.
    if (auto allowed = watch->check_rights(); !allowed) return fail(std::move(allowed).error());
    return [watch]() -> std::optional<std::vector<service_instance>> {
      const auto view = watch->view(duration{0});
      if (*view == service_view{}) return std::nullopt;
      return view->instances;
    };
  } catch (const refused& failure) {
    return fail(failure.cause());
  }
}

}  // namespace

result<void> registration::status(any_duration timeout) const {
  if (!renewer_) {
    return fail(errc::not_found, "this handle has no registration; use a handle that agent::offer has returned");
  }
  return renewer_->status(timeout);
}

std::shared_ptr<const service_view> service_watch::lookup() const { return await_answer(duration{0}); }

std::shared_ptr<const service_view> service_watch::await_answer(any_duration timeout) const {
  return watcher_ ? watcher_->view(timeout) : std::make_shared<service_view>();
}

agent::agent(const agent_options& options) {
  auto link = agent_link::make(options);
  if (!link) throw refused{std::move(link).error()};
  link_ = std::make_shared<agent_link>(*std::move(link));
}

registration agent::offer(service_instance instance, any_duration ttl) const {
  if (instance.port == 0) {
    throw refused{{errc::invalid_argument, "agent::offer needs a port; set service_instance::port"}};
  }
  if (const duration length = ttl; length < std::chrono::seconds{1} || length > std::chrono::hours{24}) {
    throw refused{{errc::invalid_argument, "the TTL given to agent::offer must be from 1 s to 24 h"}};
  }
  // Include the host in the default id. If programs on several machines register directly at one server, without local
  // agents, their ids must differ.
  const auto host = instance.address.empty() ? os::host_name() : instance.address;
  if (instance.id.empty()) instance.id = fmt::format("{}-{}-{}", instance.name, host, instance.port);
  if (auto valid = check_limits(instance); !valid) throw refused{std::move(valid).error()};
  registration out;
  out.renewer_ = keep_registered(link_, {std::move(instance), ttl});
  return out;
}

service_watch agent::follow(std::string name, callback on_change, follow_options options) const {
  if (auto valid = check_limits({name}); !valid) throw refused{std::move(valid).error()};
  service_watch out;
  out.watcher_ = owning_process::make_shared<service_watcher>(link_, std::move(name), std::move(on_change), options);
  return out;
}

}  // namespace muster::client

muster::config::service_follower muster_service_follower() { return &muster::client::follow_for_seeds; }
