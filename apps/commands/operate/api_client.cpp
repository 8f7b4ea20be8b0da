#include "apps/commands/operate/api_client.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "muster/grid/api/texts.hpp"

namespace muster::apps::operate {

result<json::value> api_client::call(const std::string& method, std::initializer_list<std::string_view> path,
                                     const pairs& parameters) const {
  if (!client_) return fail(client_.error());
  return call_route(*client_, method, path, parameters);
}

result<json::value> call_route(const ice::admin_client& client, const std::string& method,
                               std::initializer_list<std::string_view> path, const pairs& parameters) {
  std::string target = "/api/v1";
  for (const auto segment : path) target.append("/").append(api::percent_encode(segment));
  char separator = '?';
  for (const auto& [key, value] : parameters) {
    target += fmt::format("{}{}={}", std::exchange(separator, '&'), key, api::percent_encode(value));
  }
  const auto answer = client.call({method, target});
  if (!answer) return fail(answer.error());
  json::error_code damage;
  auto body = json::parse(answer->body, damage);
  if (damage) return fail(errc::corrupt, "the registry's answer is not JSON");
  if (answer->status != 200) return fail(errc::conflict, "{}", field(body, "error"));
  return body;
}

std::string field(const json::value& object, std::string_view name) {
  const auto* member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  if (member == nullptr || member->is_null()) return {};
  if (member->is_double()) return fmt::format("{:.2f}", member->get_double());
  return member->is_string() ? std::string{member->get_string()} : json::serialize(*member);
}

}  // namespace muster::apps::operate
