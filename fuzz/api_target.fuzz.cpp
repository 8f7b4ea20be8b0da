// The target, the headers and the body of a request to /api/v1/, and a file of tokens.

#include "fuzz/target.hpp"
#include "muster/grid/front_end/api/access.hpp"
#include "muster/grid/front_end/api/application_body.hpp"
#include "muster/grid/front_end/api/instance_request.hpp"
#include "muster/grid/front_end/api/texts.hpp"

namespace fuzz_api_target {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster::grid::front_end::api;
  const std::string text{data, data + size};
  (void)parse_target(text);
  for (const char* method : {"PUT", "POST", "DELETE"}) (void)read_instance_request({method, text});
  (void)parse_authorization(text);
  (void)parse_tokens(text);
  (void)check_origin({text, text}, /*uses_tls=*/false);
  (void)check_host(text, {});
  (void)read_application_body(text);
}

const fuzz::target registered{"api_target", run};

}  // namespace
}  // namespace fuzz_api_target
