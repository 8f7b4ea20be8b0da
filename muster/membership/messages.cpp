#include "muster/membership/messages.hpp"

#include <algorithm>

#include "muster/membership/ready.hpp"
#include "muster/membership/status.hpp"

namespace muster::membership {

bool operator==(const claim& left, const claim& right) noexcept {
  return left.state == right.state && left.name == right.name && left.incarnation == right.incarnation &&
         left.counter == right.counter && left.address == right.address && std::ranges::equal(left.meta, right.meta) &&
         left.accuser == right.accuser && left.ttl_s == right.ttl_s;
}

bool operator==(const sender_info& left, const sender_info& right) noexcept {
  return left.cluster == right.cluster && left.versions == right.versions && left.address == right.address &&
         std::ranges::equal(left.meta, right.meta) && left.counter == right.counter;
}

bool is_allowed_from_non_member(const body& content) noexcept {
  return std::holds_alternative<hello>(content) || std::holds_alternative<refused>(content) ||
         std::holds_alternative<digest>(content) || std::holds_alternative<records>(content) ||
         std::holds_alternative<removed_notice>(content);
}

std::string_view to_string(claim_state value) noexcept {
  switch (value) {
    case claim_state::alive: return "alive";
    case claim_state::suspect: return "suspect";
    case claim_state::unreachable: return "unreachable";
    case claim_state::left: return "left";
    case claim_state::removed: return "removed";
  }
  return "unknown";
}

std::string_view to_string(refusal value) noexcept {
  switch (value) {
    case refusal::other_cluster: return "other_cluster";
    case refusal::no_common_version: return "no_common_version";
    case refusal::full: return "full";
  }
  return "unknown";
}

std::string_view to_string(event_kind value) noexcept {
  switch (value) {
    case event_kind::up: return "up";
    case event_kind::unreachable: return "unreachable";
    case event_kind::reachable: return "reachable";
    case event_kind::left: return "left";
    case event_kind::removed: return "removed";
  }
  return "unknown";
}

std::string_view to_string(phase value) noexcept {
  switch (value) {
    case phase::joining: return "joining";
    case phase::joined: return "joined";
    case phase::leaving: return "leaving";
    case phase::ended: return "ended";
  }
  return "unknown";
}

}  // namespace muster::membership
