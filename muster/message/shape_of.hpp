#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "muster/cluster/shape.hpp"
#include "muster/message/enumerators.hpp"
#include "muster/message/kinds.hpp"

/// Builds the *shape* of a type: a text that describes its encoding (cluster/shape.hpp). Types with the same encoding
/// have the same letters, and differ only in their notes.
namespace muster::message {

struct shape_writer {
  using describer = void (*)(shape_writer&);
  std::string text{};
  std::vector<describer> open_blocks{};
  std::size_t note_bytes{0};  ///< how much of `text` is notes

  [[nodiscard]] bool is_full() const noexcept { return text.size() >= cluster::shape_bytes_max + note_bytes; }
  void add_block(describer content);
  /// Adds a note about the last letter, if there is room. No enumerator has the `subject` 0, which stands for a unit.
  void add_note(std::uint32_t subject, std::intmax_t value, std::intmax_t divisor = 1);
};

/// The types that `codec<T>` writes, as a `std::tuple`. Specialise it for each codec of this library. The default,
/// `void`, means that the codec's encoding is unknown.
template <typename T>
struct written_by_codec : std::type_identity<void> {};

template <encoding Encoding, typename T>
void describe(shape_writer& out);

template <encoding Encoding, template <typename...> typename List, typename... Items>
void describe_each(shape_writer& out, const List<Items...>* /*types*/) {
  (describe<Encoding, std::remove_cvref_t<Items>>(out), ...);
}

template <typename... Alternatives>
void describe_alternatives(shape_writer& out, const std::variant<Alternatives...>* /*types*/) {
  ((out.text += '(', describe<encoding::message, Alternatives>(out), out.text += ')'), ...);
}

template <typename T, std::size_t... Indices>
void describe_members(shape_writer& out, std::index_sequence<Indices...> /*members*/) {
  (describe<encoding::message, member_type<Indices, T>>(out), ...);
}

/// Appends a description of the content of T's length-prefixed block to `out`. That content is T's members, or what T's
/// codec writes.
template <typename T>
void describe_content(shape_writer& out) {
  if constexpr (kind_of<T>() == kind::aggregate) {
    describe_members<T>(out, std::make_index_sequence<member_count<T>>{});
  } else if constexpr (kind_of<T>() == kind::slice) {
    using members = decltype(std::declval<const T&>().ice_tuple());
    describe_each<encoding::slice>(out, static_cast<const std::remove_cvref_t<members>*>(nullptr));
  } else if constexpr (!std::is_void_v<typename written_by_codec<T>::type>) {
    describe_each<encoding::message>(out, static_cast<const typename written_by_codec<T>::type*>(nullptr));
  } else {
    out.text += '?';
  }
}

template <encoding Encoding, typename T>
void describe(shape_writer& out) {  // NOLINT(misc-no-recursion): see `is_full` and `open_blocks`
  if (out.is_full()) return;
  constexpr kind value_kind = kind_of<T>();
  if constexpr (value_kind == kind::enumerator) {
    out.text += Encoding == encoding::slice ? 'e' : static_cast<char>('0' + std::min(sizeof(T), std::size_t{8}));
    for (std::int64_t value = enumerators<T>::first; enumerators<T>::is_scanned(value); ++value) {
      // The low byte identifies a scanned value, also if the platforms disagree on whether `char` is signed.
      if (const std::uint32_t name = enumerators<T>::name_hash_of(value)) out.add_note(name, value & 0xff);
    }
  } else if constexpr (value_kind == kind::boolean || value_kind == kind::number) {
    out.text += sizeof(T) < 8 ? static_cast<char>('0' + sizeof(T)) : '8';
  } else if constexpr (value_kind == kind::real) {
    out.text += sizeof(T) == 4 ? 'f' : 'd';
  } else if constexpr (value_kind == kind::duration || value_kind == kind::time_point) {
    out.text += std::is_floating_point_v<typename T::rep> ? 'd' : '8';
    out.add_note(/*subject=*/0, T::period::num, T::period::den);
  } else if constexpr (value_kind == kind::actor_ref || value_kind == kind::any_ref) {
    out.text += 'r';
  } else if constexpr (value_kind == kind::strong) {
    describe<Encoding, typename T::value_type>(out);
  } else if constexpr (value_kind == kind::tuple) {
    describe_each<Encoding>(out, static_cast<const T*>(nullptr));
  } else if constexpr (value_kind == kind::array) {
    for (std::size_t left = std::tuple_size_v<T>; left != 0 && !out.is_full(); --left) {
      describe<Encoding, typename T::value_type>(out);
    }
  } else if constexpr (value_kind == kind::variant) {
    out.text += '<';
    describe_alternatives(out, static_cast<const T*>(nullptr));
    out.text += '>';
  } else if constexpr (value_kind == kind::map) {
    out.text += '[';
    describe<Encoding, typename T::key_type>(out);
    describe<Encoding, typename T::mapped_type>(out);
    out.text += ']';
  } else if constexpr (value_kind == kind::text || value_kind == kind::optional || value_kind == kind::sequence ||
                       value_kind == kind::set) {
    out.text += '[';
    describe<Encoding, typename T::value_type>(out);
    out.text += ']';
  } else if constexpr (Encoding == encoding::slice && value_kind == kind::proxy) {
    out.text += 'p';
  } else if constexpr (Encoding == encoding::slice) {
    describe_content<T>(out);
  } else {
    out.add_block(&describe_content<T>);
  }
}

template <typename T>
[[nodiscard]] std::string shape_of() {
  shape_writer out;
  describe<encoding::message, T>(out);
  if (out.is_full()) out.text.resize(cluster::shape_bytes_max + out.note_bytes);
  return std::move(out.text);
}

}  // namespace muster::message
