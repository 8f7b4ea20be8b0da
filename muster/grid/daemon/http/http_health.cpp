#include "muster/grid/daemon/http/http_health.hpp"

#include <boost/json/object.hpp>

#include "muster/base/json_output.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::daemon {

namespace {

boost::json::value text_or_null(const std::string& text) {
  if (text.empty()) return nullptr;
  return boost::json::value(escape_invalid_utf8(text));  // not braces, which would make a JSON array
}

}  // namespace

http_response to_http(const health& replica) {
  const boost::json::object body{
      {"status", replica.is_serving ? "serving" : "not serving"},
      {"replica", escape_invalid_utf8(replica.replica)},
      {"role", replica.role},
      {"phase", replica.phase},
      {"master", text_or_null(replica.master)},
      {"term", replica.term},
      {"serial", replica.serial},
      {"trouble", text_or_null(replica.status_message)},
      {"waiting", text_or_null(replica.waiting)},
      {"problems", replica.problems},
  };
  return {replica.is_serving ? 200U : 503U, "application/json", serialize_json(body) + "\n"};
}

}  // namespace muster::grid::daemon
