// Fuzzes the calls that keep a Glacier2 router's filters up to date, and applies them to a model of the router. Each
// line of the input is one update and lists the entries that the filters must now allow. Each word is one
// `filter_entry`, and its first byte selects the `filter_kind`. For example, "0Query/Grid" is an identity with the name
// "Query" and the category "/Grid".

#include "muster/grid/registry/session/router_filter.hpp"
#include "fuzz/target.hpp"

#include <algorithm>
#include <sstream>

#include "muster/base/invariant.hpp"

namespace fuzz_router_filter {
namespace {

using namespace muster::grid::registry::session;

constexpr std::size_t call_bytes_max = 40;

filter_entries read_entries(const std::string& line) {
  filter_entries entries;
  std::istringstream words{line};
  for (std::string word; words >> word;) {
    const auto kind = static_cast<filter_kind>(static_cast<std::uint8_t>(word.front()) % 3);
    const auto slash = std::min(word.find('/', 1), word.size());
    entries.insert({kind, word.substr(1, slash - 1), word.substr(slash)});
  }
  return entries;
}

void perform(const filter_call& call, filter_entries& router) {
  std::size_t call_bytes = 0;
  for (const auto& entry : call.entries) {
    call_bytes += entry.name.size() + entry.category.size() + 2;  // a length byte for each string
    MUSTER_INVARIANT(entry.kind == call.kind, "all entries of a call have the call's kind");
    const bool has_changed = call.is_add ? router.insert(entry).second : router.erase(entry) != 0;
    MUSTER_INVARIANT(has_changed, "every entry of a call changes the filter");
  }
  MUSTER_INVARIANT(call.entries.size() == 1 || call_bytes <= call_bytes_max, "a call is bounded");
  MUSTER_INVARIANT(!router.empty(), "empty filters would pass every request");
}

void run(const std::uint8_t* data, std::size_t size) {
  const auto permanent = read_entries("0Query/Grid 2admin");  // an identity and a category
  router_filter filter{permanent, call_bytes_max};
  filter_entries router;
  std::istringstream lines{std::string(data, data + size)};
  for (std::string line; std::getline(lines, line);) {
    auto allowed = read_entries(line);
    const auto calls = filter.update(allowed);
    MUSTER_INVARIANT(std::ranges::is_sorted(calls, {}, &filter_call::is_add), "removals come first");
    for (const auto& call : calls) perform(call, router);
    allowed.insert(permanent.begin(), permanent.end());
    MUSTER_INVARIANT(router == allowed, "the router passes exactly what the session may reach");
  }
}

const fuzz::target registered{"router_filter", run};

}  // namespace
}  // namespace fuzz_router_filter
