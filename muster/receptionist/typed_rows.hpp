#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/stopped_endpoint.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/row_resolver.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// The typed refs of a `key_snapshot`: one for each registered actor that accepts messages of type T. They are built on
/// first use, and cached in the snapshot.
template <typename T>
class typed_rows final : public snapshot_view {
 public:
  [[nodiscard]] static const typed_rows& cached(const key_snapshot& rows) {
    return static_cast<const typed_rows&>(rows.view(&type_tag, [&] { return std::make_unique<typed_rows>(rows); }));
  }

  /// Logs type mismatches without building refs or visiting every row.
  static void log_type_mismatches(const key_snapshot& rows) {
    mismatch_logger mismatches{rows};
    rows.for_each_type([&](const row& registration) {
      if (!has_type(registration)) mismatches.record(registration);
    });
  }

  explicit typed_rows(const key_snapshot& rows) : snapshot_view{&type_tag} {
    all_.reserve(rows.size());
    const bool some_unreachable = rows.unreachable() != nullptr;
    mismatch_logger mismatches{rows};
    rows.for_each([&](const row& registration) {
      actor_ref<T> ref = has_type(registration) ? ref_of(registration) : actor_ref<T>{};
      if (!ref) return mismatches.record(registration);
      if (some_unreachable && rows.is_reachable(registration)) reachable_.push_back(ref);
      all_.push_back(std::move(ref));
    });
    all_reachable_ = !some_unreachable || reachable_.size() == all_.size();
    if (all_reachable_) reachable_ = {};
  }

  [[nodiscard]] std::span<const actor_ref<T>> all() const noexcept { return all_; }
  [[nodiscard]] std::span<const actor_ref<T>> reachable() const noexcept { return all_reachable_ ? all_ : reachable_; }

 private:
  static constexpr char type_tag{0};  // its address identifies the type T

  /// Logs rows that are left out because their actors do not accept T. Adjacent rows of one type are reported once.
  class mismatch_logger {
   public:
    explicit mismatch_logger(const key_snapshot& rows) noexcept : rows_{rows} {}
    void record(const row& registration) {
      if (last_ != nullptr && last_->type == registration.type) return;
      last_ = &registration;
      registration.origin->resolver->note_mismatch(rows_.key(), actor_kernel::type_of<T>.log_name, registration);
    }

   private:
    const key_snapshot& rows_;
    const row* last_{nullptr};
  };

  /// True if the row's message type is T. If T has no `message_name`, only rows of this node can match.
  [[nodiscard]] static bool has_type(const row& registration) noexcept {
    return registration.type.view() == message_name<T> && (registration.origin->is_own || !registration.type.empty());
  }

  /// Returns a ref to the row's actor. Returns null for a local actor that does not accept T, even if the names of
  /// the two message types match.
  [[nodiscard]] static actor_ref<T> ref_of(const row& registration) {
    using namespace actor_kernel;
    const auto& system = registration.origin->resolver->system();
    if (!registration.origin->is_own) {
      return muster::message::remote_ref_of<T>(system, registration.origin->resolver->address_of(registration));
    }
    if (const endpoint_ptr target = registration.origin->resolver->find_own(registration)) {
      const auto accept_message = acceptor_of<T>(*target);
      return accept_message ? refs::typed<T>(target, accept_message) : actor_ref<T>{};
    }
    // The actor has stopped but is still registered, so return a placeholder ref with its address.
    return refs::typed<T>(
        endpoint_ptr{new stopped_endpoint<T>{system, registration.origin->resolver->address_of(registration)}},
        &stopped_endpoint<T>::template accept<T>);
  }

  std::vector<actor_ref<T>> all_;
  std::vector<actor_ref<T>> reachable_;  ///< filled only if it differs from `all_`
  bool all_reachable_{true};
};

}  // namespace muster::receptionist
