#include "muster/grid/front_end/dns/content.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include "muster/base/prng.hpp"
#include "muster/grid/services/view_editor.hpp"

namespace muster::grid::front_end::dns {
namespace {

using catalog::health;

class changing_service : public ::testing::Test {
 protected:
  struct followed_name {
    std::string name;
    record_type type;
    reply content{};
    record_sources sources{};
  };

  void put(std::uint64_t id, const std::string& address, health status, std::vector<std::string> tags = {}) {
    catalog::registration described;
    described.instance.name = "web";
    described.instance.id = std::to_string(id);
    described.instance.address = address;
    described.instance.tags = std::move(tags);
    editor_.put({"web", std::to_string(id)},
                {.record = std::make_shared<const catalog::registration>(described), .verdict = {status}},
                /*now_ms=*/0);
  }
  bool update(followed_name& one) const {
    return update_content(one.content, one.sources, interpret(one.name, settings_), one.type, editor_.current(),
                          settings_);
  }

  services::view_editor editor_{/*wall_clock_ms=*/0};
  daemon::service_settings settings_;
};

TEST_F(changing_service, does_not_get_all_its_records_rebuilt_for_one_instance) {
  for (std::uint64_t id = 0; id < 200; ++id) put(id, fmt::format("192.0.2.{}", id), health::passing);
  followed_name one{"web.service.consul", record_type::a};
  ASSERT_TRUE(update(one));
  one.content.zone = "not rebuilt";
  put(7, "192.0.2.7", health::critical);
  EXPECT_TRUE(update(one));
  put(8, "192.0.2.8", health::warning);
  EXPECT_FALSE(update(one));
  EXPECT_EQ(one.content.answers.size(), 199U);
  EXPECT_EQ(one.content.zone, "not rebuilt");
}

TEST_F(changing_service, has_the_same_records_as_if_they_were_rebuilt) {
  const std::vector<std::string> addresses{"192.0.2.1", "192.0.2.2", "192.0.2.3", "2001:db8::1", "host.example", ""};
  settings_.position.address = addresses.front();
  std::vector<followed_name> names;
  for (const auto* name : {"web.service.consul", "blue.web.service.consul", "web.near.consul"}) {
    for (const auto type : {record_type::a, record_type::aaaa, record_type::srv, record_type::any}) {
      names.push_back({name, type});
    }
  }
  prng random{1};
  for (int step = 0; step < 500; ++step) {
    if (random.chance(1, 4)) {
      editor_.erase({"web", std::to_string(random.below(6))});
    } else {
      put(random.below(6), addresses[random.below(addresses.size())], static_cast<health>(random.below(3)),
          {random.chance(1, 2) ? "blue" : "dark.blue"});
    }
    for (auto& one : names) {
      if (random.chance(1, 3)) continue;
      const auto before = one.content;
      const bool has_changed = update(one);
      followed_name fresh{one.name, one.type};
      update(fresh);
      ASSERT_TRUE(one.content == fresh.content) << one.name << " at step " << step;
      ASSERT_EQ(has_changed, before != one.content) << one.name << " at step " << step;
    }
  }
}

}  // namespace
}  // namespace muster::grid::front_end::dns
