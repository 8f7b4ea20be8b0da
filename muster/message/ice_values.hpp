#pragma once

#include <memory>
#include <type_traits>

#include "muster/message/reader.hpp"
#include "muster/message/writer.hpp"

namespace Ice {      // NOLINT(readability-identifier-naming): this is Ice's namespace
class InputStream;   // NOLINT(readability-identifier-naming)
class ObjectPrx;     // NOLINT(readability-identifier-naming)
class OutputStream;  // NOLINT(readability-identifier-naming)
class Value;         // NOLINT(readability-identifier-naming)
}  // namespace Ice

/// Values that only Ice's streams can serialise: proxies and graphs of Slice class instances. This file includes no Ice
/// header, because code that uses such types already has their generated headers.
namespace muster::message {

template <typename T, typename = void>
inline constexpr bool is_complete = false;
template <typename T>
inline constexpr bool is_complete<T, std::void_t<decltype(sizeof(T))>> = true;

template <typename Base, typename T>
[[nodiscard]] consteval bool is_derived_from() {
  if constexpr (std::is_class_v<T> && !std::is_const_v<T>) {
    if constexpr (std::is_same_v<Base, T>) {
      return true;
    } else if constexpr (is_complete<T>) {
      return std::is_base_of_v<Base, T>;
    } else {
      return false;
    }
  } else {
    return false;
  }
}

/// True for `std::shared_ptr<XPrx>` where X is a Slice interface.
template <typename T>
inline constexpr bool is_proxy = false;
template <typename T>
inline constexpr bool is_proxy<std::shared_ptr<T>> = is_derived_from<Ice::ObjectPrx, T>();
/// True for `std::shared_ptr<X>` where X is a Slice class.
template <typename T>
inline constexpr bool is_instance = false;
template <typename T>
inline constexpr bool is_instance<std::shared_ptr<T>> = is_derived_from<Ice::Value, T>();

using ice_write_function = void (*)(Ice::OutputStream& into, const void* value);
using ice_read_function = void (*)(Ice::InputStream& from, void* value);

/// Calls `write` with an Ice stream that uses encoding 1.1 and the sliced format, then appends the stream's bytes to
/// `into`. Marks `into` as failed if `write` throws.
void write_with_ice(writer& into, const void* value, ice_write_function write);

/// Checks a proxy's length and endpoints, then lets Ice read it. For a null proxy it leaves `value` unchanged and does
/// not call Ice.
void read_proxy(reader& from, void* value, ice_read_function read);

/// Reads a graph of instances from all remaining bytes of `from`, and ignores any bytes after the graph. If the graph
/// has classes that this program does not know, `read` is called a second time, with a stream that skips their slices.
/// Marks `from` as failed if the instances are too many, are nested too deeply, or need far more memory than their
/// encoded size. docs/internals/protocols/messages.md has the limits.
void read_graph(reader& from, void* value, ice_read_function read);

}  // namespace muster::message
