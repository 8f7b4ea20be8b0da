// Compares the metrics in docs/guide/clusters.md with those of a running node.

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include "muster/placement/entities.hpp"
#include "muster/runtime/node.hpp"
#include "muster/runtime/programs.test.hpp"
#include "tests/support/certificate_authority.hpp"

namespace muster::cluster::testing {
namespace {

using labels_by_metric = std::map<std::string, std::set<std::string>>;

struct counted_item {
  static constexpr std::string_view message_name = "test.metrics_page.item";
};

/// For each line that matches `metric`, takes its first group as a name, and finds each `label` in its second.
labels_by_metric metrics_in(std::istream& text, const std::regex& metric, const std::regex& label) {
  labels_by_metric out;
  std::smatch parts;
  for (std::string line; std::getline(text, line);) {
    if (!std::regex_search(line, parts, metric)) continue;
    auto& labels = out[parts.str(1)];
    for (std::sregex_iterator found{parts[2].first, parts[2].second, label}, end; found != end; ++found) {
      if ((*found)[1].matched) labels.insert(found->str(1));
    }
  }
  return out;
}

TEST(metrics_page, has_each_metric_with_its_labels_and_nothing_else) {
  tests::certificate_authority authority{"ours"};  // some metrics exist only with TLS
  const muster::node program{{.properties = authority.issue("/CN=a")}, {.log = nullptr}};
  const entities<counted_item> carts{program.system(), program.cluster(), "cart"};
  ASSERT_TRUE(eventually([&] { return program.cluster()->metrics().find("name=\"cart\"") != std::string::npos; }));
  // The page has one row for all samples of a histogram.
  std::istringstream served{
      std::regex_replace(program.cluster()->metrics(), std::regex{R"(_(bucket|sum|count)(?=\{)|,le="[^"]*")"}, "")};
  std::ifstream page{MUSTER_DOCS "/guide/clusters.md"};

  // On the page, the values of a label stand between a colon and a semicolon.
  EXPECT_EQ(metrics_in(page, std::regex{R"(^\| `(muster_\w+)` \|([^|]*))"}, std::regex{R"(:[^;]*|`(\w+)`)"}),
            metrics_in(served, std::regex{R"(^(?:# TYPE )?(\w+)(.*))"}, std::regex{R"((\w+)=")"}));
}

}  // namespace
}  // namespace muster::cluster::testing
