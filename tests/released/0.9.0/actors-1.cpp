#include <iostream>
#include "muster/muster.hpp"

struct deposit { int cents; };
struct withdraw { using reply = int; int cents; };

class account : public muster::actor_of<deposit, withdraw> {
 public:
  void receive(deposit paid) { balance_ += paid.cents; }
  muster::result<int> receive(withdraw wanted) {
    if (wanted.cents > balance_) return muster::fail(muster::errc::conflict, "there are only {} cents", balance_);
    return balance_ -= wanted.cents;
  }

 private:
  int balance_{0};
};

int main(int argc, char** argv) {
  muster::node node{argc, argv};
  const auto savings = node.spawn<account>("savings");  // a ref, through which all threads may send
  savings.tell(deposit{100});
  for (const int cents : {70, 70}) {
    const auto left = node.system().ask(savings, withdraw{cents}).get();
    std::cout << (left ? std::to_string(*left) + " cents are left" : left.error().message) << "\n";
  }
}
