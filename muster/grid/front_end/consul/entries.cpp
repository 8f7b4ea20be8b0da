#include "muster/grid/front_end/consul/entries.hpp"

#include <boost/json/value_from.hpp>
#include <utility>
#include "muster/base/json_output.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/grid/catalog/registration_rules.hpp"

namespace muster::grid::front_end::consul {

bool item_writer::admits(const json::value& item) {
  if (!filter_) return true;
  const auto matches = outcome_ ? filter_->matches(item) : result<bool>{false};
  if (!matches) outcome_ = fail(matches.error());
  return matches.value_or(false);
}

void item_writer::add(const json::value& item) {
  if (admits(item)) next().append(serialize_json(item));
}

void item_writer::add_at(const node_ref& node, const json::value& item) {
  const auto size_before = text_.size();
  add(item);
  if (!origin_ || text_.size() == size_before) return;
  const auto distance = services::distance_between(*origin_, node.host, node.address);
  least_distance_ = std::min(least_distance_, distance);
  if (distance == least_distance_) nearest_ends_.push_back(text_.size());
}

void item_writer::add(std::string_view key, const json::value& item) {
  if (admits(item)) add_unfiltered(key, item);
}

void item_writer::add_unfiltered(std::string_view key, const json::value& item) {
  next().append(serialize_json(json::string_view{key})).append(":").append(serialize_json(item));
}

result<written> item_writer::finish() {
  if (!outcome_) return fail(outcome_.error());
  return written{.body = std::move(text_) + end_, .nearest_ends = std::move(nearest_ends_)};
}

json::object node_json(const reading& in, const node_ref& node, std::string_view meta_key) {
  const auto* host = node.host;
  const std::string_view address = host != nullptr ? host->address : node.address;
  const bool has_tagged = host != nullptr && !host->tagged_addresses.empty();
  return {{"ID", host != nullptr ? std::string_view{host->id} : address},
          {"Node", node.name()},
          {"Address", address},
          {"Datacenter", in.self.datacenter},
          {"TaggedAddresses", has_tagged ? json::value_from(host->tagged_addresses)
                                         : json::value(json::object{{"lan", address}, {"wan", address}})},
          {meta_key, host != nullptr ? json::value_from(host->meta) : json::value(json::object())},
          // Clients with a fixed schema require these two fields. They are 0, because Muster keeps no index per node.
          {"CreateIndex", 0},
          {"ModifyIndex", 0}};
}

json::object service_json(const catalog::registration& record) {
  json::object out{{"ID", record.instance.id},
                   {"Service", record.instance.name},
                   {"Tags", json::value_from(record.instance.tags)},
                   {"Address", record.address()},
                   {"Port", record.instance.port},
                   {"Meta", json::value_from(record.instance.meta)},
                   {"Weights", json::object{{"Passing", record.passing_weight}, {"Warning", record.warning_weight}}},
                   {"EnableTagOverride", record.allows_tag_override}};
  json::array ports;
  bool has_default = false;
  for (const auto& [name, number] : ports_of(record.instance)) {
    const bool is_default = number == record.instance.port && !std::exchange(has_default, true);
    ports.emplace_back(json::object{{"Name", name}, {"Port", number}, {"Default", is_default}});
  }
  if (!ports.empty()) out["Ports"] = std::move(ports);
  if (record.tagged_addresses.empty()) return out;
  auto& tagged = out["TaggedAddresses"].emplace_object();
  for (const auto& [tag, at] : record.tagged_addresses) {
    tagged[tag] = json::object{{"Address", at.address}, {"Port", at.port}};
  }
  return out;
}

json::object service_json(const services::instance& one) {
  auto out = service_json(*one.record);
  out["CreateIndex"] = one.created_index;
  out["ModifyIndex"] = one.modified_index;
  return out;
}

json::object check_json(std::string_view node, const catalog::registration* owner,
                        const catalog::service_check& check) {
  static const service_instance no_instance;
  const auto& instance = owner != nullptr ? owner->instance : no_instance;
  const auto kind = kind_name_of(check.definition);
  return {{"Node", node},
          {"CheckID", check.definition.id},
          {"Name", check.definition.name},
          {"Status", to_string(check.last.status)},
          {"Notes", check.definition.notes},
          {"Output", check.last.output},
          {"ServiceID", instance.id},
          {"ServiceName", instance.name},
          {"ServiceTags", json::value_from(instance.tags)},
          {"Type", kind == to_string(catalog::check_kind::external) ? "" : kind}};
}

}  // namespace muster::grid::front_end::consul
