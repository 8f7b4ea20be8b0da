#include "muster/receptionist/listing_table.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "muster/cluster/identity.hpp"

namespace muster::receptionist {

listing_table::listing_table(const bounds& settings, std::shared_ptr<snapshot_table> snapshots,
                             gossip::node_id own_name, std::shared_ptr<row_resolver> resolver)
    : bounds_{settings},
      published_{std::move(snapshots)},
      resolver_{std::move(resolver)},
      own_name_{std::move(own_name)},
      own_origin_{new origin_record{{own_name_, gossip::incarnation{0}}, /*is_this_node=*/true, resolver_}} {}

listing_table::known_origin& listing_table::origin_of(const gossip::origin_id& id) {
  known_origin& found = origins_[id];
  if (!found.record) found.record = new origin_record{id, /*is_this_node=*/false, resolver_};
  return found;
}

// --- registrations ---

bool listing_table::has_row(const any_key& key, const row& value) const {
  if (const auto found = changes_.find(key); found != changes_.end()) {
    if (const auto it = found->second.edits.find(value); it != found->second.edits.end()) return !it->second;
  }
  const key_snapshot* const rows = published_->peek(key);
  return rows != nullptr && rows->contains(value);
}

listing_table::key_changes& listing_table::touch(const any_key& key) {
  const auto [found, is_new] = changes_.try_emplace(key);
  if (is_new) touched_keys_.push_back(key);
  return found->second;
}

bool listing_table::apply(const any_key& key, row value, bool is_removal) {
  // Ignore a duplicate addition, and the removal of an absent row.
  if (has_row(key, value) != is_removal) return false;
  record_edit(key, std::move(value), is_removal);
  return true;
}

void listing_table::record_edit(const any_key& key, row value, bool is_removal) {
  key_changes& unpublished = touch(key);
  const auto record = [&](std::map<row, bool>& edits, row changed) {
    const auto [it, is_new] = edits.try_emplace(std::move(changed), is_removal);
    // If the opposite edit is pending, the two edits cancel out.
    if (!is_new) edits.erase(it);
  };
  if (unpublished.preview) record(unpublished.edits_since_preview, value);
  record(unpublished.edits, std::move(value));
  ++pending_count_;
}

bool listing_table::has_own(const any_key& key, const gossip::entry& entry) const {
  return has_row(key, own_row(entry));
}
bool listing_table::add_own(const any_key& key, const gossip::entry& entry) {
  return apply(key, own_row(entry), /*is_removal=*/false);
}
bool listing_table::remove_own(const any_key& key, const gossip::entry& entry) {
  return apply(key, own_row(entry), /*is_removal=*/true);
}

std::vector<gossip::entry> listing_table::own_entries(const any_key& key, const gossip::shared_text& path,
                                                      std::uint64_t incarnation) const {
  const row first{own_origin_, path, incarnation, {}};
  const auto is_of_actor = [&](const row& candidate) {
    return candidate.origin == own_origin_ && candidate.incarnation == incarnation && candidate.path == path;
  };
  const auto entry_of = [](const row& candidate) {
    return gossip::entry{candidate.path, candidate.incarnation, candidate.type};
  };
  std::vector<gossip::entry> out;
  if (const key_snapshot* const rows = published_->peek(key); rows != nullptr) {
    rows->visit_from(first, [&](const row& candidate) {
      if (is_of_actor(candidate)) out.push_back(entry_of(candidate));
      return is_of_actor(candidate);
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
  // Finish any resize of the hash table, because `for_each` cannot run during one.
  while (!published_->try_finish_resize(std::numeric_limits<std::size_t>::max() / 2)) {
  }
  std::set<std::pair<any_key, row>> own_rows;
  published_->for_each([&](const key_snapshot& rows) {
    rows.visit_from({own_origin_, {}, 0, {}}, [&](const row& candidate) {
      if (candidate.origin == own_origin_) own_rows.emplace(any_key{rows.key()}, candidate);
      return candidate.origin == own_origin_;
    });
  });
  for (const auto& [key, unpublished] : changes_) {
    for (const auto& [value, is_removal] : unpublished.edits) {
      if (value.origin != own_origin_) continue;
      if (is_removal) {
        own_rows.erase({key, value});
      } else {
        own_rows.emplace(key, value);
      }
    }
  }
  std::vector<gossip::registration> out;
  out.reserve(own_rows.size());
  for (const auto& [key, value] : own_rows) out.push_back({key.text(), {value.path, value.incarnation, value.type}});
  return out;
}

void listing_table::handle(store_update update) {
  pending_update batch{std::move(update)};
  (void)handle_some(batch, batch.update.registrations.changes.size());
}

bool listing_table::handle_some(pending_update& batch, std::size_t changes_max) {
  cluster::registration_update& update = batch.update.registrations;
  if (!batch.hidden) batch.hidden = hide_removed_origins(update);
  const std::size_t end = batch.next + std::min(changes_max, update.changes.size() - batch.next);
  while (batch.next < end) {
    // Free each change now. Freeing them all together would make the last call for this batch slow.
    const gossip::change incoming = std::exchange(update.changes[batch.next++], {});
    if (incoming.origin.node == own_name_ || std::ranges::contains(*batch.hidden, incoming.origin)) continue;
    known_origin& source = origin_of(incoming.origin);
    if (apply(any_key{incoming.key},
              {source.record, incoming.entry.path, incoming.entry.incarnation, incoming.entry.type},
              incoming.vanished)) {
      source.row_count += incoming.vanished ? 0 - std::size_t{1} : 1;  // -1 or +1
    }
  }
  if (batch.next < update.changes.size()) return false;
  // Apply reachability last. The status `gone` takes a node out of the unreachable set. If that happened before the
  // node's rows were deleted, those rows would appear reachable in the meantime.
  for (const auto& [node, state] : update.nodes) {
    set_reachability(cluster::to_origin(node), state == cluster::registration_update::reach::unreachable);
  }
  // With `keep_majority`, this node's own actors are unreachable while it cannot confirm a majority.
  if (update.serves) set_reachability(own_origin_->id, /*is_unreachable=*/!*update.serves);
  return true;
}

std::vector<gossip::origin_id> listing_table::hide_removed_origins(const cluster::registration_update& update) {
  std::map<gossip::origin_id, std::size_t> rows_lost;  // for each removed node: how many rows the update deletes
  for (const auto& [node, state] : update.nodes) {
    if (state != cluster::registration_update::reach::gone) continue;
    if (const auto origin = cluster::to_origin(node); origins_.contains(origin)) rows_lost[origin] = 0;
  }
  std::vector<gossip::origin_id> out;
  if (rows_lost.empty()) return out;
  const gossip::origin_id* last_origin = nullptr;
  auto it = rows_lost.end();
  for (const gossip::change& incoming : update.changes) {
    if (last_origin == nullptr || *last_origin != incoming.origin) it = rows_lost.find(incoming.origin);
    last_origin = &incoming.origin;
    if (it == rows_lost.end()) continue;
    if (incoming.vanished) {
      ++it->second;
    } else {
      // Do not hide the removed node's rows: the update also adds a registration of that node, so it has rejoined.
      it = rows_lost.erase(it);
      it = rows_lost.end();
    }
  }
  for (const auto& [origin, lost_count] : rows_lost) {
    const auto found = origins_.find(origin);
    if (lost_count == 0 || lost_count != found->second.row_count) continue;
    hide(found->second.record);
    // Forget the hidden record. If the node rejoins, it then gets a new `origin_record`, whose rows are visible.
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
  reachability_changed_ = true;
  ++reachability_version_;
}

void listing_table::end_hiding() {
  const boost::intrusive_ptr<unreachable_origins> next{new unreachable_origins};
  next->origins = unreachable_->origins;
  unreachable_ = next->origins.empty() ? nullptr : next;
  unreachable_published_ = unreachable_;
  published_->set_unreachable(unreachable_);
}

void listing_table::set_reachability(const gossip::origin_id& id, bool is_unreachable) {
  const bool is_own = id.node == own_name_;
  if (!is_own && !is_unreachable && !origins_.contains(id)) return;
  const origin_ptr origin = is_own ? own_origin_ : origin_of(id).record;
  const bool was_unreachable = unreachable_ && unreachable_->contains(origin);
  if (was_unreachable == is_unreachable) return;
  const boost::intrusive_ptr<unreachable_origins> next{new unreachable_origins};
  if (unreachable_) {
    next->origins = unreachable_->origins;
    next->gone = unreachable_->gone;
  }
  const auto it = std::lower_bound(next->origins.begin(), next->origins.end(), origin);
  if (is_unreachable) {
    next->origins.insert(it, origin);
  } else {
    next->origins.erase(it);
  }
  unreachable_ = next->origins.empty() && next->gone.empty() ? nullptr : next;
  reachability_changed_ = true;
  ++reachability_version_;
}

// --- publishing ---

snapshot_ptr listing_table::preview(const any_key& key, key_changes& unpublished) {
  // Build on the last preview if possible, so that each of many finds in one turn copies only what has changed since.
  const bool has_preview = unpublished.preview && unpublished.preview_version == reachability_version_;
  const std::map<row, bool> recent = std::exchange(unpublished.edits_since_preview, {});
  if (has_preview && recent.empty()) return unpublished.preview;
  const snapshot_ptr base = has_preview ? unpublished.preview : snapshot_ptr{published_->peek(key)};
  const std::map<row, bool>& missing = has_preview ? recent : unpublished.edits;
  unpublished.preview_version = reachability_version_;
  if (missing.size() == 1 && !is_hidden(missing.begin()->first.origin)) {
    const auto& [value, is_removal] = *missing.begin();
    unpublished.preview = key_snapshot::merged_with(key.text(), base, value, is_removal, unreachable_);
    return unpublished.preview;
  }
  std::vector<edit> edits;
  edits.reserve(missing.size());
  for (const auto& [value, is_removal] : missing) {
    if (!is_hidden(value.origin)) edits.push_back({value, is_removal});
  }
  unpublished.preview = key_snapshot::merged(key.text(), base, edits, unreachable_);
  return unpublished.preview;
}

snapshot_ptr listing_table::current(const any_key& key) {
  const auto found = changes_.find(key);
  if (found != changes_.end() && !found->second.edits.empty()) return preview(key, found->second);
  snapshot_ptr rows{published_->peek(key)};
  return rows && reachability_differs(*rows, unreachable_.get()) ? preview(key, touch(key)) : rows;
}

void listing_table::publish_reachability() {
  if (!std::exchange(reachability_changed_, false)) return;
  const auto gone_count = [](const unreachable_ptr& origins) { return origins ? origins->gone.size() : 0; };
  if (gone_count(unreachable_) == gone_count(unreachable_published_) &&
      same_origins(unreachable_.get(), unreachable_published_.get())) {
    // The reachability changes since the last call cancel out, so there is nothing to publish.
    unreachable_ = unreachable_published_;
    return;
  }
  // Publish the set of unreachable nodes before any snapshot that refers to this set.
  published_->set_unreachable(unreachable_);
  unreachable_published_ = unreachable_;
  for (const auto& [key, subscribers] : subscriptions_) {
    const key_snapshot* const rows = published_->peek(key);
    if (rows != nullptr && reachability_differs(*rows, unreachable_.get())) (void)touch(key);
  }
  rebuild_scan_ = rebuild_scan{0, published_->bucket_count()};
}

void listing_table::rebuild_some() {
  constexpr std::size_t buckets_per_call = 2048;
  if (!rebuild_scan_ || !published_->try_finish_resize(buckets_per_call)) return;
  // A resize of the hash table moves keys between buckets, so the scan starts again.
  if (rebuild_scan_->bucket_count != published_->bucket_count()) {
    rebuild_scan_ = rebuild_scan{0, published_->bucket_count()};
  }
  const auto stale = published_->find_stale(rebuild_scan_->next_bucket, buckets_per_call);
  for (const any_key& key : stale.keys) {
    const snapshot_ptr before{published_->peek(key)};
    const snapshot_ptr after = with_unreachable(before, unreachable_);
    row_count_ -= before->size() - (after ? after->size() : 0);
    published_->put(key, after);
  }
  rebuild_scan_->next_bucket = stale.next;
  if (stale.next != 0) return;  // 0 means that the scan is complete
  rebuild_scan_.reset();
  if (unreachable_ && !unreachable_->gone.empty()) end_hiding();
}

std::vector<listing_table::notice> listing_table::poll_notices(
    const std::function<void(const any_key&)>& on_published) {
  publish_reachability();
  pending_count_ = 0;
  std::vector<notice> out;
  for (const any_key& key : std::exchange(touched_keys_, {})) {
    const auto found = changes_.find(key);
    const snapshot_ptr before{published_->peek(key)};
    snapshot_ptr after = before;
    if (!found->second.edits.empty() || (before && reachability_differs(*before, unreachable_.get()))) {
      after = preview(key, found->second);
    }
    changes_.erase(found);
    row_count_ += after ? after->size() : 0;
    row_count_ -= before ? before->size() : 0;
    if (after != before) published_->put(key, after);
    if (after != before && on_published) on_published(key);
    collect_notice(key, before, after, out);
  }
  rebuild_some();
  published_->reclaim();
  drop_unused_origins();
  return out;
}

void listing_table::collect_notice(const any_key& key, const snapshot_ptr& before, const snapshot_ptr& after,
                                   std::vector<notice>& out) {
  const auto found = subscriptions_.find(key);
  if (found == subscriptions_.end()) return;
  notice key_notice{key, after, {}};
  // While the rows of a removed node are still hidden, compare snapshots by content instead of by pointer. That node
  // may have rejoined with the same registrations since the last `poll_notices`. The new snapshot is then a different
  // object with the same content, and subscribers must not be notified.
  const bool is_hiding = unreachable_ && !unreachable_->gone.empty();
  for (auto& [id, last_sent] : found->second) {
    // Compare by content if the subscriber last received a snapshot other than `before`. For example, it may have
    // subscribed during this turn and received an unpublished snapshot.
    const bool differs =
        last_sent != after && (last_sent == before && !is_hiding ? after != before : !same_content(last_sent, after));
    snapshot_ptr previous = std::exchange(last_sent, after);
    if (differs) key_notice.to.push_back({id, std::move(previous)});
  }
  if (!key_notice.to.empty()) out.push_back(std::move(key_notice));
}

void listing_table::drop_unused_origins() {
  if (origins_.size() <= origins_cleanup_threshold_) return;
  std::erase_if(origins_, [](const auto& entry) { return entry.second.record->use_count() == 1; });
  origins_cleanup_threshold_ = std::max<std::size_t>(64, origins_.size() * 2);
}

// --- subscriptions ---

listing_table::subscribe_result listing_table::subscribe(const any_key& key, subscriber_id id) {
  const auto found = subscriptions_.find(key);
  if (found != subscriptions_.end()) {
    if (const auto subscription = found->second.find(id); subscription != found->second.end()) {
      subscription->second = current(key);
      return {outcome::already_subscribed, subscription->second};
    }
    if (found->second.size() >= bounds_.subscribers_per_key_max) return {outcome::over_key_limit, {}};
  }
  if (subscription_count_ >= bounds_.subscribers_total_max) return {outcome::over_total_limit, {}};
  ++subscription_count_;
  keys_by_subscriber_[id].insert(key);
  snapshot_ptr& last_sent = subscriptions_[key][id];
  last_sent = current(key);
  return {outcome::subscribed, last_sent};
}

bool listing_table::unsubscribe(const any_key& key, subscriber_id id) {
  const auto found = subscriptions_.find(key);
  if (found == subscriptions_.end() || found->second.erase(id) == 0) return false;
  if (found->second.empty()) subscriptions_.erase(found);
  --subscription_count_;
  const auto keys = keys_by_subscriber_.find(id);
  keys->second.erase(key);
  if (keys->second.empty()) keys_by_subscriber_.erase(keys);
  return true;
}

void listing_table::forget(subscriber_id id) {
  const auto keys = keys_by_subscriber_.find(id);
  if (keys == keys_by_subscriber_.end()) return;
  for (const any_key& key : std::set<any_key>{keys->second}) (void)unsubscribe(key, id);
}

}  // namespace muster::receptionist
