#include "muster/membership/suspicion.hpp"

#include <algorithm>
#include <cmath>

namespace muster::membership {

double cluster_scale(std::size_t member_count) noexcept {
  return std::max(1.0, std::log10(static_cast<double>(std::max<std::size_t>(member_count, 1))));
}

suspicion::suspicion(const options& options, std::size_t member_count, incarnation first_accuser, instant now)
    : start_time_{now},
      timeout_min_{static_cast<duration::rep>(static_cast<double>(options.suspicion_time.count()) *
                                              cluster_scale(member_count))},
      timeout_max_{
          static_cast<duration::rep>(static_cast<double>(timeout_min_.count()) * options.suspicion_max_factor)},
      // At most `member_count` - 2 members can confirm: all except the suspect and the first accuser.
      confirmations_needed_{std::min(options.suspicion_confirmations, member_count > 2 ? member_count - 2 : 0)},
      accusers_{first_accuser} {}

bool suspicion::confirm(incarnation accuser) {
  if (accusers_.size() > confirmations_needed_ || std::ranges::contains(accusers_, accuser)) return false;
  accusers_.push_back(accuser);
  return true;
}

instant suspicion::deadline() const {
  if (confirmations_needed_ == 0) return start_time_ + timeout_min_;
  const double fraction =
      std::log(static_cast<double>(accusers_.size())) / std::log(static_cast<double>(confirmations_needed_) + 1.0);
  const double timeout =
      static_cast<double>(timeout_max_.count()) - fraction * static_cast<double>((timeout_max_ - timeout_min_).count());
  return start_time_ + std::max(timeout_min_, duration{static_cast<duration::rep>(timeout)});
}

}  // namespace muster::membership
