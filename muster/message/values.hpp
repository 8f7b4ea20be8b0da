#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/message/codec.hpp"
#include "muster/message/enumerators.hpp"
#include "muster/message/ice_values.hpp"
#include "muster/message/kinds.hpp"
#include "muster/message/members.hpp"
#include "muster/message/reader.hpp"
#include "muster/message/unnamed_reply.hpp"
#include "muster/message/writer.hpp"

/// Writes and reads values of all kinds. An aggregate is written as a length-prefixed block. This lets a later build of
/// a program append members: a reader skips members that it does not know, and missing members keep their defaults.
namespace muster::message {

void write_ref(writer& into, const any_ref& ref);
[[nodiscard]] any_ref read_any_ref(reader& from);
template <typename M>
[[nodiscard]] actor_ref<M> read_ref(reader& from);
/// Lets this process decode messages of type M from other nodes, by adding M to the table of types in inbound.hpp.
/// That happens before `main` in every program that instantiates this function; the call itself does nothing.
template <typename M>
void make_decodable() noexcept;

// These functions format error messages. They are not inline, so that each message type adds little code.
void reject_enumerator(reader& from, std::string_view type, std::int64_t value, bool is_in_scanned_range);
void reject_number(reader& from, std::string_view what, std::int64_t value);
[[nodiscard]] std::string needs_codec(std::string_view type);

// These functions write and read one value. `Encoding` is `slice` inside a Slice struct, and `message` otherwise.
template <encoding Encoding, typename T>
void put(writer& into, const T& value);
template <encoding Encoding, typename T>
void read_into(reader& from, T& value);

template <encoding Encoding, typename T>
[[nodiscard]] T read_value(reader& from) {
  if constexpr (kind_of<T>() == kind::custom_codec) {
    static_assert(valid_codec<T>, "codec<T> must have `write(const T&, writer&)` and `T read(reader&)`");
    const reader::block scope{from};
    try {
      return codec<T>::read(from);
    } catch (...) {
      from.remember_position();
      throw;
    }
  } else {
    T out{};
    read_into<Encoding>(from, out);
    return out;
  }
}

// --- numbers ---

template <typename Number>
void put_number(writer& into, Number value) {
  if constexpr (sizeof(Number) == 1) {
    into.u8(static_cast<std::uint8_t>(value));
  } else if constexpr (sizeof(Number) == 2) {
    into.u16(static_cast<std::uint16_t>(value));
  } else if constexpr (sizeof(Number) == 4) {
    into.u32(static_cast<std::uint32_t>(value));
  } else {
    into.u64(static_cast<std::uint64_t>(value));
  }
}

template <typename Number>
[[nodiscard]] Number read_number(reader& from) {
  if constexpr (sizeof(Number) == 1) {
    return static_cast<Number>(from.u8());
  } else if constexpr (sizeof(Number) == 2) {
    return static_cast<Number>(from.u16());
  } else if constexpr (sizeof(Number) == 4) {
    return static_cast<Number>(from.u32());
  } else {
    return static_cast<Number>(from.u64());
  }
}

template <encoding Encoding, typename E>
void put_enumerator(writer& into, E value) {
  const auto number = std::to_underlying(value);
  if constexpr (Encoding == encoding::slice) {
    into.size(static_cast<std::size_t>(number));
  } else {
    put_number(into, number);
  }
}

template <encoding Encoding, typename E>
[[nodiscard]] E read_enumerator(reader& from) {
  using number = std::underlying_type_t<E>;
  number value{};
  if constexpr (Encoding == encoding::slice) {
    const std::size_t raw_value = from.size();
    value = static_cast<number>(raw_value);
    if (static_cast<std::size_t>(value) != raw_value) {
      reject_number(from, "the value of an enum", static_cast<std::int64_t>(raw_value));
    }
  } else if constexpr (std::is_same_v<number, bool>) {
    value = from.boolean();
  } else {
    value = read_number<number>(from);
  }
  // `contains` takes an int64_t, so values above INT64_MAX are accepted unchecked.
  if (static_cast<std::uint64_t>(value) <= INT64_MAX || std::is_signed_v<number>) {
    const auto wide = static_cast<std::int64_t>(+value);
    if (!enumerators<E>::contains(wide)) {
      reject_enumerator(from, actor_kernel::compiler_name<E>(), wide, enumerators<E>::is_scanned(wide));
    }
  }
  return from.failed() ? E{} : static_cast<E>(value);
}

/// Writes the tick count of a duration as a 64-bit integer or as a double.
template <typename Rep>
void put_ticks(writer& into, Rep ticks) {
  if constexpr (std::is_floating_point_v<Rep>) {
    into.f64(static_cast<double>(ticks));
  } else {
    into.u64(static_cast<std::uint64_t>(static_cast<std::int64_t>(ticks)));
  }
}

template <typename Rep>
[[nodiscard]] Rep read_ticks(reader& from) {
  if constexpr (std::is_floating_point_v<Rep>) {
    return static_cast<Rep>(from.f64());
  } else {
    const auto raw_value = static_cast<std::int64_t>(from.u64());
    const Rep ticks = static_cast<Rep>(raw_value);
    if (static_cast<std::int64_t>(ticks) != raw_value) reject_number(from, "the tick count of a duration", raw_value);
    return ticks;
  }
}

// --- composite values ---

/// A container of numbers that has the same bytes in memory as on the wire.
template <typename T>
concept packed_numbers = std::endian::native == std::endian::little && requires(T& value) {
  { value.data() } -> std::same_as<typename T::value_type*>;
  value.resize(std::size_t{1});
} && (kind_of<typename T::value_type>() == kind::number || kind_of<typename T::value_type>() == kind::real);

/// The encoded size of a *flat* T: a number, or a small aggregate of flat members. For any other type, the result is
/// at least `not_flat`, which is the size of the smallest block whose length needs more than one byte.
inline constexpr std::size_t not_flat = 256;
template <typename T>
[[nodiscard]] consteval std::size_t flat_bytes() {
  using enum kind;
  if constexpr (constexpr kind value_kind = kind_of<T>(); value_kind == aggregate) {
    return []<std::size_t... I>(std::index_sequence<I...>) {
      return (std::size_t{1} + ... + flat_bytes<member_type<I, T>>());
    }(std::make_index_sequence<member_count<T>>{});
  } else {
    const bool is_number =
        value_kind == boolean || value_kind == number || value_kind == real || value_kind == enumerator;
    return is_number && std::endian::native == std::endian::little ? sizeof(T) : not_flat;
  }
}

/// Writes the same bytes as `put` to `out`, and advances `out`.
template <typename T>
void put_flat(std::uint8_t*& out, const T& value) noexcept {
  if constexpr (kind_of<T>() == kind::aggregate) {
    *out++ = static_cast<std::uint8_t>(flat_bytes<T>() - 1);
    for_each_member(value, [&](const auto& member) { put_flat(out, member); });
  } else {
    std::memcpy(std::exchange(out, out + sizeof(T)), &value, sizeof(T));
  }
}

/// Replaces the items of a container. `add_item` reads and adds one item, whose encoding begins with a `First`.
template <encoding Encoding, typename First, typename T, typename AddItem>
void read_items(reader& from, T& value, const AddItem& add_item) {
  value.clear();
  const std::size_t count = from.count(bytes_min<Encoding, First>());
  if (count != 0 && has_null_function(value)) from.set_failed(needs_codec(actor_kernel::compiler_name<T>()));
  from.keep(count * sizeof(typename T::value_type));  // charges the items to the reader's memory budget
  if (from.failed()) return;
  if constexpr (ring_buffer<T>) {
    if (value.capacity() < count) value.set_capacity(count);
  }
  for (reader::position at{from, "item"}; at.number() != count && !from.failed();) {
    at.advance();
    add_item();
  }
  // Check that every item was stored: a set or map drops duplicate keys, and a bounded container drops what does not
  // fit.
  if (static_cast<std::size_t>(value.size()) != count) {
    from.set_failed("a container has duplicate keys or too many items");
  }
}

template <encoding Encoding, typename T>
void read_into_sequence(reader& from, T& value) {
  using item = typename T::value_type;
  if constexpr (packed_numbers<T>) {
    value.clear();
    value.resize(from.count(sizeof(item)));
    const byte_view content = from.raw(value.size() * sizeof(item));
    if (!content.empty()) std::memcpy(value.data(), content.data(), content.size());
  } else {
    read_items<Encoding, item>(from, value, [&] { value.push_back(read_value<Encoding, item>(from)); });
  }
}

/// Marks `from` as failed if the receiver's set or map sorts its keys differently from the sender's. That can happen
/// because a comparator's state is not sent. The items arrive in the sender's order, so each new key must sort last.
template <typename T>
void check_order(reader& from, const T& value, const typename T::key_type& next) {
  if constexpr (has_stateful_comparator<T>) {
    if (value.upper_bound(next) != value.end()) from.set_failed(needs_codec(actor_kernel::compiler_name<T>()));
  }
}

template <encoding Encoding, typename T>
void read_into_map(reader& from, T& value) {
  read_items<Encoding, typename T::key_type>(from, value, [&] {
    auto key = read_value<Encoding, typename T::key_type>(from);
    check_order(from, value, key);
    value.emplace(std::move(key), read_value<Encoding, typename T::mapped_type>(from));
  });
}

template <encoding Encoding, typename T>
void read_into_set(reader& from, T& value) {
  read_items<Encoding, typename T::key_type>(from, value, [&] {
    auto key = read_value<Encoding, typename T::key_type>(from);
    check_order(from, value, key);
    value.insert(std::move(key));
  });
}

template <encoding Encoding, typename... Alternatives>
void read_into_variant(reader& from, std::variant<Alternatives...>& value) {
  const std::size_t index = from.size();
  const bool is_valid_index = [&]<std::size_t... I>(std::index_sequence<I...>) {
    return ((index == I && (value.template emplace<I>(read_value<Encoding, Alternatives>(from)), true)) || ...);
  }(std::index_sequence_for<Alternatives...>{});
  if (!is_valid_index) reject_number(from, "the index of a variant", static_cast<std::int64_t>(index));
}

/// Writes a Slice struct. It gets a length prefix, unless it is inside another Slice struct.
template <encoding Encoding, typename T>
void put_slice(writer& into, const T& value) {
  const auto write_members = [&] {
    std::apply([&](const auto&... parts) { (put<encoding::slice>(into, parts), ...); }, value.ice_tuple());
  };
  if constexpr (Encoding == encoding::slice) {
    write_members();
  } else {
    const writer::block scope{into};
    write_members();
  }
}

template <encoding Encoding, typename T>
void read_into_slice(reader& from, T& value) {
  reader::position at{from, "member"};
  // `ice_tuple` returns const references, but `value` is not const, so the cast is safe.
  const auto read_member = [&]<typename Member>(const Member& member) {
    at.advance();
    if (Encoding == encoding::slice || !from.at_end()) read_into<encoding::slice>(from, const_cast<Member&>(member));
  };
  const auto read_members = [&] {
    std::apply([&](const auto&... parts) { (read_member(parts), ...); }, value.ice_tuple());
  };
  if constexpr (Encoding == encoding::slice) {
    read_members();
  } else {
    const reader::block scope{from};
    read_members();
  }
}

// --- values that need Ice's streams ---

// Ice's stream types are only forward-declared here. So the functions below use streams only inside generic lambdas,
// whose bodies are not compiled until a program serialises a Slice type.

template <typename T>
void put_with_ice(writer& into, const T& value) {
  write_with_ice(into, &value, [](auto& stream, const void* erased) { stream.write(*static_cast<const T*>(erased)); });
}

/// Writes a proxy. It gets a length prefix, unless it is inside a Slice struct.
template <encoding Encoding, typename T>
void put_proxy(writer& into, const T& value) {
  if constexpr (Encoding == encoding::slice) {
    put_with_ice(into, value);
  } else {
    const writer::block scope{into};
    put_with_ice(into, value);
  }
}

template <encoding Encoding, typename T>
void read_into_proxy(reader& from, T& value) {
  const ice_read_function read = [](auto& stream, void* erased) { stream.read(*static_cast<T*>(erased)); };
  value = nullptr;
  if constexpr (Encoding == encoding::slice) {
    read_proxy(from, &value, read);
  } else {
    const reader::block scope{from};
    read_proxy(from, &value, read);
  }
}

/// Reads a Slice class instance, or a Slice struct with a member that only Ice can read. Such a value is called a
/// *graph*, because class instances can point to each other.
template <typename T>
void read_into_graph(reader& from, T& value) {
  struct read_target {
    T& value;
    /// The state to which `value` is reset before each attempt to read it. `read_graph` makes a second attempt if it
    /// meets an unknown class, and then lets Ice skip that class's slices.
    const T initial;
  };
  const reader::block scope{from};
  read_target target{value, value};
  read_graph(from, &target, [](auto& stream, void* erased) {
    T& out = static_cast<read_target*>(erased)->value;
    out = static_cast<read_target*>(erased)->initial;
    if constexpr (slice_struct<T>) {
      // If the sender's build lacks the last members, they keep their defaults.
      const auto read_member = [&](const auto& member) {
        if (stream.pos() < stream.b.size()) stream.read(const_cast<std::decay_t<decltype(member)>&>(member));
      };
      std::apply([&](const auto&... parts) { (read_member(parts), ...); }, out.ice_tuple());
    } else {
      stream.read(out);
    }
  });
}

// --- dispatch by kind ---

template <encoding Encoding, typename T>
void put(writer& into, const T& value) {
  constexpr kind value_kind = kind_of<T>();
  static_assert(value_kind != kind::none,
                "this type cannot be written: give it a muster::codec, or make it an aggregate of serialisable types "
                "(docs/reference/messages.md lists them; no pointers, views, steady times or C arrays)");
  if constexpr (value_kind == kind::custom_codec) {
    static_assert(valid_codec<T>, "codec<T> must have `write(const T&, writer&)` and `T read(reader&)`");
    const writer::block scope{into};
    codec<T>::write(value, into);
  } else if constexpr (value_kind == kind::lossy) {
    into.set_failed(needs_codec(actor_kernel::compiler_name<T>()));
  } else if constexpr (value_kind == kind::boolean) {
    into.boolean(value);
  } else if constexpr (value_kind == kind::number) {
    put_number(into, value);
  } else if constexpr (value_kind == kind::real) {
    if constexpr (sizeof(T) == 4) {
      into.f32(value);
    } else {
      into.f64(value);
    }
  } else if constexpr (value_kind == kind::enumerator) {
    put_enumerator<Encoding>(into, value);
  } else if constexpr (value_kind == kind::text) {
    into.string(value);
  } else if constexpr (value_kind == kind::duration) {
    put_ticks(into, value.count());
  } else if constexpr (value_kind == kind::time_point) {
    put_ticks(into, value.time_since_epoch().count());
  } else if constexpr (value_kind == kind::optional) {
    into.boolean(value.has_value());
    if (value) put<Encoding, typename T::value_type>(into, *value);
  } else if constexpr (value_kind == kind::variant) {
    if (value.valueless_by_exception()) {
      return into.set_failed("a std::variant is valueless after an exception, and cannot be encoded");
    }
    into.size(value.index());
    std::visit([&](const auto& alternative) { put<Encoding>(into, alternative); }, value);
  } else if constexpr (value_kind == kind::array) {
    for (const auto& item : value) put<Encoding>(into, item);
  } else if constexpr (value_kind == kind::tuple) {
    std::apply([&](const auto&... parts) { (put<Encoding>(into, parts), ...); }, value);
  } else if constexpr (value_kind == kind::sequence) {
    into.size(value.size());
    if constexpr (packed_numbers<T>) {
      into.raw({reinterpret_cast<const std::uint8_t*>(value.data()), value.size() * sizeof(typename T::value_type)});
    } else if constexpr (Encoding == encoding::message && flat_bytes<typename T::value_type>() < not_flat) {
      // The first item takes the usual way, which checks how deeply it is nested.
      auto item = value.begin();
      if (item == value.end()) return;
      put<Encoding, typename T::value_type>(into, *item);
      std::uint8_t* out = into.extend((value.size() - 1) * flat_bytes<typename T::value_type>());
      for (const auto end = value.end(); ++item != end;) put_flat<typename T::value_type>(out, *item);
    } else {
      for (const auto& item : value) put<Encoding, typename T::value_type>(into, item);
    }
  } else if constexpr (value_kind == kind::set) {
    into.size(value.size());
    for (const auto& item : value) put<Encoding>(into, item);
  } else if constexpr (value_kind == kind::map) {
    into.size(value.size());
    for (const auto& [key, item] : value) {
      put<Encoding>(into, key);
      put<Encoding>(into, item);
    }
  } else if constexpr (value_kind == kind::strong) {
    put<Encoding>(into, value.value());
  } else if constexpr (value_kind == kind::actor_ref) {
    // Register the ref's message type for decoding, because the other node may send messages back to this ref.
    make_decodable<typename T::message_type>();
    write_ref(into, value);
  } else if constexpr (value_kind == kind::any_ref) {
    write_ref(into, value);
  } else if constexpr (value_kind == kind::slice) {
    put_slice<Encoding>(into, value);
  } else if constexpr (value_kind == kind::proxy) {
    put_proxy<Encoding>(into, value);
  } else if constexpr (value_kind == kind::graph) {
    const writer::block scope{into};
    put_with_ice(into, value);
  } else if constexpr (value_kind == kind::aggregate) {
    const writer::block scope{into};
    for_each_member(value, [&](const auto& member) { put<Encoding>(into, member); });
  }
}

template <encoding Encoding, typename T>
void read_into(reader& from, T& value) {
  constexpr kind value_kind = kind_of<T>();
  static_assert(value_kind != kind::none,
                "this type cannot be read from a message: give it a muster::codec; see docs/reference/messages.md");
  if constexpr (value_kind == kind::custom_codec) {
    value = read_value<Encoding, T>(from);
  } else if constexpr (value_kind == kind::lossy) {
    from.set_failed(needs_codec(actor_kernel::compiler_name<T>()));
  } else if constexpr (value_kind == kind::boolean) {
    value = from.boolean();
  } else if constexpr (value_kind == kind::number) {
    value = read_number<T>(from);
  } else if constexpr (value_kind == kind::real) {
    if constexpr (sizeof(T) == 4) {
      value = from.f32();
    } else {
      value = from.f64();
    }
  } else if constexpr (value_kind == kind::enumerator) {
    value = read_enumerator<Encoding, T>(from);
  } else if constexpr (value_kind == kind::text) {
    value = from.string();
  } else if constexpr (value_kind == kind::duration) {
    value = T{read_ticks<typename T::rep>(from)};
  } else if constexpr (value_kind == kind::time_point) {
    value = T{typename T::duration{read_ticks<typename T::rep>(from)}};
  } else if constexpr (value_kind == kind::optional) {
    value.reset();
    if (from.boolean()) value.emplace(read_value<Encoding, typename T::value_type>(from));
  } else if constexpr (value_kind == kind::variant) {
    read_into_variant<Encoding>(from, value);
  } else if constexpr (value_kind == kind::array) {
    reader::position at{from, "item"};
    for (auto& item : value) {
      at.advance();
      read_into<Encoding>(from, item);
    }
  } else if constexpr (value_kind == kind::tuple) {
    reader::position at{from, "element"};
    std::apply([&](auto&... parts) { ((at.advance(), read_into<Encoding>(from, parts)), ...); }, value);
  } else if constexpr (value_kind == kind::sequence) {
    read_into_sequence<Encoding>(from, value);
  } else if constexpr (value_kind == kind::set) {
    read_into_set<Encoding>(from, value);
  } else if constexpr (value_kind == kind::map) {
    read_into_map<Encoding>(from, value);
  } else if constexpr (value_kind == kind::strong) {
    value = T{read_value<Encoding, typename T::value_type>(from)};
  } else if constexpr (value_kind == kind::actor_ref) {
    // Register the ref's message type for decoding, because the ref may point to an actor of this node.
    make_decodable<typename T::message_type>();
    value = read_ref<typename T::message_type>(from);
  } else if constexpr (value_kind == kind::any_ref) {
    value = read_any_ref(from);
  } else if constexpr (value_kind == kind::slice) {
    read_into_slice<Encoding>(from, value);
  } else if constexpr (value_kind == kind::proxy) {
    read_into_proxy<Encoding>(from, value);
  } else if constexpr (value_kind == kind::graph) {
    read_into_graph(from, value);
  } else if constexpr (value_kind == kind::aggregate) {
    const reader::block scope{from};
    reader::position at{from, "member"};
    for_each_member(value, [&](auto& member) {
      at.advance();
      if (!from.at_end()) read_into<Encoding>(from, member);
    });
  }
}

/// Writes one value. A specialisation of `codec` can call this to write a member.
template <serialisable_or_lossy T>
void write(writer& into, const T& value) {
  if constexpr (support_in_place<T>() == support::lossy) required_detail::warn_of_lossy_type<T>();
  put<encoding::message>(into, value);
}
template <serialisable_or_lossy T>
[[nodiscard]] T read(reader& from) {
  return read_value<encoding::message, T>(from);
}

}  // namespace muster::message
