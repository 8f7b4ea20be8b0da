#include "muster/grid/front_end/api/call.hpp"

#include "muster/base/json_output.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::grid::front_end::api {
namespace {

unsigned status_of(errc code) {
  switch (code) {
    case errc::invalid_argument: return 400;
    case errc::permission_denied: return 403;
    case errc::not_found: return 404;
    case errc::unsupported: return 405;
    case errc::already_exists:
    case errc::conflict:
    case errc::incompatible:
    case errc::locked: return 409;
    case errc::timed_out:
    case errc::outcome_unknown: return 504;
    default: return 503;
  }
}

}  // namespace

std::string_view parameter_of(const parsed_target& target, std::string_view key, std::string_view otherwise) {
  const auto found = target.parameters.find(key);
  return found != target.parameters.end() ? found->second : otherwise;
}

result<bool> flag_of(const parsed_target& target, std::string_view key) {
  const auto value = parameter_of(target, key, "false");
  if (value == "true" || value == "false") return value == "true";
  return fail(errc::invalid_argument, "the parameter '{}' must be true or false", key);
}

void call::answer(const json::value& content) const { done({.body = serialize_json(content)}); }

response to_response(const error& cause, unsigned status) {
  return {status != 0 ? status : status_of(cause.code),
          serialize_json(json::object{{"error", text(cause.message)}, {"code", to_string(cause.code)}})};
}

response bootstrap_refusal(const error& cause) {
  if (cause.code != errc::already_exists) return to_response(cause);
  const json::object body{
      {"error", text(cause.message)}, {"code", to_string(errc::conflict)}, {"reason", already_bootstrapped}};
  return {status_of(errc::conflict), serialize_json(body)};
}

void call::refuse(const error& cause) const { done(to_response(cause)); }

registry::admin_answer<void> call::then(void (*describe)(const call&)) const {
  return [asked = *this, describe](const registry::admin_result<void>& outcome) mutable {
    asked.state = asked.replica.runtime.current();
    outcome ? describe(asked) : asked.refuse(outcome.error().cause);
  };
}

json::string text(std::string_view value) { return to_json_text(value); }

json::value text_or_null(std::string_view value) { return value.empty() ? json::value{} : json::value(text(value)); }

}  // namespace muster::grid::front_end::api
