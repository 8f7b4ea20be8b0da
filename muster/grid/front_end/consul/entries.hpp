#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <string_view>
#include "muster/grid/front_end/consul/query.hpp"
#include "muster/grid/services/nearness.hpp"

/// The parts of which Consul's answers are made. Internal to this directory.
namespace muster::grid::front_end::consul {

namespace json = boost::json;

struct node_ref;

/// Serialises a JSON list or object item by item, to avoid building a large JSON tree in memory. It leaves out the
/// items that the query's filter does not match.
class item_writer {
 public:
  item_writer(std::string_view brackets, const reading& in)
      : filter_{in.filter}, origin_{in.origin}, text_{brackets.substr(0, 1)}, end_{brackets.back()} {}

  /// Whether the item matches the query's filter. If the filter cannot be applied to it, `finish` returns that error.
  [[nodiscard]] bool admits(const json::value& item);
  void add(const json::value& item);
  /// Adds an item to a list that is sorted by distance, and records whether its `node` is among the nearest. Add the
  /// nearest items first.
  void add_at(const node_ref& node, const json::value& item);
  void add(std::string_view key, const json::value& item);
  void add_unfiltered(std::string_view key, const json::value& item);
  [[nodiscard]] result<written> finish();

 private:
  std::string& next() { return text_.size() > 1 ? text_ += ',' : text_; }

  const std::optional<filter>& filter_;
  const std::optional<daemon::machine_position>& origin_;
  services::distance least_distance_{services::distance::elsewhere};
  std::vector<std::size_t> nearest_ends_;
  std::string text_;
  char end_;
  result<void> outcome_;
};

/// What Consul calls a node: a known host, or the bare address of instances that have no host.
struct node_ref {
  const catalog::host* host{nullptr};
  std::string_view address{};

  [[nodiscard]] std::string_view name() const noexcept { return host != nullptr ? host->name : address; }
};

[[nodiscard]] inline node_ref node_of(const services::instance& one) { return {one.host.get(), one.address()}; }

[[nodiscard]] json::object node_json(const reading& in, const node_ref& node, std::string_view meta_key = "Meta");
[[nodiscard]] json::object service_json(const catalog::registration& record);
/// Returns the registration's JSON, extended by the instance's `CreateIndex` and `ModifyIndex`.
[[nodiscard]] json::object service_json(const services::instance& one);
/// Returns a check in Consul's format. `owner` is its instance, or null for a check of the node.
[[nodiscard]] json::object check_json(std::string_view node, const catalog::registration* owner,
                                      const catalog::service_check& check);

}  // namespace muster::grid::front_end::consul
