#include <algorithm>
#include <utility>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

namespace {

constexpr duration question_lifetime = std::chrono::seconds{30};
constexpr std::size_t questions_max = 256;

/// An upper bound on the size of a `records` message without its claims.
constexpr std::size_t records_overhead_bytes =
    2 + 2 + name_bytes_max + 16 + 10 + (1 + cluster_bytes_max + 2 + 2 + address_bytes_max + 2 + meta_bytes_max + 5) +
    2 + 16 + 3;

bool is_in(std::uint64_t key, std::size_t bucket_count, std::uint64_t low, std::uint64_t high) {
  const std::uint64_t bucket = key % bucket_count;
  return (((bucket < 64 ? low : high) >> (bucket % 64)) & 1U) != 0;
}

}  // namespace

// --- asking ---

void participant::protocol::ask(const member_ptr& to, const std::string& address, hello_purpose purpose) {
  std::erase_if(pending_hellos_, [&](const auto& entry) { return entry.second.asked_at + question_lifetime <= now_; });
  if (pending_hellos_.size() >= questions_max) return;
  const std::uint64_t sequence = ++sequence_;
  pending_hellos_.emplace(
      sequence,
      pending_hello{
          .purpose = purpose, .address = to ? to->address : address, .asked_at = now_, .alone = table_.size() == 1});
  send_handshake(to, address, incarnation{},
                 hello{.purpose = purpose, .sequence = sequence, .sender = introduce(), .root = table_.root()},
                 traffic::bulk);
}

void participant::protocol::join_seeds() {
  next_join_ = instant_never;
  if (!options_.invited_by.empty() && phase_ == phase::joining) {
    ask(nullptr, options_.invited_by, hello_purpose::join);
    if (join_rounds_ == 0) {
      ++join_rounds_;
      next_join_ = now_ + join_delay_;
      return;
    }
  }
  bool asked = false;
  bool may_start_cluster = seeds_.empty();
  for (const seed& seed : seeds_) {
    if (seed.is_self) {
      may_start_cluster = true;
    } else {
      ask(nullptr, seed.address, hello_purpose::join);
      asked = true;
    }
  }
  // A process that is one of the seeds may be the first of the cluster. So after one round without an answer it counts
  // as joined, and finds the other seeds later.
  if (!asked || (may_start_cluster && join_rounds_ > 0)) {
    mark_joined();
    if (!asked) return;
  }
  ++join_rounds_;
  if (phase_ == phase::joining) {
    next_join_ = now_ + jittered(join_delay_);
    join_delay_ = std::min(options_.join_retry_max, 2 * join_delay_);
  }
}

void participant::protocol::mark_joined() {
  if (phase_ != phase::joining) return;
  // `try_to_heal` keeps trying the seeds that have not answered.
  phase_ = phase::joined;
  next_join_ = instant_never;
  out_.joined = true;
}

duration participant::protocol::short_sync_interval() const {
  constexpr double share = 0.1;
  const double wait = share * cluster_scale(table_.size()) * static_cast<double>(options_.sync_interval.count());
  return duration{static_cast<duration::rep>(wait)};
}

void participant::protocol::compare_tables() {
  next_sync_ = now_ + jittered(options_.sync_interval);
  if (phase_ == phase::leaving) return;
  const slot index = table_.pick(random_, [&](slot at) { return table_.at(at).state == claim_state::alive; });
  if (index != none) ask(table_.at(index).member, {}, hello_purpose::compare);
}

void participant::protocol::try_to_heal() {
  next_heal_ = now_ + jittered(options_.heal_interval);
  if (phase_ == phase::leaving) return;
  // Try one unreachable member, one address of a removed member, and one seed. With a single pick among all of them,
  // the most numerous kind would get nearly all attempts.
  if (table_.unreachable() > 0) {
    const slot index = table_.pick(random_, [&](slot at) { return table_.at(at).state == claim_state::unreachable; });
    ask(table_.at(index).member, {}, hello_purpose::compare);
  }
  while (!former_.empty()) {
    std::swap(former_[random_.below(former_.size())], former_.back());
    if (!former_.back()->address.empty() && table_.find_address(former_.back()->address) == none) {
      ask(nullptr, former_.back()->address, hello_purpose::compare);
      break;
    }
    former_.pop_back();  // a current member has this address
  }
  if (phase_ == phase::joined && !seeds_.empty()) {
    const seed& seed = seeds_[random_.below(seeds_.size())];
    if (!seed.is_self && table_.find_address(seed.address) == none) ask(nullptr, seed.address, hello_purpose::compare);
  }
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

void participant::protocol::handle_hello(const message& from, const hello& hello) {
  const auto refuse = [&](refusal reason) {
    send_handshake(nullptr, hello.sender.address, from.from.incarnation,
                   refused{.sequence = hello.sequence, .reason = reason, .sender = introduce()}, traffic::bulk);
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
  if (phase_ == phase::leaving) {
    return;  // the newcomer retries and reaches another member
  }
  const slot index = admit(from.from, hello.sender);
  if (index == none) {
    if (phase_ == phase::ended) return;
    if (auto* removed = departed_.find(from.from.name, from.from.incarnation)) {
      send_removed_notice(*removed, hello.sender.address, false);  // a later member has its name or address
    } else {
      refuse(refusal::full);
    }
    return;
  }
  const member_ptr sender = table_.at(index).member;
  switch (hello.purpose) {
    case hello_purpose::introduce: send(sender, ack{.sequence = hello.sequence}, traffic::probe); break;
    case hello_purpose::join: send_table(sender, hello.sequence, 1, 1, 0, false); break;
    case hello_purpose::compare: {
      digest answer{.sequence = hello.sequence, .sender = introduce(), .buckets = {}};
      if (hello.root != table_.root()) answer.buckets = table_.buckets(table_.bucket_count());
      send_handshake(sender, {}, sender->incarnation, std::move(answer), traffic::bulk);
      break;
    }
  }
}

void participant::protocol::handle_refused(const refused& answer) {
  const auto asked = pending_hellos_.find(answer.sequence);
  if (asked == pending_hellos_.end()) return;
  join_refusal out{.address = asked->second.address, .reason = answer.reason, .message = {}};
  pending_hellos_.erase(asked);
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

void participant::protocol::handle_digest(const message& from, const digest& digest) {
  const auto asked = pending_hellos_.find(digest.sequence);
  if (asked == pending_hellos_.end() || digest.sender.cluster != options_.cluster) return;
  const slot index = admit(from.from, digest.sender);
  if (index == none || digest.buckets.empty()) return;
  const std::size_t count = digest.buckets.size();
  const auto mine = table_.buckets(count);
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (mine[i] != digest.buckets[i]) (i < 64 ? low : high) |= std::uint64_t{1} << (i % 64);
  }
  if (low != 0 || high != 0) {
    // While tables differ, compare more often, each time with a random member.
    next_sync_ = std::min(next_sync_, now_ + jittered(short_sync_interval()));
    send_table(member_ptr{table_.at(index).member}, digest.sequence, count, low, high, true);
  }
}

void participant::protocol::handle_records(const message& from, const records& part) {
  const auto asked = pending_hellos_.find(part.sequence);
  const bool is_answer = asked != pending_hellos_.end();
  if (part.sender.cluster != options_.cluster) {
    ++counters_.other_cluster;
    return;
  }
  const bool joins = is_answer && asked->second.purpose == hello_purpose::join;
  const bool fresh = joins && asked->second.alone;
  const slot index = admit(from.from, part.sender);
  if (index == none) return;
  is_accepted_ = true;
  const member_ptr sender = table_.at(index).member;
  table_.prefetch(part.table);
  for (const claim& claim : part.table) {
    merge_claim(claim, fresh ? claim_source::own_join : claim_source::table);
    if (phase_ == phase::ended) return;
  }
  if (joins) {
    next_sync_ =
        std::min(next_sync_, now_ + jittered(short_sync_interval()));  // others may have joined at the same moment
  }
  if (part.bucket_count != 0) {
    send_table(sender, part.sequence, part.bucket_count, part.wanted_low, part.wanted_high, false);
  } else if (joins && !fresh && part.is_last) {
    ask(sender, {}, hello_purpose::compare);  // two clusters merge: the other one needs our table too
  }
}

void participant::protocol::send_table(const member_ptr& to, std::uint64_t sequence, std::size_t bucket_count,
                                       std::uint64_t low, std::uint64_t high, bool ask_back) {
  records part{.sequence = sequence, .sender = introduce(), .is_last = false, .table = {}};
  const std::size_t space = options_.chunk_bytes_max - records_overhead_bytes;
  std::size_t used = 0;
  const auto flush = [&] {
    ++counters_.tables_sent;
    send_handshake(to, {}, to->incarnation, part, traffic::bulk);
    part.table.clear();
    used = 0;
  };
  const auto put = [&](const claim& claim) {
    const std::size_t needed = encoded_bytes(claim);
    if (used + needed > space) flush();
    used += needed;
    part.table.push_back(claim);
  };

  table_.for_each([&](slot index) {
    const auto& entry = table_.at(index);
    if (is_in(entry.member->key, bucket_count, low, high)) {
      put({.state = entry.state,
           .name = entry.member->name,
           .incarnation = entry.member->incarnation,
           .counter = entry.counter,
           .address = entry.member->address,
           .meta = entry.member->meta});
    }
  });
  departed_.for_each([&](const departed::record& record) {
    const auto left = std::chrono::duration_cast<std::chrono::seconds>(record.forget_at - now_).count();
    if (left > 0 && is_in(record.member->key, bucket_count, low, high)) {
      put({.state = record.state,
           .name = record.member->name,
           .incarnation = record.member->incarnation,
           .ttl_s = static_cast<std::uint32_t>(left)});
    }
  });
  part.is_last = true;
  if (ask_back) {
    part.bucket_count = static_cast<std::uint8_t>(bucket_count);
    part.wanted_low = low;
    part.wanted_high = high;
  }
  flush();
}

}  // namespace muster::membership
