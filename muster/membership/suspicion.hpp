#pragma once

#include <cstddef>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/options.hpp"

namespace muster::membership {

/// Tracks the time that a suspected member has left to show that it is alive. This time shrinks with each further
/// member that confirms the suspicion (the Lifeguard paper, section IV-B). Internal to this directory.
class suspicion {
 public:
  /// Starts a suspicion. `member_count` is the size of the cluster. If no other member could confirm, the minimum
  /// timeout applies. An accuser is identified by its `incarnation`, the id of one run of a process.
  suspicion(const options& options, std::size_t member_count, incarnation first_accuser, instant now);

  /// Records that the member `accuser` shares the suspicion. Returns true if this shortens the timeout; the
  /// confirmation is then worth gossiping.
  bool confirm(incarnation accuser);
  [[nodiscard]] instant deadline() const;

 private:
  instant start_time_;
  duration timeout_min_;
  duration timeout_max_;
  std::size_t confirmations_needed_;
  std::vector<incarnation> accusers_;
};

/// max(1, log10(member_count)): the factor for times that grow with the cluster (SWIM, section 4.1).
[[nodiscard]] double cluster_scale(std::size_t member_count) noexcept;

}  // namespace muster::membership
