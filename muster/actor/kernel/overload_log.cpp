#include "muster/actor/kernel/overload_log.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/stopped_target.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::actor_kernel {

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
  const auto target = make_alarm(kernel_, [this, overloaded = std::move(overloaded)] { handle_alarm(overloaded); });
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
