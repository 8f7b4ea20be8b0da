#include "muster/grid/catalog/rollout.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <IceGrid/Descriptor.h>

#include "muster/base/codec.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/identity.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::uint8_t first_rollout_format = 1;
/// The version of the encoding that is used only for a rollout with a `stable_time`.
constexpr std::uint8_t rollout_format_with_stable_time = 2;
constexpr std::uint8_t rollout_format_with_strategy = 3;

/// Maps each adapter id and object to the server or group that has it. Both keys and values are worded for use in error
/// messages.
std::map<std::string, std::string> holders_in(const descriptor::contents& contents) {
  std::map<std::string, std::string> holders;
  const auto add = [&](const std::string& holder, const std::string& id, const auto& objects) {
    holders[fmt::format("the id '{}'", id)] = holder;
    for (const auto& entry : objects) holders[fmt::format("object '{}'", to_text(view_of(entry.id)))] = holder;
  };
  for (const auto& group : contents.replica_groups) add(fmt::format("group '{}'", group.id), group.id, group.objects);
  for (const auto& entry : contents.adapters) {
    const auto server = fmt::format("server '{}'", entry.server);
    add(server, entry.id, entry.objects);
    add(server, entry.id, entry.allocatables);
  }
  return holders;
}

}  // namespace

bytes encode(const rollout& value) {
  byte_writer out;
  auto format = value.stable_time != duration{} ? rollout_format_with_stable_time : first_rollout_format;
  if (value.strategy) format = rollout_format_with_strategy;
  out.u8(format);
  out.blob(descriptor::encode(*value.target));
  out.u64(static_cast<std::uint64_t>(value.delay.count()));
  out.u64(value.switched);
  out.string(value.failure);
  if (format >= rollout_format_with_stable_time) out.u64(static_cast<std::uint64_t>(value.stable_time.count()));
  if (value.strategy) write_strategy(out, *value.strategy);
  for (const auto& step : value.steps) {
    out.string(step.server);
    out.u8(step.was_running ? 1 : 0);
  }
  return std::move(out).take();
}

result<std::shared_ptr<const rollout>> decode_rollout(byte_view input) {
  byte_reader in{input};
  const auto format = in.u8();
  if (!in.failed() && (format < first_rollout_format || format > rollout_format_with_strategy)) {
    return fail(errc::incompatible,
                "a rollout has format {}, but this version supports only formats up to {}; upgrade Muster", format,
                rollout_format_with_strategy);
  }
  auto target = descriptor::decode_application(in.blob());
  if (!target) return fail(target.error());
  rollout out{.target = std::make_shared<const IceGrid::ApplicationDescriptor>(*std::move(target)),
              .delay = duration{static_cast<duration::rep>(in.u64())},
              .switched = in.u64(),
              .failure = std::string{in.string()}};
  if (format >= rollout_format_with_stable_time) out.stable_time = duration{static_cast<duration::rep>(in.u64())};
  if (format == rollout_format_with_strategy) out.strategy = read_strategy(in);
  while (!in.failed() && !in.at_end()) out.steps.push_back({std::string{in.string()}, in.u8() != 0});
  if (auto finished = in.finish("a rollout"); !finished) return fail(finished.error());
  if (out.switched > out.steps.size()) {
    return fail(errc::corrupt, "a stored rollout is corrupt: it counts more updated servers than it has steps");
  }
  return std::make_shared<const rollout>(std::move(out));
}

descriptor::contents expand_during(const IceGrid::ApplicationDescriptor& stored, const rollout* rolling) {
  auto out = descriptor::expand_application(stored);
  if (rolling == nullptr) return out;
  std::set<std::string_view> switched;
  for (std::size_t i = 0; i < rolling->switched; ++i) switched.insert(rolling->steps[i].server);
  std::erase_if(out.servers, [&](const auto& server) { return switched.contains(server.id); });
  std::erase_if(out.adapters, [&](const auto& entry) { return switched.contains(entry.server); });
  out.warnings.clear();  // otherwise each step of the rollout would log the same warnings again

  const auto target = descriptor::expand_application(*rolling->target);
  for (const auto& server : target.servers) {
    if (!switched.contains(server.id)) continue;
    out.servers.push_back(server);
    if (std::ranges::count(out.nodes, server.node) == 0) out.nodes.push_back(server.node);
  }
  // Add a new replica group as soon as the rollout has updated one of its members. An existing group keeps its old
  // settings until the rollout ends.
  std::set<std::string_view> new_groups;
  for (const auto& entry : target.adapters) {
    if (!switched.contains(entry.server)) continue;
    out.adapters.push_back(entry);
    new_groups.insert(entry.replica_group);
  }
  for (const auto& group : out.replica_groups) new_groups.erase(group.id);
  for (const auto& group : target.replica_groups) {
    if (new_groups.contains(group.id)) out.replica_groups.push_back(group);
  }
  return out;
}

result<void> check_can_roll(const descriptor::contents& before, const descriptor::contents& after) {
  const auto new_holders = holders_in(after);
  for (const auto& [name, holder] : holders_in(before)) {
    const auto found = new_holders.find(name);
    if (found == new_holders.end() || found->second == holder) continue;
    return fail(errc::conflict,
                "this update cannot roll out one server at a time, because {} moves from {} to {}; to update all "
                "affected servers at once, use `muster app sync --restart`",
                name, holder, found->second);
  }
  return {};
}

std::string progress_text(const rollout& value) {
  return fmt::format("{} of {} servers have the new descriptor", value.switched, value.steps.size());
}

}  // namespace muster::grid::catalog
