#include "muster/grid/node/processes/output_limiter.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <latch>

#include "tests/support/scratch_directory.hpp"

namespace muster::grid::node::processes {
namespace {

TEST(output_limiter, does_not_look_at_every_installed_server_in_each_pass) {
  const tests::scratch_directory scratch;
  const auto servers = directory::open_or_make(scratch.path() / "servers").value();
  const auto output = scratch.path() / "output";
  for (int number = 0; number < 200; ++number) {
    create_directories(scratch.path() / "servers" / std::to_string(number));
    // A directory in the place of the copy makes the limiter report each file that it truncates.
    create_directories(output / fmt::format("{}.out.1", number));
    std::ofstream{output / fmt::format("{}.out", number)} << "too long";
  }
  int truncated_count = 0;
  std::latch has_begun{1};
  {
    const output_limiter limiter{output, servers, /*bytes_max=*/1, [&](const error&) {
                                   if (++truncated_count == 1) has_begun.count_down();
                                 }};
    has_begun.wait();
  }
  EXPECT_LT(truncated_count, 200);
}

}  // namespace
}  // namespace muster::grid::node::processes
