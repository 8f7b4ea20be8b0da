#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <ostream>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "muster/gossip/shared_text.hpp"
#include "muster/gossip/stable_hash.hpp"
#include "muster/message/inbound.hpp"

namespace muster {

/// The id of a service, without its message type. The receptionist groups registrations and subscriptions by this id
/// alone. For example, `unsubscribe` and the limit on subscribers per key ignore the type. Copying a key costs one
/// atomic increment.
class any_key {
 public:
  any_key() noexcept = default;
  explicit any_key(std::string_view id) : any_key{gossip::shared_text{id}} {}
  explicit any_key(gossip::shared_text id) : id_{std::move(id)}, hash_{gossip::hash_text(id_.view())} {}

  [[nodiscard]] std::string_view id() const noexcept { return id_.view(); }
  [[nodiscard]] const gossip::shared_text& text() const noexcept { return id_; }
  /// Returns the hash of the key's id, which is the same on all nodes.
  [[nodiscard]] std::uint64_t hash() const noexcept { return hash_; }

  friend bool operator==(const any_key& a, const any_key& b) noexcept { return a.hash_ == b.hash_ && a.id_ == b.id_; }
  friend std::strong_ordering operator<=>(const any_key& a, const any_key& b) noexcept { return a.id_ <=> b.id_; }
  friend std::ostream& operator<<(std::ostream& out, printing::streamed<any_key> key) { return out << key.value.id(); }

 private:
  gossip::shared_text id_;
  std::uint64_t hash_{gossip::hash_text({})};
};

/// Names a service whose actors accept messages of type T. Define it once, in a header that the service and its clients
/// share:
///
///     inline const muster::service_key<api_message> api_key{"api-service"};
///
/// Keys with equal ids compare equal, even if their message types differ. But a lookup finds only the actors that were
/// registered with the same `message_name<T>`. Defining a key also lets the program decode messages of type T that
/// arrive from other nodes (message/inbound.hpp).
template <typename T>
class service_key : public any_key {
 public:
  using message_type = T;

  service_key() noexcept { muster::message::make_decodable<T>(); }
  explicit service_key(std::string_view id) : any_key{id} { muster::message::make_decodable<T>(); }
  /// Adds a message type to an untyped key.
  explicit service_key(any_key id) noexcept : any_key{std::move(id)} { muster::message::make_decodable<T>(); }
};

/// These codecs let a message to another node contain a key.
template <>
struct codec<any_key> {
  static void write(const any_key& key, message::writer& into) { into.string(key.id()); }
  static any_key read(message::reader& from) { return any_key{from.string()}; }
};
template <typename T>
struct codec<service_key<T>> {
  static void write(const service_key<T>& key, message::writer& into) { into.string(key.id()); }
  static service_key<T> read(message::reader& from) { return service_key<T>{from.string()}; }
};

}  // namespace muster

template <>
struct std::hash<muster::any_key> {
  std::size_t operator()(const muster::any_key& key) const noexcept { return static_cast<std::size_t>(key.hash()); }
};
template <typename T>
struct std::hash<muster::service_key<T>> : std::hash<muster::any_key> {};

template <>
struct fmt::formatter<muster::any_key> : fmt::formatter<std::string_view> {
  template <typename Context>
  auto format(const muster::any_key& key, Context& context) const {
    return fmt::formatter<std::string_view>::format(key.id(), context);
  }
};
template <typename T>
struct fmt::formatter<muster::service_key<T>> : fmt::formatter<muster::any_key> {};
