#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

/// Stores the arguments of `spawn` and `host`. An actor is constructed later, and again at each restart, so the stored
/// arguments must own their text.
namespace muster::actor_kernel {

/// True if A can be constructed from these arguments. Unlike `std::is_constructible`, it allows a private destructor,
/// because an actor is destroyed through its base class.
template <typename A, typename... Args>
concept made_from = requires { new A(std::declval<Args>()...); };

/// A `const char*` or a `std::string_view`, together with the text to which it points. Copies share the text.
template <typename View>
struct owned_text {
  using owned_view = View;

  template <std::convertible_to<View> Text>
  explicit owned_text(const Text& given) : view{given} {
    if constexpr (std::is_bounded_array_v<Text>) {
      view = (copy = std::make_shared<const std::string>(given, sizeof given))->c_str();
    } else if constexpr (std::is_pointer_v<View>) {
      if (view != nullptr) view = (copy = std::make_shared<const std::string>(view))->c_str();
    } else {
      view = *(copy = std::make_shared<const std::string>(view));
    }
  }

  View view;
  std::shared_ptr<const std::string> copy;
};

/// Returns what a constructor gets for a stored argument: an lvalue if that is const, and otherwise an rvalue.
template <typename Stored>
[[nodiscard]] auto&& argument_of(Stored& stored) noexcept {
  if constexpr (requires { typename Stored::owned_view; }) {
    return argument_of(stored.view);
  } else {
    return static_cast<std::conditional_t<std::is_const_v<Stored>, Stored&, Stored&&>>(stored);
  }
}

template <typename T>
struct converts_only_to {
  operator const T&() const;  // NOLINT(google-explicit-constructor): it probes the types of a constructor's parameters
};

/// Chooses how to store the arguments for A's constructor, whose decayed types are `Args`.
template <typename A, typename... Args>
struct argument_storage {
  /// True if the constructor also accepts an `Other` as its argument number I.
  template <std::size_t I, typename Other, std::size_t... J>
  static consteval bool takes(std::index_sequence<J...> /*arguments*/) {
    return made_from<A, std::conditional_t<I == J, Other, Args>...>;
  }

  /// Returns a null pointer to the type that stores the argument number I, which the caller has passed as a `Given`.
  template <std::size_t I, typename Given>
  static consteval auto* choose() {
    using plain = std::decay_t<Given>;
    constexpr std::index_sequence_for<Args...> all;
    if constexpr (std::is_same_v<plain, std::string_view>) {
      return static_cast<owned_text<plain>*>(nullptr);
    } else if constexpr (std::is_same_v<plain, const char*> || std::is_same_v<plain, char*>) {
      constexpr bool takes_pointer = takes<I, converts_only_to<const char*>>(all);
      constexpr bool precedes_size =
          std::is_same_v<std::tuple_element_t<I + 1, std::tuple<Args..., void>>, std::size_t>;
      // A pointer to memory is not text: the actor may write to it, and it need not end with a null character.
      constexpr bool is_memory = !takes<I, const char*>(all) || (takes_pointer && !takes<I, std::string_view>(all) &&
                                                                 (precedes_size || takes<I, const void*>(all)));
      // Store a string for a parameter of that type, because the constructor may keep a reference to it.
      constexpr bool is_string = !takes_pointer && takes<I, converts_only_to<std::string>>(all);
      using text = std::conditional_t<is_string, std::string, owned_text<const char*>>;
      return static_cast<std::conditional_t<is_memory, plain, text>*>(nullptr);
    } else {
      return static_cast<plain*>(nullptr);
    }
  }

  template <typename... Given, std::size_t... I>
  static auto store(std::index_sequence<I...> /*arguments*/, Given&&... given) {
    constexpr std::size_t first = sizeof...(Args) - sizeof...(Given);
    return std::tuple<std::remove_pointer_t<decltype(choose<first + I, Given>())>...>(std::forward<Given>(given)...);
  }
};

/// Returns a tuple of copies of the arguments, which A's constructor takes after those of the types `Leading`.
template <typename A, typename... Leading, typename... Args>
[[nodiscard]] auto store_arguments(Args&&... args) {
  return argument_storage<A, Leading..., std::decay_t<Args>...>::store(std::index_sequence_for<Args...>{},
                                                                       std::forward<Args>(args)...);
}

}  // namespace muster::actor_kernel
