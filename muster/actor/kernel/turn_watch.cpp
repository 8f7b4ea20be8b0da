#include "muster/actor/kernel/turn_watch.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/actor/kernel/cell.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::actor_kernel {
namespace {

constexpr duration check_interval_min = std::chrono::milliseconds{5};
constexpr duration check_interval_max = std::chrono::milliseconds{250};
/// At most this many slow turns are logged in each window.
constexpr std::size_t window_lines_max = 10;
constexpr duration window_length = std::chrono::seconds{10};

thread_local turn_watch::watched_thread* this_watched_thread{nullptr};

event describe(event line, const running_handler& handler) {
  line.with("actor", handler.actor->address());
  if (const std::string_view key = handler.actor->measured_key(); !key.empty()) line.with("key", key);
  line.with("message", handler.operation);
  return line;
}

std::string in_milliseconds(duration time) {
  return to_duration_text(std::chrono::round<std::chrono::milliseconds>(time));
}

}  // namespace

constinit const message_type blocking_operation{"run_blocking", {}};

// --- the watched threads ---

turn_watch::watched_thread::watched_thread(turn_watch& watch) : watch_{watch} {
  watch_.threads_.with([this](auto& threads) { threads.push_back(this); });
  this_watched_thread = this;
}

turn_watch::watched_thread::~watched_thread() {
  this_watched_thread = nullptr;
  watch_.threads_.with([this](auto& threads) { std::erase(threads, this); });
}

turn_watch::scope::scope(cell& actor, const message_type& operation) noexcept
    : thread_{actor.can_run_inline() ? nullptr : this_watched_thread} {
  if (thread_ == nullptr) return;
  thread_->note(operation);
  thread_->actor_.store(&actor, std::memory_order_release);
}

void turn_watch::note_operation(const message_type& operation) noexcept {
  if (this_watched_thread != nullptr) this_watched_thread->note(operation);
}

void turn_watch::forget_actor() noexcept {
  if (this_watched_thread == nullptr) return;
  // A reader may have loaded the raw pointer to the actor before it was cleared, from any thread that has run the
  // actor. The reader sets the flag first, so either this thread sees the flag, or the reader sees the cleared pointer.
  // The reader holds the lock until it has its own reference.
  std::atomic_thread_fence(std::memory_order_seq_cst);
  turn_watch& watch = this_watched_thread->watch_;
  if (watch.is_reading_) watch.threads_.with([](const auto&) {});
}

// --- the watching thread ---

std::optional<running_handler> turn_watch::handler_of(const watched_thread& thread, instant now) const {
  is_reading_ = true;
  const boost::intrusive_ptr<cell> actor{thread.actor_.load()};
  is_reading_ = false;
  if (actor == nullptr) return std::nullopt;
  const message_type& operation = *thread.operation_.load(std::memory_order_acquire);
  const bool was_seen = thread.operation_count_.load(std::memory_order_relaxed) == thread.seen_count_;
  const bool is_shared = actor->turns() != turn_kind::blocking && actor->turns() != turn_kind::own_thread;
  return running_handler{actor, shown_name(operation), was_seen ? now - thread.seen_since_ : duration{0}, is_shared};
}

std::vector<running_handler> turn_watch::running_handlers(instant now) const {
  std::vector<running_handler> out;
  threads_.with([&](const auto& threads) {
    for (const watched_thread* const thread : threads) {
      if (auto handler = handler_of(*thread, now)) out.push_back(*std::move(handler));
    }
  });
  return out;
}

instant turn_watch::check(instant now) {
  const duration limit = limit_;
  std::vector<slow_turn> begun;
  std::vector<const watched_thread*> still_slow;
  threads_.with([&](const auto& threads) {
    for (watched_thread* const thread : threads) {
      const std::uint64_t count = thread->operation_count_.load(std::memory_order_relaxed);
      if (std::exchange(thread->seen_count_, count) != count || thread->actor_ == nullptr) {
        thread->seen_since_ = now;
        thread->is_slow_ = false;
      } else if (thread->is_slow_) {
        still_slow.push_back(thread);
      } else if (auto handler = now - thread->seen_since_ >= limit ? handler_of(*thread, now) : std::nullopt) {
        thread->is_slow_ = true;
        if (thread->operation_ == &blocking_operation) {
          ++slow_count_;  // Count it, but do not log it: a blocking call is meant to take long.
        } else {
          begun.push_back({*std::move(handler), thread, thread->seen_since_});
        }
      }
    }
  });
  std::erase_if(logged_, [&](const slow_turn& turn) {
    if (std::ranges::contains(still_slow, turn.thread)) return false;
    event line = describe(event{severity::warning, "slow_turn_ended"}, turn.handler);
    line.with("took", in_milliseconds(now - turn.since)).with("why", "the slow handler has released its thread");
    static_cast<cell&>(*turn.handler.actor).write(line);
    return true;
  });
  for (slow_turn& turn : begun) report_start(std::move(turn), now);
  return now + std::clamp(limit / 4, check_interval_min, check_interval_max);
}

void turn_watch::report_start(slow_turn turn, instant now) {
  ++slow_count_;
  if (turn.handler.is_shared) ++slow_shared_count_;
  if (now >= window_end_) {
    window_end_ = now + window_length;
    lines_in_window_ = 0;
  }
  if (++lines_in_window_ > window_lines_max) {
    ++left_out_;
    return;
  }
  event line = describe(event{severity::warning, "slow_turn"}, turn.handler);
  line.with("running_for", in_milliseconds(now - turn.since));
  if (left_out_ != 0) line.with("left_out_before", std::exchange(left_out_, 0));
  // Put the explanation in `why`, because in this event the field `message` has always named the actor's message type.
  line.with("why",
            "a handler has held its thread for longer than cluster.slow-turn; look for a blocking call or a long "
            "computation");
  static_cast<cell&>(*turn.handler.actor).write(line);
  logged_.push_back(std::move(turn));
}

}  // namespace muster::actor_kernel
