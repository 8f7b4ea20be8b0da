#include "muster/actor/kernel/overload_log.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/stopped_endpoint.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::actor_kernel {

/// The target of the timer that checks whether an overload has ended. It is an endpoint only because timers require
/// one, and accepts no messages.
class overload_log::alarm final : public stopped_target {
 public:
  alarm(overload_log& owner, receiver overloaded)
      : stopped_target{owner.kernel_.shared_from_this(), {}}, owner_{owner}, overloaded_{std::move(overloaded)} {}

  [[nodiscard]] erased_acceptor find_acceptor(const message_type&) const noexcept override { return nullptr; }
  void handle_timer(std::uint64_t) override { owner_.handle_alarm(overloaded_); }

 private:
  overload_log& owner_;
  const receiver overloaded_;
};

void overload_log::handle_refusal(std::string_view kind, std::string_view name, request_outcome reason) {
  const instant now = kernel_.instruments().clock();
  receiver overloaded{kind, name};
  const bool has_begun = overloads_.with([&](auto& overloads) {
    if (overloads.size() >= overloads_max && !overloads.contains(overloaded)) return false;
    overload& current = overloads.try_emplace(overloaded, overload{now, now}).first->second;
    current.last_refusal = now;
    return ++current.refused_count == 1;
  });
  if (!has_begun) return;
  kernel_.write(event{severity::warning, "overload_began"}
                    .with("kind", kind)
                    .with("name", name)
                    .with("reason", to_string(reason))
                    .with("message",
                          "the receiver cannot keep up and is rejecting messages; add instances, speed up its "
                          "handlers, or send less"));
  set_alarm(std::move(overloaded), now);
}

void overload_log::set_alarm(receiver overloaded, instant last_refusal) {
  const endpoint_ptr target{new alarm{*this, std::move(overloaded)}};
  kernel_.timers().add({last_refusal + quiet_time, kernel_.next_unique_number()}, target);
}

void overload_log::handle_alarm(const receiver& overloaded) {
  const instant quiet_since = kernel_.instruments().clock() - quiet_time;
  const overload current = overloads_.with([&](auto& overloads) {
    const overload found = overloads.at(overloaded);
    if (found.last_refusal <= quiet_since) overloads.erase(overloaded);
    return found;
  });
  if (current.last_refusal > quiet_since) return set_alarm(overloaded, current.last_refusal);
  const auto lasted = std::chrono::round<std::chrono::milliseconds>(current.last_refusal - current.first_refusal);
  kernel_.write(event{severity::warning, "overload_ended"}
                    .with("kind", overloaded.first)
                    .with("name", overloaded.second)
                    .with("lasted", to_duration_text(lasted))
                    .with("refused", current.refused_count)
                    .with("message", "the receiver is no longer rejecting messages"));
}

}  // namespace muster::actor_kernel
