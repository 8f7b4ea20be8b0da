// Runs the scripts of tests/scenarios/replication. Each command ("> …") is followed by its expected output. With
// MUSTER_REWRITE=1 in the environment the test rewrites the scripts with the actual output, to be reviewed as a diff.
// tests/scenarios/replication/README.md lists the commands.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;

/// Replaces random ids with letters, in the order of their appearance, so that the output is readable and reproducible.
/// An id is a UUID (36 characters) or its first 8 hex digits.
class id_abbreviator {
 public:
  std::string operator()(const std::string& input) {
    return replace_ids(
        replace_ids(input, /*length=*/36, [](const std::string& word) { return uuid::parse(word).has_value(); }),
        /*length=*/8,
        [&](const std::string& word) { return word.find_first_not_of("0123456789abcdef") == std::string::npos; });
  }

 private:
  template <typename Predicate>
  std::string replace_ids(const std::string& input, std::size_t length, const Predicate& is_id) {
    std::string out;
    for (std::size_t offset = 0; offset < input.size();) {
      const std::string word = input.substr(offset, length);
      const bool starts_word = offset == 0 || std::isalnum(static_cast<unsigned char>(input[offset - 1])) == 0;
      const bool ends_word =
          offset + length >= input.size() || std::isalnum(static_cast<unsigned char>(input[offset + length])) == 0;
      if (word.size() == length && starts_word && ends_word && is_id(word)) {
        const auto it = letters_.try_emplace(word, std::string(1, static_cast<char>('A' + letters_.size()))).first;
        out += it->second;
        offset += length;
      } else {
        out += input[offset++];
      }
    }
    return out;
  }

  std::map<std::string, std::string> letters_;
};

class script {
 public:
  script() {
    cluster_.faults.delay_max = duration{1};  // a fixed delay, so that the order of messages is not random
    cluster_.on_send = [this](const std::string& from, const std::string& to, const message& message) {
      if (is_tracing_) out_ += fmt::format("  {} -> {}: {}\n", from, to, describe_message(message));
    };
    cluster_.on_answer = [this](cluster::node& node, const completion& reply) {
      out_ += fmt::format(
          "{} answers {}: {}\n", node.name, request_by_ticket_[reply.id.value()],
          reply.outcome ? fmt::format("done as {}", *reply.outcome)
                        : fmt::format("{} ({})", to_string(reply.outcome.error().code), reply.outcome.error().message));
    };
    cluster_.after_effects = [this](cluster::node& node) {
      for (std::size_t& index = printed_event_counts_[node.name]; index < node.events.size(); ++index) {
        out_ += fmt::format("{} {}: {}\n", node.name, to_string(node.events[index].kind), node.events[index].message);
      }
    };
  }

  std::string run(const std::string& command) {
    out_.clear();
    std::istringstream stream{command};
    std::vector<std::string> words;
    for (std::string word; stream >> word;) {
      words.push_back(word);
    }
    execute(words);
    return abbreviate_ids_(out_);
  }

 private:
  static std::string describe_message(const message& message) {
    struct visitor {
      std::string operator()(const describe&) { return "who are you?"; }
      std::string operator()(const description& content) {
        return fmt::format("{} {} at {}", to_string(content.from.role), to_string(content.from.phase),
                           content.from.history.last);
      }
      std::string operator()(const open& content) {
        return fmt::format("open to {} from {}", content.purpose == open_purpose::follow ? "follow" : "copy",
                           content.from.history.last);
      }
      std::string operator()(const refused& content) { return fmt::format("refused, {}", to_string(content.reason)); }
      std::string operator()(const opened& content) {
        return fmt::format("opened, catch up by {}", content.plan == catch_up_plan::log ? "log" : "snapshot");
      }
      std::string operator()(const append& content) {
        return content.entries.empty()
                   ? fmt::format("nothing after {}, acknowledged {}", content.previous, content.acknowledged)
                   : fmt::format("changes {} to {}, acknowledged {}", content.entries.front().number,
                                 content.entries.back().number, content.acknowledged);
      }
      std::string operator()(const appended& content) { return fmt::format("have {}", content.last); }
      std::string operator()(const snapshot_chunk& content) {
        return fmt::format("chunk {}{}", content.index, content.is_last ? ", the last" : "");
      }
      std::string operator()(const snapshot_received& content) {
        return fmt::format("have chunks below {}", content.next_index);
      }
      std::string operator()(const rejoin&) { return "rejoin"; }
      std::string operator()(const closed& content) { return fmt::format("closed, {}", to_string(content.reason)); }
    };
    return std::visit(visitor{}, message);
  }

  void execute(const std::vector<std::string>& words) {
    const auto& verb = words.at(0);
    if (verb == "start") {
      start(words);
    } else if (verb == "run") {
      cluster_.run(milliseconds{std::stoi(words.at(1))});
    } else if (verb == "until") {
      const bool reached =
          cluster_.run_until([&] { return phase_of(words.at(1)) == words.at(2); }, milliseconds{60'000});
      out_ += reached ? "" : fmt::format("{} is {}\n", words.at(1), phase_of(words.at(1)));
    } else if (verb == "propose") {
      propose(words.at(1), {words.begin() + 2, words.end()});
    } else if (verb == "barrier") {
      request_by_ticket_[last_ticket_ + 1] = "barrier";
      last_ticket_ = cluster_.barrier(words.at(1));
    } else if (verb == "kill") {
      cluster_.crash(words.at(1));
    } else if (verb == "stop") {
      cluster_.stop(words.at(1));
    } else if (verb == "pause") {
      cluster_.pause(words.at(1));
    } else if (verb == "resume") {
      cluster_.resume(words.at(1));
    } else if (verb == "cut") {
      cluster_.cut(words.at(1), words.at(2));
    } else if (verb == "mend") {
      cluster_.heal_all();
    } else if (verb == "disk") {
      set_disk(words.at(1), words.at(2));
    } else if (verb == "trace") {
      is_tracing_ = words.at(1) == "on";
    } else if (verb == "show") {
      show();
    } else {
      out_ += fmt::format("there is no command '{}'\n", verb);
    }
  }

  void start(const std::vector<std::string>& words) {
    auto options = cluster::defaults(words.at(1), words.at(2) == "master" ? role::master : role::slave);
    for (std::size_t i = 3; i < words.size(); ++i) {
      const auto value = [&] { return words[i].substr(words[i].find('=') + 1); };
      if (words[i] == "force") {
        options.force = true;
      } else if (words[i].starts_with("from=")) {
        options.initdb_from_replica = value();
      } else if (words[i].starts_with("slaves=")) {
        options.active_slaves_min = std::stoul(value());
      } else if (words[i].starts_with("log=")) {
        options.log_entries_max = std::stoul(value());
      } else if (words[i].starts_with("message=")) {
        options.message_bytes_max = std::stoul(value());
      } else if (words[i].starts_with("versions=")) {
        // The value is a range such as "2-3".
        options.versions = {static_cast<std::uint8_t>(value()[0] - '0'), static_cast<std::uint8_t>(value()[2] - '0')};
      } else {
        out_ += fmt::format("there is no option '{}'\n", words[i]);
      }
    }
    printed_event_counts_[options.name] =
        cluster_.nodes().contains(options.name) ? cluster_.at(options.name).events.size() : 0;
    cluster_.start(options);
  }

  void propose(const std::string& name, const std::vector<std::string>& changes) {
    for (std::size_t i = 0; i < changes.size(); ++i) {
      request_by_ticket_[last_ticket_ + 1 + i] = changes[i];
    }
    last_ticket_ = cluster_.propose_together(name, changes).back();
  }

  void set_disk(const std::string& name, const std::string& state) {
    auto& commit_error = cluster_.at(name).disk.commit_error;
    commit_error.reset();
    if (state == "full") {
      commit_error = error{errc::storage_full, "the disk is full"};
    } else if (state == "broken") {
      commit_error = error{errc::io_error, "the disk does not answer"};
    }
  }

  std::string phase_of(const std::string& name) {
    const auto& node = cluster_.at(name);
    return node.replica ? std::string{to_string(node.replica->basic_status().phase)} : "down";
  }

  void show() {
    for (auto& [name, node] : cluster_.nodes()) {
      if (!node.replica) {
        out_ += fmt::format("{}: down\n", name);
        continue;
      }
      const history& own_history = node.replica->history();
      std::string content;
      for (const auto& [key, value] : node.machine->published) {
        content += fmt::format(" {}={}", key, value.value);
      }
      out_ += fmt::format("{}: {} {}, term {}, changes {}, acknowledged {}:{}\n", name,
                          to_string(node.replica->basic_status().role), phase_of(name),
                          own_history.terms.current().number,
                          own_history.last, own_history.acknowledged, content);
    }
  }

  cluster cluster_;
  id_abbreviator abbreviate_ids_;
  std::string out_;
  bool is_tracing_{false};
  std::uint64_t last_ticket_{0};  // the cluster numbers its tickets consecutively
  std::map<std::uint64_t, std::string> request_by_ticket_;
  std::map<std::string, std::size_t> printed_event_counts_;
};

/// Runs a script. Returns its comments and commands, with the actual output after each command.
std::string run_script(std::istream& file) {
  script runner;
  std::string out;
  bool in_output = false;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("> ")) {
      out += line + "\n" + runner.run(line.substr(2));
      in_output = true;
    } else if (line.empty() || line.starts_with("#")) {
      out += line + "\n";
      in_output = false;
    } else if (!in_output) {
      out += line + "\n";
    }
  }
  return out;
}

TEST(scenarios, produce_their_recorded_output) {
  const bool rewrite = std::getenv("MUSTER_REWRITE") != nullptr;
  std::size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator{MUSTER_SCENARIOS}) {
    if (entry.path().extension() != ".txt") continue;
    ++count;
    SCOPED_TRACE(entry.path().filename().string());
    std::stringstream content;
    content << std::ifstream{entry.path()}.rdbuf();
    const std::string recorded = content.str();
    const std::string actual = run_script(content);
    if (rewrite) {
      std::ofstream{entry.path()} << actual;
    } else {
      EXPECT_EQ(actual, recorded) << "if the change is intended, run with MUSTER_REWRITE=1 to rewrite the scripts";
    }
  }
  EXPECT_GT(count, 10U);
}

}  // namespace
}  // namespace muster::grid::replication::testing
