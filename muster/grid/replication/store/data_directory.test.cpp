#include "muster/grid/replication/store/data_directory.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <fstream>
#include <string>

#include "muster/base/codec.hpp"
#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/grid/replication/store/event_files.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/replication/store/lmdb_step.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/grid/replication/store/reader_process.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::grid::replication {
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

template <typename Value>
std::optional<errc> refusal_code_in(const result<Value>& returned) {
  return returned ? std::nullopt : std::optional{returned.error().code};
}

/// For a death test: gives up root's exemption from file permissions, and exits with 0 if `action` fails with `code`.
template <typename Action>
[[noreturn]] void exit_after_unprivileged_try(errc code, const Action& action) {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, 2> none{};
  if (::syscall(SYS_capset, &header, none.data()) != 0) ::_exit(2);
  ::_exit(refusal_code_in(action()) == code ? 0 : 1);
}

/// Locks one byte of LMDB's lock file, as another process would.
os::file_descriptor lock_byte_of_lock_file(const std::filesystem::path& directory, off_t offset) {
  os::file_descriptor out{::open((directory / "lock.mdb").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, os::file_mode)};
  struct flock range {};
  range.l_type = F_RDLCK;
  range.l_start = offset;
  range.l_len = 1;
  EXPECT_EQ(::fcntl(out.get(), F_OFD_SETLK, &range), 0);
  return out;
}

TEST(data_directory, with_an_impossible_path_is_an_invalid_argument) {
  const scratch_directory scratch;
  std::ofstream{scratch.path() / "file"} << "x";
  std::filesystem::create_symlink("loop", scratch.path() / "loop");
  for (const auto& name : {std::string{"file/db"}, std::string{"loop"}, std::string(300, 'x')}) {
    EXPECT_TRUE(acquire_error(scratch.path() / name, errc::invalid_argument).starts_with("cannot access")) << name;
  }
}

TEST(data_directory, is_not_created_behind_a_dangling_link) {
  const scratch_directory scratch;
  std::filesystem::create_symlink("unmounted", scratch.path() / "db");
  EXPECT_TRUE(acquire_error(scratch.path() / "db", errc::io_error).starts_with("cannot create"));
  EXPECT_FALSE(std::filesystem::exists(scratch.path() / "unmounted"));
}

TEST(data_directory, with_a_file_that_the_user_may_not_open_is_an_invalid_argument) {
  for (const char* name : {"data.mdb", "muster.lock"}) {
    const scratch_directory scratch;
    ASSERT_TRUE(lmdb_store::open(data_directory::acquire(scratch.path()).value(), {}));
    std::filesystem::permissions(scratch.path() / name, std::filesystem::perms::none);
    const auto acquire = [&] { return data_directory::acquire(scratch.path()); };
    EXPECT_EXIT(exit_after_unprivileged_try(errc::invalid_argument, acquire), ::testing::ExitedWithCode(0), "");
  }
}

TEST(a_reader_of_a_database, is_refused_if_a_replica_runs_and_it_may_not_write_the_lock_file) {
  const scratch_directory scratch;
  const auto running_replica = lock_byte_of_lock_file(scratch.path(), /*offset=*/0);
  std::filesystem::permissions(scratch.path() / "lock.mdb", std::filesystem::perms::owner_read);
  const auto become = [&] { return become_reader(scratch.path()); };
  EXPECT_EXIT(exit_after_unprivileged_try(errc::permission_denied, become), ::testing::ExitedWithCode(0), "");
}

TEST(a_reader_of_a_database, is_told_if_another_reader_has_its_process_id) {
  const scratch_directory scratch;
  ASSERT_TRUE(lmdb_store::open(data_directory::acquire(scratch.path()).value(), {}));
  const auto other_reader = lock_byte_of_lock_file(scratch.path(), ::getpid());
  const auto refused = measure_database(scratch.path());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::io_error);
  EXPECT_NE(refused.error().message.find("with the same process id"), std::string::npos) << refused.error().message;
}

TEST(a_reader_of_a_database, continues_in_a_child_if_its_process_id_is_taken_and_passes_on_the_exit_status) {
  const scratch_directory scratch;
  ASSERT_TRUE(lmdb_store::open(data_directory::acquire(scratch.path()).value(), {}));
  const auto read_and_exit = [&] {
    const auto other_reader = lock_byte_of_lock_file(scratch.path(), ::getpid());
    ::_exit(become_reader(scratch.path()) && measure_database(scratch.path()) ? 42 : 2);
  };
  EXPECT_EXIT(read_and_exit(), ::testing::ExitedWithCode(42), "");
}

TEST(a_reader_of_a_database, follows_when_the_writer_grows_the_file_beyond_its_map) {
  const scratch_directory scratch;
  auto writer = lmdb::environment::open(scratch.path(), {.map_bytes = 8U << 20U, .without_lock_file = true}).value();
  auto reader =
      lmdb::environment::open(scratch.path(), {.map_bytes = 1U << 20U, .read_only = true, .without_lock_file = true})
          .value();
  lmdb::transaction txn;
  ASSERT_EQ(writer.begin_write(txn), 0);
  ASSERT_EQ(lmdb::put_meta(txn.get(), "large", bytes(2U << 20U)), 0);
  ASSERT_EQ(txn.commit(), 0);
  ASSERT_EQ(reader.begin_read(txn), 0);
  std::vector<std::string> tables;
  ASSERT_EQ(lmdb::environment::list_tables(txn.get(), tables), 0);
  EXPECT_EQ(tables, std::vector<std::string>{"meta"});
}

TEST(a_reader_of_a_database, reports_a_file_that_lmdb_does_not_recognize_as_corrupt) {
  const scratch_directory scratch;
  std::ofstream{scratch.path() / "data.mdb"} << std::string(100'000, 'x');
  EXPECT_EQ(refusal_code_in(lmdb::environment::open(scratch.path(), {.read_only = true})), errc::corrupt);
}

TEST(dropping_rows, spares_the_tables_whose_names_only_resemble_ours) {
  const scratch_directory scratch;
  make_tables(scratch.path(), {"rows-1-1", "rows-2", "rows-2-1", "rows-2-1x", "rows-2-256", "rows-x-1"});
  auto env = lmdb::environment::open(scratch.path(), {}).value();
  lmdb::transaction txn;
  ASSERT_EQ(env.begin_write(txn), 0);
  ASSERT_EQ(lmdb::drop_rows_except(txn.get(), /*generation=*/1), 0);
  std::vector<std::string> tables;
  ASSERT_EQ(lmdb::environment::list_tables(txn.get(), tables), 0);
  EXPECT_EQ(tables, (std::vector<std::string>{"rows-1-1", "rows-2", "rows-2-1x", "rows-2-256", "rows-x-1"}));
}

TEST(a_new_database_file, is_removed_if_the_former_one_cannot_be_examined_or_replaced) {
  const scratch_directory scratch;
  const auto former = scratch.path() / "data.mdb";
  const auto replace = [&] { return database_file::begin(scratch.path(), /*content_bytes_max=*/0).value().finish(); };
  std::filesystem::create_symlink("data.mdb", former);
  EXPECT_EQ(refusal_code_in(replace()), errc::io_error);
  EXPECT_TRUE(std::filesystem::is_symlink(former));
  std::filesystem::remove(former);
  std::filesystem::create_directory(former);
  EXPECT_EQ(refusal_code_in(replace()), errc::io_error);
  EXPECT_FALSE(std::filesystem::exists(scratch.path() / database_file::unfinished_name));
}

TEST(the_folder_of_a_backup, needs_a_parent_and_has_one_writer_at_a_time) {
  const scratch_directory scratch;
  EXPECT_EQ(refusal_code_in(claim_backup_folder(scratch.path() / "missing" / "backup")), errc::invalid_argument);
  auto first = claim_backup_folder(scratch.path()).value();
  EXPECT_EQ(refusal_code_in(claim_backup_folder(scratch.path())), errc::locked);
  first = {};
  EXPECT_TRUE(claim_backup_folder(scratch.path()));
}

TEST(the_event_files, are_read_from_a_distance_before_their_end) {
  const scratch_directory scratch;
  std::ofstream{scratch.path() / "events-9.log"} << "one\ntwo\n";
  std::ofstream{scratch.path() / "events-10.log"} << "six\n";
  for (const auto& [distance, expected] :
       {std::pair{0U, ""}, {3U, "ix"}, {4U, "six"}, {8U, "twosix"}, {99U, "onetwosix"}}) {
    event_file_reader reader{scratch.path()};
    reader.seek_from_end(distance);
    std::string lines;
    while (const auto line = reader.next_line().value()) lines += *line;
    EXPECT_EQ(lines, expected);
    EXPECT_EQ(reader.take_missed_files(), 0U);
  }
}

TEST(the_event_files, report_a_file_that_cannot_be_opened_and_work_again_once_it_can) {
  const scratch_directory scratch;
  std::filesystem::create_symlink("events-1.log", scratch.path() / "events-1.log");
  event_file_writer writer{scratch.path(), /*bytes_max=*/8000};
  event_file_reader reader{scratch.path()};
  EXPECT_EQ(refusal_code_in(writer.append("refused\n")), errc::io_error);
  EXPECT_EQ(refusal_code_in(reader.next_line()), errc::io_error);
  std::filesystem::remove(scratch.path() / "events-1.log");
  ASSERT_TRUE(writer.append("kept\n"));
  EXPECT_EQ(reader.next_line().value(), "kept");
}

}  // namespace
}  // namespace muster::grid::replication
