#include "muster/receptionist/listing_table.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace muster::receptionist {

listing_table::listing_table(const bounds& settings, std::shared_ptr<snapshot_table> snapshots, gossip::node_id own,
                             std::shared_ptr<row_resolver> resolver)
    : bounds_{settings},
      published_{std::move(snapshots)},
      resolver_{std::move(resolver)},
      own_name_{std::move(own)},
      own_{new origin_record{{own_name_, gossip::incarnation{0}}, true, resolver_}} {}

listing_table::known_origin& listing_table::origin_of(const gossip::origin_id& id) {
  known_origin& found = origins_[id];
  if (!found.record) found.record = new origin_record{id, false, resolver_};
  return found;
}

// --- registrations ---

bool listing_table::holds(const any_key& key, const row& value) const {
  if (const auto found = changes_.find(key); found != changes_.end()) {
    if (const auto change = found->second.edits.find(value); change != found->second.edits.end()) {
      return !change->second;
    }
  }
  const key_snapshot* const rows = published_->peek(key);
  return rows != nullptr && rows->contains(value);
}

listing_table::changes& listing_table::touch(const any_key& key) {
  const auto [found, is_new] = changes_.try_emplace(key);
  if (is_new) touched_.push_back(key);
  return found->second;
}

bool listing_table::apply(const any_key& key, row value, bool is_removal) {
  // Ignore a duplicate addition, and the removal of an absent row.
  if (holds(key, value) != is_removal) return false;
  change(key, std::move(value), is_removal);
  return true;
}

void listing_table::change(const any_key& key, row value, bool is_removal) {
  changes& unpublished = touch(key);
  unpublished.preview = nullptr;
  const auto [place, is_new] = unpublished.edits.try_emplace(std::move(value), is_removal);
  // If the opposite edit is pending, the two edits cancel out.
  if (!is_new) unpublished.edits.erase(place);
  ++pending_;
}

bool listing_table::has_own(const any_key& key, const gossip::entry& entry) const { return holds(key, own_row(entry)); }
bool listing_table::add_own(const any_key& key, const gossip::entry& entry) {
  return apply(key, own_row(entry), false);
}
bool listing_table::remove_own(const any_key& key, const gossip::entry& entry) {
  return apply(key, own_row(entry), true);
}

std::vector<gossip::entry> listing_table::own_entries(const any_key& key, const gossip::shared_text& path,
                                                      std::uint64_t incarnation) const {
  const row first{own_, path, incarnation, {}};
  const auto is_of_actor = [&](const row& listed) {
    return listed.origin == own_ && listed.incarnation == incarnation && listed.path == path;
  };
  const auto entry_of = [](const row& listed) { return gossip::entry{listed.path, listed.incarnation, listed.type}; };
  std::vector<gossip::entry> out;
  if (const key_snapshot* const rows = published_->peek(key); rows != nullptr) {
    rows->visit_from(first, [&](const row& listed) {
      if (is_of_actor(listed)) out.push_back(entry_of(listed));
      return is_of_actor(listed);
    });
  }
  if (const auto found = changes_.find(key); found != changes_.end()) {
    for (auto edit = found->second.edits.lower_bound(first);
         edit != found->second.edits.end() && is_of_actor(edit->first); ++edit) {
      if (edit->second) {
        std::erase(out, entry_of(edit->first));
      } else {
        out.push_back(entry_of(edit->first));
      }
    }
  }
  return out;
}

std::vector<gossip::registration> listing_table::own_registrations() const {
  while (!published_->try_finish_resize(std::numeric_limits<std::size_t>::max() / 2)) {
  }
  std::set<std::pair<any_key, row>> all;
  published_->for_each([&](const key_snapshot& rows) {
    rows.visit_from({own_, {}, 0, {}}, [&](const row& listed) {
      if (listed.origin == own_) all.emplace(any_key{rows.key()}, listed);
      return listed.origin == own_;
    });
  });
  for (const auto& [key, unpublished] : changes_) {
    for (const auto& [value, is_removal] : unpublished.edits) {
      if (value.origin != own_) continue;
      if (is_removal) {
        all.erase({key, value});
      } else {
        all.emplace(key, value);
      }
    }
  }
  std::vector<gossip::registration> out;
  out.reserve(all.size());
  for (const auto& [key, value] : all) out.push_back({key.text(), {value.path, value.incarnation, value.type}});
  return out;
}

void listing_table::handle(directory_update news) {
  pending_update all{std::move(news)};
  (void)handle_some(all, all.update.changes.size());
}

bool listing_table::handle_some(pending_update& batch, std::size_t changes_max) {
  if (!batch.hidden) batch.hidden = hide_removed_origins(batch.update);
  const std::size_t end = batch.next + std::min(changes_max, batch.update.changes.size() - batch.next);
  while (batch.next < end) {
    // Free each change now. Freeing them all together would make the last call for this batch slow.
    const gossip::change incoming = std::exchange(batch.update.changes[batch.next++], {});
    if (incoming.origin.node == own_name_ || std::ranges::find(*batch.hidden, incoming.origin) != batch.hidden->end()) {
      continue;
    }
    known_origin& source = origin_of(incoming.origin);
    if (apply(any_key{incoming.key},
              {source.record, incoming.entry.path, incoming.entry.incarnation, incoming.entry.type},
              incoming.vanished)) {
      source.rows += incoming.vanished ? 0 - std::size_t{1} : 1;
    }
  }
  if (batch.next < batch.update.changes.size()) return false;
  // Apply reachability last. Removing a node also takes it out of the unreachable set. If that happened before its rows
  // were deleted, they would appear reachable.
  for (const reachability& update : batch.update.reachability_changes) set_reach(update);
  return true;
}

std::vector<gossip::origin_id> listing_table::hide_removed_origins(const directory_update& news) {
  std::map<gossip::origin_id, std::size_t> rows_lost;  // for each removed node: how many rows the news deletes
  for (const reachability& update : news.reachability_changes) {
    if (update.status == reachability::state::gone && origins_.contains(update.origin)) rows_lost[update.origin] = 0;
  }
  std::vector<gossip::origin_id> out;
  if (rows_lost.empty()) return out;
  const gossip::origin_id* last = nullptr;
  auto counted = rows_lost.end();
  for (const gossip::change& incoming : news.changes) {
    if (last == nullptr || *last != incoming.origin) counted = rows_lost.find(incoming.origin);
    last = &incoming.origin;
    if (counted == rows_lost.end()) continue;
    if (incoming.vanished) {
      ++counted->second;
    } else {
      counted = rows_lost.erase(counted);  // the node has rejoined within this batch and still has registrations
      counted = rows_lost.end();
    }
  }
  for (const auto& [origin, vanishing] : rows_lost) {
    const auto found = origins_.find(origin);
    if (vanishing == 0 || vanishing != found->second.rows) continue;
    hide(found->second.record);
    // If the node rejoins, it gets a new record.
    origins_.erase(found);
    out.push_back(origin);
  }
  return out;
}

void listing_table::hide(const origin_ptr& origin) {
  const boost::intrusive_ptr<unreachable_origins> next{new unreachable_origins};
  if (unreachable_) {
    next->origins = unreachable_->origins;
    next->gone = unreachable_->gone;
  }
  std::erase(next->origins, origin);
  next->gone.insert(std::lower_bound(next->gone.begin(), next->gone.end(), origin), origin);
  unreachable_ = next;
  reach_changed_ = true;
  ++age_;
}

void listing_table::end_hiding() {
  const boost::intrusive_ptr<unreachable_origins> next{new unreachable_origins};
  next->origins = unreachable_->origins;
  unreachable_ = next->origins.empty() ? nullptr : next;
  unreachable_published_ = unreachable_;
  published_->set_unreachable(unreachable_);
}

void listing_table::set_reach(const reachability& update) {
  const bool is_own = update.origin.node == own_name_;
  if (!is_own && update.status != reachability::state::unreachable && !origins_.contains(update.origin)) return;
  const origin_ptr origin = is_own ? own_ : origin_of(update.origin).record;
  const bool before = unreachable_ && unreachable_->contains(origin);
  const bool now = update.status == reachability::state::unreachable;
  if (before == now) return;
  const boost::intrusive_ptr<unreachable_origins> next{new unreachable_origins};
  if (unreachable_) {
    next->origins = unreachable_->origins;
    next->gone = unreachable_->gone;
  }
  const auto place = std::lower_bound(next->origins.begin(), next->origins.end(), origin);
  if (now) {
    next->origins.insert(place, origin);
  } else {
    next->origins.erase(place);
  }
  unreachable_ = next->origins.empty() && next->gone.empty() ? nullptr : next;
  reach_changed_ = true;
  ++age_;
}

// --- publishing ---

snapshot_ptr listing_table::preview(const any_key& key, changes& pending) {
  if (pending.preview && pending.preview_age == age_) return pending.preview;
  const snapshot_ptr base{published_->peek(key)};
  pending.preview_age = age_;
  if (pending.edits.size() == 1 && !is_hidden(pending.edits.begin()->first.origin)) {
    const auto& [value, is_removal] = *pending.edits.begin();
    pending.preview = key_snapshot::merged_with(key.text(), base, value, is_removal, unreachable_);
    return pending.preview;
  }
  std::vector<edit> edits;
  edits.reserve(pending.edits.size());
  for (const auto& [value, is_removal] : pending.edits) {
    if (!is_hidden(value.origin)) edits.push_back({value, is_removal});
  }
  pending.preview = key_snapshot::merged(key.text(), base, edits, unreachable_);
  return pending.preview;
}

snapshot_ptr listing_table::current(const any_key& key) {
  const auto found = changes_.find(key);
  if (found != changes_.end() && !found->second.edits.empty()) return preview(key, found->second);
  snapshot_ptr rows{published_->peek(key)};
  return rows && reachability_differs(*rows, unreachable_.get()) ? preview(key, touch(key)) : rows;
}

void listing_table::publish_reach() {
  if (!std::exchange(reach_changed_, false)) return;
  const auto gone_count = [](const unreachable_ptr& of) { return of ? of->gone.size() : 0; };
  if (gone_count(unreachable_) == gone_count(unreachable_published_) &&
      same_origins(unreachable_.get(), unreachable_published_.get())) {
    unreachable_ = unreachable_published_;  // the changes of this turn cancel out
    return;
  }
  // Publish the set of unreachable nodes before any snapshot that refers to this set.
  published_->set_unreachable(unreachable_);
  unreachable_published_ = unreachable_;
  for (const auto& [key, subscribers] : subscriptions_) {
    const key_snapshot* const rows = published_->peek(key);
    if (rows != nullptr && reachability_differs(*rows, unreachable_.get())) (void)touch(key);
  }
  renewal_ = renewal{0, published_->bucket_count()};
}

void listing_table::renew_some() {
  constexpr std::size_t buckets_at_once = 2048;
  if (!renewal_ || !published_->try_finish_resize(buckets_at_once)) return;
  // A resize of the hash table moves keys between buckets, so the scan starts again.
  if (renewal_->of_buckets != published_->bucket_count()) renewal_ = renewal{0, published_->bucket_count()};
  const auto outdated = published_->find_outdated(renewal_->next_bucket, buckets_at_once);
  for (const any_key& key : outdated.keys) {
    const snapshot_ptr before{published_->peek(key)};
    const snapshot_ptr now = with_unreachable(before, unreachable_);
    rows_ -= before->size() - (now ? now->size() : 0);
    published_->put(key, now);
  }
  renewal_->next_bucket = outdated.next;
  if (outdated.next != 0) return;
  renewal_.reset();
  if (unreachable_ && !unreachable_->gone.empty()) end_hiding();
}

std::vector<listing_table::notice> listing_table::poll_notices() {
  publish_reach();
  pending_ = 0;
  std::vector<notice> out;
  for (const any_key& key : std::exchange(touched_, {})) {
    const auto of = changes_.find(key);
    const snapshot_ptr before{published_->peek(key)};
    snapshot_ptr now = before;
    if (!of->second.edits.empty() || (before && reachability_differs(*before, unreachable_.get()))) {
      now = preview(key, of->second);
    }
    changes_.erase(of);
    rows_ += now ? now->size() : 0;
    rows_ -= before ? before->size() : 0;
    if (now != before) published_->put(key, now);
    collect(key, before, now, out);
  }
  renew_some();
  published_->reclaim();
  drop_unused_origins();
  return out;
}

void listing_table::collect(const any_key& key, const snapshot_ptr& before, const snapshot_ptr& now,
                            std::vector<notice>& out) {
  const auto found = subscriptions_.find(key);
  if (found == subscriptions_.end()) return;
  notice of_key{key, now, {}};
  // A node can be removed and rejoin with the same registrations between two calls of `poll_notices`. The new snapshot
  // is then a different object with the same content. So while the rows of a removed node are hidden, the contents are
  // always compared.
  const bool hides = unreachable_ && !unreachable_->gone.empty();
  for (auto& [id, told] : found->second) {
    // If no rows are hidden and the subscriber last saw the published snapshot, comparing pointers is enough. For a
    // subscriber that was added since the last `poll_notices`, the contents must be compared.
    const bool differs = told != now && (told == before && !hides ? now != before : !same_content(told, now));
    snapshot_ptr last = std::exchange(told, now);
    if (differs) of_key.to.push_back({id, std::move(last)});
  }
  if (!of_key.to.empty()) out.push_back(std::move(of_key));
}

void listing_table::drop_unused_origins() {
  if (origins_.size() <= origins_max_) return;
  std::erase_if(origins_, [](const auto& known) { return known.second.record->use_count() == 1; });
  origins_max_ = std::max<std::size_t>(64, origins_.size() * 2);
}

// --- subscriptions ---

listing_table::subscribe_result listing_table::subscribe(const any_key& key, subscriber_id id) {
  const auto found = subscriptions_.find(key);
  if (found != subscriptions_.end()) {
    if (const auto own = found->second.find(id); own != found->second.end()) {
      own->second = current(key);
      return {outcome::already_subscribed, own->second};
    }
    if (found->second.size() >= bounds_.subscribers_per_key_max) return {outcome::over_key_limit, {}};
  }
  if (subscription_count_ >= bounds_.subscribers_total_max) return {outcome::over_total_limit, {}};
  ++subscription_count_;
  keys_of_[id].insert(key);
  snapshot_ptr& told = subscriptions_[key][id];
  told = current(key);
  return {outcome::subscribed, told};
}

bool listing_table::unsubscribe(const any_key& key, subscriber_id id) {
  const auto found = subscriptions_.find(key);
  if (found == subscriptions_.end() || found->second.erase(id) == 0) return false;
  if (found->second.empty()) subscriptions_.erase(found);
  --subscription_count_;
  const auto keys = keys_of_.find(id);
  keys->second.erase(key);
  if (keys->second.empty()) keys_of_.erase(keys);
  return true;
}

void listing_table::forget(subscriber_id id) {
  const auto keys = keys_of_.find(id);
  if (keys == keys_of_.end()) return;
  for (const any_key& key : std::set<any_key>{keys->second}) (void)unsubscribe(key, id);
}

}  // namespace muster::receptionist
