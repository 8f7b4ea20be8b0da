#include "muster/grid/local_locator/answer_table.hpp"

#include <algorithm>
#include <iterator>
#include "muster/base/codec.hpp"
#include "muster/grid/catalog/ice_encoding.hpp"
#include "muster/grid/replication/journal/checksum.hpp"

namespace muster::grid::local_locator {
namespace {

constexpr std::size_t table_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t table_entry_overhead_bytes = 128;

std::string key_of(const ice_request& request) {
  bytes key;
  catalog::append_string(key, request.target.name);
  catalog::append_string(key, request.operation);
  catalog::append(key, request.params);
  for (const auto& [name, value] : request.context) {
    catalog::append_string(key, name);
    catalog::append_string(key, value);
  }
  return {key.begin(), key.end()};
}

}  // namespace

// Each stored answer is a key and a reply. A file in the older format (`is_bare`) begins with the byte 1, and has a
// checksum after each answer.
answer_table::answer_table(const node::envelope::opened& stored) {
  byte_reader in{byte_view{stored.content}.subspan(stored.is_bare ? 1 : 0)};
  while (!in.at_end()) {
    const auto key = in.string();
    const auto reply = in.blob();
    if ((stored.is_bare && in.size() != replication::named_checksum(key, reply)) || in.failed()) break;
    if (!by_key_.contains(key)) put(std::string{key}, reply);
  }
}

bytes answer_table::encode() {
  has_changed_ = false;
  byte_writer out;
  for (const auto& [key, reply] : entries_) {
    out.string(key);
    out.blob(reply);
  }
  return std::move(out).take();
}

void answer_table::note(const ice_request& request, const ice_answer& answer) {
  if (answer.status > reply_status::user_exception) return;
  constexpr std::size_t null_reply_bytes = catalog::encapsulation_header_bytes + 2;
  const bool is_useful = answer.status == reply_status::ok && answer.body.size() > null_reply_bytes;
  auto key = key_of(request);
  const auto found = by_key_.find(key);
  if (found != by_key_.end() && found->second->second == answer.body) {
    return entries_.splice(entries_.end(), entries_, found->second);
  }
  has_changed_ |= is_useful || found != by_key_.end();
  if (found != by_key_.end()) erase(found->second);
  if (is_useful) put(std::move(key), answer.body);
}

void answer_table::clear() {
  while (!entries_.empty()) erase(entries_.begin());
  has_changed_ = true;
}

const bytes* answer_table::find(const ice_request& request) const {
  const auto found = by_key_.find(key_of(request));
  return found != by_key_.end() ? &found->second->second : nullptr;
}

void answer_table::put(std::string key, byte_view reply) {
  size_bytes_ += table_entry_overhead_bytes + key.size() + reply.size();
  entries_.emplace_back(std::move(key), bytes{reply.begin(), reply.end()});
  by_key_.emplace(entries_.back().first, std::prev(entries_.end()));
  while (size_bytes_ > table_bytes_max) erase(entries_.begin());
}

void answer_table::erase(entry_list::iterator entry) {
  size_bytes_ -= table_entry_overhead_bytes + entry->first.size() + entry->second.size();
  by_key_.erase(entry->first);
  entries_.erase(entry);
}

}  // namespace muster::grid::local_locator
