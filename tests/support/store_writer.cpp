// A program that writes to an LMDB store. It reads commands from standard input, and reports on standard output which
// writes are durable. Tests kill the program, or run it on a simulated disk that loses power or is full.
//
//   store_writer DIRECTORY [MAP_LIMIT_MIB]
//
//   steps N   applies the next N steps of a fixed workload  -> "ack NUMBER" for each, then "done N"
//   fill B    adds rows of B bytes until one is refused     -> "full ROWS CODE MESSAGE"
//   erase N   erases N of the added rows, one per commit    -> "erased N"
//   add N B   adds N rows of B bytes                        -> "added N"
//
// MAP_LIMIT_MIB limits the size of LMDB's memory map. numbered_steps.hpp defines the commits of each step.
// A command that fails prints "refused CODE MESSAGE". The program exits at the end of its input.

#include <charconv>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/os/signals.hpp"
#include "tests/support/numbered_steps.hpp"
#include "tests/support/store_content.hpp"

namespace {

using namespace muster;  // NOLINT(google-build-using-namespace): this file is a standalone program

/// The table for the rows of `fill` and `add`. The numbered steps do not use it.
constexpr std::uint8_t fill_table = 9;

void print_line(const std::string& line) {
  std::fputs((line + "\n").c_str(), stdout);
  std::fflush(stdout);
}

std::string error_text(const error& cause) { return fmt::format("{} {}", to_string(cause.code), cause.message); }

class writer {
 public:
  writer(grid::replication::lmdb_store& store, const tests::store_content& content)
      : store_{store}, meta_{content.meta}, last_step_{tests::last_step_in(content)} {
    for (const auto& [row_key, value] : content.rows) {
      if (row_key.first == fill_table) added_keys_.push_back(row_key.second);
    }
  }

  result<std::string> perform(const std::string& command, std::uint64_t first_argument, std::uint64_t second_argument) {
    if (command == "steps") return apply_steps(first_argument);
    if (command == "fill") {
      auto outcome = add_row(first_argument);
      while (outcome) {
        outcome = add_row(first_argument);
      }
      return fmt::format("full {} {}", added_keys_.size(), error_text(outcome.error()));
    }
    if (command == "erase") return erase(first_argument);
    if (command == "add") {
      for (std::uint64_t i = 0; i < first_argument; ++i) {
        if (auto outcome = add_row(second_argument); !outcome) return fail(std::move(outcome).error());
      }
      return fmt::format("added {}", first_argument);
    }
    return fail(errc::invalid_argument, "no such command: '{}'", command);
  }

 private:
  result<std::string> apply_steps(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
      for (auto& part : tests::numbered_step(last_step_ + 1)) {
        meta_ = part.meta;
        if (auto outcome = store_.commit(std::move(part)); !outcome) return fail(std::move(outcome).error());
      }
      print_line(fmt::format("ack {}", ++last_step_));
    }
    return fmt::format("done {}", count);
  }

  result<void> add_row(std::uint64_t size) {
    const std::uint64_t key = added_keys_.empty() ? 1 : added_keys_.back() + 1;
    grid::replication::commit transaction;
    transaction.rows = {{fill_table, key, bytes(size, static_cast<std::uint8_t>(key))}};
    transaction.meta = meta_;
    auto outcome = store_.commit(std::move(transaction));
    if (outcome) added_keys_.push_back(key);
    return outcome;
  }

  result<std::string> erase(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count && !added_keys_.empty(); ++i) {
      grid::replication::commit transaction;
      transaction.rows = {{fill_table, added_keys_.back(), std::nullopt}};
      transaction.meta = meta_;
      if (auto outcome = store_.commit(std::move(transaction)); !outcome) return fail(std::move(outcome).error());
      added_keys_.pop_back();
    }
    return fmt::format("erased {}", count);
  }

  grid::replication::lmdb_store& store_;
  bytes meta_;
  std::uint64_t last_step_;
  std::vector<std::uint64_t> added_keys_;
};

int run(const std::string& directory, std::uint64_t limit_mib) {
  auto data = grid::replication::data_directory::acquire(directory);
  if (!data) {
    print_line("refused " + error_text(data.error()));
    return 1;
  }
  auto store = grid::replication::lmdb_store::open(
      *data, {.map_bytes = std::uint64_t{1} << 20U, .map_limit_bytes = limit_mib << 20U});
  if (!store) {
    print_line("refused " + error_text(store.error()));
    return 1;
  }
  tests::content_reader reader;
  if (const auto loaded = (*store)->load(reader); !loaded) {
    print_line("refused " + error_text(loaded.error()));
    return 1;
  }
  print_line("ready");
  writer commands{**store, reader.content()};
  std::string line;
  while (std::getline(std::cin, line)) {
    std::istringstream words{line};
    std::string command;
    std::uint64_t first_argument = 0;
    std::uint64_t second_argument = 0;
    words >> command >> first_argument >> second_argument;
    const auto answer = commands.perform(command, first_argument, second_argument);
    print_line(answer ? *answer : "refused " + error_text(answer.error()));
  }
  return 0;
}

}  // namespace

int main(int count, char** arguments) {
  if (count < 2) {
    std::fputs("usage: store_writer DIRECTORY [MAP_LIMIT_MIB]\n", stderr);
    return 2;
  }
  muster::os::ignore_write_signals();
  return run(arguments[1], count > 2 ? std::stoull(arguments[2]) : 256);
}
