#include "muster/grid/ice/locate/registry_filters.hpp"

#include <utility>

#include <fmt/format.h>

namespace muster::grid::ice {

template <typename Items, typename Chain>
void registry_filters::run(const std::string& lane, Chain filters, std::string subject, std::function<Items()> list,
                           const Ice::Current& current, filter_done<Items> done) {
  const auto items = std::make_shared<Items>();
  auto call = [items, filters = std::move(filters), subject = std::move(subject), list = std::move(list),
               connection = current.con, context = current.ctx] {
    *items = list();
    if (items->empty()) return;
    for (const auto& filter : filters) *items = filter->filter(subject, *items, connection, context);
  };
  threads_->run(lane, {std::move(call), [items, done] { done(std::move(*items)); },
                       [done = std::move(done)](const error& cause) { done(fail(cause)); }});
}

void registry_filters::filter_group(std::string_view filter_id, std::string group, Ice::StringSeq adapters,
                                    const Ice::Current& current, filter_done<Ice::StringSeq> done) {
  run<Ice::StringSeq>(
      fmt::format("the replica group filter '{}'", filter_id), groups_.find(filter_id), std::move(group),
      [adapters = std::move(adapters)] { return adapters; }, current, std::move(done));
}

void registry_filters::filter_type(const std::string& type, std::function<proxy_list()> list,
                                   const Ice::Current& current, filter_done<proxy_list> done) {
  run(fmt::format("the filter of type '{}'", type), types_.find(type), type, std::move(list), current, std::move(done));
}

}  // namespace muster::grid::ice
