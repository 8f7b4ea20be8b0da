#include "sim/replicas/checker.hpp"

#include <algorithm>
#include <optional>

#include "muster/catalog/apply.hpp"
#include "muster/catalog/change.hpp"
#include "muster/catalog/row_cursor.hpp"
#include "muster/replication/diverged_tail.hpp"
#include "sim/digest.hpp"
#include "sim/replicas/model.hpp"

namespace muster::sim::replicas {

using replication::history;
using replication::phase;
using replication::serial;

void checker::on_violation(std::string sentence) {
  if (violation_.empty()) violation_ = std::move(sentence);
}

void checker::on_proposal(node_index at, ticket id, const generated_change& change) {
  waiting_[id] = {.at = at,
                  .change = change.encoded,
                  .unique = change.unique,
                  .last_then = nodes_[at]->replica()->history().last.value(),
                  .since = clock_.now()};
}

void checker::on_barrier(node_index at, ticket id) {
  waiting_[id] = {.at = at,
                  .change = {},
                  .is_barrier = true,
                  .last_then = nodes_[at]->replica()->history().last.value(),
                  .since = clock_.now()};
}

void checker::on_overwritten(node_index at) {
  const disk_image& image = nodes_[at]->storage().durable();
  const auto meta = replication::decode_meta(image.meta);
  require(meta.has_value(), at, "got a meta record that cannot be read");
  if (!meta) return;
  views_[at].history = meta->history;
  views_[at].rows_digest = image.rows_digest;
  views_[at].overwritten = true;
}

void checker::on_started(node_index at) {
  views_[at].copy_ordered = nodes_[at]->options().copy_from.has_value();
  views_[at].last_success = 0;
  views_[at].held_up_until = clock_.now();
  views_[at].replicas = {};
  require(nodes_[at]->replica()->history() == views_[at].history, at,
          "starts with a history that differs from its disk's");
  check_full_state(at);
}

void checker::on_ended(node_index at) {
  std::erase_if(waiting_, [at](const auto& entry) { return entry.second.at == at; });
}

// --- The disks ---

void checker::on_durable(node_index at, const durable_step& step) {
  if (step.operation == replication::commit::kind::replacement_rows) return;
  const disk_image& image = nodes_[at]->storage().durable();
  auto meta = replication::decode_meta(image.meta);
  if (!meta) {
    require(false, at, "has written a meta record that cannot be read: {}", meta.error().message);
    return;
  }
  view& seen = views_[at];
  const history before = std::exchange(seen.history, meta->history);
  const std::uint64_t rows_before = std::exchange(seen.rows_digest, image.rows_digest);
  const history& now = seen.history;
  require(now.acknowledged <= now.last, at, "considers change {} acknowledged but holds changes only up to {}",
          now.acknowledged, now.last);
  if (step.operation == replication::commit::kind::changes) {
    check_extension(at, before, now, step);
  } else {
    check_replacement(at, before, now, step);
  }
  if (!violation_.empty()) return;
  check_position(at);
  if (++seen.steps % 8 == 0 && !step.appended.empty()) check_log_bound(at, step);
  const phase phase_at_begin = step.begun_in;
  if (phase_at_begin == phase::refused || phase_at_begin == phase::start_refused ||
      phase_at_begin == phase::stepped_down) {
    require(before.last == now.last && rows_before == seen.rows_digest, at, "changes its copy while it is {}",
            to_string(phase_at_begin));
  }
}

void checker::check_extension(node_index at, const history& before, const history& now, const durable_step& step) {
  if (before.has_copy()) {
    require(before.database == now.database, at, "takes another database id without a replacement");
    require(fork_point(before, now) == before.last, at, "rewrites its history from {} on without a replacement",
            next(fork_point(before, now)));
    require(before.replicated <= now.replicated, at, "forgets that changes up to {} are acknowledged",
            before.replicated);
  }
  std::uint64_t expected = before.last.value();
  for (const auto& entry : step.appended) {
    require(entry.number.value() == ++expected, at, "appends change {} instead of change {}", entry.number, expected);
    if (!violation_.empty()) return;
    const auto* known = ledger_.find(ledger::position_of(now, expected));
    if (known != nullptr) {
      require(known->change == entry.change, at, "holds a change {} of term {} that differs from the one first written",
              expected, now.terms.term_of(entry.number));
      continue;
    }
    require(nodes_[at]->options().role == replication::role::master, at, "is a slave but writes a change {} of its own",
            expected);
    const std::string wrong = ledger_.add(at, now, expected, entry.change, clock_.now());
    require(wrong.empty(), at, "{}", wrong);
    require(!refused_changes_.contains(digest_of(entry.change.view())), at,
            "writes change {}, which was refused to its caller", expected);
  }
  require(now.last.value() == expected, at, "says that its last change is {} after writing up to {}", now.last,
          expected);
}

void checker::check_replacement(node_index at, const history& before, const history& now, const durable_step& step) {
  require(now.has_copy(), at, "replaces its copy with an empty one");
  std::uint64_t number = now.last.value() - step.appended.size();
  for (const auto& entry : step.appended) {
    const auto* known = ledger_.find(ledger::position_of(now, ++number));
    require(entry.number.value() == number && known != nullptr && known->change == entry.change, at,
            "begins the log of its copy with a change {} that differs from its history", number);
  }
  if (!before.has_copy() || views_[at].copy_ordered) {
    views_[at].copy_ordered = false;
    views_[at].overwritten = true;
    return;
  }
  require(before.database == now.database, at, "overwrites its database with a copy of a different database");
  if (!violation_.empty()) return;
  const std::uint64_t fork = fork_point(before, now).value();
  if (fork == before.last.value()) return;
  require(before.replicated.value() <= fork, at,
          "drops changes from {} on, although it knows that changes up to {} are acknowledged", fork + 1,
          before.replicated);
  check_saved_tail(at, before, fork);
}

void checker::check_saved_tail(node_index at, const history& before, std::uint64_t fork) {
  for (const auto& [name, content] : nodes_[at]->files()) {
    const auto tail = replication::decode_tail(content);
    if (!tail) {
      require(false, at, "saved a tail that cannot be read: {}", tail.error().message);
      return;
    }
    if (tail->dropped.last != before.last || tail->dropped.terms != before.terms || tail->entries.empty() ||
        tail->entries.front().number.value() != fork + 1) {
      continue;
    }
    std::uint64_t number = fork;
    for (const auto& entry : tail->entries) {
      const auto* known = ledger_.find(ledger::position_of(before, ++number));
      require(entry.number.value() == number && known != nullptr && known->change == entry.change, at,
              "saved a change {} in the tail {} that differs from the one it held", number, name);
    }
    require(number == before.last.value(), at, "saved the tail only up to {} but drops changes up to {}", number,
            before.last);
    return;
  }
  require(false, at, "drops the changes {} to {} and no saved tail holds them", fork + 1, before.last);
}

void checker::check_position(node_index at) {
  const view& seen = views_[at];
  const std::uint64_t last = seen.history.last.value();
  if (last == 0) {
    require(seen.rows_digest == 0, at, "holds rows before the first change");
    return;
  }
  auto* known = ledger_.find(ledger::position_of(seen.history, last));
  if (known == nullptr) {
    require(false, at, "holds change {} of a history that no master wrote", last);
    return;
  }
  if (!known->rows_known) {
    known->rows_known = true;
    known->rows_digest = seen.rows_digest;
  }
  require(known->rows_digest == seen.rows_digest, at,
          "has rows at change {} of term {} that differ from other replicas' rows", last,
          seen.history.terms.term_of(seen.history.last));
}

void checker::check_full_state(node_index at) {
  if (!violation_.empty() || nodes_[at]->replica() == nullptr) return;
  const catalog::state& published = nodes_[at]->published();
  const view& seen = views_[at];
  std::uint64_t sum = 0;
  catalog::row_cursor rows{published};
  for (auto row = rows.next(); row; row = rows.next()) sum += digest_of_row(row->table, row->key, *row->value);
  require(sum == nodes_[at]->storage().durable().rows_digest, at, "publishes a state that is not the one on its disk");
  const std::uint64_t last = seen.history.last.value();
  if (last == 0) return;
  const auto* known = ledger_.find(ledger::position_of(seen.history, last));
  require(known != nullptr && known->state == published, at,
          "publishes a state at change {} that its history does not lead to", last);
}

// --- The answers to callers ---

bool checker::covers(const history& holder, const history& held, std::uint64_t number) {
  return number == 0 || (holder.database == held.database && holder.last.value() >= number &&
                         holder.terms.term_of(serial{number}) == held.terms.term_of(serial{number}));
}

void checker::on_effects(node_index at, const replication::ready& effects) {
  if (effects.replicas) views_[at].replicas = *effects.replicas;
  // The master may answer a change and then lose a slave within one batch of effects. `check_success` then counts too
  // few active slaves, although the answer was correct.
  views_[at].slaves_just_left =
      std::ranges::any_of(effects.events,
                          [](const auto& event) { return event.kind == replication::event_kind::slave_dropped; }) ||
      std::ranges::any_of(effects.messages, [](const auto& message) {
        return std::holds_alternative<replication::closed>(message.content);
      });
}

void checker::on_completion(node_index at, ticket id, const result<serial>& outcome) {
  const auto found = waiting_.find(id);
  require(found != waiting_.end(), at, "answers call {} twice, or one that was never made", id);
  if (!violation_.empty()) return;
  const call asked = std::move(found->second);
  waiting_.erase(found);
  require(asked.at == at, at, "answers a call that was made elsewhere");
  if (!outcome) {
    const errc code = outcome.error().code;
    const bool may_have_happened = code == errc::outcome_unknown || code == errc::io_error;
    if (asked.unique && !may_have_happened) {
      require(!ledger_.holds_change(asked.change), at, "says that nothing changed ({}), but the change was written",
              outcome.error().message);
      refused_changes_.insert(digest_of(asked.change));
    }
    return;
  }
  if (asked.is_barrier || had_no_effect(at, asked, *outcome)) {
    require(outcome->value() >= asked.last_then, at, "passes a barrier at {} that had to wait for {}", *outcome,
            asked.last_then);
    static_cast<void>(check_active_slaves_hold(at, nodes_[at]->replica()->history(), outcome->value()));
  } else {
    check_success(at, asked, *outcome);
  }
}

bool checker::had_no_effect(node_index at, const call& asked, serial number) const {
  const auto change = catalog::decode(asked.change);
  if (!change) return false;
  const auto* known = ledger_.find(ledger::position_of(nodes_[at]->replica()->history(), number.value()));
  const bool is_its_own = known != nullptr && !known->answered && asked.since <= known->durable_at &&
                          std::ranges::equal(known->change.view(), asked.change);
  return !is_its_own && catalog::changes_nothing(known != nullptr ? known->state : catalog::state{}, *change);
}

void checker::check_success(node_index at, const call& asked, serial number) {
  const history& held = nodes_[at]->replica()->history();
  require(nodes_[at]->options().role == replication::role::master, at, "is a slave but accepts a change");
  require(covers(views_[at].history, held, number.value()), at, "says that change {} is done before its disk holds it",
          number);
  auto* known = ledger_.find(ledger::position_of(held, number.value()));
  require(known != nullptr && std::ranges::equal(known->change.view(), asked.change), at,
          "answers with serial {}, which belongs to another change", number);
  if (!violation_.empty()) return;
  require(!known->answered, at, "gives the serial {} to two calls", number);
  known->answered = true;
  require(number.value() > views_[at].last_success, at, "answers change {} after change {}", number,
          views_[at].last_success);
  views_[at].last_success = number.value();
  // The master waits for a slave at most `acknowledge_timeout`. Meanwhile another slave may become active, and the
  // master then waits for that one as well.
  const duration bound = 2 * settings_.options.acknowledge_timeout + settings_.options.join_timeout +
                         std::chrono::milliseconds{500} + 3 * nodes_[at]->commit_time_max();
  const instant since = std::max(known->durable_at, views_[at].held_up_until);
  require(clock_.now() - since <= bound, at, "answers change {} only {} ms after it was durable", number,
          std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - since).count());
  require(held.acknowledged >= number, at, "answers change {} but considers only {} acknowledged", number,
          held.acknowledged);
  const std::size_t holders = check_active_slaves_hold(at, held, number.value());
  require(holders >= settings_.options.active_slaves_min || views_[at].slaves_just_left, at,
          "says that change {} is done with {} active slaves, but at least {} are required", number, holders,
          settings_.options.active_slaves_min);
  answered_.push_back(ledger::position_of(held, number.value()));
}

std::size_t checker::check_active_slaves_hold(node_index at, const history& held, std::uint64_t number) {
  std::size_t holders = 0;
  for (const auto& slave : nodes_[at]->replica()->status().slaves) {
    if (!slave.active) continue;
    ++holders;
    const auto found = std::ranges::find_if(nodes_, [&](const auto& node) { return node->name() == slave.name; });
    const node_index index = (*found)->index();
    // The operator has replaced this slave's database, and the master still lists the old process as active.
    if (views_[index].overwritten) continue;
    require(covers(views_[index].history, held, number), at,
            "says that change {} is done, but the disk of the active slave {} does not hold it", number, slave.name);
    // The master may not know yet that a slave died or restarted. Such a slave publishes nothing, or is not active yet.
    if (const auto* replica = (*found)->replica(); replica != nullptr && replica->current_phase() == phase::active) {
      require(covers(replica->history(), held, number), at,
              "says that change {} is done, but the active slave {} does not show it", number, slave.name);
    }
  }
  return holders;
}

void checker::on_turn(node_index at) {
  view& seen = views_[at];
  const auto* replica = nodes_[at]->replica();
  if (replica == nullptr || !violation_.empty()) return;
  if (replica->accepts_changes()) {
    const auto term = replica->history().terms.current();
    require(ledger_.claim_term(term.id, at), at, "serves term {}, which another machine serves or served", term);
  }
  if (replica->current_phase() == phase::active) seen.overwritten = false;
  ++seen.turns;
  if (seen.turns % 16 == 0) {
    const std::size_t waiting = replica->status().waiting_proposals;
    require(waiting <= settings_.options.proposals_max, at, "has {} waiting proposals, more than proposals_max",
            waiting);
  }
  if (seen.turns % 64 == 0 && !nodes_[at]->storage().unsettled()) check_full_state(at);
}

void checker::check_log_bound(node_index at, const durable_step& step) {
  // Two kinds of changes do not count towards the log's size limit. First, changes not known to be acknowledged are
  // always kept, because they may have to be saved to a file as a diverged tail; the queue of proposals limits their
  // number. Second, a commit never trims the changes that it appends, which fill at most one message; the next commit
  // trims any excess.
  const std::uint64_t end = std::min(views_[at].history.acknowledged.value() + 1, step.appended.front().number.value());
  std::size_t kept_bytes = 0;
  for (const auto& [number, change] : nodes_[at]->storage().durable().log) {
    if (number >= end) break;
    kept_bytes += change.size_bytes();
  }
  // A single change may exceed all limits.
  constexpr std::size_t one_change_bytes = 4096;
  require(
      kept_bytes <= std::max(settings_.options.log_bytes_hard_max, settings_.options.log_bytes_max) + one_change_bytes,
      at, "keeps {} bytes of acknowledged changes in its log", kept_bytes);
}

// --- The end ---

bool checker::holds_all_answered(node_index at) const {
  const history& held = views_[at].history;
  return std::ranges::all_of(answered_, [&](const ledger::position& change) {
    return held.last.value() >= change.number && held.terms.term_of(serial{change.number}).id == change.term;
  });
}

bool checker::may_be_refused(node_index slave, node_index master) const {
  const history& slave_history = views_[slave].history;
  const history& master_history = views_[master].history;
  if (!slave_history.has_copy() || !master_history.has_copy()) return false;
  if (slave_history.database != master_history.database) return true;
  const serial fork = fork_point(slave_history, master_history);
  if (slave_history.replicated > fork) return true;
  // If the log no longer holds all changes that only this slave committed, they cannot be saved as a tail. An operator
  // must then decide.
  const auto* replica = nodes_[slave]->replica();
  if (slave_history.last > fork && replica != nullptr && replica->status().log_first > next(fork)) return true;
  const auto slave_term = slave_history.terms.current();
  const auto master_term = master_history.terms.current();
  return slave_term.number >= master_term.number && slave_term.id != master_term.id;
}

void checker::check_at_end(node_index at, bool nothing_answered_may_be_lost) {
  const history& held = views_[at].history;
  if (nothing_answered_may_be_lost) {
    for (const auto& change : answered_) {
      require(held.last.value() >= change.number && held.terms.term_of(serial{change.number}).id == change.term, at,
              "has lost change {}, which was confirmed to a caller", change.number);
    }
  }
  model replayed;
  for (std::uint64_t number = 1; number <= held.last.value() && violation_.empty(); ++number) {
    const auto* known = ledger_.find(ledger::position_of(held, number));
    require(known != nullptr, at, "holds change {} that no master wrote", number);
    if (known == nullptr) return;
    if (const auto change = catalog::decode(known->change.view()); change) replayed.apply(*change);
  }
  const std::string differs = replayed.compare(nodes_[at]->published());
  require(differs.empty(), at, "at the end: {}", differs);
  for (const auto& [id, asked] : waiting_) {
    require(clock_.now() - asked.since < std::chrono::seconds{20}, asked.at, "has not answered call {} for {} s", id,
            std::chrono::duration_cast<std::chrono::seconds>(clock_.now() - asked.since).count());
  }
}

}  // namespace muster::sim::replicas
