#pragma once

#include <concepts>
#include <cstddef>
#include <type_traits>
#include <utility>

#include "muster/actor/message_name.hpp"
#include "muster/message/members.hpp"

/// Traits that recognise containers. Only a container's items are sent to other nodes, so the traits also detect
/// container-like types with additional state, which would be lost.
namespace muster::message {

template <typename T>
concept container = requires(const T& value) {
  typename T::value_type;
  value.begin();
  value.end();
  { value.size() } -> std::convertible_to<std::size_t>;
};
template <typename T>
concept sequence_container =
    container<T> && requires(T& value, typename T::value_type&& item) { value.push_back(std::move(item)); };
template <typename T>
concept set_container = container<T> && std::same_as<typename T::key_type, typename T::value_type> &&
                        requires(T& value, typename T::value_type&& item) { value.insert(std::move(item)); };
template <typename T>
concept map_container = container<T> && requires(T& value, typename T::key_type&& key, typename T::mapped_type&& item) {
  value.emplace(std::move(key), std::move(item));
};
template <typename T>
concept fillable_container = sequence_container<T> || set_container<T> || map_container<T>;

template <typename T>
inline constexpr bool is_library_class =
    actor_kernel::compiler_name<T>().starts_with("std::") || actor_kernel::compiler_name<T>().starts_with("boost::");

/// A container that overwrites its oldest item when it is full, such as `boost::circular_buffer`.
template <typename T>
concept ring_buffer = sequence_container<T> && requires(T& value) { value.set_capacity(value.capacity()); };

/// A callable type whose default value is null, such as a function pointer or a `std::function`.
template <typename Function>
concept nullable_function = !std::is_empty_v<Function> && std::constructible_from<bool, Function> &&
                            std::convertible_to<std::nullptr_t, Function>;

/// A standard or Boost container that is unusable when it is default-constructed, because it lacks a capacity, a
/// comparator or a hash function. None of these is sent, so the receiver can get them only from a member's default
/// initialiser. A program's own classes are excluded, because their constructors may set them.
template <typename T>
concept needs_initialiser = (ring_buffer<T> || nullable_function<typename T::key_compare> ||
                             nullable_function<typename T::hasher> || nullable_function<typename T::key_equal>) &&
                            is_library_class<T>;

template <typename T>
concept has_stateful_comparator = !std::is_empty_v<typename T::key_compare> &&
                                  requires(const T& value, const typename T::key_type& key) { value.upper_bound(key); };

/// True if this set or map has a null comparator or hash function, so that an insertion would fail.
template <typename T>
[[nodiscard]] bool has_null_function(const T& value) {
  bool is_null = false;
  if constexpr (requires {
                  { value.key_comp() } -> nullable_function;
                })
    is_null = !value.key_comp();
  if constexpr (requires {
                  { value.hash_function() } -> nullable_function;
                })
    is_null = !value.hash_function();
  if constexpr (requires {
                  { value.key_eq() } -> nullable_function;
                })
    is_null = is_null || !value.key_eq();
  return is_null;
}

namespace containers_detail {

template <typename Member, typename Class>
std::type_identity<Class> declaring_class(Member Class::*);
/// The class that declares T's member function `size`: T itself or one of its base classes.
template <typename T>
using container_base = typename decltype(declaring_class(&T::size))::type;

template <typename T>
concept extends_library_container =
    !is_library_class<T> && !std::same_as<container_base<T>, T> && is_library_class<container_base<T>>;

/// The `sizeof` of the standard or Boost container from which T derives. That base is normally the class that declares
/// `size`. But two Boost containers inherit `size` from a smaller class, so they are detected by their injected class
/// names.
template <typename T>
[[nodiscard]] consteval std::size_t library_base_bytes() {
  if constexpr (requires { typename T::small_vector; }) {
    return sizeof(typename T::small_vector);
  } else if constexpr (requires { typename T::multi_index_container; }) {
    return sizeof(typename T::multi_index_container);
  } else {
    return sizeof(container_base<T>);
  }
}

template <typename T, std::size_t... Indices>
[[nodiscard]] consteval bool has_members_beside_container(std::index_sequence<Indices...> /*members*/) {
  return sizeof...(Indices) > 1 && (fillable_container<member_type<Indices, T>> || ...);
}

template <typename Index>
inline constexpr bool keeps_own_order =
    actor_kernel::compiler_name<Index>().starts_with("boost::multi_index::sequenced<") ||
    actor_kernel::compiler_name<Index>().starts_with("boost::multi_index::random_access<");

template <template <typename...> typename List, typename First, typename... Others>
std::bool_constant<(keeps_own_order<Others> || ...)> further_index_keeps_order(const List<First, Others...>*);

/// True for a `boost::multi_index_container` with an additional sequenced or random-access index. Items are sent in the
/// order of the first index, so the order of that other index would be lost.
template <typename T>
concept has_second_order =
    decltype(further_index_keeps_order(static_cast<const typename T::index_specifier_type_list*>(nullptr)))::value;

}  // namespace containers_detail

/// True if T has detectable state besides its items, which would be lost in transit.
template <fillable_container T>
[[nodiscard]] consteval bool holds_more_than_items() {
  if constexpr (containers_detail::has_second_order<T>) {
    return true;
  } else if constexpr (containers_detail::extends_library_container<T>) {
    return sizeof(T) > containers_detail::library_base_bytes<T>() + (std::is_polymorphic_v<T> ? sizeof(void*) : 0);
  } else if constexpr (plain_aggregate<T>) {
    return containers_detail::has_members_beside_container<T>(std::make_index_sequence<member_count<T>>{});
  } else {
    // Detect a JSON value, which is a container whose items are again of type T. Iterating over it yields neither its
    // scalar value nor its keys, so those would be lost.
    return std::same_as<typename T::value_type, T>;
  }
}

}  // namespace muster::message
