#include "sim/replicas/workload.hpp"

#include <array>
#include <memory>

#include <IceGrid/Descriptor.h>
#include <fmt/format.h>

#include "muster/grid/catalog/change.hpp"

namespace muster::sim::replicas {

namespace {

using grid::catalog::change;

/// Makes a name that is likely to expose bugs: it may have spaces, quotes or non-ASCII characters, or be very long.
std::string tricky_name(std::string_view kind, std::size_t number) {
  static constexpr std::array<std::string_view, 6> forms{
      "{}-{}", "{} {}", "{}\"{}'", "{}/@{}", "{}:\u00fcml\u00e4ut {}", "{}.{}"};
  std::string out = fmt::format(fmt::runtime(forms[number % forms.size()]), kind, number);
  if (number % 17 == 16) out.append(600, 'x');
  return out;
}

Ice::Identity object_identity(std::size_t number) {
  return {tricky_name("object", number), number % 3 == 0 ? "" : tricky_name("category", number % 5)};
}

std::shared_ptr<const IceGrid::ApplicationDescriptor> small_application(std::size_t number, std::string description,
                                                                        std::size_t group_count,
                                                                        std::size_t name_count) {
  auto out = std::make_shared<IceGrid::ApplicationDescriptor>();
  out->name = tricky_name("application", number);
  out->description = std::move(description);
  for (std::size_t i = 0; i < group_count; ++i) {
    IceGrid::ReplicaGroupDescriptor group;
    group.id = tricky_name("group", (number + i) % name_count);
    group.loadBalancing = std::make_shared<IceGrid::RandomLoadBalancingPolicy>("0");  // nReplicas
    IceGrid::ObjectDescriptor object;
    // The `add_object` changes use the same identities, so some of them conflict with an application.
    object.id = object_identity((number * 7 + i) % (name_count + 3));
    object.type = "::Sim::Deployed";
    group.objects.push_back(object);
    out->replicaGroups.push_back(group);
  }
  return out;
}

}  // namespace

std::string workload::unique_text() {
  has_unique_text_ = true;
  return fmt::format("u{}", ++text_counter_);
}

generated_change workload::next() {
  has_unique_text_ = false;
  generated_change out;
  if (random_.chance(invalid_percent_, 100)) {
    out.encoded = next_invalid();
    out.description = "malformed bytes";
  } else {
    out.encoded = next_valid();
    const auto decoded = grid::catalog::decode(out.encoded);
    out.description = decoded ? grid::catalog::describe(*decoded) : decoded.error().message;
    if (out.description.size() > 60) out.description.resize(60);
  }
  out.unique = has_unique_text_;
  return out;
}

bytes workload::next_valid() {
  const std::size_t number = random_.below(name_count_);
  const auto proxy_of = [&](const Ice::Identity& id) {
    return grid::catalog::encoded_proxy::indirect(grid::catalog::view_of(id), unique_text());
  };
  switch (random_.below(14)) {
    case 0:
    case 1:
    case 2:
    case 3: {
      const auto proxy = proxy_of(object_identity(number));
      return encode(change{grid::catalog::add_object{number % 2 == 0 ? "::Sim::Even" : "::Sim::Odd", proxy}});
    }
    case 4:
    case 5: return encode(change{grid::catalog::update_object{proxy_of(object_identity(number))}});
    case 6:
    case 7: return encode(change{grid::catalog::remove_object{object_identity(number)}});
    case 8:
    case 9: {
      const std::size_t adapter = number % (name_count_ / 2 + 1);
      const auto proxy = proxy_of({"dummy", ""});
      return encode(change{grid::catalog::set_adapter{
          tricky_name("adapter", adapter), adapter % 3 == 0 ? tricky_name("group", adapter % 4) : "", proxy}});
    }
    case 10:
      return encode(change{grid::catalog::unset_adapter{tricky_name("adapter", number % (name_count_ / 2 + 1))}});
    case 11:
      return encode(change{grid::catalog::remove_adapter{
          random_.chance(1, 3) ? tricky_name("group", number % 4)
                               : tricky_name("adapter", number % (name_count_ / 2 + 1))}});
    case 12: {
      const std::size_t application = number % (name_count_ / 4 + 1);
      auto descriptor = small_application(application, unique_text(), random_.below(3), name_count_);
      const grid::catalog::edit_stamp stamp{static_cast<std::int64_t>(text_counter_), "sim"};
      if (random_.chance(1, 2)) {
        return encode(change{grid::catalog::add_application{unique_text(), stamp, std::move(descriptor)}});
      }
      return encode(change{grid::catalog::sync_application{stamp, std::move(descriptor)}});
    }
    default:
      return encode(
          change{grid::catalog::remove_application{tricky_name("application", number % (name_count_ / 4 + 1))}});
  }
}

bytes workload::next_invalid() {
  switch (random_.below(3)) {
    case 0: return {};
    case 1: {
      bytes noise(1 + random_.below(40));
      for (auto& octet : noise) {
        octet = static_cast<std::uint8_t>(random_());
      }
      return noise;
    }
    default: {
      bytes truncated = next_valid();
      has_unique_text_ = false;  // the truncation may cut off the unique text
      truncated.resize(random_.below(truncated.size()));
      return truncated;
    }
  }
}

}  // namespace muster::sim::replicas
