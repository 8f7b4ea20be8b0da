#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/stopped_endpoint.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/row_resolver.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// The refs to those actors of a `key_snapshot` (the registrations under one key, one row each) that accept a T.
template <typename T>
class typed_rows final : public snapshot_view {
 public:
  [[nodiscard]] static const typed_rows& cached(const key_snapshot& rows) {
    return static_cast<const typed_rows&>(rows.view(&kind, [&] { return std::make_unique<typed_rows>(rows); }));
  }

  /// Logs type mismatches without building refs or visiting every row.
  static void log_type_mismatches(const key_snapshot& rows) {
    left_out mismatches{rows};
    rows.for_each_type([&](const row& listed) {
      if (!has_type(listed)) mismatches.note(listed);
    });
  }

  explicit typed_rows(const key_snapshot& rows) : snapshot_view{&kind} {
    all_.reserve(rows.size());
    const bool some_unreachable = rows.unreachable() != nullptr;
    left_out mismatches{rows};
    rows.for_each([&](const row& listed) {
      actor_ref<T> ref = has_type(listed) ? ref_of(listed) : actor_ref<T>{};
      if (!ref) return mismatches.note(listed);
      if (some_unreachable && rows.is_reachable(listed)) reachable_.push_back(ref);
      all_.push_back(std::move(ref));
    });
    all_reachable_ = !some_unreachable || reachable_.size() == all_.size();
    if (all_reachable_) reachable_ = {};
  }

  [[nodiscard]] std::span<const actor_ref<T>> all() const noexcept { return all_; }
  [[nodiscard]] std::span<const actor_ref<T>> reachable() const noexcept { return all_reachable_ ? all_ : reachable_; }

 private:
  static constexpr char kind{0};  // its address identifies the type T

  /// Logs rows that are left out because their actors do not accept T. Adjacent rows of one type are reported once.
  class left_out {
   public:
    explicit left_out(const key_snapshot& rows) noexcept : rows_{rows} {}
    void note(const row& listed) {
      if (last_ != nullptr && last_->type == listed.type) return;
      last_ = &listed;
      listed.origin->resolver->record_mismatch(rows_.key(), actor_kernel::type_of<T>.log_name, listed);
    }

   private:
    const key_snapshot& rows_;
    const row* last_{nullptr};
  };

  /// True if the row's message type is T. If T has no `message_name`, only rows of this node can match.
  [[nodiscard]] static bool has_type(const row& listed) noexcept {
    return listed.type.view() == message_name<T> && (listed.origin->is_own || !listed.type.empty());
  }

  /// Returns null if a local actor does not accept T, although the type names match.
  [[nodiscard]] static actor_ref<T> ref_of(const row& listed) {
    using namespace actor_kernel;
    const auto& system = listed.origin->resolver->system();
    if (!listed.origin->is_own) {
      return muster::message::remote_ref_of<T>(system, listed.origin->resolver->address_of(listed));
    }
    if (const endpoint_ptr found = listed.origin->resolver->find_own(listed)) {
      const auto accept_message = acceptor_of<T>(*found);
      return accept_message ? refs::typed<T>(found, accept_message) : actor_ref<T>{};
    }
    return refs::typed<T>(endpoint_ptr{new stopped_endpoint<T>{system, listed.origin->resolver->address_of(listed)}},
                          &stopped_endpoint<T>::template accept<T>);
  }

  std::vector<actor_ref<T>> all_;
  std::vector<actor_ref<T>> reachable_;  ///< filled only if it differs from `all_`
  bool all_reachable_{true};
};

}  // namespace muster::receptionist
