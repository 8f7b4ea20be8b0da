// A worker of the pool; see README.md.
#include <iostream>

#include "worker.hpp"

int main(int argc, char** argv) try {
  muster::node node{argc, argv, {.holds_readiness = true}};
  primes::offer_worker(node);
  return node.run();
} catch (const std::exception& failure) {
  std::cerr << "error: " << failure.what() << "\n";
  return 1;
}
