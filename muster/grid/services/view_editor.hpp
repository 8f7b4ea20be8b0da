#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include "muster/grid/services/view.hpp"

namespace muster::grid::services {

/// Returns the instance's position in a view. `key` distinguishes the instance from others with the same source, server
/// and host.
[[nodiscard]] place place_of(const instance& one, std::string_view key);

/// Changes a `view`, and keeps its counts, histories and indices consistent. An edit without effect changes no index.
class view_editor {
 public:
  /// The first index is derived from the wall clock, so that clients do not see indices decrease after a restart.
  explicit view_editor(std::int64_t wall_clock_ms);

  [[nodiscard]] const view& current() const noexcept { return view_; }
  /// Returns the instance at `at`, or null.
  [[nodiscard]] const instance* find(const place& at) const { return view_.find(at); }
  [[nodiscard]] services::claims& claims() noexcept { return view_.claims; }
  [[nodiscard]] catalog::named_map<hidden_instance>& hidden() noexcept { return view_.hidden; }

  /// Adds or replaces an instance. A status change is recorded with the time `now_ms`, except that a registered
  /// instance that is new or has no host uses its record's `since_ms`. Returns true if the instance is new, or if its
  /// catalog entry (not just its health) has changed.
  bool put(const place& at, instance next, std::int64_t now_ms);
  void erase(const place& at);
  /// Changes the capitalisation of a service's name to that of `name`.
  void respell(const std::string& key, const std::string& name);

  /// Adds or replaces a host. A null `host` removes it.
  void set_host(std::string_view name, const std::shared_ptr<const catalog::host>& host);
  /// Adds or replaces a service's summary (its name and tags). A null `known` removes it.
  void set_summary(std::string_view name, const service_summary* known);

 private:
  view view_;
};

}  // namespace muster::grid::services
