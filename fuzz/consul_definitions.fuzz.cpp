// A file in an agent's folder of definitions, read as HCL and as JSON.

#include "fuzz/target.hpp"
#include "muster/grid/front_end/consul/definition_file.hpp"

namespace fuzz_consul_definitions {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using muster::grid::front_end::consul::file_syntax;
  for (const auto syntax : {file_syntax::hcl, file_syntax::json}) {
    (void)muster::grid::front_end::consul::read_definition_file(std::string(data, data + size), syntax);
  }
}

const fuzz::target registered{"consul_definitions", run};

}  // namespace
}  // namespace fuzz_consul_definitions
