#include "sim/replicas/checker.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/row_cursor.hpp"
#include "muster/grid/replication/checks/copy_checks.hpp"
#include "muster/grid/replication/journal/diverged_tail.hpp"
#include "sim/digest.hpp"
#include "sim/replicas/model.hpp"

namespace muster::sim::replicas {

using grid::lineage::history;
using grid::lineage::serial;
using grid::replication::phase;

void checker::on_violation(std::string message) {
  if (violation_.empty()) violation_ = std::move(message);
}

void checker::on_proposal(node_index index, ticket id, const generated_change& change) {
  waiting_[id] = {.node = index,
                  .change = change.encoded,
                  .unique = change.unique,
                  .last_serial_at_start = nodes_[index]->replica()->history().last.value(),
                  .start_time = clock_.now(),
                  .confirmed_at_start = newest_confirmed_};
}

void checker::on_barrier(node_index index, ticket id) {
  waiting_[id] = {.node = index,
                  .change = {},
                  .is_barrier = true,
                  .last_serial_at_start = nodes_[index]->replica()->history().last.value(),
                  .start_time = clock_.now(),
                  .confirmed_at_start = newest_confirmed_};
}

void checker::on_overwritten(node_index index) {
  const disk_image& image = nodes_[index]->storage().durable();
  const auto meta = image.meta.empty() ? grid::replication::durable_meta{} : grid::replication::decode_meta(image.meta);
  require(meta.has_value(), index, "got a meta record that cannot be read");
  if (!meta) return;
  views_[index].history = meta->history;
  views_[index].rows_digest = image.rows_digest;
  views_[index].is_overwritten = true;
}

void checker::on_started(node_index index) {
  views_[index].copy_ordered = nodes_[index]->options().copy_from.has_value();
  views_[index].last_confirmed = 0;
  views_[index].running_since = clock_.now();
  views_[index].replicas = {};
  require(nodes_[index]->replica()->history() == views_[index].history, index,
          "starts with a history that differs from its disk's");
  check_full_state(index);
}

void checker::on_ended(node_index index) {
  std::erase_if(waiting_, [index](const auto& entry) { return entry.second.node == index; });
}

// --- The disks ---

void checker::on_durable(node_index index, const durable_step& step) {
  if (step.operation == grid::replication::commit::kind::replacement_rows) return;
  const disk_image& image = nodes_[index]->storage().durable();
  auto meta = grid::replication::decode_meta(image.meta);
  if (!meta) {
    require(false, index, "has written a meta record that cannot be read: {}", meta.error().message);
    return;
  }
  view& node_view = views_[index];
  const history before = std::exchange(node_view.history, meta->history);
  const std::uint64_t rows_before = std::exchange(node_view.rows_digest, image.rows_digest);
  const history& after = node_view.history;
  require(after.acknowledged <= after.last, index, "considers change {} acknowledged but holds changes only up to {}",
          after.acknowledged, after.last);
  if (step.operation == grid::replication::commit::kind::changes) {
    check_extension(index, before, after, step);
  } else {
    check_replacement(index, before, after, step);
  }
  if (!violation_.empty()) return;
  check_rows_digest(index);
  if (++node_view.commits % 8 == 0 && !step.appended.empty()) check_log_bound(index, step);
  const phase phase_at_begin = step.begun_in;
  if (phase_at_begin == phase::refused || phase_at_begin == phase::start_refused ||
      phase_at_begin == phase::stepped_down) {
    require(before.last == after.last && rows_before == node_view.rows_digest, index,
            "changes its database in the phase {}", to_string(phase_at_begin));
  }
}

void checker::check_extension(node_index index, const history& before, const history& after, const durable_step& step) {
  if (before.has_database()) {
    require(before.database == after.database, index, "takes another database id without a replacement");
    require(fork_point(before, after) == before.last, index, "rewrites its history from {} on without a replacement",
            next(fork_point(before, after)));
    require(before.replicated <= after.replicated, index, "forgets that changes up to {} have reached another replica",
            before.replicated);
  }
  std::uint64_t expected = before.last.value();
  for (const auto& entry : step.appended) {
    require(entry.number.value() == ++expected, index, "appends change {} instead of change {}", entry.number,
            expected);
    if (!violation_.empty()) return;
    const auto* record = ledger_.find(ledger::position_of(after, expected));
    if (record != nullptr) {
      require(record->change == entry.change, index,
              "holds a change {} of term {} that differs from the one first written", expected,
              after.terms.term_of(entry.number));
      continue;
    }
    require(nodes_[index]->options().role == grid::replication::role::master, index,
            "is a slave but writes a change {} of its own", expected);
    const std::string problem = ledger_.add(index, after, expected, entry.change, clock_.now());
    require(problem.empty(), index, "{}", problem);
    require(!refused_changes_.contains(digest_of(entry.change.view())), index,
            "writes change {}, which was refused to its caller", expected);
  }
  require(after.last.value() == expected, index, "says that its last change is {} after writing up to {}", after.last,
          expected);
}

void checker::check_replacement(node_index index, const history& before, const history& after,
                                const durable_step& step) {
  require(after.has_database(), index, "replaces its database with one that has no id");
  std::uint64_t number = after.last.value() - step.appended.size();
  for (const auto& entry : step.appended) {
    const auto* record = ledger_.find(ledger::position_of(after, ++number));
    require(entry.number.value() == number && record != nullptr && record->change == entry.change, index,
            "copies a database whose log has a change {} that differs from the one first written", number);
  }
  if (!before.has_database() || (views_[index].copy_ordered && step.begun_in == phase::copying)) {
    views_[index].copy_ordered = false;
    views_[index].is_overwritten = true;
    return;
  }
  require(before.database == after.database, index, "overwrites its database with a copy of a different database");
  if (!violation_.empty()) return;
  const std::uint64_t fork = fork_point(before, after).value();
  if (fork == before.last.value()) return;
  require(before.replicated.value() <= fork, index,
          "drops changes from {} on, although it knows that changes up to {} have reached another replica", fork + 1,
          before.replicated);
  check_saved_tail(index, before, fork);
}

void checker::check_saved_tail(node_index index, const history& before, std::uint64_t fork) {
  for (const auto& [name, content] : nodes_[index]->files()) {
    const auto tail = grid::replication::decode_tail(content);
    if (!tail) {
      require(false, index, "saved a tail that cannot be read: {}", tail.error().message);
      return;
    }
    if (tail->old_history.last != before.last || tail->old_history.terms != before.terms || tail->entries.empty() ||
        tail->entries.front().number.value() != fork + 1) {
      continue;
    }
    std::uint64_t number = fork;
    for (const auto& entry : tail->entries) {
      const auto* record = ledger_.find(ledger::position_of(before, ++number));
      require(entry.number.value() == number && record != nullptr && record->change == entry.change, index,
              "saved a change {} in the tail {} that differs from the one it held", number, name);
    }
    require(number == before.last.value(), index, "saved the tail only up to {} but drops changes up to {}", number,
            before.last);
    return;
  }
  require(false, index, "drops the changes {} to {} and no saved tail holds them", fork + 1, before.last);
}

void checker::check_rows_digest(node_index index) {
  const view& node_view = views_[index];
  const std::uint64_t last = node_view.history.last.value();
  if (last == 0) {
    require(node_view.rows_digest == 0, index, "holds rows before the first change");
    return;
  }
  auto* record = ledger_.find(ledger::position_of(node_view.history, last));
  if (record == nullptr) {
    require(false, index, "holds change {} of a history that no master wrote", last);
    return;
  }
  if (!record->has_rows_digest) {
    record->has_rows_digest = true;
    record->rows_digest = node_view.rows_digest;
  }
  require(record->rows_digest == node_view.rows_digest, index,
          "has rows at change {} of term {} that differ from other replicas' rows", last,
          node_view.history.terms.term_of(node_view.history.last));
}

void checker::check_full_state(node_index index) {
  if (!violation_.empty() || nodes_[index]->replica() == nullptr) return;
  const grid::catalog::state& published = nodes_[index]->published();
  const view& node_view = views_[index];
  std::uint64_t sum = 0;
  grid::catalog::row_cursor rows{published};
  for (auto row = rows.next(); row; row = rows.next()) sum += digest_of_row(row->table, row->key, *row->value);
  require(sum == nodes_[index]->storage().durable().rows_digest, index,
          "publishes a state that is not the one on its disk");
  const std::uint64_t last = node_view.history.last.value();
  if (last == 0) return;
  const auto* record = ledger_.find(ledger::position_of(node_view.history, last));
  require(record != nullptr && record->state == published, index,
          "publishes a state at change {} that its history does not lead to", last);
}

// --- The answers to callers ---

bool checker::has_same_prefix(const history& holder, const history& reference, std::uint64_t number) {
  return number == 0 || (holder.database == reference.database && holder.last.value() >= number &&
                         holder.terms.term_of(serial{number}) == reference.terms.term_of(serial{number}));
}

void checker::on_effects(node_index index, const grid::replication::ready& effects) {
  if (effects.saves_database) views_[index].copy_ordered = true;
  if (effects.replicas) views_[index].replicas = *effects.replicas;
  // A master may acknowledge a change, drop a slave, and only then answer: in the same effects, or after a leadership
  // check for an earlier caller. `check_success` would then count fewer active slaves than the change has had.
  const bool drops_slave = std::ranges::any_of(effects.events,
                                               [](const auto& event) {
                                                 return event.kind == grid::replication::event_kind::slave_dropped;
                                               }) ||
                           std::ranges::any_of(effects.messages, [](const auto& message) {
                             return std::holds_alternative<grid::replication::closed>(message.content);
                           });
  if (drops_slave) views_[index].acknowledged_before_drop = nodes_[index]->replica()->history().acknowledged;
}

void checker::on_completion(node_index index, ticket id, const result<serial>& outcome) {
  const auto found = waiting_.find(id);
  require(found != waiting_.end(), index, "answers call {} twice, or one that was never made", id);
  if (!violation_.empty()) return;
  const call request = std::move(found->second);
  waiting_.erase(found);
  require(request.node == index, index, "answers a call that was made elsewhere");
  if (!outcome) {
    const errc code = outcome.error().code;
    const bool may_have_happened = code == errc::outcome_unknown || code == errc::io_error;
    if (request.unique && !may_have_happened) {
      require(!ledger_.holds_change(request.change), index,
              "says that nothing changed ({}), but the change was written", outcome.error().message);
      refused_changes_.insert(digest_of(request.change));
    }
    constexpr std::array from_catalog{errc::not_found, errc::already_exists, errc::conflict};
    const bool is_injected = outcome.error().message.starts_with("the simulated state machine");
    if (std::ranges::count(from_catalog, code) != 0 && !is_injected) check_refusal(index, request);
    return;
  }
  if (request.is_barrier || had_no_effect(index, request, *outcome)) {
    require(outcome->value() >= request.last_serial_at_start, index,
            "answers a barrier with serial {}, but already held change {} when the call arrived", *outcome,
            request.last_serial_at_start);
    static_cast<void>(check_active_slaves_hold(index, nodes_[index]->replica()->history(), outcome->value()));
    check_reliance(index, request, outcome->value());
  } else {
    check_success(index, request, *outcome);
  }
}

void checker::check_refusal(node_index index, const call& request) {
  const auto change = grid::catalog::decode(request.change);
  if (!change) return;
  const history& own = nodes_[index]->replica()->history();
  for (std::uint64_t number = request.last_serial_at_start; number <= own.acknowledged.value(); ++number) {
    const auto* record = ledger_.find(ledger::position_of(own, number));
    grid::catalog::state trial = record != nullptr ? record->state : grid::catalog::state{};
    std::vector<grid::catalog::row> rows;
    const bool is_current = number >= request.confirmed_at_start.number || number == own.acknowledged.value();
    if (is_current && !grid::catalog::apply(trial, *change, number + 1, rows)) {
      return check_reliance(index, request, number);
    }
  }
  require(false, index, "refuses a change for a reason that no acknowledged state gives");
}

void checker::check_reliance(node_index index, const call& request, std::uint64_t number) {
  const history& own = nodes_[index]->replica()->history();
  require(number <= own.acknowledged.value(), index, "answers from change {}, which is not acknowledged", number);
  const auto& needed = request.confirmed_at_start;
  require(needed.number == 0 || (number >= needed.number && ledger::position_of(own, needed.number) == needed), index,
          "answers from a state that lacks change {}, which was confirmed before the call", needed.number);
  if (number != 0) note_confirmed(ledger::position_of(own, number));
}

void checker::note_confirmed(const ledger::position& change) {
  if (confirmed_.empty() || confirmed_.back() != change) confirmed_.push_back(change);
  const bool has_one_history = settings_.options.has_arbiter && !settings_.forces_commands;
  if (has_one_history && change.number > newest_confirmed_.number) newest_confirmed_ = change;
}

bool checker::had_no_effect(node_index index, const call& request, serial number) const {
  const auto change = grid::catalog::decode(request.change);
  if (!change) return false;
  const auto* record = ledger_.find(ledger::position_of(nodes_[index]->replica()->history(), number.value()));
  const bool is_own_change = record != nullptr && !record->confirmed && request.start_time <= record->durable_at &&
                             std::ranges::equal(record->change.view(), request.change);
  return !is_own_change &&
         grid::catalog::changes_nothing(record != nullptr ? record->state : grid::catalog::state{}, *change);
}

void checker::check_success(node_index index, const call& request, serial number) {
  const history& master_history = nodes_[index]->replica()->history();
  require(nodes_[index]->options().role == grid::replication::role::master, index, "is a slave but accepts a change");
  require(has_same_prefix(views_[index].history, master_history, number.value()), index,
          "says that change {} is done before its disk holds it", number);
  auto* record = ledger_.find(ledger::position_of(master_history, number.value()));
  require(record != nullptr && std::ranges::equal(record->change.view(), request.change), index,
          "answers with serial {}, which belongs to another change", number);
  if (!violation_.empty()) return;
  require(!record->confirmed, index, "gives the serial {} to two calls", number);
  record->confirmed = true;
  // A master whose changes an operator has given up can return in a later term, and then uses their serials again.
  const auto term = master_history.terms.current();
  if (std::exchange(views_[index].confirming_term, term) != term) views_[index].last_confirmed = 0;
  require(number.value() > views_[index].last_confirmed, index, "answers change {} after change {}", number,
          views_[index].last_confirmed);
  views_[index].last_confirmed = number.value();
  // The master waits for a slave at most `acknowledge_timeout`. Meanwhile another slave may become active, and the
  // master then waits for that one as well.
  const duration bound = 2 * settings_.options.acknowledge_timeout + settings_.options.join_timeout +
                         std::chrono::milliseconds{500} + 3 * nodes_[index]->commit_time_max() +
                         (settings_.options.has_arbiter ? settings_.options.failover_timeout : duration{});
  const instant wait_start = std::max(record->durable_at, views_[index].running_since);
  require(clock_.now() - wait_start <= bound, index, "answers change {} only {} ms after it was durable", number,
          std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - wait_start).count());
  require(master_history.acknowledged >= number, index, "answers change {} but considers only {} acknowledged", number,
          master_history.acknowledged);
  const std::size_t active_slaves = check_active_slaves_hold(index, master_history, number.value());
  require(active_slaves >= settings_.options.active_slaves_min || number <= views_[index].acknowledged_before_drop,
          index, "says that change {} is done with {} active slaves, but at least {} are required", number,
          active_slaves, settings_.options.active_slaves_min);
  note_confirmed(ledger::position_of(master_history, number.value()));
  ++confirmed_count_;
}

std::size_t checker::check_active_slaves_hold(node_index index, const history& master_history, std::uint64_t number) {
  std::size_t active_slaves = 0;
  for (const auto& slave : nodes_[index]->replica()->status().slaves) {
    if (!slave.active) continue;
    ++active_slaves;
    const auto found = std::ranges::find_if(nodes_, [&](const auto& node) { return node->name() == slave.name; });
    const node_index slave_index = (*found)->index();
    // The operator has replaced this slave's database, and the master still lists the old process as active.
    if (views_[slave_index].is_overwritten) continue;
    require(has_same_prefix(views_[slave_index].history, master_history, number), index,
            "says that change {} is done, but the disk of the active slave {} does not hold it", number, slave.name);
    // The master may still list a slave that has died or has just restarted. For such a slave, check only the disk.
    if (const auto* replica = (*found)->replica();
        replica != nullptr && replica->basic_status().phase == phase::active) {
      require(has_same_prefix(replica->history(), master_history, number), index,
              "says that change {} is done, but the active slave {} does not show it", number, slave.name);
    }
  }
  return active_slaves;
}

void checker::on_turn(node_index index) {
  view& node_view = views_[index];
  const auto* replica = nodes_[index]->replica();
  if (replica == nullptr || !violation_.empty()) return;
  if (replica->basic_status().accepts_changes) {
    const auto term = replica->history().terms.current();
    require(ledger_.claim_term(term.id, index), index, "serves term {}, which another machine serves or served", term);
  }
  if (replica->basic_status().phase == phase::active) node_view.is_overwritten = false;
  ++node_view.turns;
  if (node_view.turns % 16 == 0) {
    const std::size_t waiting = replica->status().waiting_proposals;
    require(waiting <= settings_.options.proposals_max, index, "has {} waiting proposals, more than proposals_max",
            waiting);
  }
  if (node_view.turns % 64 == 0 && !nodes_[index]->storage().unsettled()) check_full_state(index);
}

void checker::check_log_bound(node_index index, const durable_step& step) {
  // Two kinds of changes do not count towards the log's size limit:
  // - Changes after `history.acknowledged`. The replica keeps them, because it may have to save them to a file as a
  //   diverged tail. `proposals_max` limits their number.
  // - The changes that this commit appends (at most one message's worth). Only a later commit can trim them.
  const std::uint64_t end =
      std::min(views_[index].history.acknowledged.value() + 1, step.appended.front().number.value());
  std::size_t log_bytes = 0;
  for (const auto& [number, change] : nodes_[index]->storage().durable().log) {
    if (number >= end) break;
    log_bytes += change.size_bytes();
  }
  // Allow for one more change, because a single change can be larger than the log's size limit.
  constexpr std::size_t one_change_bytes = 4096;
  require(
      log_bytes <= std::max(settings_.options.log_bytes_hard_max, settings_.options.log_bytes_max) + one_change_bytes,
      index, "keeps {} bytes of acknowledged changes in its log", log_bytes);
}

// --- Checks for the simulated operator and for the end of the run ---

bool checker::holds_all_confirmed_changes(node_index index) const {
  const history& disk_history = views_[index].history;
  return std::ranges::all_of(confirmed_, [&](const ledger::position& change) {
    return disk_history.last.value() >= change.number &&
           disk_history.terms.term_of(serial{change.number}).id == change.term;
  });
}

bool checker::may_be_refused(node_index slave, node_index master) const {
  const history& slave_history = views_[slave].history;
  const history& master_history = views_[master].history;
  if (!slave_history.has_database() || !master_history.has_database()) return false;
  if (slave_history.database != master_history.database) return true;
  const serial fork = fork_point(slave_history, master_history);
  if (slave_history.replicated > fork) return true;
  if (slave_history.last > fork && compare(slave_history, master_history).copy == grid::lineage::copy_side::other) {
    return true;
  }
  // Before the slave drops its changes after `fork`, it must save them to a file. If it has already trimmed some of
  // them from its log, it cannot do so, and only an operator can resolve the conflict.
  const auto* replica = nodes_[slave]->replica();
  if (slave_history.last > fork && replica != nullptr && replica->status().log_first > next(fork)) return true;
  const auto slave_term = slave_history.terms.current();
  const auto master_term = master_history.terms.current();
  return slave_term.number >= master_term.number && slave_term.id != master_term.id;
}

void checker::check_at_end(node_index index, bool must_keep_confirmed) {
  const history& disk_history = views_[index].history;
  if (must_keep_confirmed) {
    for (const auto& change : confirmed_) {
      require(disk_history.last.value() >= change.number &&
                  disk_history.terms.term_of(serial{change.number}).id == change.term,
              index, "has lost change {}, which was confirmed to a caller", change.number);
    }
  }
  model replayed;
  for (std::uint64_t number = 1; number <= disk_history.last.value() && violation_.empty(); ++number) {
    const auto* record = ledger_.find(ledger::position_of(disk_history, number));
    require(record != nullptr, index, "holds change {} that no master wrote", number);
    if (record == nullptr) return;
    if (const auto change = grid::catalog::decode(record->change.view()); change) replayed.apply(*change);
  }
  const std::string difference = replayed.compare(nodes_[index]->published());
  require(difference.empty(), index, "at the end: {}", difference);
  for (const auto& [id, request] : waiting_) {
    require(clock_.now() - request.start_time < std::chrono::seconds{20}, request.node,
            "has not answered call {} for {} s", id,
            std::chrono::duration_cast<std::chrono::seconds>(clock_.now() - request.start_time).count());
  }
}

}  // namespace muster::sim::replicas
