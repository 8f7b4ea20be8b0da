#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace muster::grid::registry::session {

/// For each session, a Glacier2 router keeps three sets of filter entries, one of each kind. The router forwards a
/// request that matches any entry. While all three sets are empty, it forwards every request.
enum class filter_kind : std::uint8_t { identity, adapter, category };

struct filter_entry {
  filter_kind kind{};
  std::string name{};
  std::string category{};  ///< used only by `filter_kind::identity`

  friend auto operator<=>(const filter_entry&, const filter_entry&) = default;
};

using filter_entries = std::set<filter_entry>;

/// A remote call that adds entries to one of the router's sets, or removes entries from it.
struct filter_call {
  filter_kind kind{};
  bool is_add{false};
  std::vector<filter_entry> entries{};
};

/// Computes the calls that make a Glacier2 router's filters allow exactly the objects that a session may call. Does no
/// I/O.
class router_filter {
 public:
  /// `permanent` lists the entries that are never removed from the router. It must not be empty, because empty filters
  /// would let every request pass. A call has at most `call_bytes_max` bytes of entries, unless a single entry is
  /// larger. This keeps a call below the router's `Ice.MessageSizeMax`.
  explicit router_filter(filter_entries permanent, std::size_t call_bytes_max = 64UL * 1024)
      : permanent_{std::move(permanent)}, call_bytes_max_{call_bytes_max} {}

  /// Returns the calls that set the router's filters to the permanent entries plus `allocated`, the entries for the
  /// session's allocations. Removals come first. All calls of the previous update must have succeeded.
  [[nodiscard]] std::vector<filter_call> update(filter_entries allocated);

 private:
  filter_entries permanent_;
  std::size_t call_bytes_max_;
  filter_entries current_;
};

}  // namespace muster::grid::registry::session
