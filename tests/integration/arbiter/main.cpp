// Calls an arbiter's port. The argument is a JSON object of options. Each line of input is a call: {} reads, and
// {"version": ..., "value": ...} replaces. Each line of output is an answer. The end of input destroys the port.

#include <iostream>
#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "muster/arbiter/connect.hpp"
#include "muster/base/duration_text.hpp"

namespace {

namespace json = boost::json;
namespace arbiter = muster::arbiter;

std::string text(const json::object& fields, const char* name) {
  return fields.contains(name) ? std::string{fields.at(name).as_string()} : "";
}

arbiter::options to_options(const json::object& fields) {
  arbiter::options settings{.kind = text(fields, "kind"),
                            .key = text(fields, "key"),
                            .kubernetes_namespace = text(fields, "namespace"),
                            .ca_file = text(fields, "ca-file"),
                            .cert_file = text(fields, "cert-file"),
                            .key_file = text(fields, "key-file"),
                            .user = text(fields, "user"),
                            .password_file = text(fields, "password-file"),
                            .token_file = text(fields, "token-file"),
                            .timeout = muster::parse_duration(text(fields, "timeout")).value()};
  for (const auto& url : fields.at("endpoints").as_array()) settings.endpoints.emplace_back(url.as_string());
  return settings;
}

void print(const muster::result<arbiter::record>& answer) {
  const auto fields =
      answer ? json::object{{"version", answer->version}, {"value", answer->value}}
             : json::object{{"error", to_string(answer.error().code)}, {"message", answer.error().message}};
  std::cout << json::serialize(fields) << std::endl;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto fields = json::parse(argv[1]).as_object();
  const auto port = arbiter::connect(to_options(fields), muster::parse_duration(text(fields, "lease")).value());
  if (!port) {
    print(muster::fail(port.error()));
    return 1;
  }
  for (std::string line; std::getline(std::cin, line);) {
    const auto call = json::parse(line).as_object();
    if (call.empty()) {
      (*port)->read(print);
    } else {
      (*port)->replace({text(call, "version"), text(call, "value")}, print);
    }
  }
}
