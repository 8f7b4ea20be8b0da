#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <Ice/Ice.h>
#include <IceGrid/PluginFacade.h>

#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// A thread-safe table of the filters of one kind (replica group or type), indexed by filter id.
template <typename Filter>
class filter_table {
 public:
  /// The filters that share an id, in the order in which they were added. Each filter receives the previous filter's
  /// result.
  using chain = std::vector<std::shared_ptr<Filter>>;

  void add(const std::string& id, const std::shared_ptr<Filter>& filter) {
    if (!filter) return;
    const mutex_guard lock{mutex_};
    chains_[id].push_back(filter);
    is_empty_ = false;
  }

  bool remove(const std::string& id, const std::shared_ptr<Filter>& filter) {
    const mutex_guard lock{mutex_};
    const auto found = chains_.find(id);
    if (found == chains_.end()) return false;
    const auto position = std::ranges::find(found->second, filter);
    if (position == found->second.end()) return false;
    found->second.erase(position);
    if (found->second.empty()) chains_.erase(found);
    is_empty_ = chains_.empty();
    return true;
  }

  /// Whether the table has no filters. Takes no lock.
  [[nodiscard]] bool is_empty() const noexcept { return is_empty_; }

  [[nodiscard]] chain find(std::string_view id) const {
    const mutex_guard lock{mutex_};
    const auto found = chains_.find(id);
    return found != chains_.end() ? found->second : chain{};
  }

 private:
  mutable checked_mutex mutex_;
  std::map<std::string, chain, std::less<>> chains_ MUSTER_GUARDED_BY(mutex_);
  std::atomic<bool> is_empty_{true};
};

/// Runs users' filter code, which may throw, block, or never return. Jobs are queued in named *lanes*, and a blocked
/// lane does not delay the others. Thread-safe.
class filter_executor {
 public:
  struct job {
    /// Runs the user's filter. It must own all the data that it uses, because it may still run after shutdown.
    std::function<void()> call;
    /// Exactly one of `on_success` and `on_failure` is called, on any thread. They must not block.
    std::function<void()> on_success;
    std::function<void(const error&)> on_failure;
  };

  virtual ~filter_executor() = default;

  /// Queues a job. `lane` also names the filter in error messages: "<lane> has failed: ...".
  virtual void run(const std::string& lane, job work) = 0;
  /// Fails the unfinished jobs, and all later ones.
  virtual void close() = 0;
};

/// The filters that plug-ins have added (docs/reference/ice.md). Any thread may call it. Each `done` callback runs
/// once, on any thread. Its error says which filter has failed, and why.
class registry_filters {
 public:
  using group_table = filter_table<IceGrid::ReplicaGroupFilter>;
  using type_table = filter_table<IceGrid::TypeFilter>;
  using proxy_list = std::vector<std::shared_ptr<Ice::ObjectPrx>>;
  template <typename Items>
  using filter_done = std::function<void(result<Items>)>;

  /// `threads` runs the filters. If it is null, no filter may be added.
  explicit registry_filters(std::unique_ptr<filter_executor> threads = nullptr) : threads_{std::move(threads)} {}

  [[nodiscard]] group_table& groups() noexcept { return groups_; }
  [[nodiscard]] type_table& types() noexcept { return types_; }

  void filter_group(std::string_view filter_id, std::string group, Ice::StringSeq adapters, const Ice::Current& current,
                    filter_done<Ice::StringSeq> done);
  /// Runs the filters for `type` on the proxies that `list` returns. `list` is called on the filters' thread.
  void filter_type(const std::string& type, std::function<proxy_list()> list, const Ice::Current& current,
                   filter_done<proxy_list> done);

  /// Fails the requests that wait for a filter, and all later ones.
  void close() {
    if (threads_) threads_->close();
  }

 private:
  template <typename Items, typename Chain>
  void run(const std::string& lane, Chain filters, std::string subject, std::function<Items()> list,
           const Ice::Current& current, filter_done<Items> done);

  const std::unique_ptr<filter_executor> threads_;
  group_table groups_;
  type_table types_;
};

}  // namespace muster::grid::ice
