#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/stopped_target.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/ref_index.hpp"
#include "muster/receptionist/routing.hpp"
#include "muster/receptionist/row_resolver.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// The typed refs of one chunk of a `key_snapshot`: one for each registered actor that accepts messages of type T. They
/// are built on first use, and cached in the chunk. So a change of a key rebuilds only the refs of the changed chunk.
template <typename T>
class typed_rows {
 public:
  /// Returns the snapshot's actors, without those on unreachable nodes if `is_filtered` is true.
  [[nodiscard]] static const ref_index<T>& index_of(const key_snapshot& rows, bool is_filtered) {
    const auto fill = [&](ref_index<T>& index) {
      rows.for_each_chunk([&](std::span<const row> part, const view_cache& cache) {
        const auto& typed = cache.view<typed_rows>([&](typed_rows& made) { made.resolve(rows, part); });
        for (const auto& [first_row, run] : typed.runs_) {
          if (!is_filtered || rows.is_reachable(*first_row)) index.add(run, first_row->origin->is_own);
        }
      });
    };
    return rows.view<ref_index<T>>(fill, is_filtered && rows.unreachable());
  }
  /// Returns the same actors as `index_of`, as one array.
  [[nodiscard]] static std::span<const actor_ref<T>> array_of(const key_snapshot& rows, bool is_filtered) {
    const ref_range<T> actors = index_of(rows, is_filtered).all();
    if (actors.runs.size() == 1) return actors.runs.front().refs;
    const auto fill = [&](std::vector<actor_ref<T>>& array) {
      array.reserve(actors.size());
      for (const ref_run<T>& run : actors.runs) array.insert(array.end(), run.refs.begin(), run.refs.end());
    };
    return rows.view<std::vector<actor_ref<T>>>(fill, is_filtered && rows.unreachable());
  }

  /// Logs type mismatches without building refs or visiting every row.
  static void log_type_mismatches(const key_snapshot& rows) {
    mismatch_logger mismatches{rows};
    rows.for_each_type([&](const row& registration) {
      if (!has_type(registration)) mismatches.record(registration);
    });
  }

 private:
  void resolve(const key_snapshot& rows, std::span<const row> part) {
    // Reserve the space, because the runs point into it.
    refs_.reserve(part.size());
    seeds_.reserve(part.size());
    mismatch_logger mismatches{rows};
    std::string node_name;
    for (const row& registration : part) {
      actor_ref<T> ref = has_type(registration) ? ref_of(registration) : actor_ref<T>{};
      if (!ref) {
        mismatches.record(registration);
        continue;
      }
      if (runs_.empty() || runs_.back().first->origin != registration.origin) {
        node_name = actor_kernel::refs::target(ref)->node().name;
        runs_.push_back({&registration, {{refs_.data() + refs_.size(), 0}, seeds_.data() + seeds_.size()}});
      }
      seeds_.push_back(rendezvous_seed(node_name, registration.path.view()));
      refs_.push_back(std::move(ref));
      auto& run = runs_.back().second.refs;
      run = {run.data(), run.size() + 1};
    }
  }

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
    if (const ref_target_ptr target = registration.origin->resolver->find_own(registration)) {
      const auto accept_message = acceptor_of<T>(*target);
      return accept_message ? refs::typed<T>(target, accept_message) : actor_ref<T>{};
    }
    // The actor has stopped but is still registered, so return a placeholder ref with its address.
    return refs::typed<T>(
        ref_target_ptr{new typed_stopped_target<T>{system, registration.origin->resolver->address_of(registration)}},
        &typed_stopped_target<T>::template accept<T>);
  }

  std::vector<actor_ref<T>> refs_;
  std::vector<std::uint64_t> seeds_;
  std::vector<std::pair<const row*, ref_run<T>>> runs_;  ///< each with the row of its first ref
};

}  // namespace muster::receptionist
