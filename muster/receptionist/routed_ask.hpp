#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <type_traits>
#include <unordered_map>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/kernel/work_metrics.hpp"

namespace muster::receptionist {

/// The routees (a router's target actors) that have rejected a request, or to which it could not be delivered.
class refuser_set {
 public:
  /// `is_gone` means that the routee has stopped, or that its node is unreachable or about to stop.
  void add(const any_ref& routee, bool is_gone) {
    is_gone_[routee] = is_gone;
    has_gone_ = has_gone_ || is_gone;
  }
  [[nodiscard]] bool empty() const noexcept { return is_gone_.empty(); }
  [[nodiscard]] bool has_gone() const noexcept { return has_gone_; }
  [[nodiscard]] bool contains(const any_ref& routee) const { return !empty() && is_gone_.contains(routee); }
  /// True if a retry need not try this routee, because it is gone, or because it is busy and `if_busy` is true. That
  /// includes the local routees that would certainly refuse, which saves an attempt for each.
  [[nodiscard]] bool excludes(const any_ref& routee, bool if_busy) const {
    if (empty()) return false;
    if (const auto found = is_gone_.find(routee); found != is_gone_.end()) return found->second || if_busy;
    return routee.is_stopped() || (if_busy && !routee.is_remote() && !routee.has_room());
  }

 private:
  std::unordered_map<any_ref, bool> is_gone_;
  bool has_gone_{false};
};

/// An ask that goes through a router. It waits for a routee, and retries with another only if the request is known not
/// to have been delivered. One attempt runs at a time. The first runs on the caller's thread. Each retry runs in a
/// temporary actor, so that users' strategies and codecs never run in the cluster's actors.
class routed_ask : public std::enable_shared_from_this<routed_ask> {
 public:
  routed_ask(const routed_ask&) = delete;
  routed_ask& operator=(const routed_ask&) = delete;
  virtual ~routed_ask() = default;

  void attempt();

 protected:
  /// `asker` is the asking actor, or null outside an actor; see `actor_kernel::ask`.
  routed_ask(std::shared_ptr<actor_kernel::kernel_state> kernel, duration timeout, actor_kernel::cell* asker);

  /// Sends the request to a routee that has not already refused it (`refusers`). Returns false if no other routee may
  /// take the request.
  [[nodiscard]] virtual bool send(const refuser_set& refusers, duration timeout) = 0;
  [[nodiscard]] virtual bool has_routee() const = 0;
  /// Says what the ask must wait for, or returns nothing if a `send` may succeed. Any thread may call it at any time.
  [[nodiscard]] virtual std::optional<actor_kernel::wait_key> wait_for_routee() const = 0;
  [[nodiscard]] virtual error no_actor_error() const = 0;
  virtual void give_up(error cause) = 0;

  void handle_refusal(const any_ref& routee, error cause);
  [[nodiscard]] actor_kernel::ask_metrics& metrics_of(std::string_view key) const;
  /// Counts the ask's outcome in the metrics. `failure` is null if the ask was answered.
  void count(actor_kernel::ask_metrics& metrics, const error* failure) const;

  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  actor_kernel::cell* const asker_;
  const actor_kernel::ask_origin origin_{actor_kernel::ask_origin::here()};

 private:
  class routee_watch;

  /// Calls `attempt`, and fails the ask if that throws.
  void attempt_again() noexcept;
  /// Retries once `delay` has passed and a routee is available.
  void attempt_after(duration delay);
  void give_up_unsent(error cause);
  [[nodiscard]] error last_error() const;

  const actor_kernel::trace_ptr trace_{actor_kernel::trace_here()};
  const instant start_;
  const instant deadline_;
  refuser_set refusers_;
  std::optional<error> last_refusal_;
};

template <typename Router, typename Request, typename Complete>
class typed_routed_ask final : public routed_ask {
  using reply = result<actor_kernel::answer_type<Request>>;

 public:
  typed_routed_ask(const Router& router, Request request, duration timeout, Complete complete,
                   actor_kernel::cell* asker)
      : routed_ask{router.kernel(), timeout, asker},
        router_{router},
        request_(std::move(request)),
        complete_{std::move(complete)} {}

 private:
  bool send(const refuser_set& refusers, duration timeout) override {
    const auto routee = router_.pick_except(request_, refusers);
    if (!routee) return false;
    router_.prepare_to_send();
    constexpr bool can_repeat = std::is_copy_constructible_v<Request>;
    auto on_end = [self = shared_from_this(), this, routee](reply answer) {
      const bool repeats = can_repeat && !answer && is_safe_to_repeat(answer.error());
      repeats ? handle_refusal(routee, std::move(answer).error()) : finish(std::move(answer));
    };
    using source = std::conditional_t<can_repeat, const Request&, Request&&>;
    actor_kernel::ask_request(kernel_, routee, Request(static_cast<source>(request_)), timeout, std::move(on_end),
                              asker_, origin_);
    return true;
  }
  [[nodiscard]] bool has_routee() const override { return router_.has_routee(); }
  [[nodiscard]] std::optional<actor_kernel::wait_key> wait_for_routee() const override {
    return router_.wait_for_routee();
  }
  [[nodiscard]] error no_actor_error() const override { return router_.missing_routee(); }
  void give_up(error cause) override { finish(fail(std::move(cause))); }
  void finish(reply answer) {
    if (has_ended_.exchange(true)) return;
    count(metrics_, answer ? nullptr : &answer.error());
    complete_(std::move(answer));
  }

  const Router router_;
  actor_kernel::ask_metrics& metrics_{metrics_of(router_.name_in_metrics())};
  Request request_;
  Complete complete_;
  std::atomic<bool> has_ended_{false};
};

}  // namespace muster::receptionist
