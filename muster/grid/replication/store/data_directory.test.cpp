#include "muster/grid/replication/store/data_directory.hpp"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <csignal>
#include <fstream>
#include <string>

#include "muster/base/codec.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/replication/store/lmdb_step.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::os {
namespace {

using tests::scratch_directory;

/// Creates an LMDB database with empty tables of these names.
void make_tables(const std::filesystem::path& directory, const std::vector<const char*>& names) {
  auto env = lmdb::environment::open(directory, {.map_bytes = 1U << 20U});
  ASSERT_TRUE(env);
  lmdb::transaction txn;
  ASSERT_EQ(env->begin_write(txn), 0);
  for (const char* name : names) {
    MDB_dbi table = 0;
    ASSERT_EQ(mdb_dbi_open(txn.get(), name, MDB_CREATE, &table), 0);
  }
  ASSERT_EQ(txn.commit(), 0);
}

std::string acquire_error(const std::filesystem::path& path, errc code) {
  const auto acquired = data_directory::acquire(path);
  if (acquired) return "it was not refused";
  EXPECT_EQ(acquired.error().code, code);
  return acquired.error().message;
}

TEST(data_directory, is_created_only_if_its_parent_exists) {
  const scratch_directory scratch;
  ASSERT_TRUE(data_directory::acquire(scratch.path() / "db"));
  EXPECT_TRUE(std::filesystem::is_directory(scratch.path() / "db"));
  ASSERT_TRUE(data_directory::acquire(scratch.path() / "with slash/"));
  EXPECT_EQ(acquire_error(scratch.path() / "missing" / "db", errc::invalid_argument),
            "cannot create the database directory '" + (scratch.path() / "missing" / "db").string() +
                "': its parent '" + (scratch.path() / "missing").string() + "' does not exist; create it first");
  EXPECT_FALSE(std::filesystem::exists(scratch.path() / "missing"));
}

TEST(data_directory, cannot_be_a_file) {
  const scratch_directory scratch;
  std::ofstream{scratch.path() / "db"} << "x";
  EXPECT_NE(acquire_error(scratch.path() / "db", errc::invalid_argument).find("is a file, but"), std::string::npos);
}

TEST(data_directory, has_one_owner_and_names_it_to_others) {
  const scratch_directory scratch;
  auto first = data_directory::acquire(scratch.path());
  ASSERT_TRUE(first);
  EXPECT_EQ(acquire_error(scratch.path(), errc::locked),
            "the database directory '" + scratch.path().string() + "' is in use by process " +
                std::to_string(::getpid()) + ": each replica needs its own directory (IceUtil::FileLockException)");
  first = fail(errc::not_found, "gone");  // Overwriting `first` releases the lock.
  EXPECT_TRUE(data_directory::acquire(scratch.path())) << "a lock file that its owner left behind locks nothing";
}

TEST(data_directory, can_be_locked_even_if_the_owners_pid_cannot_be_written) {
  const scratch_directory scratch;
  ASSERT_TRUE(data_directory::acquire(scratch.path()));
  rlimit original_limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &original_limit), 0);
  const auto old_handler = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit zero_limit{.rlim_cur = 0, .rlim_max = original_limit.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &zero_limit), 0);
  const bool is_acquired = data_directory::acquire(scratch.path()).has_value();
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &original_limit), 0);
  (void)std::signal(SIGXFSZ, old_handler);
  EXPECT_TRUE(is_acquired);
}

TEST(data_directory, of_the_stock_registry_is_refused_and_unchanged) {
  const scratch_directory scratch;
  make_tables(scratch.path(), {"adapters", "adaptersByReplicaGroupId", "applications", "internal-objects",
                               "internal-objectsByType", "objects", "objectsByType", "serials"});
  EXPECT_NE(acquire_error(scratch.path(), errc::incompatible).find("holds the database of a stock icegridregistry"),
            std::string::npos);
  EXPECT_FALSE(std::filesystem::exists(scratch.path() / "muster.lock"));
}

TEST(data_directory, of_another_program_is_refused) {
  const scratch_directory scratch;
  make_tables(scratch.path(), {"meta", "things"});
  EXPECT_NE(acquire_error(scratch.path(), errc::incompatible).find("an LMDB database of another program"),
            std::string::npos);
}

TEST(data_directory, with_a_data_file_that_is_not_a_database_is_refused) {
  const scratch_directory scratch;
  std::ofstream{scratch.path() / "data.mdb"} << std::string(100'000, 'x');
  EXPECT_NE(
      acquire_error(scratch.path(), errc::incompatible).find("is not an LMDB database that this version can read"),
      std::string::npos);
}

TEST(data_directory, of_a_later_version_is_refused_and_the_error_names_both_formats) {
  const scratch_directory scratch;
  {
    auto acquired = data_directory::acquire(scratch.path());
    ASSERT_TRUE(acquired);
    ASSERT_TRUE(lmdb_store::open(*acquired, {}));
    auto env = lmdb::environment::open(scratch.path(), {});
    ASSERT_TRUE(env);
    lmdb::transaction txn;
    ASSERT_EQ(env->begin_write(txn), 0);
    byte_writer format_record;
    format_record.string("muster registry");
    format_record.size(3);  // the format's version
    format_record.string("what only the later version knows");
    ASSERT_EQ(lmdb::put_meta(txn.get(), "format", std::move(format_record).take()), 0);
    ASSERT_EQ(txn.commit(), 0);
  }
  const std::string message = acquire_error(scratch.path(), errc::incompatible);
  EXPECT_NE(message.find("in format 3, made by a later version of muster: this one reads format 2"), std::string::npos)
      << message;
}

TEST(data_directory, with_a_truncated_database_is_locked_for_a_repair_and_the_store_refuses_it) {
  const scratch_directory scratch;
  {
    auto acquired = data_directory::acquire(scratch.path());
    ASSERT_TRUE(lmdb_store::open(*acquired, {}));
  }
  for (const auto& [size, cause] : {std::pair{8192U, "it is truncated"}, {0U, "it is empty"}}) {
    std::filesystem::resize_file(scratch.path() / "data.mdb", size);
    const auto refused = lmdb_store::open(data_directory::acquire(scratch.path()).value(), {});
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().message.find(cause), std::string::npos) << refused.error().message;
  }
}

}  // namespace
}  // namespace muster::os
