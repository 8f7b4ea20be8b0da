// An ordinary Ice program, as a user would write it. It uses no code of Muster, and finds the registry only through
// `Ice.Default.Locator`.
//
//   hello_client serve IDENTITY   activates the adapter `Hello`, prints "ready", and serves until SIGTERM
//   hello_client ping PROXY       reads one number per line from standard input, and sends that many pings. It locates
//                                 the object again for every ping. Then it prints how many pings succeeded, how many
//                                 failed, and how many milliseconds the slowest took.

#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <string>

#include <Ice/Ice.h>

namespace {

class hello final : public Ice::Object {
 public:
  Ice::StringSeq ice_ids(const Ice::Current&) const override { return {"::Demo::Hello", "::Ice::Object"}; }
  std::string ice_id(const Ice::Current&) const override { return "::Demo::Hello"; }
};

int serve(const Ice::CommunicatorPtr& communicator, const std::string& identity, Ice::CtrlCHandler& interrupts) {
  interrupts.setCallback([&communicator](int) { communicator->shutdown(); });
  const auto adapter = communicator->createObjectAdapter("Hello");
  adapter->add(std::make_shared<hello>(), Ice::stringToIdentity(identity));
  adapter->activate();
  std::cout << "ready" << std::endl;
  communicator->waitForShutdown();
  return 0;
}

int ping(const Ice::CommunicatorPtr& communicator, const std::string& proxy_text) {
  const auto proxy = communicator->stringToProxy(proxy_text)->ice_locatorCacheTimeout(0);
  for (int count = 0; std::cin >> count;) {
    int succeeded = 0;
    int failed = 0;
    std::chrono::steady_clock::duration slowest{};
    for (int i = 0; i < count; ++i) {
      const auto start_time = std::chrono::steady_clock::now();
      try {
        proxy->ice_ping();
        ++succeeded;
      } catch (const Ice::Exception& error) {
        std::cerr << error << '\n';
        ++failed;
      }
      slowest = std::max(slowest, std::chrono::steady_clock::now() - start_time);
    }
    std::cout << succeeded << ' ' << failed << ' '
              << std::chrono::duration_cast<std::chrono::milliseconds>(slowest).count() << std::endl;
  }
  return 0;
}

}  // namespace

int main(int argc, char* argv[]) {
  try {
    // The handler blocks signals. It must exist before other threads start, so that they inherit the signal mask.
    Ice::CtrlCHandler interrupts;
    Ice::InitializationData init_data;
    init_data.properties = Ice::createProperties(argc, argv);
    const auto arguments = init_data.properties->parseCommandLineOptions("Hello", Ice::argsToStringSeq(argc, argv));
    const Ice::CommunicatorHolder holder{init_data};
    const std::string command = arguments.size() == 3 ? arguments[1] : "";
    if (command == "serve") return serve(holder.communicator(), arguments[2], interrupts);
    if (command == "ping") return ping(holder.communicator(), arguments[2]);
    std::cerr << "usage: hello_client serve IDENTITY | ping PROXY\n";
  } catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
  }
  return 1;
}
