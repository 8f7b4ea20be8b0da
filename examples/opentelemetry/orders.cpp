// orders: fifty orders overlap in the coroutines of one actor, and OpenTelemetry prints their spans.
//
//   g++ orders.cpp -I../.. $(pkg-config --cflags --libs --static muster-actors) -lopentelemetry_exporter_ostream_span
//       -lopentelemetry_trace -lopentelemetry_resources -lopentelemetry_common
#include <opentelemetry/exporters/ostream/span_exporter_factory.h>
#include <opentelemetry/sdk/trace/simple_processor_factory.h>
#include <opentelemetry/sdk/trace/tracer_provider_factory.h>

#include "examples/opentelemetry/bridge.hpp"

namespace {

namespace otel = opentelemetry;

struct order {
  static constexpr std::string_view message_name = "example.order";
  using reply = void;
  int number;
};
const muster::cluster_key<order> orders_key{"orders"};

}  // namespace

int main(int argc, char** argv) {
  const auto provider =
      otel::sdk::trace::TracerProviderFactory::Create(otel::sdk::trace::SimpleSpanProcessorFactory::Create(
          otel::exporter::trace::OStreamSpanExporterFactory::Create()));
  const auto tracer = provider->GetTracer("shop");
  muster::node node{argc, argv, {}, {.hooks = bridge::connect(tracer)}};

  node.offer(orders_key, {.coroutines_max = 50}, [tracer](auto& self, order wanted) -> muster::awaitable<void> {
    otel::trace::Tracer::GetCurrentSpan()->UpdateName(fmt::format("order {}", wanted.number));
    const otel::trace::Scope packing{tracer->StartSpan(fmt::format("pack {}", wanted.number))};
    co_await self.sleep(std::chrono::milliseconds{20});
    tracer->StartSpan(fmt::format("label {}", wanted.number))->End();
  });

  std::vector<std::future<muster::result<void>>> answers;
  for (int number = 0; number < 50; ++number) {
    const otel::trace::Scope buying{tracer->StartSpan(fmt::format("buy {}", number))};
    answers.push_back(node.service(orders_key).ask(order{number}, std::chrono::minutes{1}));
  }
  return std::ranges::all_of(answers, [](auto& answer) { return answer.get().has_value(); }) ? 0 : 1;
}
