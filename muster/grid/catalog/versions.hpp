#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/catalog/application.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/row.hpp"

/// The versions of an application. Each change of its descriptor creates a version, unless it changes only the number
/// or placement of `muster run` copies. See docs/internals/adr/0042-a-change-keeps-the-version-that-it-replaces.md.
namespace muster::grid::catalog {

/// How many versions of an application are kept, including the current one. Each replica prunes its own history, so
/// changing this limit or the next would make replicas diverge.
inline constexpr std::size_t versions_max = 10;
/// The limit for the total encoded size of an application's former descriptors.
inline constexpr std::size_t former_descriptor_bytes_max = std::size_t{4} << 20U;

/// An earlier version of an application, kept in its history.
struct former_version {
  std::uint64_t row_key{0};
  std::uint64_t application_key{0};
  std::uint64_t number{0};
  edit_stamp deployed{};
  edit_stamp replaced{};  ///< who deployed the next version, and when
  /// The encoded descriptor. Empty if it is too large to keep, and for version 0, which only records who has deployed
  /// version 1.
  bytes descriptor{};
};

struct version {
  std::uint64_t number{0};
  edit_stamp deployed{};
};

/// Returns the history after `change` has replaced the descriptor of `before`. `serial` is the number of that change.
[[nodiscard]] version_history history_after(const application& before, const sync_application& change,
                                            std::uint64_t serial);
/// Appends the rows that turn the stored history `before` into `after`.
void append_history_rows(const version_history& before, const version_history& after, std::vector<row>& rows);

/// The versions whose descriptors are kept, the oldest first. The last one is the current one.
[[nodiscard]] std::vector<version> versions_of(const application& stored);
/// Returns the descriptor of version `number`. Fails with `not_found` if that version is not kept.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> descriptor_of(const application& stored, std::uint64_t number);

[[nodiscard]] row row_of(const former_version& record);
/// Decodes the row of an earlier version. Fails with `corrupt` or `incompatible`.
[[nodiscard]] result<former_version> read_version_row(std::uint64_t key, byte_view value);

}  // namespace muster::grid::catalog
