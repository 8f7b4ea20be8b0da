#include <algorithm>
#include <utility>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

namespace {

constexpr duration hello_lifetime = std::chrono::seconds{30};
constexpr std::size_t pending_hellos_max = 256;

/// An upper bound on the size of a `records` message without its claims. The terms are the sizes of the encoded fields.
constexpr std::size_t records_overhead_bytes =
    2 + 2 + name_bytes_max + 16 + 10 + (1 + cluster_bytes_max + 2 + 2 + address_bytes_max + 2 + meta_bytes_max + 5) +
    2 + 16 + 3;

/// Members are divided into buckets by their keys. `low` has a bit for each of the buckets 0 to 63, and `high` for the
/// rest. Returns whether the bit of this key's bucket is set.
bool is_in_buckets(std::uint64_t key, std::size_t bucket_count, std::uint64_t low, std::uint64_t high) {
  const std::uint64_t bucket = key % bucket_count;
  return (((bucket < 64 ? low : high) >> (bucket % 64)) & 1U) != 0;
}

std::uint64_t key_of_text(std::string_view text) { return identity_key(text, incarnation{0}); }

}  // namespace

// --- asking ---

void participant::protocol::send_hello(const member_ptr& to, const std::string& address, hello_purpose purpose,
                                       std::optional<search> sought) {
  std::erase_if(pending_hellos_, [&](const auto& entry) { return entry.second.asked_at + hello_lifetime <= now_; });
  if (pending_hellos_.size() >= pending_hellos_max) return;
  const std::uint64_t sequence = ++sequence_;
  pending_hellos_.emplace(sequence, pending_hello{.purpose = purpose,
                                                  .address = to ? to->address : address,
                                                  .asked_at = now_,
                                                  .was_alone = table_.size() == 1});
  // `root` is the hash of our whole table. The receiver may not know us as a member yet, so we attach no news (recent
  // claims about members, which other messages carry along).
  send_without_news(to, address, incarnation{},
                    hello{.purpose = purpose,
                          .sequence = sequence,
                          .sender = own_introduction(),
                          .root = table_.root(),
                          .search = std::move(sought)},
                    traffic::bulk);
}

void participant::protocol::join_seeds() {
  next_join_ = instant_never;
  if (!options_.invited_by.empty() && phase_ == phase::joining) {
    send_hello(nullptr, options_.invited_by, hello_purpose::join);
    if (join_retry_.rounds == 0) {  // the first round asks only the member that invited us
      ++join_retry_.rounds;
      next_join_ = now_ + join_retry_.delay;
      return;
    }
  }
  bool has_asked_seed = false;
  bool may_start_cluster = seeds_.empty();
  for (const seed& seed : seeds_) {
    may_start_cluster = may_start_cluster || seed.is_self || seed.leads_to_self;
    if (seed.is_self) continue;
    send_hello(nullptr, seed.address, hello_purpose::join);
    has_asked_seed = true;
  }
  // If this process is itself a seed, it may be the first process of the cluster. So after one round without an answer
  // it counts as joined, and finds the other seeds later. But a seed that listens may only be paused.
  const bool has_silent_seed = !silent_seeds_.addresses.empty() && now_ < silent_seeds_.awaited_until;
  const bool awaits_seed = may_start_cluster && (has_silent_seed || !may_form_cluster_);
  if (!has_asked_seed || (may_start_cluster && join_retry_.rounds > 0 && !awaits_seed)) {
    mark_joined();
    if (!has_asked_seed) return;
  }
  ++join_retry_.rounds;
  if (phase_ == phase::joining) {
    next_join_ = now_ + jittered(join_retry_.delay);
    if (!awaits_seed) join_retry_.delay = std::min(options_.join_retry_max, 2 * join_retry_.delay);
  }
}

void participant::protocol::handle_connection_accepted(std::string_view address, instant now) {
  advance(now);
  if (phase_ == phase::joining && now_ < silent_seeds_.awaited_until) silent_seeds_.addresses.emplace(address);
}

void participant::protocol::mark_joined() {
  if (phase_ != phase::joining) return;
  phase_ = phase::joined;
  next_join_ = instant_never;
  out_.joined = true;
  lost_seeds_.review(now_);
}

duration participant::protocol::short_sync_interval() const {
  constexpr double fraction = 0.1;
  const double interval = fraction * cluster_scale(table_.size()) * static_cast<double>(options_.sync_interval.count());
  return duration{static_cast<duration::rep>(interval)};
}

void participant::protocol::compare_tables() {
  next_sync_ = now_ + jittered(options_.sync_interval);
  if (phase_ == phase::leaving) return;
  const slot index =
      table_.pick(random_, [&](slot candidate) { return table_.at(candidate).state == claim_state::alive; });
  if (index != none) send_hello(table_.at(index).member, /*address=*/{}, hello_purpose::compare);
}

void participant::protocol::try_to_heal() {
  next_heal_ = now_ + jittered(options_.heal_interval);
  if (phase_ == phase::leaving) return;
  // Try one unreachable member, one address of a removed member, and one seed. If we picked just one target from all
  // three groups together, the largest group would get nearly all attempts.
  if (table_.unreachable() > 0) {
    const slot index =
        table_.pick(random_, [&](slot candidate) { return table_.at(candidate).state == claim_state::unreachable; });
    const member_ptr& lost = table_.at(index).member;
    send_hello(lost, /*address=*/{}, hello_purpose::compare, search_for(lost.get()));
  }
  while (!former_members_.empty()) {
    std::swap(former_members_[random_.below(former_members_.size())], former_members_.back());
    if (!former_members_.back()->address.empty() && table_.find_address(former_members_.back()->address) == none) {
      send_hello(nullptr, former_members_.back()->address, hello_purpose::compare,
                 search_for(former_members_.back().get()));
      break;
    }
    former_members_.pop_back();  // it has no address, or a current member has taken the address
  }
  if (phase_ == phase::joined && !seeds_.empty()) {
    const seed& seed = seeds_[random_.below(seeds_.size())];
    if (!seed.is_self && table_.find_address(seed.address) == none) {
      send_hello(nullptr, seed.address, hello_purpose::compare,
                 seed.is_configured ? std::nullopt : std::optional{search_for(/*lost=*/nullptr)});
    }
  }
}

search participant::protocol::search_for(const member* lost) const {
  search out;
  if (lost != nullptr) out = {.lost_key = lost->key, .lost_name = key_of_text(lost->name)};
  for (const seed& seed : seeds_) {
    if (seed.is_configured) out.seeds.push_back(key_of_text(seed.address));
  }
  return out;
}

bool participant::protocol::is_related(const header& from, const search& sought) const {
  // After a rejoin this process has another incarnation. One that has just started may only have the same name.
  bool shares_past =
      sought.lost_key == self_->key || (!options_.has_just_started && sought.lost_name == key_of_text(self_->name));
  const std::uint64_t caller_key = identity_key(from.name, from.incarnation);
  const auto compare = [&](const member& known) {
    shares_past = shares_past || known.key == sought.lost_key || known.key == caller_key;
  };
  table_.for_each([&](slot index) { compare(*table_.at(index).member); });
  departed_.for_each([&](const departed::record& record) { compare(*record.member); });
  for (const member_ptr& former : former_members_) compare(*former);
  return shares_past || std::ranges::any_of(seeds_, [&](const seed& seed) {
           return seed.is_configured &&
                  std::ranges::find(sought.seeds, key_of_text(seed.address)) != sought.seeds.end();
         });
}

// --- answering ---

participant::protocol::slot participant::protocol::admit(const header& from, const introduction& introduction) {
  merge_claim({.state = claim_state::alive,
               .name = from.name,
               .incarnation = from.incarnation,
               .counter = introduction.counter,
               .address = introduction.address,
               .meta = introduction.meta},
              claim_source::direct);
  return phase_ == phase::ended ? none : table_.find(from.name, from.incarnation);
}

void participant::protocol::handle_hello(const message& message, const hello& hello) {
  const auto refuse = [&](refusal reason) {
    send_without_news(nullptr, hello.sender.address, message.from.incarnation,
                      refused{.sequence = hello.sequence, .reason = reason, .sender = own_introduction()},
                      traffic::bulk);
  };
  if (hello.sender.cluster != options_.cluster) {
    ++counters_.other_cluster;
    refuse(refusal::other_cluster);
    return;
  }
  if (hello.sender.versions.min > supported_versions.max || hello.sender.versions.max < supported_versions.min) {
    refuse(refusal::no_common_version);
    return;
  }
  const bool would_form_cluster = phase_ == phase::joining && hello.purpose == hello_purpose::join;
  if (phase_ == phase::leaving || (would_form_cluster && !may_form_cluster_)) {
    return;  // the newcomer retries and reaches another member
  }
  const slot index = admit(message.from, hello.sender);
  if (index == none) {
    if (phase_ == phase::ended) return;
    if (auto* removed = departed_.find(message.from.name, message.from.incarnation)) {
      // A later incarnation has taken the sender's name or address.
      send_removed_notice(*removed, hello.sender.address, /*is_answer=*/false);
    } else {
      refuse(refusal::full);
    }
    return;
  }
  const member_ptr sender = table_.at(index).member;
  switch (hello.purpose) {
    case hello_purpose::introduce: send(sender, ack{.sequence = hello.sequence}, traffic::probe); break;
    case hello_purpose::join:  // send the whole table, as one bucket
      send_table(sender, hello.sequence, /*bucket_count=*/1, /*low=*/1, /*high=*/0, /*wants_reply=*/false);
      break;
    case hello_purpose::compare: {
      digest answer{.sequence = hello.sequence, .sender = own_introduction(), .buckets = {}};
      if (hello.root != table_.root()) answer.buckets = table_.buckets(table_.bucket_count());
      send_without_news(sender, /*address=*/{}, sender->incarnation, std::move(answer), traffic::bulk);
      break;
    }
  }
}

void participant::protocol::handle_refused(const refused& answer) {
  const auto pending = pending_hellos_.find(answer.sequence);
  if (pending == pending_hellos_.end()) return;
  join_refusal out{.address = pending->second.address, .reason = answer.reason, .message = {}};
  lost_seeds_.handle_answer(pending->second.address, /*member_address=*/{});
  pending_hellos_.erase(pending);
  silent_seeds_.addresses.erase(out.address);
  silent_seeds_.addresses.erase(std::string{answer.sender.address});
  switch (answer.reason) {
    case refusal::other_cluster:
      out.message = fmt::format(
          "the process at {} belongs to the cluster '{}', and this one to '{}': correct the seeds or the cluster's "
          "name",
          out.address, answer.sender.cluster, options_.cluster);
      break;
    case refusal::no_common_version:
      out.message = fmt::format(
          "the process at {} speaks the membership versions {} to {}, and this one {} to {}: upgrade the older one",
          out.address, answer.sender.versions.min, answer.sender.versions.max, supported_versions.min,
          supported_versions.max);
      break;
    case refusal::full:
      out.message = fmt::format("the process at {} has reached its member limit: raise members_max there", out.address);
      break;
  }
  out_.refusals.push_back(std::move(out));
}

void participant::protocol::handle_digest(const message& message, const digest& digest) {
  const auto pending = pending_hellos_.find(digest.sequence);
  if (pending == pending_hellos_.end() || digest.sender.cluster != options_.cluster) return;
  lost_seeds_.handle_answer(pending->second.address, digest.sender.address);
  const slot index = admit(message.from, digest.sender);
  if (index == none || digest.buckets.empty()) return;
  const std::size_t count = digest.buckets.size();
  const auto own_buckets = table_.buckets(count);
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (own_buckets[i] != digest.buckets[i]) (i < 64 ? low : high) |= std::uint64_t{1} << (i % 64);
  }
  if (low != 0 || high != 0) {
    // While tables differ, compare more often, each time with a random member.
    next_sync_ = std::min(next_sync_, now_ + jittered(short_sync_interval()));
    send_table(member_ptr{table_.at(index).member}, digest.sequence, count, low, high, /*wants_reply=*/true);
  }
}

void participant::protocol::handle_records(const message& message, const records& part) {
  const auto pending = pending_hellos_.find(part.sequence);
  const bool is_answer = pending != pending_hellos_.end();
  if (part.sender.cluster != options_.cluster) {
    ++counters_.other_cluster;
    return;
  }
  if (is_answer) lost_seeds_.handle_answer(pending->second.address, part.sender.address);
  const bool is_join = is_answer && pending->second.purpose == hello_purpose::join;
  const bool was_alone = is_join && pending->second.was_alone;
  const slot index = admit(message.from, part.sender);
  if (index == none) return;
  was_treated_as_member_ = true;
  const member_ptr sender = table_.at(index).member;
  table_.prefetch(part.table);
  for (const claim& claim : part.table) {
    merge_claim(claim, was_alone ? claim_source::own_join : claim_source::table);
    if (phase_ == phase::ended) return;
  }
  if (is_join) {
    // The received table may lack members that joined at the same moment, so compare tables soon.
    next_sync_ = std::min(next_sync_, now_ + jittered(short_sync_interval()));
  }
  if (is_join && part.is_last) {
    seed_wait_.handle_answer(part.table, now_with_pauses_);
    out_.answered_seeds.push_back({sender, seed_wait_.end()});
  }
  if (part.bucket_count != 0) {  // the sender asks for some buckets of our table in return
    send_table(sender, part.sequence, part.bucket_count, part.wanted_low, part.wanted_high, /*wants_reply=*/false);
  } else if (is_join && !was_alone && part.is_last) {
    // We already knew other members, so this join merges two clusters. The other cluster needs our table too.
    send_hello(sender, /*address=*/{}, hello_purpose::compare);
  }
}

void participant::protocol::send_table(const member_ptr& to, std::uint64_t sequence, std::size_t bucket_count,
                                       std::uint64_t low, std::uint64_t high, bool wants_reply) {
  records part{.sequence = sequence, .sender = own_introduction(), .is_last = false, .table = {}};
  const std::size_t capacity = options_.chunk_bytes_max - records_overhead_bytes;
  std::size_t bytes_used = 0;
  const auto flush = [&] {
    ++counters_.tables_sent;
    send_without_news(to, /*address=*/{}, to->incarnation, part, traffic::bulk);
    part.table.clear();
    bytes_used = 0;
  };
  const auto put = [&](const claim& claim) {
    const std::size_t claim_bytes = encoded_bytes(claim);
    if (bytes_used + claim_bytes > capacity) flush();
    bytes_used += claim_bytes;
    part.table.push_back(claim);
  };

  table_.for_each([&](slot index) {
    const auto& entry = table_.at(index);
    if (is_in_buckets(entry.member->key, bucket_count, low, high)) {
      put({.state = entry.state,
           .name = entry.member->name,
           .incarnation = entry.member->incarnation,
           .counter = entry.counter,
           .address = entry.member->address,
           .meta = entry.member->meta});
    }
  });
  departed_.for_each([&](const departed::record& record) {
    const auto ttl_s = std::chrono::duration_cast<std::chrono::seconds>(record.forget_at - now_).count();
    if (ttl_s > 0 && is_in_buckets(record.member->key, bucket_count, low, high)) {
      put({.state = record.state,
           .name = record.member->name,
           .incarnation = record.member->incarnation,
           .ttl_s = static_cast<std::uint32_t>(ttl_s)});
    }
  });
  if (const auto mark = seed_wait_.mark(now_with_pauses_)) put(*mark);
  part.is_last = true;
  if (wants_reply) {
    part.bucket_count = static_cast<std::uint8_t>(bucket_count);
    part.wanted_low = low;
    part.wanted_high = high;
  }
  flush();
}

}  // namespace muster::membership
