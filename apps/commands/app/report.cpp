#include "apps/commands/app/report.hpp"

#include "apps/subcommands.hpp"
#include "muster/base/json_output.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps::app {

void report::add(boost::json::object result, std::string_view text) {
  if (writes_json_) {
    applications_.emplace_back(std::move(result));
  } else {
    fmt::print("{}", text);
  }
}

void report::warn(std::string_view message) {
  print_warning(program_, message);
  warnings_.emplace_back(grid::front_end::api::to_json_text(message));
}

void report::add_error(const error& cause) {
  print_error(program_, cause.message);
  errors_.emplace_back(boost::json::object{{"code", to_string(cause.code)},
                                           {"message", grid::front_end::api::to_json_text(cause.message)}});
}

int report::finish() {
  if (writes_json_) {
    const boost::json::object document{
        {"applications", std::move(applications_)}, {"warnings", warnings_}, {"errors", errors_}};
    fmt::print("{}\n", serialize_json(document));
  }
  return has_errors() ? 1 : 0;
}

}  // namespace muster::apps::app
