#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include "muster/grid/services/view.hpp"

namespace muster::services {

/// `key` distinguishes the instance from others with the same source, server and host.
[[nodiscard]] place place_of(const instance& one, std::string_view key);

/// Changes a `view`, and keeps its counts, histories and indices consistent. An edit without effect changes no index.
class view_editor {
 public:
  /// The indices begin at the time of the start, so that a client does not see them fall after a restart.
  explicit view_editor(std::int64_t wall_clock_ms);

  [[nodiscard]] const view& current() const noexcept { return view_; }
  /// Null if there is none.
  [[nodiscard]] const instance* find(const place& at) const { return view_.find(at); }
  [[nodiscard]] services::claims& claims() noexcept { return view_.claims; }

  /// `now_ms` stamps a change of status. Returns whether the instance is new or has changed its entry in the catalog.
  bool put(const place& at, instance next, std::int64_t now_ms);
  void erase(const place& at);
  /// Gives the service this spelling of its name.
  void respell(const std::string& key, const std::string& name);

  /// Null removes the host.
  void set_host(std::string_view name, const std::shared_ptr<const catalog::host>& host);
  /// Null removes the outline.
  void set_outline(std::string_view name, const outline* known);

 private:
  void list_on_machine(std::string_view machine, const place& at, bool is_there);

  view view_;
};

}  // namespace muster::services
