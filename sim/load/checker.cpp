#include "sim/load/checker.hpp"

#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::sim::load {
namespace {

bool is_killed(const programs::process& host) { return host.state == programs::process::lifecycle::killed; }

}  // namespace

checker::handling::handling(checker& checks, std::uint64_t number, const programs::process& host)
    : checker_{checks}, number_{number}, host_{host}, begun_at_{checks.run_.clock.now()} {
  if (!is_killed(host_)) checker_.handle_begin(number_, host_);
}

checker::handling::~handling() {
  if (!is_finished_) report_end("its coroutine is destroyed");
}

void checker::handling::finish(std::string_view failure) {
  is_finished_ = true;
  checker_.check_trace(number_);
  report_end(failure);
}

void checker::handling::report_end(std::string_view failure) {
  programs::run_state& run = checker_.run_;
  if (is_killed(host_)) return;
  run.log.line(run.clock.now(), host_.name, "ends request {} {}", number_, failure);
  if (failure.empty() || !run.is_fault_free(begun_at_, run.clock.now())) return;
  // A shutdown waits for no request whose caller has timed out.
  if (host_.state == programs::process::lifecycle::stopping && checker_.requests_[number_].has_timed_out) return;
  run.report_violation("request {}, a {}, is cut off on {}: {}", number_, checker_.requests_[number_].what, host_.name,
                       failure);
}

std::uint64_t checker::handle_send(const programs::process& from, std::string_view what, std::string hash_key) {
  run_.log.line(run_.clock.now(), from.name, "sends request {}, a {} {}", requests_.size(), what, hash_key);
  requests_.push_back({&from, what, std::move(hash_key), run_.clock.now()});
  return requests_.size() - 1;
}

std::uint64_t checker::handle_step(const programs::process& from, std::string_view what) {
  const std::uint64_t number = handle_send(from, what);
  requests_.back().is_step = true;
  return number;
}

std::optional<trace_context> checker::trace_of(std::uint64_t number) {
  return number % 3 == 0 ? std::nullopt : std::optional{trace_context{.trace_id = {0, number}, .span_id = number}};
}

void checker::check_trace(std::uint64_t number) {
  if (current_trace() != trace_of(number)) run_.report_violation("request {} runs in a wrong trace", number);
}

void checker::handle_begin(std::uint64_t number, const programs::process& host) {
  check_trace(number);
  run_.log.line(run_.clock.now(), host.name, "begins request {}", number);
  request& begun = requests_[number];
  if (std::exchange(begun.is_begun, true)) run_.report_violation("request {} is handled twice", number);
  check_not_both_safe_and_begun(number);
  if (begun.hash_key.empty() || begun.sent_at < members_stable_since_) return;
  const programs::process* const worker = worker_of_key_.try_emplace(begun.hash_key, &host).first->second;
  if (worker != &host) {
    run_.report_violation("the hash key {} has two workers, on {} and {}", begun.hash_key, worker->name, host.name);
  }
}

void checker::handle_outcome(std::uint64_t number, const result<void>& outcome) {
  request& ended = requests_[number];
  if (is_killed(*ended.caller)) return;
  ended.has_outcome = true;
  run_.log.line(run_.clock.now(), ended.caller->name, "request {} {}", number,
                outcome ? "is answered" : "fails: " + outcome.error().message);
  if (outcome) return void(++run_.work_done);
  ended.has_timed_out = outcome.error().code == errc::timed_out;
  ended.is_called_safe = is_safe_to_repeat(outcome.error());
  check_not_both_safe_and_begun(number);
  if (ended.sent_at >= calm_since_) {
    run_.report_violation("request {}, a {}, fails although all is calm: {}", number, ended.what,
                          outcome.error().message);
  }
}

void checker::check_not_both_safe_and_begun(std::uint64_t number) {
  if (requests_[number].is_called_safe && requests_[number].is_begun) {
    run_.report_violation("request {} is called safe to repeat, but is handled", number);
  }
}

void checker::set_members_stable_since(instant start) {
  members_stable_since_ = start;
  worker_of_key_.clear();
}

void checker::check_at_end() {
  for (std::size_t number = 0; number < requests_.size(); ++number) {
    const request& sent = requests_[number];
    // After a fault, a move may have destroyed the coroutine that has asked.
    const bool is_excused = sent.is_step && !run_.is_fault_free(sent.sent_at, run_.clock.now());
    if (!sent.has_outcome && !is_excused && sent.caller->state == programs::process::lifecycle::running) {
      run_.report_violation("request {} has no outcome", number);
    }
  }
}

void checker::check_metrics_at_end(const programs::process& host) {
  for (const auto* const metrics : host.system->kernel()->instruments().metrics.all()) {
    if (metrics->queued_count() != 0) {
      run_.report_violation("{} counts queued requests for {}", host.name, metrics->name);
    }
  }
}

}  // namespace muster::sim::load
