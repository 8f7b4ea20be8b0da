// A plain Ice server that the node daemon starts in tests. These properties control its behaviour:
//
//   Test.Journal=FILE       appends a line for each event: "started", "signal N", "shutdown", "ended"
//   Test.ExitCode=N         exits with N before it registers anything
//   Test.StartGate=FILE     registers its `Ice::Process` object, but activates its adapters only once FILE exists
//   Test.StopGate=FILE      after a shutdown or SIGTERM, exits only once FILE exists
//   Test.SkipAdapter=NAME   never activates this adapter

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>
#include <thread>

#include <Ice/Ice.h>

#include "tests/integration/servers/adapters.hpp"

namespace {

constexpr std::chrono::milliseconds poll_interval{10};

void record(const std::string& journal, const std::string& event) {
  if (!journal.empty()) std::ofstream{journal, std::ios::app} << event << '\n';
}

bool is_closed(const std::string& gate) { return !gate.empty() && !std::filesystem::exists(gate); }

void pause_briefly() {
  std::this_thread::sleep_for(poll_interval);  // tidy: allow, because we poll for a file that the test creates
}

int serve(const Ice::PropertiesPtr& properties, Ice::CtrlCHandler& interrupts) {
  const auto journal = properties->getProperty("Test.Journal");
  record(journal, "started");
  if (const int code = properties->getPropertyAsIntWithDefault("Test.ExitCode", -1); code >= 0) return code;

  Ice::InitializationData init_data;
  init_data.properties = properties;
  const Ice::CommunicatorHolder holder{init_data};
  interrupts.setCallback([communicator = holder.communicator(), journal](int signal_number) {
    record(journal, "signal " + std::to_string(signal_number));
    if (signal_number != SIGHUP) communicator->shutdown();
  });
  while (is_closed(properties->getProperty("Test.StartGate")) && !holder->isShutdown()) pause_briefly();
  const auto is_wanted = [&](const std::string& name) { return name != properties->getProperty("Test.SkipAdapter"); };
  if (!holder->isShutdown()) muster::tests::activate_adapters(holder.communicator(), is_wanted);
  std::cerr << "test_server has registered\n";
  holder->waitForShutdown();
  record(journal, "shutdown");
  while (is_closed(properties->getProperty("Test.StopGate"))) pause_briefly();
  record(journal, "ended");
  return 0;
}

}  // namespace

int main(int argc, char* argv[]) {
  try {
    // The handler blocks signals. It must exist before other threads start, so that they inherit the signal mask.
    Ice::CtrlCHandler interrupts;
    return serve(Ice::createProperties(argc, argv), interrupts);
  } catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
  }
}
