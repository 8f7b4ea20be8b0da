#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/application.hpp"
#include "muster/grid/catalog/named_map.hpp"
#include "muster/grid/catalog/row.hpp"

namespace muster::grid::catalog {

/// The kind and the stage of a rollout. Their numeric values are stored, so they must not change. An `undo` reverts an
/// update that a new master has completed on its own after a failover.
enum class rollout_kind : std::uint8_t { update, rollback, restart, undo };
enum class rollout_stage : std::uint8_t {
  running,      ///< the master drives the rollout, and a new master continues it
  interrupted,  ///< paused until an operator resumes or undoes the rollout
  complete,
  failed,
};
[[nodiscard]] std::string_view to_string(rollout_kind kind);
[[nodiscard]] std::string_view to_string(rollout_stage stage);

/// The stored progress of a rollout. A new master uses it to continue the rollout, and operators can read it
/// afterwards. The order of the members is the stored format.
struct rollout_record {
  struct step {
    std::string server{};
    bool was_running{false};
    /// The process that the step replaces, or 0 if there was none. Only a restart needs this number. An update that
    /// postpones the server's test stores the state of that test here, because earlier releases could not read a record
    /// with another member.
    std::int32_t stopped_pid{0};
    std::vector<std::string> failures{};

    static constexpr std::int32_t test_postponed = -1;
    static constexpr std::int32_t test_begun = -2;

    [[nodiscard]] bool is_test_postponed() const noexcept { return stopped_pid == test_postponed; }
    void postpone_test() noexcept { stopped_pid = test_postponed; }
    void begin_test() noexcept {
      if (is_test_postponed()) stopped_pid = test_begun;
    }
  };

  std::string id{};
  rollout_kind kind{};
  rollout_stage stage{};
  std::vector<std::string> applications{};  ///< the affected applications; only a restart has more than one
  std::int32_t revision{0};                 ///< the application's revision before the rollout
  std::string user{};
  std::int64_t begun_ms{0};
  std::uint64_t term{0};  ///< the term of the master that stored this record
  bool was_taken_over{false};
  bool allows_down_nodes{false};
  bool is_undo_asked{false};
  /// The servers whose steps were skipped, for example because a node was down or its disk was failing.
  std::vector<std::string> left_out{};
  // The rollout's timing and progress, as in `struct rollout`. One difference: `failure` ends a rolling restart at
  // once, because a restart cannot be rolled back.
  duration delay{};
  duration stable_time{};
  std::vector<step> steps{};
  std::uint64_t switched{0};
  std::string failure{};
  /// The application's encoded descriptor from before the rollout, so that the rollout can be undone. Set only if a new
  /// master completed the rollout after a failover.
  bytes replaced{};

  [[nodiscard]] bool has_ended() const noexcept { return stage >= rollout_stage::complete; }
  [[nodiscard]] bool is_restart() const noexcept { return kind == rollout_kind::restart; }
  [[nodiscard]] bool concerns(std::string_view application) const;
};

struct logged_rollout {
  std::shared_ptr<const rollout_record> content{};
  std::uint64_t row_key{0};
};
/// All unfinished rollouts and the most recent finished ones, keyed by id.
using rollout_log = named_map<logged_rollout>;
/// How many finished rollouts the log keeps. Each replica prunes its own log, so changing this value would make
/// replicas diverge.
inline constexpr std::size_t ended_rollouts_max = 100;

/// The log's records, oldest first.
[[nodiscard]] std::vector<logged_rollout> in_order(const rollout_log& log);
/// The application's last rollout that is not a restart. Null if there is none.
[[nodiscard]] const rollout_record* last_update_of(const rollout_log& log, std::string_view application);
/// The record of the application's unfinished update. Null if there is none, or if a release without a rollout log has
/// stored the update.
[[nodiscard]] const rollout_record* open_update_of(const rollout_log& log, std::string_view application);
/// Returns the record of the application's unfinished update. If no record is stored, builds one from `stored.rollout`.
/// If there is no such update, returns the record of an unfinished restart of the application's servers, if any.
[[nodiscard]] std::optional<rollout_record> unfinished_record(const rollout_log& log, const application& stored);
/// Returns a rollout that has the target and the strategy of `update`, and the progress of `record`.
[[nodiscard]] std::shared_ptr<const rollout> with_progress(const rollout& update, const rollout_record& record);

void put_record(rollout_log& log, std::shared_ptr<const rollout_record> record, std::uint64_t serial,
                std::vector<row>& rows);
/// Marks the record of the application's unfinished update as complete or failed. `before` and `after` are the
/// application before and after the change that ends the rollout.
void end_record(rollout_log& log, const application& before, const application& after, std::vector<row>& rows);
/// Erases an application's rollout records, except for unfinished restarts. Call this when the application is removed,
/// because the records may contain its secrets.
void erase_records(rollout_log& log, std::string_view application, std::vector<row>& rows);

[[nodiscard]] bytes encode(const rollout_record& record);
/// Decodes a rollout's record, even from untrusted input. Fails with `corrupt` or `incompatible`.
[[nodiscard]] result<std::shared_ptr<const rollout_record>> decode_rollout_record(byte_view input);
[[nodiscard]] row row_of(const logged_rollout& entry);

/// Describes the progress, for example "2 of 3 servers are restarted".
[[nodiscard]] std::string progress_text(const rollout_record& record);

}  // namespace muster::grid::catalog
