#include "muster/grid/trust/machine_table.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/record_codec.hpp"

namespace muster::grid::trust {
namespace {

class table_writer : public record_writer<table_writer> {};

class table_reader : public record_reader<table_reader> {
 public:
  using record_reader::record_reader;
};

}  // namespace

machine_table::machine_table(byte_view stored) {
  table_reader in{stored};
  in.get(machines_);
  if (!in.finish("the machines")) machines_.clear();
}

const machine_record& machine_table::get(const std::string& name) const {
  static const machine_record unknown;
  const auto found = machines_.find(name);
  return found != machines_.end() ? found->second : unknown;
}

bool machine_table::put(const std::string& name, machine_record record, std::int64_t now_ms) {
  if (record == get(name)) return false;
  if (machines_.size() >= machines_max && !has(name)) {
    machines_.erase(std::ranges::min_element(machines_, {}, [](const auto& entry) { return entry.second.changed_ms; }));
  }
  record.changed_ms = now_ms;
  machines_[name] = std::move(record);
  return true;
}

bytes machine_table::encode() const {
  table_writer out;
  out.put(machines_);
  return std::move(out).take();
}

std::multimap<std::string, std::string> former_replicas(const machine_table& table,
                                                        const std::vector<std::string>& current) {
  std::multimap<std::string, std::string> out;
  for (const auto& [name, machine] : table.all()) {
    if (!machine.replica_host.empty() && std::ranges::count(current, name) == 0) {
      out.emplace(machine.replica_host, name);
    }
  }
  return out;
}

void add_former_program(machine_record& machine, deployed_program program) {
  auto& programs = machine.former_programs;
  std::erase(programs, program);
  if (programs.size() >= machine_record::former_programs_max) programs.erase(programs.begin());
  programs.push_back(std::move(program));
}

}  // namespace muster::grid::trust
