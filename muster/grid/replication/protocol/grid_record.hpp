#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "muster/base/result.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// Identifies a replica in the arbiter's record, by its name and its disk id. An emptied or restored disk gets a new
/// id.
struct listed_replica {
  std::string name;
  uuid disk;

  friend bool operator==(const listed_replica&, const listed_replica&) = default;
};

/// Says what it means if the arbiter's record does not change. Release 0.9.0 reads every record as `periodic`, and also
/// writes it back as such.
enum class renewal_mode : std::uint8_t {
  periodic,    ///< the holder changes the record with each renewal, so an unchanged record expires
  idle,        ///< the holder changes the record only if it has a reason, so the record does not expire
  challenged,  ///< a slave has asked the holder to change an idle record, which expires unless the holder does so
};

/// The record that the arbiter stores for a grid (docs/internals/protocols/takeover.md). The holder and the slaves are
/// *listed*: each of them has every acknowledged change.
struct grid_record {
  uuid database;
  replication::term term;
  listed_replica holder;
  std::vector<listed_replica> slaves{};
  std::uint64_t renewal{0};  ///< rises with each write except a challenge, so that no two values are equal
  serial acknowledged{};     ///< each listed replica had all changes up to this serial; 0 in a record of release 0.2.0
  bool is_paused{false};
  bool is_bootstrapping{false};  ///< no change has been acknowledged yet, so any replica may take over
  renewal_mode mode{renewal_mode::periodic};

  [[nodiscard]] bool lists(const listed_replica& replica) const;
  /// Whether this record lists the replica as in sync, and the replica really has the acknowledged changes. A listed
  /// replica may lack them if its disk was restored from a snapshot.
  [[nodiscard]] bool vouches_for(const self_description& replica) const;
  /// The names of the listed replicas, with the holder first.
  [[nodiscard]] std::vector<std::string> names() const;

  friend bool operator==(const grid_record&, const grid_record&) = default;
};

/// Encodes the record as lines of text, so that an operator can read it with the arbiter's own tools.
[[nodiscard]] std::string to_text(const grid_record& record);
/// Parses the output of `to_text`, and ignores lines that a later version has added. Fails with `corrupt`.
[[nodiscard]] result<grid_record> parse_grid_record(std::string_view text);

}  // namespace muster::grid::replication
