#include "muster/grid/front_end/audit_log.hpp"

#include <array>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/os/clock.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::grid::front_end {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::StartsWith;

class audit_log_on_disk : public ::testing::Test {
 public:
  void append(audit_log& to, std::string subject) {
    to.append(std::array{registry::audit_record{.action = "add", .subject = std::move(subject), .time = os::now()}});
  }

  static constexpr std::uint64_t bytes_max = 1'000'000;
  tests::scratch_directory folder;
  tests::event_recorder log;
  daemon::metrics::registry_metrics counters;
};

TEST_F(audit_log_on_disk, keeps_a_record_on_one_line_and_a_cursor_leads_to_the_later_ones) {
  audit_log events{{folder.path(), bytes_max}, log, counters};
  append(events, "two\n\"lines\"");
  const auto first = read_event_page(folder.path(), /*cursor=*/"").value();
  EXPECT_THAT(first.lines, ElementsAre(EndsWith(R"("event":"add","subject":"two\n\"lines\""})")));

  append(events, "later");
  EXPECT_THAT(read_event_page(folder.path(), first.cursor).value().lines, ElementsAre(EndsWith(R"("later"})")));
}

TEST_F(audit_log_on_disk, reports_once_that_it_cannot_write) {
  audit_log events{{folder.path() / "missing", bytes_max}, log, counters};
  append(events, "one");
  append(events, "two");
  EXPECT_THAT(log.lines(), ElementsAre(StartsWith("event_log_failed")));
}

}  // namespace
}  // namespace muster::grid::front_end
