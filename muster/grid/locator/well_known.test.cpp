#include "muster/grid/locator/well_known.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "muster/grid/locator/test_proxies.hpp"

namespace muster::grid::locator {
namespace {

using testing::dummy;  // a proxy with one endpoint for each given port
using testing::identity_of;
using testing::ports_of;

active_replica master(std::string name = "Master") {
  return {
      .name = std::move(name), .is_master = true, .client = dummy({1}), .server = dummy({2}), .internal = dummy({3})};
}

active_replica slave(std::string name, int first_port) {
  return {.name = std::move(name),
          .client = dummy({first_port}),
          .server = dummy({first_port + 1}),
          .internal = dummy({first_port + 2})};
}

// Maps the identity of each listed object to its type and the ports of its proxy.
using listing = std::map<std::string, std::pair<std::string, std::vector<int>>>;

listing listing_of(const well_known& objects) {
  listing out;
  for (const auto& object : objects.objects()) {
    if (!object.is_listed) continue;
    const byte_view proxy = object.proxy.content();
    EXPECT_TRUE(out.emplace(identity_of(proxy), std::pair{object.type, ports_of(proxy)}).second);
  }
  return out;
}

// In all tests, "T" is the instance name, which is the category of the objects' identities.
TEST(well_known, objects_of_a_fresh_master_are_those_of_ice_3_7) {
  const auto objects = well_known::make("T", "Master", std::vector{master()});
  EXPECT_EQ(listing_of(*objects), (listing{{"T/Query", {"::IceGrid::Query", {1}}},
                                           {"T/Locator", {"::Ice::Locator", {1}}},
                                           {"T/Registry", {"::IceGrid::Registry", {1}}},
                                           {"T/LocatorRegistry", {"::Ice::LocatorRegistry", {2}}},
                                           {"T/InternalRegistry-Master", {"::IceGrid::InternalRegistry", {3}}}}));
}

TEST(well_known, objects_that_all_replicas_serve_have_the_endpoints_of_all_beginning_with_the_master) {
  const std::vector replicas{slave("S2", 20), slave("S1", 10), master()};
  for (const char* self : {"Master", "S1", "S2"}) {
    const auto objects = well_known::make("T", self, replicas);
    EXPECT_EQ(listing_of(*objects), (listing{{"T/Query", {"::IceGrid::Query", {1, 10, 20}}},
                                             {"T/Locator", {"::Ice::Locator", {1, 10, 20}}},
                                             {"T/LocatorRegistry", {"::Ice::LocatorRegistry", {2, 11, 21}}},
                                             {"T/Registry", {"::IceGrid::Registry", {1}}},
                                             {"T/Registry-S1", {"::IceGrid::Registry", {10}}},
                                             {"T/Registry-S2", {"::IceGrid::Registry", {20}}},
                                             {"T/InternalRegistry-Master", {"::IceGrid::InternalRegistry", {3}}},
                                             {"T/InternalRegistry-S1", {"::IceGrid::InternalRegistry", {12}}},
                                             {"T/InternalRegistry-S2", {"::IceGrid::InternalRegistry", {22}}}}))
        << "seen by " << self;
  }
}

TEST(well_known, registry_has_the_last_masters_endpoints_while_no_master_is_active) {
  const auto last_master = master();
  const auto without_master = well_known::make("T", "S1", std::vector{slave("S1", 10)}, &last_master);
  const builtin_object* registry = without_master->find({"Registry", "T"});
  ASSERT_NE(registry, nullptr);
  EXPECT_FALSE(registry->is_listed);
  EXPECT_EQ(ports_of(registry->proxy.content()), std::vector{1});

  const auto successor = active_replica{.name = "Master", .is_master = true, .client = dummy({7})};
  const auto with_successor = well_known::make("T", "S1", std::vector{slave("S1", 10), successor}, &last_master);
  EXPECT_EQ(ports_of(with_successor->find({"Registry", "T"})->proxy.content()), std::vector{7});
}

TEST(well_known, locator_and_locator_registry_proxies_list_the_answering_replicas_endpoints_first) {
  const std::vector replicas{master(), slave("S1", 10), slave("S2", 20)};
  const auto on_s1 = well_known::make("T", "S1", replicas);
  EXPECT_EQ(identity_of(on_s1->locator_registry().content()), "T/LocatorRegistry");
  EXPECT_EQ(ports_of(on_s1->locator_registry().content()), (std::vector{11, 2, 21}));
  EXPECT_EQ(identity_of(on_s1->locator().content()), "T/Locator");
  EXPECT_EQ(ports_of(on_s1->locator().content()), (std::vector{10, 1, 20}));
  const auto on_master = well_known::make("T", "Master", replicas);
  EXPECT_EQ(ports_of(on_master->locator_registry().content()), (std::vector{2, 11, 21}));
}

TEST(well_known, local_proxies_have_only_the_answering_replicas_endpoints) {
  const std::vector replicas{master(), slave("S1", 10)};
  const auto on_master = well_known::make("T", "Master", replicas);
  EXPECT_EQ(identity_of(on_master->local_registry().content()), "T/Registry");
  EXPECT_EQ(ports_of(on_master->local_registry().content()), std::vector{1});
  const auto on_s1 = well_known::make("T", "S1", replicas);
  EXPECT_EQ(identity_of(on_s1->local_registry().content()), "T/Registry-S1");
  EXPECT_EQ(identity_of(on_s1->local_query().content()), "T/Query");
  EXPECT_EQ(ports_of(on_s1->local_query().content()), std::vector{10});
}

TEST(well_known, only_the_master_has_session_managers_but_any_replica_may_have_administrative_ones) {
  auto with_managers = [](active_replica replica, int port) {
    replica.session_manager = dummy({port});
    replica.admin_session_manager = dummy({port + 1});
    replica.has_user_account_mapper = true;
    return replica;
  };
  const std::vector replicas{with_managers(master(), 5), with_managers(slave("S1", 10), 15), slave("S2", 20)};
  const auto entries = listing_of(*well_known::make("T", "Master", replicas));
  const auto entry_of = [&](const char* id) {
    const auto found = entries.find(id);
    return found == entries.end() ? std::pair{std::string{"none"}, std::vector<int>{}} : found->second;
  };
  EXPECT_EQ(entry_of("T/SessionManager"), (std::pair{std::string{"::Glacier2::SessionManager"}, std::vector{5}}));
  EXPECT_EQ(entry_of("T/SSLSessionManager"), (std::pair{std::string{"::Glacier2::SSLSessionManager"}, std::vector{5}}));
  EXPECT_FALSE(entries.contains("T/SessionManager-S1"));
  EXPECT_EQ(entry_of("T/AdminSessionManager"), (std::pair{std::string{"::Glacier2::SessionManager"}, std::vector{6}}));
  EXPECT_EQ(entry_of("T/AdminSessionManager-S1"),
            (std::pair{std::string{"::Glacier2::SessionManager"}, std::vector{16}}));
  EXPECT_EQ(entry_of("T/AdminSSLSessionManager-S1"),
            (std::pair{std::string{"::Glacier2::SSLSessionManager"}, std::vector{16}}));
  EXPECT_FALSE(entries.contains("T/AdminSessionManager-S2"));
  EXPECT_EQ(entry_of("T/RegistryUserAccountMapper"),
            (std::pair{std::string{"::IceGrid::UserAccountMapper"}, std::vector{3}}));
  EXPECT_EQ(entry_of("T/RegistryUserAccountMapper-S1"),
            (std::pair{std::string{"::IceGrid::UserAccountMapper"}, std::vector{12}}));
}

TEST(well_known, locator_of_one_replica_is_found_and_not_listed) {
  const auto objects = well_known::make("T", "S1", std::vector{master(), slave("S1", 10)});
  const builtin_object* locator = objects->find({"Locator-S1", "T"});
  ASSERT_NE(locator, nullptr);
  EXPECT_FALSE(locator->is_listed);
  EXPECT_EQ(ports_of(locator->proxy.content()), std::vector{10});
}

TEST(well_known, objects_are_found_by_their_whole_identity) {
  const auto objects = well_known::make("T", "Master", std::vector{master(), slave("S1", 10)});
  for (const auto& object : objects->objects()) {
    EXPECT_EQ(objects->find(object.proxy.view().identity), &object);
  }
  EXPECT_EQ(objects->find({"Query", ""}), nullptr);
  EXPECT_EQ(objects->find({"Query", "U"}), nullptr);
  EXPECT_EQ(objects->find({"Registry-S2", "T"}), nullptr);
  EXPECT_EQ(objects->find({"", "T"}), nullptr);
}

TEST(well_known, category_of_the_instance_is_reserved) {
  const auto objects = well_known::make("T", "Master", std::vector{master()});
  EXPECT_TRUE(objects->is_reserved({"Query", "T"}));
  EXPECT_TRUE(objects->is_reserved({"anything", "T"}));
  EXPECT_FALSE(objects->is_reserved({"Query", ""}));
  EXPECT_FALSE(well_known{}.is_reserved({"Query", ""}));
}

TEST(well_known, objects_without_a_master_are_those_of_the_slaves) {
  const auto objects = well_known::make("T", "S2", std::vector{slave("S2", 20), slave("S1", 10)});
  const auto entries = listing_of(*objects);
  EXPECT_EQ(entries.at("T/Locator").second, (std::vector{10, 20}));
  EXPECT_FALSE(entries.contains("T/Registry"));
}

TEST(well_known, without_any_replica_there_are_no_objects) {
  const auto objects = well_known::make("T", "S1", {});
  EXPECT_TRUE(objects->objects().empty());
  EXPECT_TRUE(objects->locator_registry().is_null());
  EXPECT_TRUE(objects->local_registry().is_null());
}

}  // namespace
}  // namespace muster::grid::locator
