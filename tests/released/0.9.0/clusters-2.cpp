#include <iostream>
#include "muster/muster.hpp"

struct job { static constexpr std::string_view message_name = "shop.job"; std::string text; };
const muster::cluster_key<job> printers{"printers"};

muster::result<void> send_lines(muster::node& node) {
  const auto found = node.receptionist().find_complete(printers).get();
  if (!found) return muster::fail(found.error());
  if (found->refs.empty()) return muster::fail(muster::errc::not_found, "no printer is running");
  const auto printer = found->refs[0];
  for (std::string line; std::getline(std::cin, line);) {
    if (auto room = muster::wait_for_room(node.system(), printer, std::chrono::minutes{10}); !room) return room;
    printer.tell(job{line});
  }
  return node.finish();
}

int main(int argc, char** argv) {
  muster::node node{argc, argv, {.guest = true}};
  const auto outcome = send_lines(node);
  if (!outcome) std::cerr << "error: " << outcome.error().message << "\n";
  return outcome ? 0 : 1;
}
