// traced: one request passes three processes, and each prints its span of the trace. The article "caviar" makes the
// stock's handler block, so that you can find it in the log and with --cluster.http. See docs/guide/clusters.md.
//
//   example-traced stock --name stock --listen 127.0.0.1:4076 --cluster.http=127.0.0.1:9090
//   example-traced orders --name orders --seed 127.0.0.1:4076
//   example-traced buy tea --name buyer --seed 127.0.0.1:4076
#include "examples/print_line.hpp"
#include "muster/muster.hpp"
#include "muster/os/entropy.hpp"

namespace {

using namespace std::chrono_literals;

struct order {
  static constexpr std::string_view message_name = "example.order";
  using reply = std::string;
  std::string article;
};
struct reserve {
  static constexpr std::string_view message_name = "example.reserve";
  using reply = int;  // the shelf
  std::string article;
};

const muster::cluster_key<order> orders_key{"orders"};
const muster::cluster_key<reserve> stock_key{"stock"};

// With a library for tracing, `on_start` would begin one of its spans and keep it in `span.data`.
const muster::trace_hooks print_spans{
    .on_start = [](muster::handler_span& span) { span.context.span_id = muster::os::entropy_seed(); },
    .on_end =
        [](const muster::handler_span& span) {
          print_line("{} parent={:016x} {} {}: waited {} us, took {} us, {}", span.context.traceparent(),
                     span.parent_span_id, span.key, span.message, span.wait_time / 1us, span.handler_time / 1us,
                     to_string(span.outcome));
        }};

int buy(muster::node& node, const std::string& article) {
  // A program that serves HTTP would use `trace_context::parse` on its request's header instead.
  const muster::trace_context root{.trace_id = {muster::os::entropy_seed(), muster::os::entropy_seed()},
                                   .span_id = muster::os::entropy_seed(),
                                   .flags = 1};
  const muster::trace_scope traced{root};
  const auto answer = node.service(orders_key).ask(order{article}, 60s).get();
  print_line("{} {}", root.traceparent(), answer ? *answer : answer.error().message);
  return answer ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  muster::node node{argc, argv, {}, {.hooks = print_spans}};
  const std::vector<std::string>& words = node.arguments();
  if (words.size() == 2 && words[0] == "buy") return buy(node, words[1]);
  if (words == std::vector<std::string>{"orders"}) {
    node.offer(orders_key,
               [stock = node.service(stock_key)](auto& self, order wanted) -> muster::awaitable<std::string> {
                 const auto shelf = co_await self.ask(stock, reserve{wanted.article}, self.time_left());
                 if (!shelf) co_return muster::fail(shelf.error());
                 co_return fmt::format("{} comes from shelf {}", wanted.article, *shelf);
               });
  } else {
    node.offer(stock_key, [](const reserve& wanted) {
      // tidy: allow, because this is the fault that the example shows
      if (wanted.article == "caviar") std::this_thread::sleep_for(3s);
      return static_cast<int>(wanted.article.size());
    });
  }
  return node.run();
}
