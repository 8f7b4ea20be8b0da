#include "sim/load/backlog.hpp"

#include <utility>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster::sim::load {
namespace {

using namespace std::chrono_literals;

struct receipt {
  static constexpr std::string_view message_name = "sim.load.receipt";
  using reply = void;
  std::string stream{};
  std::uint64_t number{0};
  duration length{};
};

constexpr int shelf_count = 4;
const service_key<receipt> archive_key{"archive"};

}  // namespace

struct backlog::handles {
  cluster::singleton<receipt> archive;
  entities<receipt> shelves;
};

class backlog::archivist : public actor_of<receipt> {
 public:
  archivist(const std::string& /*key*/, backlog* owner) : owner_{*owner} {}

  awaitable<void> receive(context& self, receipt filed) {
    auto filing = self.sleep(filed.length);
    co_await filing;
    --owner_.open_count_;
    const std::uint64_t due = owner_.streams_[filed.stream].handled++;
    if (filed.number == due) co_return;
    owner_.run_.report_violation("message {} {} is handled in the place of {}", filed.number, filed.stream, due);
  }

 private:
  backlog& owner_;
};

backlog::backlog(programs::run_state& run) : run_{run} {}

backlog::~backlog() = default;

void backlog::host(programs::process& started, const placement_options& options) {
  const service_host services{*started.system, started.node};
  const auto& added = handles_[&started] = std::make_unique<handles>(
      handles{.archive = {*started.system, started.node, services.receptionist(), archive_key, options},
              .shelves = {*started.system, started.node, "shelf", options}});
  added->archive.host<archivist>(std::string{}, this);
  added->shelves.host<archivist>(this);
}

void backlog::send(const programs::process& from, int count) {
  const handles& local = *handles_.at(&from);
  const auto on_answer = [this](const result<void>& answer) {
    --open_count_;
    if (!answer) run_.report_violation("an ask of a backlog fails: {}", answer.error().message);
  };
  for (int shelf = 0; shelf <= shelf_count; ++shelf) {
    const auto to = shelf == shelf_count ? local.archive.ref() : local.shelves.ref(std::to_string(shelf));
    const std::string name = fmt::format("from {} to {}", from.name, to.path());
    for (int i = 0; i < count; ++i) {
      receipt next{name, streams_[name].sent++, run_.random.chance(1, 100) ? 4s : duration{50ms}};
      const bool asks = run_.random.chance(1, 2);
      open_count_ += asks ? 2 : 1;
      asks ? from.system->ask(to, std::move(next), 1h, on_answer) : to.tell(std::move(next));
    }
  }
}

}  // namespace muster::sim::load
