#pragma once

#include <compare>
#include <cstdint>
#include <span>
#include <vector>

#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"
#include "muster/base/strong.hpp"
#include "muster/base/uuid.hpp"

namespace muster::grid::lineage {

/// The number of a change. The first change of a database has 1, and there are no gaps. 0 means "no change yet".
using serial = strong<struct serial_tag, std::uint64_t>;

[[nodiscard]] constexpr serial next(serial from) noexcept { return serial{from.value() + 1}; }

/// How a term began. The value is stored in the version field of the term's UUID, so older releases preserve it.
enum class term_origin : std::uint8_t {
  decision = 4,   ///< a new database, `--force` or an import; also any unmarked term from before 0.5.0
  copy = 8,       ///< a master started on a restored or cloned database, without `--force`
  promotion = 9,  ///< a switchover, a promotion or an old master's return, unless another value applies
  failover = 10,  ///< a failover, switchover or promotion (even forced) of a replica listed as in sync by the arbiter
};

/// The period in which one master orders the changes. A new term, such as that of a promoted slave, gets a number above
/// all that its master knows. If two slaves are promoted at the same time, their terms may have the same number, but
/// have different random ids. Number 0 is "no term".
struct term {
  std::uint64_t number{0};
  uuid id;

  [[nodiscard]] static term begun_by(term_origin origin, std::uint64_t number, prng& random) noexcept;

  [[nodiscard]] bool is_none() const noexcept { return number == 0; }
  [[nodiscard]] term_origin origin() const noexcept;
  [[nodiscard]] bool is_begun_by_copy() const noexcept { return origin() == term_origin::copy; }
  friend bool operator==(const term&, const term&) = default;
};

/// A term and the serial of its first change, which need not exist yet.
struct lineage_step {
  grid::lineage::term term;
  serial first;

  friend bool operator==(const lineage_step&, const lineage_step&) = default;
};

/// Records which term wrote which changes. It has one step per term, sorted by term number and by first serial. Each
/// term has only one master. So if two replicas agree on the terms up to serial n, they have the same changes up to n.
class lineage {
 public:
  lineage() noexcept = default;

  /// Builds a lineage from its terms. Fails with `corrupt` unless term numbers and first serials rise strictly, and the
  /// first serial is 1.
  [[nodiscard]] static result<lineage> from_steps(std::vector<lineage_step> steps);

  [[nodiscard]] const std::vector<lineage_step>& steps() const noexcept { return steps_; }
  [[nodiscard]] bool empty() const noexcept { return steps_.empty(); }
  /// The newest term; no term if the lineage is empty.
  [[nodiscard]] term current() const noexcept { return steps_.empty() ? term{} : steps_.back().term; }
  /// The term that wrote, or will write, change `number`; no term if `number` is 0 or the lineage is empty.
  [[nodiscard]] term term_of(serial number) const noexcept;

  /// Begins a new term, which writes from change `first` on. Its number must exceed the current one. Removes older
  /// terms that begin at or after `first`, because the new term takes over their serials.
  void begin(const term& new_term, serial first);

  friend bool operator==(const lineage&, const lineage&) = default;

 private:
  std::vector<lineage_step> steps_;
};

/// Says which changes a replica holds. Two replicas compare their histories to find out whether one can catch up by
/// appending the other's later changes.
struct history {
  uuid database;  ///< the id of the database, shared by all its copies; none if this replica has no copy yet
  /// The known terms. One may begin after `last`, because a replica learns of a term before it gets its changes.
  lineage terms;
  serial last;          ///< the last durable change
  serial acknowledged;  ///< callers may have been told that changes up to this one succeeded; never beyond `last`
  /// At least one other replica has stored all changes up to this one durably. Later changes may exist only here: a
  /// master commits and answers them while it has no active slave. If the operator then promotes another replica, the
  /// new master lacks these changes. This replica then saves them to a file, as a *diverged tail*.
  serial replicated;

  /// Whether the replica has a database at all.
  [[nodiscard]] bool has_database() const noexcept { return !database.is_none(); }
  friend bool operator==(const history&, const history&) = default;
};

/// The last change that both histories have in common, or 0 if there is none. Both must be of the same database.
[[nodiscard]] serial fork_point(const history& left, const history& right) noexcept;

/// The terms of `own`, starting with the first one that `other` does not have.
[[nodiscard]] std::span<const lineage_step> terms_apart(const history& own, const history& other) noexcept;

void encode(byte_writer& out, const term& value);
void encode(byte_writer& out, const lineage& value);
void encode(byte_writer& out, const history& value);
/// These decoders set the failure flag of the reader `in` if the bytes are malformed.
[[nodiscard]] term decode_term(byte_reader& in);
[[nodiscard]] lineage decode_lineage(byte_reader& in);
[[nodiscard]] history decode_history(byte_reader& in);

}  // namespace muster::grid::lineage

/// Prints a term like "2 (id 4f6c12ab)". The start of the id distinguishes two terms with the same number.
template <>
struct fmt::formatter<muster::grid::lineage::term> : fmt::formatter<std::string> {
  template <typename Context>
  auto format(const muster::grid::lineage::term& value, Context& context) const {
    return fmt::format_to(context.out(), "{} (id {})", value.number, value.id.str().substr(0, 8));
  }
};
