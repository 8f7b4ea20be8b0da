#include <algorithm>
#include <utility>

#include "muster/membership/jitter.hpp"
#include "muster/membership/protocol.hpp"

namespace muster::membership {

namespace {

/// An upper bound on the size of a `records` message without its member entries: the sum of the largest sizes of the
/// other fields.
constexpr std::size_t records_overhead_bytes =
    2 + 2 + name_bytes_max + 16 + 10 + (1 + cluster_bytes_max + 2 + 2 + address_bytes_max + 2 + meta_bytes_max + 5) +
    2 + 16 + 3;

/// Members are divided into buckets by their keys. `low` has a bit for each of the buckets 0 to 63, and `high` for the
/// rest. Returns whether the bit of this key's bucket is set.
bool is_in_buckets(std::uint64_t key, std::size_t bucket_count, std::uint64_t low, std::uint64_t high) {
  const std::uint64_t bucket = key % bucket_count;
  return (((bucket < 64 ? low : high) >> (bucket % 64)) & 1U) != 0;
}

}  // namespace

// --- sending hellos ---

void participant::protocol::send_hello(const member_ptr& to, const std::string& address, hello_purpose purpose,
                                       std::optional<search> sought) {
  if (!seeds_.add_hello(sequence_ + 1, purpose, to ? to->address : address, now_)) return;
  const std::uint64_t sequence = ++sequence_;
  // Attach no gossip, because the receiver may not know us as a member yet. `root` is the hash of our whole member
  // table.
  send_without_updates(to, address, incarnation{},
                       hello{.purpose = purpose,
                             .sequence = sequence,
                             .sender = own_sender_info(),
                             .root = table_.root(),
                             .search = std::move(sought)},
                       traffic::bulk);
}

void participant::protocol::join_seeds() {
  const auto round = seeds_.next_join_round(now_);
  for (const std::string& address : round.addresses) send_hello(nullptr, address, hello_purpose::join);
  if (round.starts_cluster) mark_joined();
}

void participant::protocol::handle_connection_accepted(std::string_view address, instant now) {
  advance(now);
  if (phase_ == phase::joining) seeds_.handle_connection_accepted(address, now_);
}

void participant::protocol::mark_joined() {
  if (phase_ != phase::joining) return;
  phase_ = phase::joined;
  seeds_.stop_joining();
  out_.joined = true;
  seeds_.review_lost_seeds(now_);
}

duration participant::protocol::short_sync_interval() const {
  constexpr double fraction = 0.1;
  const double interval = fraction * cluster_scale(table_.size()) * static_cast<double>(options_.sync_interval.count());
  return duration{static_cast<duration::rep>(interval)};
}

void participant::protocol::compare_tables() {
  next_sync_ = now_ + jittered(random_, options_.sync_interval);
  if (phase_ == phase::leaving) return;
  const slot index =
      table_.pick(random_, [&](slot candidate) { return table_.at(candidate).state == claim_state::alive; });
  if (index != none) send_hello(table_.at(index).member, /*address=*/{}, hello_purpose::compare);
}

void participant::protocol::try_to_heal() {
  seeds_.schedule_heal(now_);
  if (phase_ == phase::leaving) return;
  // Try one unreachable member, one address of a removed member, and one seed. If we picked just one target from all
  // three groups together, the largest group would get nearly all attempts.
  if (table_.unreachable() > 0) {
    const slot index =
        table_.pick(random_, [&](slot candidate) { return table_.at(candidate).state == claim_state::unreachable; });
    const member_ptr& lost = table_.at(index).member;
    send_hello(lost, /*address=*/{}, hello_purpose::compare, seeds_.search_for(lost.get()));
  }
  if (const auto call = seeds_.pick_former_member()) {
    send_hello(nullptr, call->address, hello_purpose::compare, call->sought);
  }
  if (phase_ != phase::joined) return;
  if (const auto call = seeds_.pick_seed()) send_hello(nullptr, call->address, hello_purpose::compare, call->sought);
}

// --- answering hellos ---

participant::protocol::slot participant::protocol::admit(const header& from, const sender_info& sender) {
  merge_claim({.state = claim_state::alive,
               .name = from.name,
               .incarnation = from.incarnation,
               .counter = sender.counter,
               .address = sender.address,
               .meta = sender.meta},
              claim_source::direct);
  return phase_ == phase::ended ? none : table_.find(from.name, from.incarnation);
}

void participant::protocol::handle_hello(const message& message, const hello& hello) {
  const auto refuse = [&](refusal reason) {
    send_without_updates(nullptr, hello.sender.address, message.from.incarnation,
                         refused{.sequence = hello.sequence, .reason = reason, .sender = own_sender_info()},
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
  if (phase_ == phase::leaving || (would_form_cluster && !seeds_.may_form_cluster())) {
    return;  // send no answer; the joining process retries and reaches another member
  }
  const slot index = admit(message.from, hello.sender);
  if (index == none) {
    if (phase_ == phase::ended) return;
    if (auto* removed = departed_.find(message.from.name, message.from.incarnation)) {
      // Notify the sender that it counts as removed, because a later incarnation has taken its name or address.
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
      digest answer{.sequence = hello.sequence, .sender = own_sender_info(), .buckets = {}};
      if (hello.root != table_.root()) answer.buckets = table_.buckets(table_.bucket_count());
      send_without_updates(sender, /*address=*/{}, sender->incarnation, std::move(answer), traffic::bulk);
      break;
    }
  }
}

void participant::protocol::handle_refused(const refused& answer) {
  const auto* pending = seeds_.find_hello(answer.sequence);
  if (pending == nullptr) return;
  join_refusal out{.address = pending->address, .reason = answer.reason, .message = {}};
  seeds_.handle_refused(answer);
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
      out.message = fmt::format(
          "the process at {} rejected this node, because it has reached its member limit; raise "
          "membership::options::members_max there",
          out.address);
      break;
  }
  out_.refusals.push_back(std::move(out));
}

void participant::protocol::handle_digest(const message& message, const digest& digest) {
  const auto* pending = seeds_.find_hello(digest.sequence);
  if (pending == nullptr || digest.sender.cluster != options_.cluster) return;
  seeds_.handle_answer(*pending, digest.sender.address);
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
    next_sync_ = std::min(next_sync_, now_ + jittered(random_, short_sync_interval()));
    send_table(member_ptr{table_.at(index).member}, digest.sequence, count, low, high, /*wants_reply=*/true);
  }
}

participant::protocol::merge_result participant::protocol::handle_records(const message& message, const records& part) {
  const auto* pending = seeds_.find_hello(part.sequence);
  const bool is_answer = pending != nullptr;
  if (part.sender.cluster != options_.cluster) {
    ++counters_.other_cluster;
    return {};
  }
  if (is_answer) seeds_.handle_answer(*pending, part.sender.address);
  const bool is_join = is_answer && pending->purpose == hello_purpose::join;
  const bool was_alone = is_join && pending->was_alone;
  const slot index = admit(message.from, part.sender);
  if (index == none) return {};
  was_treated_as_member_ = true;
  const member_ptr sender = table_.at(index).member;
  const merge_result merged = merge_claims(part.table, was_alone ? claim_source::own_join : claim_source::table);
  if (phase_ == phase::ended) return merged;
  if (is_join) {
    // The received table may lack members that joined at the same moment, so compare tables soon.
    next_sync_ = std::min(next_sync_, now_ + jittered(random_, short_sync_interval()));
  }
  if (is_join && part.is_last) {
    seeds_.handle_join_table(part.table, now_with_pauses_);
    out_.answered_seeds.push_back({sender, seeds_.wait().end()});
  }
  if (part.bucket_count != 0) {  // the sender asks for some buckets of our table in return
    send_table(sender, part.sequence, part.bucket_count, part.wanted_low, part.wanted_high, /*wants_reply=*/false);
  } else if (is_join && !was_alone && part.is_last) {
    // Start a comparison of member tables, so that the sender learns our members too. We already knew other members, so
    // this join merges two clusters.
    send_hello(sender, /*address=*/{}, hello_purpose::compare);
  }
  return merged;
}

void participant::protocol::send_table(const member_ptr& to, std::uint64_t sequence, std::size_t bucket_count,
                                       std::uint64_t low, std::uint64_t high, bool wants_reply) {
  records part{.sequence = sequence, .sender = own_sender_info(), .is_last = false, .table = {}};
  const std::size_t capacity = options_.chunk_bytes_max - records_overhead_bytes;
  std::size_t bytes_used = 0;
  const auto flush = [&] {
    ++counters_.tables_sent;
    send_without_updates(to, /*address=*/{}, to->incarnation, part, traffic::bulk);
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
  if (const auto mark = seeds_.wait().mark(now_with_pauses_)) put(*mark);
  part.is_last = true;
  if (wants_reply) {
    part.bucket_count = static_cast<std::uint8_t>(bucket_count);
    part.wanted_low = low;
    part.wanted_high = high;
  }
  flush();
}

}  // namespace muster::membership
