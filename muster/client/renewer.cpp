#include "muster/client/renewer.hpp"

#include <utility>

#include "muster/base/url.hpp"
#include "muster/client/background.hpp"
#include "muster/client/consul_json.hpp"
#include "muster/os/clock.hpp"

namespace muster::client {
namespace {

auto not_answered() { return fail(errc::unavailable, "the agent has not answered yet"); }

}  // namespace

renewer::renewer(std::shared_ptr<const agent_link> link, ttl_offer offer)
    : link_{std::move(link)},
      client_{link_->make_client()},
      offer_{std::make_shared<ttl_offer>(std::move(offer))},
      status_{not_answered()},
      thread_{start_thread("muster-offer", [this](const std::stop_token& stop) { work(stop); })} {}

void renewer::replace(ttl_offer offer) {
  const std::lock_guard lock{mutex_};
  offer_ = std::make_shared<ttl_offer>(std::move(offer));
  status_ = not_answered();
  changed_.notify_all();
}

result<void> renewer::status(duration patience) const {
  std::unique_lock lock{mutex_};
  changed_.wait_for(lock, patience, [this] { return status_.has_value(); });
  return status_;
}

// A stop interrupts no request, because the deregistration could then overtake it.
void renewer::work(const std::stop_token& stop) {
  retry_pace pace;
  std::shared_ptr<const ttl_offer> registered;  // what the agent may still have
  std::string logged_failure;
  std::unique_lock lock{mutex_};
  while (!stop.stop_requested()) {
    const auto offer = offer_;
    lock.unlock();
    const auto outcome = renew(*offer, offer == registered);
    auto pause = offer->ttl / 3;
    if (outcome) {
      registered = offer;
      pace.count_success();
      logged_failure.clear();
    } else {
      pause = std::min(pause, pace.count_failure());
      const auto& why = outcome.error().message;
      if (pace.is_lasting() && std::exchange(logged_failure, why) != why) {
        link_->write(
            event{severity::warning, "service_not_registered"}.with("id", offer->instance.id).with("why", why));
      }
    }
    lock.lock();
    if (offer == offer_) status_ = outcome;
    changed_.notify_all();
    changed_.wait_for(lock, stop, pause, [&] { return offer != offer_; });
  }
  const auto target = "/v1/agent/service/deregister/" + percent_encode(offer_->instance.id);
  lock.unlock();
  // The agent may have closed the connection while it was idle, which only an attempt shows. After another failure, the
  // TTL removes the instance.
  const auto began = os::now();
  if (!put(target) && os::now() - began < answer_timeout / 2) (void)put(target);
}

result<void> renewer::renew(const ttl_offer& offer, bool is_known) {
  if (is_known) {
    auto renewed = put("/v1/agent/check/pass/" + percent_encode(check_id_of(offer.instance)));
    // Any refusal may mean an unknown check, because an old Consul answers that with 500.
    if (renewed || renewed.error().code == errc::outcome_unknown) return renewed;
  }
  return put("/v1/agent/service/register", registration_body(offer.instance, offer.ttl));
}

result<void> renewer::put(std::string target, std::string body) {
  auto answer = link_->call(*client_, {"PUT", std::move(target), std::move(body)}, answer_timeout);
  if (!answer) return fail(std::move(answer).error());
  return {};
}

std::shared_ptr<renewer> offer_table::add(const std::shared_ptr<const agent_link>& link, ttl_offer offer) {
  const std::lock_guard lock{mutex_};
  std::erase_if(by_id_, [](const auto& entry) { return entry.second.expired(); });
  auto& entry = by_id_[offer.instance.id];
  auto out = entry.lock();
  if (out) {
    out->replace(std::move(offer));
  } else {
    entry = out = std::make_shared<renewer>(link, std::move(offer));
  }
  return out;
}

}  // namespace muster::client
