#include "muster/client/renewer.hpp"

#include <map>
#include <tuple>
#include <utility>

#include "muster/base/url.hpp"
#include "muster/client/consul_json.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::client {
namespace {

auto not_answered() { return fail(errc::unavailable, "the agent has not answered yet"); }

}  // namespace

renewer::renewer(std::shared_ptr<const agent_link> link, ttl_offer offer)
    : link_{std::move(link)},
      client_{link_->make_client()},
      offer_{std::make_shared<ttl_offer>(std::move(offer))},
      status_{not_answered()},
      thread_{os::start_thread<std::jthread>("muster-offer", [this](const std::stop_token& stop) { work(stop); })} {}

void renewer::replace(ttl_offer offer) {
  const mutex_guard lock{mutex_};
  offer_ = std::make_shared<ttl_offer>(std::move(offer));
  status_ = not_answered();
  changed_.notify_all();
}

result<void> renewer::status(duration timeout) const {
  if (!process_.is_this()) {
    return fail(
        errc::unavailable,
        "the registration was made before a fork and belongs to the parent process; call offer again in this process");
  }
  mutex_lock lock{mutex_};
  changed_.wait_for(lock, bounded(timeout), [this] MUSTER_REQUIRES(mutex_) { return status_.has_value(); });
  return status_;
}

// The thread's loop, which keeps the instance registered until `stop` is requested. A running HTTP request is not
// interrupted, because the deregistration could then overtake it.
void renewer::work(const std::stop_token& stop) {
  retry_backoff backoff;
  std::shared_ptr<const ttl_offer> registered;  // the last offer that the agent has accepted
  std::string logged_failure;
  mutex_lock lock{mutex_};
  while (!stop.stop_requested()) {
    const auto offer = offer_;
    lock.unlock();
    const auto outcome = renew(*offer, offer == registered);
    auto pause = offer->ttl / 3;
    if (outcome) {
      registered = offer;
      backoff.count_success();
      logged_failure.clear();
    } else {
      pause = std::min(pause, backoff.count_failure());
      const auto& why = outcome.error().message;
      if (backoff.is_lasting() && std::exchange(logged_failure, why) != why) {
        link_->write(event{severity::warning, "service_not_registered"}
                         .with("id", offer->instance.id)
                         .with("why", why)
                         .with("message",
                               "the instance cannot be registered or renewed, so callers may not find it; the client "
                               "keeps trying; check the agent"));
      }
    }
    lock.lock();
    if (offer == offer_) status_ = outcome;
    changed_.notify_all();
    changed_.wait_for(lock, stop, pause, [&] MUSTER_REQUIRES(mutex_) { return offer != offer_; });
  }
  const auto id = offer_->instance.id;
  lock.unlock();
  deregister(id);
}

// Removes the instance from the agent. Failures are ignored, because the agent removes it anyway after its TTL has
// expired.
void renewer::deregister(const std::string& id) {
  if (link_->is_hanging()) return;
  // Do not deregister the id if another process has registered it since. As a side effect, this request reconnects if
  // the agent has closed the idle connection.
  const auto listed =
      link_->call(*client_, {"GET", "/v1/agent/health/service/id/" + percent_encode(id)}, answer_timeout);
  const auto shows = [&](std::string_view text) { return listed && listed->body.contains(text); };
  const bool has_successor = shows(notes_prefix) && !shows(notes_);
  if (!has_successor && !link_->is_hanging()) (void)put("/v1/agent/service/deregister/" + percent_encode(id));
}

result<void> renewer::renew(const ttl_offer& offer, bool is_known) {
  if (is_known) {
    auto renewed = put("/v1/agent/check/pass/" + percent_encode(check_id_of(offer.instance)));
    // Register again after any error status, because old versions of Consul answer 500 for an unknown check.
    if (renewed || renewed.error().code == errc::outcome_unknown) return renewed;
  }
  return put("/v1/agent/service/register", registration_body(offer.instance, offer.ttl, notes_));
}

result<void> renewer::put(std::string target, std::string body) {
  auto answer = link_->call(*client_, {"PUT", std::move(target), std::move(body)}, answer_timeout);
  if (!answer) return fail(std::move(answer).error());
  return {};
}

std::shared_ptr<renewer> keep_registered(const std::shared_ptr<const agent_link>& link, ttl_offer offer) {
  // These are never destroyed, because a static object may offer a service or be destroyed at any time.
  static auto& mutex = *new checked_mutex;
  static auto& renewers MUSTER_GUARDED_BY(mutex) =
      *new std::map<std::tuple<pid_t, std::string, std::string>, std::weak_ptr<renewer>>;
  const mutex_guard lock{mutex};
  std::erase_if(renewers, [](const auto& entry) { return entry.second.expired(); });
  auto& entry = renewers[{::getpid(), link->identity(), offer.instance.id}];
  auto out = entry.lock();
  if (out) {
    out->replace(std::move(offer));
  } else {
    entry = out = owning_process::make_shared<renewer>(link, std::move(offer));
  }
  return out;
}

}  // namespace muster::client
