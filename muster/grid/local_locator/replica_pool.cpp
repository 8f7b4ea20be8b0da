#include "muster/grid/local_locator/replica_pool.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/grid/ice/locate/registry_alias.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::local_locator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr duration pool_tick_interval = milliseconds{50};
constexpr duration ping_delay = milliseconds{150};
constexpr duration ping_answer_time = milliseconds{350};
constexpr int ping_timeout_ms = 3000;
constexpr duration registration_timeout = seconds{30};
/// How long the replicas may be silent before requests are answered from the cache. They may merely be busy, and a
/// stale answer is worse than a late one.
constexpr duration alone_delay = seconds{2};
constexpr duration replica_wait_max = seconds{3};
/// How long requests may wait after the node's start before they fail. It must exceed the 5 s after which a node that
/// reaches no replica loads its servers' stored configurations.
constexpr duration start_wait_max = seconds{6};

std::shared_ptr<Ice::ObjectPrx> without_tls(const std::shared_ptr<Ice::ObjectPrx>& registry) {
  auto endpoints = registry ? registry->ice_getEndpoints() : Ice::EndpointSeq{};
  std::erase_if(endpoints, muster::ice::is_secure);
  if (endpoints.empty()) return nullptr;
  // Try the endpoints in order, because the replica that has just answered lists its own endpoints first.
  return registry->ice_endpoints(endpoints)->ice_endpointSelection(Ice::EndpointSelectionType::Ordered);
}

}  // namespace

replica_pool::replica_pool(boost::asio::io_context& context, std::shared_ptr<daemon::loop_inbox> inbox,
                           ports dependencies)
    : inbox_{std::move(inbox)}, ports_{std::move(dependencies)}, started_at_{os::now()}, timer_{context} {}

void replica_pool::pass_on(const call_pointer& call) {
  const auto now = os::now();
  if (now >= refreshed_at_ + pool_tick_interval) refresh_replicas(now);
  if (auto open = std::make_shared<job>(job{call}); advance(open, now)) jobs_.push_back(std::move(open));
  if (!is_ticking_) tick();
}

void replica_pool::refresh_replicas(instant now) {
  refreshed_at_ = now;
  const auto before = std::exchange(replicas_, {});
  for (const auto& found : ports_.replicas()) {
    const auto locator = found->ice_connectionId("muster-locator")->ice_invocationTimeout(-1);
    const auto known = std::ranges::find_if(before, [&](const auto& one) { return *one->locator == *locator; });
    const Ice::Identity query{"Query", locator->ice_getIdentity().category};
    replicas_.push_back(
        known != before.end() ? *known : std::make_shared<replica>(replica{locator, locator->ice_identity(query)}));
  }
}

void replica_pool::tick() {
  is_ticking_ = true;
  timer_.expires_after(pool_tick_interval);
  timer_.async_wait([this](boost::system::error_code) {
    const auto now = os::now();
    refresh_replicas(now);
    bool has_silent = false;
    for (const auto& one : replicas_) {
      const bool is_overdue = one->pinged_at <= now - ping_answer_time && one->heard_at < one->pinged_at;
      if (is_overdue) one->silent_since = std::min(one->silent_since, one->pinged_at);
      if (one->silent_since == instant_never) continue;
      has_silent = true;
      ping(one, now);
    }
    std::erase_if(jobs_, [&](const job_pointer& open) { return !advance(open, now); });
    is_ticking_ = false;
    if (has_silent || !jobs_.empty()) tick();
  });
}

bool replica_pool::advance(const job_pointer& open, instant now) {
  if (!open->call->is_open()) return false;
  for (const auto& one : replicas_) {
    if (one->silent_since != instant_never || !open->awaited.contains(one)) continue;
    if (now >= std::max(open->sent_at, one->heard_at) + ping_delay) ping(one, now);
    open->gives_up_at = instant_never;
    return true;
  }
  for (const auto& one : replicas_) {
    if (one->silent_since != instant_never || open->refusers.contains(one)) continue;
    open->sent_at = now;
    send(open, one);
    return true;
  }
  if (!open->refusers.empty()) {
    open->call->answer(open->refusal);
    return false;
  }
  if (!is_alone(now)) return true;
  if (open->gives_up_at == instant_never) {
    open->gives_up_at = std::max(now + replica_wait_max, started_at_ + start_wait_max);
    ports_.on_alone(open->call, /*is_last=*/false);
  }
  if (now < open->gives_up_at) return true;
  ports_.on_alone(open->call, /*is_last=*/true);
  return false;
}

bool replica_pool::is_alone(instant now) const {
  // Do not fall back to the cache right after the start, because the node needs a moment to open its first sessions.
  return now >= started_at_ + ping_answer_time &&
         std::ranges::all_of(replicas_, [&](const auto& one) { return one->silent_since <= now - alone_delay; });
}

void replica_pool::send(const job_pointer& open, const replica_pointer& target) {
  open->awaited.insert(target);
  // Ice's threads may call these callbacks after the pool has been destroyed. That is safe, because the closed inbox
  // drops the posted work.
  const auto finish = [this, inbox = inbox_, open, target](ice_answer answer) {
    inbox->post([this, open, target, answer = std::move(answer)] {
      target->heard_at = os::now();
      target->silent_since = instant_never;
      ports_.on_answer(open->call, answer);
    });
  };
  const auto on_failure = [this, inbox = inbox_, open, target](const std::exception_ptr& failure) {
    inbox->post([this, open, target, failure] { handle_failure(open, target, failure); });
  };
  const auto invoke = [call = open->call, finish](Ice::ObjectPrx& object, const auto& failed) {
    const auto& request = call->request;
    auto context = request.context;
    if (request.operation == "getLocalRegistry") context[ice::registry_alias] = "1";
    object.ice_invokeAsync(
        request.operation, request.mode, muster::ice::to_range(request.params),
        [finish](bool is_ok, std::pair<const Ice::Byte*, const Ice::Byte*> body) {
          finish({is_ok ? reply_status::ok : reply_status::user_exception, {body.first, body.second}});
        },
        failed, /*sent=*/nullptr, context);
  };
  const auto& name = open->call->request.target.name;
  if (name != "LocatorRegistry") return invoke(name == "Query" ? *target->query : *target->locator, on_failure);
  // Registrations go to a different port of the replica than lookups. So treat a failure as a refusal of this request,
  // and do not mark the replica as unreachable.
  const auto on_refusal = [on_failure](const std::exception_ptr& failure) {
    on_failure(std::make_exception_ptr(Ice::UnknownException{__FILE__, __LINE__, muster::ice::to_text(failure)}));
  };
  const auto on_connected = [=, inbox = inbox_](const ice::peer_outcome& outcome) {
    if (!outcome) return on_refusal(outcome.error().attempts.front().cause);
    inbox->post([=] {
      // Skip a request that is no longer open, because a late registration could overwrite a newer one.
      if (open->call->is_open()) invoke(*outcome->proxy, on_refusal);
    });
  };
  target->locator->getRegistryAsync(
      [=](const std::shared_ptr<Ice::LocatorRegistryPrx>& registry) {
        const auto plain = without_tls(registry);
        if (!plain) {
          return finish(
              ice_answer::failure("the replicas accept this registration only over TLS; set Ice.Default.Locator to the "
                                  "replicas instead of the local locator"));
        }
        ice::peer_connector::of(plain->ice_getCommunicator())->connect({plain, registration_timeout}, on_connected);
      },
      on_failure);
}

void replica_pool::handle_failure(const job_pointer& open, const replica_pointer& target,
                                  const std::exception_ptr& failure) {
  open->awaited.erase(target);
  const auto now = os::now();
  try {
    std::rethrow_exception(failure);
  } catch (const Ice::OperationNotExistException&) {
    open->call->answer({reply_status::no_operation});
  } catch (const Ice::UnknownLocalException& refusal) {
    open->call->answer(ice_answer::failure(refusal.unknown, reply_status::local_exception));
  } catch (const Ice::UnknownException& refusal) {
    // The replica is probably stopping or overloaded. Record its refusal, so that the request goes to another one.
    open->refusers.insert(target);
    open->refusal = ice_answer::failure(refusal.unknown);
  } catch (const Ice::MemoryLimitException&) {
    open->call->answer(
        ice_answer::failure("the answer exceeds the node's Ice.MessageSizeMax; raise that property on the node"));
  } catch (const Ice::ConnectFailedException&) {
    target->silent_since = std::min(target->silent_since, now - alone_delay);
  } catch (const Ice::Exception&) {
    target->silent_since = std::min(target->silent_since, now);
  }
  (void)advance(open, now);
}

void replica_pool::ping(const replica_pointer& target, instant now) {
  if (target->pinged_at != instant_never) return;
  target->pinged_at = now;
  auto connection = target->locator->ice_getCachedConnection();
  if (!connection) connection = target->query->ice_getCachedConnection();
  const auto finish = [inbox = inbox_, target](bool is_heard) {
    inbox->post([target, is_heard] {
      const auto pinged_at = std::exchange(target->pinged_at, instant_never);
      target->silent_since = is_heard ? instant_never : std::min(target->silent_since, pinged_at);
      if (is_heard) target->heard_at = os::now();
    });
  };
  target->locator->ice_invocationTimeout(ping_timeout_ms)
      ->ice_pingAsync([finish] { finish(/*is_heard=*/true); },
                      [finish, connection](const std::exception_ptr&) {
                        // Close the connection after a failed ping, because it may be half-open. That also fails the
                        // requests that wait on it.
                        if (connection) connection->close(Ice::ConnectionClose::Forcefully);
                        finish(/*is_heard=*/false);
                      });
}

}  // namespace muster::grid::local_locator
