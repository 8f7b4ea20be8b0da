#pragma once

#include <concepts>
#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

#include <boost/pfr/core.hpp>

/// Access to the members of an aggregate, through Boost.PFR.
namespace muster::message {

/// Converts to any base class of T, and to nothing else.
template <typename T>
struct any_base_of {
  template <typename Base>
    requires(std::is_base_of_v<Base, T> && !std::same_as<Base, T>)
  operator Base() const;
};

/// `any_lvalue` and `any_rvalue` convert to any type, so they can initialise any member. `any_rvalue` is for move-only
/// aggregates. `index` is never read: it exists so that `is_initializable` can write `Initializer{Indices}...`.
struct any_lvalue {
  std::size_t index;
  template <typename Member>
  operator Member&() const noexcept;
};
struct any_rvalue {
  std::size_t index;
  template <typename Member>
  operator Member() const noexcept;
};

namespace members_detail {

inline constexpr std::size_t members_max = 100;  // the limit of Boost.PFR

template <typename T, typename Initializer, std::size_t... Indices>
[[nodiscard]] consteval bool is_initializable(std::index_sequence<Indices...>) {
  return requires { T{Initializer{Indices}...}; };
}

/// Counts the members of T by finding the longest list of initialisers that T accepts.
template <typename T, typename Initializer, std::size_t Count = 0>
[[nodiscard]] consteval std::size_t count() {
  if constexpr (Count < members_max && is_initializable<T, Initializer>(std::make_index_sequence<Count + 1>{})) {
    return count<T, Initializer, Count + 1>();
  } else {
    return Count;
  }
}

template <typename T>
using initializer_of = std::conditional_t<std::copy_constructible<T>, any_lvalue, any_rvalue>;

/// True if T can be initialised with the `Before` initialisers, then `{}`, then the `After` initialisers.
template <typename T, std::size_t... Before, std::size_t... After>
[[nodiscard]] consteval bool accepts_braces(std::index_sequence<Before...>, std::index_sequence<After...>) {
  return requires { T{initializer_of<T>{Before}..., {}, initializer_of<T>{After}...}; };
}

/// Returns false if `count` has miscounted T's members. That happens with a C array, whose elements `count` takes for
/// members. To detect one, this function tries `{}` at each position: it initialises a whole array, so fewer
/// initialisers fit after it.
template <typename T, std::size_t... Indices>
[[nodiscard]] consteval bool is_count_right(std::index_sequence<Indices...>) {
  using std::make_index_sequence;
  constexpr std::size_t size = sizeof...(Indices);
  if constexpr (size == members_max && is_initializable<T, initializer_of<T>>(make_index_sequence<size + 1>{})) {
    return false;
  } else {
    return ((accepts_braces<T>(make_index_sequence<Indices>{}, make_index_sequence<size - Indices - 1>{}) ||
             !accepts_braces<T>(make_index_sequence<Indices>{}, make_index_sequence<0>{})) &&
            ...);
  }
}

}  // namespace members_detail

/// An aggregate whose members Boost.PFR can enumerate: it has no base class, no C array, and at most 100 members.
template <typename T>
concept plain_aggregate =
    std::is_class_v<T> && std::is_aggregate_v<T> && !std::is_polymorphic_v<T> && std::default_initializable<T> &&
    std::movable<T> && !requires { T{any_base_of<T>{}}; } &&
    members_detail::is_count_right<T>(
        std::make_index_sequence<members_detail::count<T, members_detail::initializer_of<T>>()>{});

/// The number of members. `plain_aggregate` has counted them already, so Boost.PFR need not do that again.
template <plain_aggregate T>
inline constexpr std::size_t member_count = members_detail::count<T, members_detail::initializer_of<T>>();

/// Returns references to the members, in order.
template <typename T>
[[nodiscard]] constexpr auto members_of(T& value) noexcept {
  namespace pfr = boost::pfr::detail;
  return pfr::tie_as_tuple(value, pfr::size_t_<member_count<std::remove_const_t<T>>>{});
}

template <std::size_t Index, plain_aggregate T>
using member_type =
    std::remove_reference_t<decltype(boost::pfr::detail::sequence_tuple::get<Index>(members_of(std::declval<T&>())))>;

template <typename T, typename Function>
constexpr void for_each_member(T& value, Function&& function) {
  auto members = members_of(value);
  [&]<std::size_t... Indices>(std::index_sequence<Indices...>) {
    (function(boost::pfr::detail::sequence_tuple::get<Indices>(members)), ...);
  }(std::make_index_sequence<member_count<std::remove_const_t<T>>>{});
}

}  // namespace muster::message
