#include <iostream>
#include "muster/muster.hpp"
namespace receptionist = muster::receptionist;

struct job { static constexpr std::string_view message_name = "shop.job"; std::string text; };
const muster::cluster_key<job> printers{"printers"};

class printer : public muster::actor_of<job> {
 public:
  void on_start(context& self) override {
    self.receptionist().tell(receptionist::register_{printers, self.self()}.while_alive());
  }
  void receive(context& self, job work) { std::cout << self.self() << " prints " << work.text << std::endl; }
};

class clerk : public muster::actor_of<muster::listing<job>, muster::subscribe_rejected<job>> {
 public:
  void on_start(context& self) override { self.receptionist().tell(receptionist::subscribe{printers, self.self()}); }
  void receive(muster::listing<job> listing) {
    if (has_printed_ || listing.refs.empty()) return;
    listing.refs.front().tell(job{"an invoice"});
    has_printed_ = true;
  }
  void receive(context& self, muster::subscribe_rejected<job> rejection) {
    std::cerr << "cannot subscribe to " << rejection.key << ": " << rejection.reason << "\n";
    self.system().begin_shutdown();
  }

 private:
  bool has_printed_{false};
};

int main(int argc, char** argv) {
  muster::node node{argc, argv};
  node.spawn<printer>("laser");
  node.spawn<clerk>("clerk");
  return node.run();
}
