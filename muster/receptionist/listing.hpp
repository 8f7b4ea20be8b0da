#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/service_key.hpp"
#include "muster/receptionist/typed_rows.hpp"

namespace muster {
namespace receptionist {

/// Returns `refs[index]`. The index comes from user code, so this function checks it, and throws `refused` if it is out
/// of range.
template <typename Refs>
[[nodiscard]] const auto& ref_at(const Refs& refs, std::size_t index) {
  if (index < refs.size()) return refs[index];
  throw refused{{errc::invalid_argument,
                 fmt::format("the index {} is out of range for a listing of {} actors", index, refs.size())}};
}

}  // namespace receptionist

/// An immutable list of actor refs, ordered by node and then path, so the order is the same on all nodes. Copies share
/// their data. The refs are built on first access, so a list that is never read costs almost nothing.
template <typename T>
class ref_list {
 public:
  using value_type = actor_ref<T>;
  using const_iterator = typename std::span<const actor_ref<T>>::iterator;
  enum class which : bool { reachable, all };

  ref_list() noexcept = default;
  ref_list(receptionist::snapshot_ptr rows, which selection) noexcept : rows_{std::move(rows)}, selection_{selection} {}

  [[nodiscard]] std::span<const actor_ref<T>> view() const {
    if (!rows_) return {};
    return receptionist::typed_rows<T>::array_of(*rows_, selection_ == which::reachable);
  }
  /// Internal: the same actors as `view`, but cheaper to get after a change of the key.
  [[nodiscard]] const receptionist::ref_index<T>& index() const {
    static const receptionist::ref_index<T> none;
    return rows_ ? receptionist::typed_rows<T>::index_of(*rows_, selection_ == which::reachable) : none;
  }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] std::size_t size() const { return index().all().size(); }
  /// Throws `refused` unless `index` is below `size()`. A listing can be empty, so check before using `[0]`.
  [[nodiscard]] const actor_ref<T>& operator[](std::size_t index) const {
    const auto refs = this->index().all();
    return receptionist::ref_at(refs, index);
  }
  /// `front` and `back` throw `refused` if the list is empty.
  [[nodiscard]] const actor_ref<T>& front() const { return (*this)[0]; }
  [[nodiscard]] const actor_ref<T>& back() const { return (*this)[empty() ? 0 : size() - 1]; }
  [[nodiscard]] auto begin() const { return view().begin(); }
  [[nodiscard]] auto end() const { return view().end(); }

  friend bool operator==(const ref_list& a, const ref_list& b) {
    if (a.rows_ == b.rows_ && a.selection_ == b.selection_) return true;
    const auto left = a.view();
    const auto right = b.view();
    return std::equal(left.begin(), left.end(), right.begin(), right.end());
  }

 private:
  template <typename>
  friend struct listing;

  receptionist::snapshot_ptr rows_;  ///< one row for each registration under the key; null if there is none
  which selection_{which::all};
  // The value of `listing::is_complete()`. It is stored here, because another data member in `listing` would break
  // users' structured bindings.
  bool is_complete_{false};
};

/// A snapshot of the actors that are registered under a key. It is immutable and cheap to copy, and any thread may use
/// it.
template <typename T>
struct listing {
  /// Keeps listings from becoming dead letters when they are sent to a subscriber that has stopped. That can happen
  /// until the receptionist learns of the stop; see conflated_ref.hpp.
  static constexpr bool is_subscription_update = true;

  service_key<T> key;
  ref_list<T> refs;      ///< actors on reachable nodes
  ref_list<T> all_refs;  ///< `refs`, plus the actors on unreachable nodes that are still in the cluster

  listing() noexcept = default;
  listing(const any_key& listed_key, const receptionist::snapshot_ptr& rows, bool is_whole = true)
      : key{listed_key}, refs{rows, ref_list<T>::which::reachable}, all_refs{rows, ref_list<T>::which::all} {
    refs.is_complete_ = is_whole;
    // Log the actors that the listing omits because they are registered with a type other than T. This cannot wait
    // until the refs are built, which happens only on first access. `is_mixed` means that the rows may differ in their
    // types.
    if (rows && (rows->is_mixed() || rows->front().type.view() != message_name<T>)) {
      receptionist::typed_rows<T>::log_type_mismatches(*rows);
    }
  }

  /// True if this node has received the key's registrations from all reachable members. Only then does an empty listing
  /// mean that no actor is registered. It is false while the node is joining or lacks a majority, and after it has
  /// left.
  [[nodiscard]] bool is_complete() const noexcept { return refs.is_complete_; }
};

}  // namespace muster
