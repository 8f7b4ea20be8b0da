#pragma once

#include <string>
#include <string_view>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "apps/commands/app/app_command_line.hpp"
#include "muster/base/error.hpp"

namespace muster::apps::app {

/// Prints the output of one `muster app` command: results to standard output, errors and warnings to standard error.
/// With `--json`, it collects the results, and `finish` prints them as one object that repeats the errors and warnings.
class report {
 public:
  explicit report(const app_command_line& line) : program_{line.program}, writes_json_{line.writes_json} {}

  /// Reports on one application: keeps `result` if `--json` was given, and prints `text` otherwise.
  void add(boost::json::object result, std::string_view text);
  void warn(std::string_view message);
  void add_error(const error& cause);

  [[nodiscard]] bool has_errors() const { return !errors_.empty(); }
  /// Prints the JSON object if `--json` was given, and returns the exit status.
  [[nodiscard]] int finish();

 private:
  std::string program_;
  bool writes_json_;
  boost::json::array applications_;
  boost::json::array warnings_;
  boost::json::array errors_;
};

}  // namespace muster::apps::app
