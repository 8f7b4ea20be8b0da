#pragma once

#include <chrono>
#include <concepts>
#include <ratio>
#include <type_traits>
#include <utility>

#include "muster/base/instant.hpp"

namespace muster {

template <typename T>
concept chrono_duration = requires(T value) { std::chrono::duration_cast<duration>(value); };

/// The type of a parameter for a timeout or a delay. It accepts any `std::chrono::duration`, such as `0.5s` or
/// `std::chrono::seconds::max()`. A value beyond the range of `duration` saturates, and a NaN counts as zero.
class any_duration {
 public:
  // NOLINTBEGIN(google-explicit-constructor): the implicit conversions are this type's purpose
  constexpr any_duration() noexcept = default;
  /// Accepts a type that is not a `std::chrono::duration` but converts to one, such as `std::atomic<duration>`.
  template <std::convertible_to<duration> T>
    requires(!std::same_as<std::remove_cvref_t<T>, any_duration> && !chrono_duration<T>)
  constexpr any_duration(T&& value) : value_{static_cast<duration>(std::forward<T>(value))} {}
  template <typename Rep, typename Period>
  constexpr any_duration(const std::chrono::duration<Rep, Period>& value) noexcept
      : value_{saturated<std::ratio_divide<Period, duration::period>>(value.count())} {}

  constexpr operator duration() const noexcept { return value_; }
  // NOLINTEND(google-explicit-constructor)

 private:
  template <typename Factor, typename Rep>
  [[nodiscard]] static constexpr duration saturated(Rep count) noexcept {
    if constexpr (std::is_integral_v<Rep> && Factor::den == 1) {
      duration::rep ticks = 0;
      if (!__builtin_mul_overflow(count, Factor::num, &ticks)) return duration{ticks};
      return count > 0 ? duration::max() : duration::min();
    } else {
      constexpr auto limit = static_cast<long double>(duration::max().count());
      const long double ticks = static_cast<long double>(count) * Factor::num / Factor::den;
      if (ticks >= limit) return duration::max();
      if (ticks <= -limit) return duration::min();
      if (__builtin_isnan(ticks)) return duration::zero();
      return std::chrono::round<duration>(std::chrono::duration<long double, duration::period>{ticks});
    }
  }

  duration value_{0};
};

}  // namespace muster
