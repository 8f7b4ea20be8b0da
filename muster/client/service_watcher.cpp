#include "muster/client/service_watcher.hpp"

#include <condition_variable>
#include <tuple>
#include <utility>

#include "muster/base/mutex.hpp"
#include "muster/base/url.hpp"
#include "muster/client/consul_json.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::client {

class service_watcher::query_loop {
 public:
  query_loop(std::shared_ptr<const agent_link> link, std::string name, agent::callback on_change,
             follow_options options)
      : link_{std::move(link)},
        client_{link_->make_client()},
        name_{std::move(name)},
        on_change_{std::move(on_change)},
        options_{options} {}

  void run(const std::stop_token& stop) {
    const std::stop_callback on_stop{stop, [this] { client_->interrupt(); }};
    while (!stop.stop_requested()) {
      const auto began = os::now();
      auto answer = query();
      if (stop.stop_requested()) return;
      const auto pause = answer ? handle_answer(*std::move(answer), os::now() - began) : handle_failure(answer.error());
      mutex_lock lock{mutex_};
      if (pause > duration{0}) changed_.wait_for(lock, stop, pause, [] { return false; });
    }
  }

  std::shared_ptr<const service_view> view(duration timeout) {
    mutex_lock lock{mutex_};
    if (timeout > duration{0}) {
      changed_.wait_for(lock, bounded(timeout), [this] MUSTER_REQUIRES(mutex_) { return has_answer_; });
    }
    return view_;
  }

  result<void> check_rights() {
    const mutex_guard lock{mutex_};
    return has_answer_ ? result<void>{} : rights_;
  }

 private:
  /// How long a blocking query waits. It is short, because a hanging agent is detected only when a query times out.
  static constexpr std::chrono::seconds blocking_time{10};

  /// Fetches the service's instances. If `index_` is set, blocks until the index changes. A query that starts an
  /// on-demand service blocks until an instance is passing.
  result<service_view> query() {
    // Ask the agent to start the on-demand service only in every second query. If it cannot start the service, it
    // answers at once, so the plain blocking query in between prevents a busy loop.
    is_waking_ = options_.wakes && !index_.empty() && !is_waking_;
    // Poll more often while the view is stale, because the index does not change when the agent reaches a replica
    // again.
    const auto wait = view_->is_stale && !is_waking_ ? std::chrono::seconds{1} : blocking_time;
    auto target = fmt::format("/v1/health/service/{}?wait={}s{}", percent_encode(name_), wait.count(),
                              options_.includes_failing ? "" : "&passing");
    if (options_.nearest_first) target += "&near=_agent";
    if (!index_.empty()) target += is_waking_ ? "&wake" : "&index=" + percent_encode(index_);
    auto answer =
        link_->call(*client_, {"GET", std::move(target)}, index_.empty() ? answer_timeout : wait + answer_timeout);
    if (!answer) return fail(std::move(answer).error());
    auto instances = read_instances(answer->body);
    if (!instances) return fail(std::move(instances).error());
    warn_if_filtered(*answer, instances->empty());
    if (!options_.nearest_first) {
      // Sort by address and port too, because ids are unique only within one agent.
      std::ranges::sort(*instances, {}, [](const auto& one) { return std::tie(one.id, one.address, one.port); });
    } else if (!index_.empty() && index_ == answer->headers["x-consul-index"]) {
      *instances = view_->instances;  // keep the order: the agent has only rotated equally near instances
    }
    index_ = answer->headers["x-consul-index"];
    return service_view{*std::move(instances), answer->headers["x-muster-stale"] == "true"};
  }

  /// Publishes a successful answer, and returns the pause before the next query.
  duration handle_answer(service_view next, duration took) {
    backoff_.count_success();
    logged_failure_.clear();
    // Keep the last list if a stale answer is empty. A restarted agent that reaches no replica knows no instances on
    // other machines.
    if (next.is_stale && next.instances.empty()) next.instances = view_->instances;
    if (!next.instances.empty()) options_.wakes = false;
    const bool has_changed = publish(std::move(next), /*is_answer=*/true);
    // Slow down after several quick answers without a change. A server that ignores the index would otherwise cause a
    // busy loop.
    constexpr int quick_answers_max = 8;
    constexpr std::chrono::milliseconds slow_interval{100};
    quick_answers_ = has_changed || took > 5 * slow_interval ? 0 : std::min(quick_answers_ + 1, quick_answers_max);
    return quick_answers_ == quick_answers_max ? slow_interval : duration{0};
  }

  /// Records a failed query, and returns the pause before the next one. Repeated failures mark the view as stale.
  duration handle_failure(const error& cause) {
    if (is_waking_) {
      write_once(event{severity::warning, "service_not_woken"}, cause, logged_wake_failure_,
                 "the request to start the service on demand has failed; the client keeps trying");
      return duration{0};
    }
    if (cause.code == errc::permission_denied) {
      const mutex_guard lock{mutex_};
      rights_ = fail(cause);
    }
    index_.clear();
    const auto pause = backoff_.count_failure();
    if (backoff_.is_lasting()) {
      write_once(
          event{severity::warning, "service_list_stale"}, cause, logged_failure_,
          "the service's instances cannot be fetched, so the client keeps its last list and retries; check the agent");
      publish({view_->instances, /*is_stale=*/true}, /*is_answer=*/false);
    }
    return pause;
  }

  /// Warns if Consul's ACLs may have hidden instances. Consul reports that only to a caller with a token, so without a
  /// token this warns of an empty list under a default policy of `deny`.
  void warn_if_filtered(curl::http_response& answer, bool is_empty) {
    const auto warn = [this](const char* why) {
      write_once(event{severity::warning, "service_list_filtered"}, {errc::permission_denied, why}, logged_filter_,
                 "the list of instances may be incomplete; set MUSTER_TOKEN to a token that can read the service and "
                 "its nodes");
    };
    if (answer.headers["x-consul-results-filtered-by-acls"] == "true") {
      warn("the agent hides instances, because the token has no permission to read the service or its nodes");
    } else if (is_empty && !link_->has_token() && answer.headers["x-consul-default-acl-policy"] == "deny") {
      warn("the agent may hide instances from a program without a token");
    }
  }

  void write_once(event entry, const error& cause, std::string& logged, std::string_view message) {
    if (std::exchange(logged, cause.message) == cause.message) return;
    link_->write(entry.with("service", name_).with("why", cause.message).with("message", message));
  }

  /// Stores the new view, and runs the callback if it has changed. Returns whether it has changed.
  bool publish(service_view next, bool is_answer) {
    const bool has_changed = next != *view_;
    auto shown = has_changed ? std::make_shared<const service_view>(std::move(next)) : view_;
    {
      const mutex_guard lock{mutex_};
      view_.swap(shown);
      has_answer_ = has_answer_ || is_answer;
    }
    changed_.notify_all();
    if (has_changed && on_change_) call_back();
    return has_changed;
  }

  void call_back() {
    const auto report = [this](std::string_view why) {
      link_->write(event{severity::error, "service_callback_failed"}
                       .with("service", name_)
                       .with("why", why)
                       .with("message",
                             "the callback that was passed to agent::follow has thrown an exception; it is called "
                             "again at the next change"));
    };
    try {
      on_change_(*view_);
    } catch (const std::exception& failure) {
      report(failure.what());
    } catch (...) {
      report("the thrown value is not a std::exception");
    }
  }

  const std::shared_ptr<const agent_link> link_;
  const std::unique_ptr<curl::http_client> client_;
  const std::string name_;
  const agent::callback on_change_;
  follow_options options_;
  std::string index_;      ///< the `X-Consul-Index` of the last answer; empty after a failure
  bool is_waking_{false};  ///< the latest query has asked the agent to start the on-demand service
  retry_backoff backoff_;
  int quick_answers_{0};  ///< consecutive answers that came quickly and changed nothing
  std::string logged_failure_;
  std::string logged_wake_failure_;
  std::string logged_filter_;

  checked_mutex mutex_;
  std::condition_variable_any changed_;
  /// Only the loop's own thread changes it, under `mutex_`. That thread reads it without the lock.
  std::shared_ptr<const service_view> view_{std::make_shared<service_view>()};
  bool has_answer_ MUSTER_GUARDED_BY(mutex_){false};
  result<void> rights_ MUSTER_GUARDED_BY(mutex_);
};

service_watcher::service_watcher(std::shared_ptr<const agent_link> link, std::string name, agent::callback on_change,
                                 follow_options options)
    : loop_{std::make_shared<query_loop>(std::move(link), std::move(name), std::move(on_change), options)},
      thread_{os::start_thread<std::jthread>("muster-follow",
                                             [loop = loop_](const std::stop_token& stop) { loop->run(stop); })} {}

service_watcher::~service_watcher() {
  thread_.request_stop();
  if (thread_.get_id() == std::this_thread::get_id()) thread_.detach();
}

std::shared_ptr<const service_view> service_watcher::view(duration timeout) const {
  return process_.is_this() ? loop_->view(timeout) : std::make_shared<service_view>();
}

result<void> service_watcher::check_rights() const { return loop_->check_rights(); }

}  // namespace muster::client
