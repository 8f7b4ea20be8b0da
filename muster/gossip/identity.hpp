#pragma once

#include <compare>
#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "muster/base/strong.hpp"
#include "muster/gossip/shared_text.hpp"

/// The identities of nodes and registrations.
namespace muster::gossip {

/// The name of a node, unique in its cluster.
class node_id {
 public:
  node_id() noexcept = default;
  explicit node_id(shared_text name) noexcept : name_{std::move(name)} {}
  explicit node_id(std::string_view name) : name_{name} {}

  [[nodiscard]] const shared_text& value() const noexcept { return name_; }
  [[nodiscard]] std::string_view view() const noexcept { return name_.view(); }

  friend bool operator==(const node_id&, const node_id&) = default;
  friend auto operator<=>(const node_id&, const node_id&) = default;

 private:
  shared_text name_;
};

/// Distinguishes the runs of a node: a later run has a higher number. No run has the number 0.
using incarnation = strong<struct origin_incarnation_tag, std::uint64_t>;
/// How many operations (additions and removals of registrations) a node has made in one run. Operation n leads from
/// version n-1 to version n.
using version = strong<struct version_tag, std::uint64_t>;

/// An *origin* is one incarnation of a node. Each registration belongs to one origin, and only that origin changes it.
/// Messages are addressed to origins.
struct origin_id {
  node_id node;
  gossip::incarnation incarnation;

  friend bool operator==(const origin_id&, const origin_id&) = default;
  friend auto operator<=>(const origin_id&, const origin_id&) = default;
};

[[nodiscard]] inline origin_id make_origin(std::string_view node, std::uint64_t incarnation_number) {
  return {node_id{node}, incarnation{incarnation_number}};
}

/// A registered actor. Gossip does not interpret the fields.
struct entry {
  shared_text path;              ///< the actor's path within its node
  std::uint64_t incarnation{0};  ///< distinguishes actors that were spawned at the same path
  shared_text type;              ///< the name of the message type

  friend bool operator==(const entry&, const entry&) = default;
  friend auto operator<=>(const entry&, const entry&) = default;
};

/// An actor that is registered under a key. An origin's registrations contain no duplicates.
struct registration {
  shared_text key;
  gossip::entry entry;

  friend bool operator==(const registration&, const registration&) = default;
  friend auto operator<=>(const registration&, const registration&) = default;
};

}  // namespace muster::gossip

template <>
struct fmt::formatter<muster::gossip::node_id> : fmt::formatter<std::string_view> {
  template <typename Context>
  auto format(const muster::gossip::node_id& id, Context& context) const {
    return fmt::formatter<std::string_view>::format(id.view(), context);
  }
};

/// Formats as `node#incarnation`.
template <>
struct fmt::formatter<muster::gossip::origin_id> : fmt::formatter<std::string_view> {
  template <typename Context>
  auto format(const muster::gossip::origin_id& id, Context& context) const {
    return fmt::format_to(context.out(), "{}#{}", id.node, id.incarnation);
  }
};
