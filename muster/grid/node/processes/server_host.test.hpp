#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <condition_variable>
#include <fstream>
#include <map>
#include <mutex>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/configuration.hpp"
#include "muster/grid/node/processes/server_host.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::grid::node::processes {

inline std::string text_of(const std::filesystem::path& file) {
  std::stringstream text;
  text << std::ifstream{file}.rdbuf();
  return text.str();
}

inline void put_file(const std::filesystem::path& file, std::string_view text = "kept") {
  std::filesystem::create_directories(file.parent_path());
  std::ofstream{file} << text;
}

inline struct stat status_of(const std::filesystem::path& file) {
  struct stat status{};
  EXPECT_EQ(::lstat(file.c_str(), &status), 0) << file;
  return status;
}

/// A `server_host` on a scratch directory. Servers run as the test's user, or as `nobody` if the test runs as root.
class host_fixture : public ::testing::Test {
 public:
  using action = decltype(host_action::content);

  host_fixture() {
    ::chmod(scratch.path().c_str(), 0755);
    reopen();
  }

  ~host_fixture() override {
    for (const auto& [id, count] : std::map{pending_ends_}) {
      if (count > 0) signal_and_wait("KILL", id);
    }
    host.reset();
  }

  void reopen(bool allows_root = false) {
    host.reset();
    host = server_host::open({data_dir, logs, allows_root},
                             {[this](const auto& done) { add_event(done_, done.ticket, done); },
                              [this](const auto& end) { add_event(ended_, end.server, end); }})
               .value();
  }

  std::uint64_t post(const std::string& id, action content) {
    host->perform({id, ++last_ticket_, std::move(content)});
    return last_ticket_;
  }

  action_done wait_for_action(std::uint64_t ticket) {
    auto done = take_event(done_, ticket);
    if (done.pid != 0) ++pending_ends_[done.server];
    return done;
  }

  /// Waits for the action. Returns the message of its failure, or "" if it succeeds.
  std::string perform(const std::string& id, action content) {
    return wait_for_action(post(id, std::move(content))).failure.value_or(error{}).message;
  }

  /// Adds the properties that a node adds to a plan, such as Ice.StdOut.
  shared_plan configured(const catalog::descriptor::server_plan& plan) const {
    return std::make_shared<catalog::descriptor::server_plan>(configure(plan, {.output_directory = logs}));
  }

  std::string install(const catalog::descriptor::server_plan& plan) {
    return perform(plan.id, install_server{configured(plan)});
  }
  action_done start(const catalog::descriptor::server_plan& plan) {
    return wait_for_action(post(plan.id, spawn_process{configured(plan)}));
  }

  process_ended wait_for_end(const std::string& id = "s") {
    --pending_ends_[id];
    return take_event(ended_, id);
  }

  process_ended signal_and_wait(const std::string& signal, const std::string& id = "s") {
    EXPECT_EQ(perform(id, signal_process{signal}), "");
    return wait_for_end(id);
  }

  /// A server that runs a shell command, in which `$0` expands to the server's --Ice.Config option.
  static catalog::descriptor::server_plan shell(const std::string& command, const std::string& id = "s") {
    return {.id = id, .executable = "sh", .options = {"-c", command}, .working_directory = "/", .communicators = {{}}};
  }

  const bool is_root = ::geteuid() == 0;
  const tests::scratch_directory scratch;
  const std::filesystem::path data_dir = scratch.path() / "node";
  const std::filesystem::path logs = scratch.path() / "logs";
  const std::filesystem::path server_dir = data_dir / "servers/s";
  std::unique_ptr<server_host> host;

 private:
  template <typename Key, typename Event>
  void add_event(std::map<Key, Event>& events, const Key& key, const Event& event) {
    const std::lock_guard lock{mutex_};
    EXPECT_TRUE(events.emplace(key, event).second) << "reported twice: " << key;
    arrived_.notify_all();
  }

  template <typename Key, typename Event>
  Event take_event(std::map<Key, Event>& events, const Key& key) {
    std::unique_lock lock{mutex_};
    if (arrived_.wait_for(lock, std::chrono::seconds{60}, [&] { return events.contains(key); })) {
      return events.extract(key).mapped();
    }
    ADD_FAILURE() << "not reported: " << key;
    return {};
  }

  std::uint64_t last_ticket_{0};
  std::map<std::string, int> pending_ends_;  ///< by server: successful starts minus calls of `wait_for_end`
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::map<std::uint64_t, action_done> done_;
  std::map<std::string, process_ended> ended_;
};

}  // namespace muster::grid::node::processes
