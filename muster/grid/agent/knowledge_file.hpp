#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include "muster/base/event.hpp"
#include "muster/grid/services/agents/knowledge.hpp"
#include "muster/grid/services/monitor.hpp"
#include "muster/os/strand.hpp"

namespace muster::agent_runtime {

/// Keeps what an agent knows of its grid on the disk, on a thread of its own. The file has a byte with its format, a
/// `stored_knowledge`, and a checksum of eight bytes. Only one thread calls it.
class knowledge_file {
 public:
  using knowledge_pointer = std::shared_ptr<const agents::knowledge>;

  knowledge_file(std::filesystem::path file, std::function<knowledge_pointer()> current, event_log& log)
      : file_{std::move(file)}, current_{std::move(current)}, log_{log} {}

  /// Nothing if the file is missing or damaged.
  [[nodiscard]] std::optional<agents::stored_knowledge> load() const;
  void remove() const;
  /// Saves each change soon. The larger the file, the longer that may take.
  void start() {
    strand_.post([this] { look(); });
  }
  /// Saves a last time, and waits for that. Later calls do nothing. Only a reload has `handed_over`.
  void stop(const std::optional<services::ttl_remainders>& handed_over);

 private:
  void look();
  void save(const knowledge_pointer& known, const std::optional<services::ttl_remainders>& handed_over);

  const std::filesystem::path file_;
  const std::function<knowledge_pointer()> current_;
  event_log& log_;
  bool has_stopped_{false};
  knowledge_pointer saved_;
  instant next_save_at_{};
  bool has_failed_{false};
  os::strand strand_{{.name = "agent knowledge"}};
};

}  // namespace muster::agent_runtime
