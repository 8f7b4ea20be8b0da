#include "muster/membership/member.hpp"

#include <algorithm>
#include <utility>

namespace muster::membership {

namespace {

/// FNV-1a, 64 bits (draft-eastlake-fnv). The hash is part of the protocol, so it has to be simple to specify.
std::uint64_t fnv1a(std::string_view text) noexcept {
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const char character : text) {
    hash = (hash ^ static_cast<unsigned char>(character)) * 0x100000001b3U;
  }
  return hash;
}

constexpr unsigned random_bits = 20;

}  // namespace

std::uint64_t wall_clock_ms_of(incarnation value) noexcept { return value.value() >> random_bits; }

incarnation make_incarnation(std::uint64_t wall_clock_ms, prng& random, incarnation at_least) noexcept {
  const std::uint64_t random_part = random.below(std::uint64_t{1} << random_bits);
  const std::uint64_t value = (wall_clock_ms << random_bits) | random_part;
  if (value >= at_least.value() && value != 0) return incarnation{value};
  // Add the random bits here too, so that two processes that pass the same `at_least` get different incarnations.
  // The inner `max` guards against overflow.
  return incarnation{std::max<std::uint64_t>(1, std::max(at_least.value(), at_least.value() + random_part))};
}

std::uint64_t identity_key(std::string_view name, membership::incarnation number) noexcept {
  return mixed(fnv1a(name) ^ mixed(number.value()));
}

std::uint64_t mixed(std::uint64_t value) noexcept {
  value ^= value >> 30U;
  value *= 0xbf58476d1ce4e5b9U;
  value ^= value >> 27U;
  value *= 0x94d049bb133111ebU;
  return value ^ (value >> 31U);
}

std::uint64_t text_key(std::string_view text) noexcept { return mixed(fnv1a(text)); }

member_ptr make_member(std::string_view name, incarnation number, std::string_view address, byte_view meta) {
  return std::make_shared<const member>(member{.name = std::string{name},
                                               .incarnation = number,
                                               .address = std::string{address},
                                               .meta = bytes{meta.begin(), meta.end()},
                                               .key = identity_key(name, number)});
}

std::string_view to_string(member_state value) noexcept {
  switch (value) {
    case member_state::up: return "up";
    case member_state::unreachable: return "unreachable";
  }
  return "unknown";
}

}  // namespace muster::membership
