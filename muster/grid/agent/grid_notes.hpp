#pragma once

#include <filesystem>
#include <string>
#include <vector>
#include "muster/base/result.hpp"
#include "muster/grid/services/agents/messages.hpp"

namespace muster::agent_runtime {

/// What an agent must know of its grid after a restart, before any replica has told it. The file has one line for each
/// entry: `server HOST:PORT` or `arbiter URL`.
struct grid_notes {
  std::vector<std::string> servers{};  ///< the one that was learnt last comes first
  std::vector<std::string> arbiter_urls{};

  /// A missing file has no entries.
  [[nodiscard]] static grid_notes load(const std::filesystem::path& file);
  [[nodiscard]] result<void> save(const std::filesystem::path& file) const;
  /// Servers that are down now stay, up to a limit, because they may be the ones that run at the next start.
  [[nodiscard]] grid_notes with(const agents::grid_facts& facts) const;

  friend bool operator==(const grid_notes&, const grid_notes&) = default;
};

}  // namespace muster::agent_runtime
