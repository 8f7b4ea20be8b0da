// bin/bench-grpc: the side of gRPC in ./dev bench receptionist. It accepts `version`, `payload-asks` of muster_peer.hpp
// and:
//
//     publish        starts an echo server on loopback; returns its port
//     connect PORT   connects to that server of another process
//
// Each side has one thread on a completion queue, which is gRPC's fastest API. The message is Protobuf's `BytesValue`,
// and the stub and the service are generic, so that the build needs no code generator.
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include <google/protobuf/wrappers.pb.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "bench/receptionist/peers/commands.hpp"

namespace muster::bench {
namespace {

using payload = google::protobuf::BytesValue;

/// Waits for the only open operation of the queue. Returns whether it has succeeded.
[[nodiscard]] bool await_operation(grpc::CompletionQueue& queue) {
  void* tag = nullptr;
  bool has_succeeded = false;
  return queue.Next(&tag, &has_succeeded) && has_succeeded;
}

/// Answers one call at a time, on its own thread, until the process exits.
class echo_server {
 public:
  echo_server() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterAsyncGenericService(&service_);
    queue_ = builder.AddCompletionQueue();
    server_ = builder.BuildAndStart();
    if (!server_) throw std::runtime_error{"gRPC cannot listen on 127.0.0.1"};
    std::thread{[this] {
      for (;;) answer_call();
    }}.detach();
  }

  [[nodiscard]] int port() const noexcept { return port_; }

 private:
  void answer_call() {
    grpc::GenericServerContext context;
    grpc::GenericServerAsyncReaderWriter stream{&context};
    service_.RequestCall(&context, &stream, queue_.get(), queue_.get(), this);
    if (!await_operation(*queue_)) return;
    grpc::ByteBuffer request;
    stream.Read(&request, this);
    if (!await_operation(*queue_)) return;
    // Decode and encode the message, as a generated service does, and as Muster does.
    payload message;
    grpc::ByteBuffer reply;
    bool owns_buffer = false;
    auto status = grpc::SerializationTraits<payload>::Deserialize(&request, &message);
    if (status.ok()) status = grpc::SerializationTraits<payload>::Serialize(message, &reply, &owns_buffer);
    stream.WriteAndFinish(reply, {}, status, this);
    (void)await_operation(*queue_);  // the client reports a failure
  }

  int port_{0};
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
};

class echo_client {
 public:
  explicit echo_client(std::uint64_t port) : stub_{make_channel(port)} {}

  /// Returns the nanoseconds for `count` unary calls, one at a time. Each sends the reply of the previous one.
  std::int64_t time_calls(std::uint64_t count, std::uint64_t payload_bytes) {
    payload request;
    request.set_value(std::string(payload_bytes, 'x'));
    const auto start_time = std::chrono::steady_clock::now();
    for (std::uint64_t i = 0; i < count; ++i) {
      request = call(request);
      if (request.value().size() != payload_bytes) throw std::runtime_error{"a reply has the wrong size"};
    }
    return std::chrono::nanoseconds{std::chrono::steady_clock::now() - start_time}.count();
  }

 private:
  static std::shared_ptr<grpc::Channel> make_channel(std::uint64_t port) {
    grpc::ChannelArguments settings;
    settings.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    settings.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);  // Muster does not retry an ask of a single actor either
    return grpc::CreateCustomChannel("ipv4:127.0.0.1:" + std::to_string(port), grpc::InsecureChannelCredentials(),
                                     settings);
  }

  payload call(const payload& request) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds{30});
    payload reply;
    grpc::Status status;
    const auto pending = stub_.PrepareUnaryCall(&context, "/bench.Echo/Call", request, &queue_);
    pending->StartCall();
    pending->Finish(&reply, &status, this);
    if (!await_operation(queue_) || !status.ok()) throw std::runtime_error{"a call failed: " + status.error_message()};
    return reply;
  }

  grpc::TemplatedGenericStub<payload, payload> stub_;
  grpc::CompletionQueue queue_;
};

}  // namespace
}  // namespace muster::bench

int main() {
  using namespace muster::bench;
  std::optional<echo_server> server;
  std::optional<echo_client> client;
  peer_commands commands;
  commands["publish"] = [&](const peer_arguments&) { return (server ? *server : server.emplace()).port(); };
  commands["connect"] = [&](const peer_arguments& args) {
    client.emplace(args.at(0));
    return 0;
  };
  commands["payload-asks"] = [&](const peer_arguments& args) {
    return client.value().time_calls(args.at(0), args.at(1));
  };
  serve_commands("gRPC " + grpc::Version(), commands);
}
