#include "muster/grid/node/processes/server_files.hpp"

#include "muster/grid/node/processes/server_host.test.hpp"

namespace muster::grid::node::processes {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using hosted_files = host_fixture;

/// The IceBox server "s", with the services "a" and "b" and the database "db".
catalog::descriptor::server_plan icebox_plan() {
  return {
      .id = "s", .communicators = {{}, {"a", {{"A", "1"}}}, {"b", {}}}, .databases = {{"db", {{"set_flags", "X"}}}}};
}

TEST_F(hosted_files, are_laid_out_like_those_of_icegridnode_and_belong_to_the_server) {
  ASSERT_EQ(install(icebox_plan()), "");
  const uid_t owner = is_root ? account_for("nobody", /*allows_root=*/false).value()->user : ::geteuid();
  for (const char* name : {".", "config", "config/config", "config/config_b", "data", "data_a", "dbs/db", "distrib"}) {
    EXPECT_EQ(status_of(server_dir / name).st_uid, owner) << name;
  }
  EXPECT_THAT(text_of(server_dir / "config/config_a"), EndsWith("\nA=1\n"));
  EXPECT_EQ(text_of(server_dir / "dbs/db/DB_CONFIG"), "set_flags X\n");
}

TEST_F(hosted_files, are_replaced_only_when_they_change) {
  auto plan = icebox_plan();
  ASSERT_EQ(install(plan), "");
  const auto unchanged_inode = status_of(server_dir / "config/config").st_ino;
  const auto changed_inode = status_of(server_dir / "config/config_a").st_ino;
  plan.communicators[1].properties.clear();
  ASSERT_EQ(install(plan), "");
  EXPECT_EQ(status_of(server_dir / "config/config").st_ino, unchanged_inode);
  EXPECT_NE(status_of(server_dir / "config/config_a").st_ino, changed_inode);
}

TEST_F(hosted_files, that_exist_before_the_node_starts_are_adopted_with_all_their_data) {
  const auto existing_files = {"revision", "data/deep/file", "data_old/file", "dbs/old/file"};
  for (const char* name : existing_files) put_file(server_dir / name);
  put_file(server_dir / "config/config_old");
  put_file(data_dir / "servers/notes.txt");
  reopen();
  ASSERT_EQ(host->found_servers().size(), 1U);
  EXPECT_EQ(host->found_servers()[0].id, "s");
  ASSERT_EQ(install(icebox_plan()), "");
  for (const char* name : existing_files) {
    EXPECT_EQ(status_of(server_dir / name).st_uid, status_of(server_dir / "data_a").st_uid) << name;
  }
  EXPECT_FALSE(exists(server_dir / "config/config_old"));
}

TEST_F(hosted_files, are_erased_for_one_service_or_the_whole_server) {
  ASSERT_EQ(install(icebox_plan()), "");
  put_file(server_dir / "data_a/closed/file");
  ::chmod((server_dir / "data_a/closed").c_str(), 0);
  EXPECT_EQ(perform("s", erase_data{"a"}), "");
  EXPECT_FALSE(exists(server_dir / "data_a"));
  EXPECT_TRUE(exists(server_dir / "data_b"));
  // "" erases the whole server. The second and third calls find nothing to erase, which is not an error.
  for (const char* service : {"", "", "b"}) EXPECT_EQ(perform("s", erase_data{service}), "");
  EXPECT_FALSE(exists(server_dir));
  EXPECT_TRUE(tests::eventually([&] { return is_empty(data_dir / "muster/trash"); }));
}

TEST_F(hosted_files, that_a_stopped_node_left_in_the_trash_are_deleted) {
  host.reset();
  put_file(data_dir / "muster/trash/1/file");
  reopen();
  EXPECT_TRUE(tests::eventually([&] { return is_empty(data_dir / "muster/trash"); }));
}

TEST_F(hosted_files, cannot_have_names_that_escape_their_directory) {
  const auto is_refused = HasSubstr("cannot be the name of a file");
  for (const char* id : {"", ".", "..", "../x"}) {
    EXPECT_THAT(install({.id = id}), is_refused);
    EXPECT_THAT(perform(id, erase_data{}), is_refused);
  }
  EXPECT_THAT(install({.id = "s", .communicators = {{"a/../../x"}}}), is_refused);
  EXPECT_THAT(install({.id = "s", .databases = {{".."}}}), is_refused);
  EXPECT_THAT(perform("s", erase_data{"a/.."}), is_refused);
  EXPECT_TRUE(is_empty(data_dir / "servers"));
}

TEST_F(hosted_files, are_not_written_chowned_or_erased_through_a_symbolic_link) {
  const auto outside = scratch.path() / "outside/config";
  put_file(outside);
  create_directories(server_dir / "config");
  // The node writes each file under the temporary name ".new", and then renames it.
  for (const auto& link : {server_dir / "config/config", server_dir / "config/.new", logs / "s.out"}) {
    create_symlink(outside, link);
  }
  create_symlink(outside.parent_path(), server_dir / "data");
  EXPECT_EQ(install(icebox_plan()), "");
  ASSERT_FALSE(start(shell("printf \" \"")).failure);
  wait_for_end();

  remove_all(server_dir / "config");
  create_symlink(outside.parent_path(), server_dir / "config");
  EXPECT_THAT(install(icebox_plan()), HasSubstr("symbolic link"));
  EXPECT_EQ(perform("s", erase_data{}), "");
  EXPECT_TRUE(tests::eventually([&] { return is_empty(data_dir / "muster/trash"); }));
  EXPECT_EQ(text_of(outside), "kept");
  EXPECT_EQ(status_of(outside).st_uid, ::geteuid());
}

TEST_F(hosted_files, keep_a_server_disabled_until_it_is_enabled_or_erased) {
  for (const char* id : {"disabled", "enabled", "erased"}) post(id, store_enabled{/*is_enabled=*/false});
  post("enabled", store_enabled{/*is_enabled=*/true});
  post("erased", erase_data{});
  reopen();
  ASSERT_EQ(host->found_servers().size(), 1U);
  EXPECT_EQ(host->found_servers()[0].id, "disabled");
  EXPECT_FALSE(host->found_servers()[0].is_enabled);
}

TEST_F(hosted_files, are_refused_to_a_second_node) {
  const auto second = server_host::open({data_dir}, {});
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().message,
            fmt::format("IceGrid.Node.Data={}: another node (pid {}) uses this directory; each node needs its own",
                        data_dir.string(), ::getpid()));
}

}  // namespace
}  // namespace muster::grid::node::processes
