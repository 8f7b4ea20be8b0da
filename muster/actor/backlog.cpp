#include "muster/actor/backlog.hpp"

#include <algorithm>

#include "muster/actor/timer_key.hpp"

namespace muster::actor_kernel {

void backlog::handle_expired(const request_time& time, instant now) noexcept {
  if (now >= until_) *this = {};
  if (load_ == load::catching_up) load_ = load::overloaded;
  timeout_ = std::max(timeout_, time.deadline - time.start);
  until_ = deadline_after(now, timeout_);
}

bool backlog::refuses(const request_time& time, instant now) noexcept {
  if (now >= until_) return false;
  if (load_ == load::stalled) load_ = load::catching_up;
  const duration timeout = time.deadline - time.start;
  if (load_ != load::overloaded || timeout / 2 > timeout_ || now - time.start <= timeout / 4) return false;
  until_ = deadline_after(now, timeout_);
  return true;
}

}  // namespace muster::actor_kernel
