#include "muster/net/event_loop.hpp"

#include <stdexcept>
#include <thread>
#include <unordered_map>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "muster/os/thread_start.hpp"

namespace muster::net {

namespace asio = boost::asio;

struct event_loop::parts {
  using executor = asio::io_context::executor_type;
  using descriptor = asio::posix::basic_stream_descriptor<executor>;
  using timer = asio::steady_timer::rebind_executor<executor>::other;

  asio::io_context context{/*concurrency_hint=*/1};
  asio::executor_work_guard<executor> keep_running{context.get_executor()};
  // An unused timer. It makes Asio open its file descriptors now, while `start` can still report a failure.
  timer first_user{context};
  std::unordered_map<int, descriptor> sockets;  // not owned, so they are released instead of closed
  const std::shared_ptr<os::name_resolver> resolver{std::make_shared<os::name_resolver>()};
  std::thread thread;
};

event_loop::event_loop() = default;

event_loop::~event_loop() { stop(); }

result<void> event_loop::start(const std::string& thread_name) {
  try {
    auto made = std::make_unique<parts>();
    made->thread = os::start_thread(thread_name, [&context = made->context] { context.run(); });
    const mutex_guard lock{mutex_};
    parts_ = std::move(made);
    return {};
  } catch (const refused& failure) {
    return fail(failure.cause());
  } catch (const std::runtime_error& exception) {
    return fail(errc::limit_exceeded, "the thread '{}' cannot start: {}", thread_name, exception.what());
  }
}

void event_loop::stop() {
  mutex_lock lock{mutex_};
  const auto stopped = std::move(parts_);
  if (!stopped) return;
  for (auto& [number, socket] : stopped->sockets) socket.release();
  lock.unlock();
  stopped->context.stop();
  stopped->thread.join();
}

void event_loop::post(task callback) {
  const mutex_guard lock{mutex_};
  if (parts_) asio::post(parts_->context, [run = std::move(callback)]() mutable { run(); });
}

void event_loop::after(duration delay, task callback) {
  const mutex_guard lock{mutex_};
  if (!parts_) return;
  const auto timer = std::make_shared<parts::timer>(parts_->context, delay);
  timer->async_wait([timer, run = std::move(callback)](const boost::system::error_code&) mutable { run(); });
}

void event_loop::when_ready(int socket, readiness wanted, task callback) {
  mutex_lock lock{mutex_};
  if (!parts_) return;
  auto& watched = parts_->sockets.try_emplace(socket, parts_->context).first->second;
  boost::system::error_code refusal;
  if (!watched.is_open()) watched.assign(socket, refusal);
  if (refusal) {
    // The kernel cannot watch another socket, so fall back to polling.
    lock.unlock();
    return after(std::chrono::milliseconds{10}, std::move(callback));
  }
  watched.async_wait(wanted == readiness::readable ? parts::descriptor::wait_read : parts::descriptor::wait_write,
                     [run = std::move(callback)](const boost::system::error_code& outcome) mutable {
                       if (outcome != asio::error::operation_aborted) run();
                     });
}

void event_loop::forget(int socket) {
  const mutex_guard lock{mutex_};
  if (!parts_) return;
  if (auto entry = parts_->sockets.extract(socket)) entry.mapped().release();
}

void event_loop::resolve(const std::string& host, os::name_resolver::callback callback) {
  mutex_lock lock{mutex_};
  const auto resolver = parts_ ? parts_->resolver : nullptr;
  lock.unlock();
  if (!resolver) return;
  resolver->resolve(host, [this, run = std::move(callback)](const os::resolution& found) {
    post([run, addresses = found.usable()] { run(addresses); });
  });
}

}  // namespace muster::net
