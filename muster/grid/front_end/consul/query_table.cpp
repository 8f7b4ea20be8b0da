#include "muster/grid/front_end/consul/query_table.hpp"

#include <algorithm>
#include <chrono>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::front_end::consul {
namespace {

constexpr std::size_t cache_bytes_max = std::size_t{96} << 20U;
constexpr std::size_t cache_count_max = 16'384;
constexpr duration cache_time_max = std::chrono::minutes{1};
constexpr duration sweep_interval = std::chrono::seconds{2};
constexpr duration throttle_per_byte = std::chrono::nanoseconds{100};

}  // namespace

bool query_table::handle_query(query asked, caller from, const state_pointer& state, instant now) {
  follow(state, now);
  const bool is_wide = asked.scope > index_scope::service;
  const bool is_current = is_known(asked);
  const bool is_throttled = is_wide && asked.known_index != 0 && now < throttled_until_;
  if (!blocks_ || !(is_current || is_throttled)) {
    from.respond(answer_to(asked));
    return false;
  }
  has_pending_change_ |= !is_current;
  const waiter_id id{now + asked.wait, ++last_number_};
  auto service = asked.scope == index_scope::service ? in_lower_case(asked.wanted.name) : "";
  by_service_[service].insert(id);
  waiters_.emplace(id, waiter{std::move(asked), std::move(from), std::move(service)});
  return true;
}

instant query_table::handle_turn(const state_pointer& state, instant now) {
  follow(state, now);
  if (now >= throttled_until_ && std::exchange(has_pending_change_, false)) wake(/*service=*/{});
  while (!waiters_.empty() && (!blocks_ || waiters_.begin()->first.first <= now)) {
    const auto overdue = take(waiters_.begin()->first);
    overdue.from.respond(answer_to(overdue.asked));
  }
  if (now >= sweep_at_) {
    sweep_at_ = now + sweep_interval;
    for (auto next = waiters_.begin(); next != waiters_.end();) {
      if (const auto& [id, waiting] = *next++; !waiting.from.is_there()) take(id);
    }
  }
  if (waiters_.empty()) return instant_never;
  return std::min({waiters_.begin()->first.first, sweep_at_, has_pending_change_ ? throttled_until_ : instant_never});
}

void query_table::follow(const state_pointer& state, instant now) {
  now_ = now;
  const auto previous = std::exchange(state_, state);
  // Drop the cached answers of the `agent/` routes if the local instances have changed. The index is not enough,
  // because those answers also list instances that are excluded from the view.
  if (!previous->local.instances.is_same_as(state->local.instances)) {
    cache_.erase(cache_.lower_bound({"agent/", {}}), cache_.lower_bound({"agent0", {}}));
  }
  if (waiters_.empty() || previous->services.index == state->services.index) return;
  has_pending_change_ = true;
  deployment::observation::for_each_changed(
      previous->services.by_name, state->services.by_name,
      [this](std::string_view name, const auto*) { this->wake(std::string{name}); });
}

void query_table::wake(const std::string& service) {
  const auto found = by_service_.find(service);
  if (found == by_service_.end()) return;
  for (const auto& id : std::vector<waiter_id>{found->second.begin(), found->second.end()}) {
    if (is_known(waiters_.at(id).asked)) continue;
    const auto woken = take(id);
    woken.from.respond(answer_to(woken.asked));
  }
}

query_table::waiter query_table::take(waiter_id id) {
  auto taken = std::move(waiters_.extract(id).mapped());
  const auto peers = by_service_.find(taken.service);
  peers->second.erase(id);
  if (peers->second.empty()) by_service_.erase(peers);
  return taken;
}

std::uint64_t query_table::index_of(const query& asked) const {
  const auto& view = state_->services;
  if (asked.scope == index_scope::constant) return 1;
  if (asked.scope == index_scope::service) return view.index_of(asked.wanted.name);
  return asked.scope == index_scope::catalog ? view.catalog_index : view.index;
}

std::optional<daemon::machine_position> query_table::origin_of(const std::string& near) const {
  if (near.empty()) return std::nullopt;
  const auto* host = near == own_node ? state_->local.host.get() : state_->services.find_host(near);
  if (host != nullptr) return daemon::machine_position{host->name, host->address, daemon::zone_in(host->meta)};
  return daemon::machine_position{.name = near, .address = near == own_node ? self_.address : near};
}

bool query_table::is_known(const query& asked) {
  if (asked.known_hash.empty()) return asked.scope != index_scope::none && asked.known_index == index_of(asked);
  const auto current = answer_to(asked);
  return current && current->header.second == asked.known_hash;
}

result<query_table::answer> query_table::answer_to(const query& asked) {
  const bool knows_master = state_->knows_master;
  if (asked.needs_master && !knows_master) {
    return fail(errc::not_master,
                "this replica reaches no master, so its answer may be stale; retry, or omit 'consistent'");
  }
  if (cache_bytes_ > cache_bytes_max || cache_.size() > cache_count_max || now_ >= cache_expires_at_) {
    cache_.clear();
    cache_bytes_ = 0;
    cache_expires_at_ = now_ + cache_time_max;
  }
  auto& cached = cache_[{asked.route, asked.wanted}];
  if (cached.index == 0) {
    cache_bytes_ += asked.wanted.name.size() + asked.wanted.filter_text.size() + 3 * asked.wanted.near.size();
    for (const auto* list : {&asked.wanted.tags, &asked.wanted.node_meta}) {
      for (const auto& item : *list) cache_bytes_ += sizeof(std::string) + item.size();
    }
  }
  const auto origin = origin_of(asked.wanted.near);
  if (const auto index = index_of(asked);
      cached.index != index || cached.origin != origin || asked.scope == index_scope::none) {
    auto fresh = asked.write({*state_, self_, asked.wanted, asked.filter, origin});
    if (!fresh) return fail(fresh.error());
    auto& text = fresh->body;
    const bool is_for_wide_watcher = asked.scope > index_scope::service && asked.known_index != 0;
    if (is_for_wide_watcher) throttled_until_ = std::max(throttled_until_, now_ + throttle_per_byte * std::ssize(text));
    const auto seed = random_.below(std::max<std::size_t>(fresh->nearest_ends.size(), 1));
    cache_bytes_ -= cached.body.size_bytes();
    cached = {{std::move(text), std::move(fresh->nearest_ends), seed}, index, fresh->status, fresh->header, origin};
    cache_bytes_ += cached.body.size_bytes();
  }
  return answer{cached.body.next(), cached.index, cached.status, knows_master, cached.header};
}

}  // namespace muster::grid::front_end::consul
