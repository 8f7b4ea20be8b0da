#pragma once

#include <functional>
#include <string>
#include <utility>

#include <Muster/Api.h>

#include "muster/grid/front_end/api/routes.hpp"

namespace muster::grid::ice {

inline constexpr const char* api_facet = "Muster.Api";

/// Passes a request to `front_end::api::handle`. Must not block.
using api_handler =
    std::function<void(const registry::requester&, front_end::api::request, const front_end::api::responder&)>;

/// Serves the facet `Muster.Api` of one administrative session, by passing each request to the API's handler.
class api_servant final : public Muster::Api {
 public:
  api_servant(api_handler handler, registry::requester session)
      : handler_{std::move(handler)}, session_{std::move(session)} {}

  void callAsync(std::string method, std::string target, std::string body,
                 std::function<void(int, const std::string&)> response, std::function<void(std::exception_ptr)>,
                 const Ice::Current&) override {
    handler_(session_, {std::move(method), std::move(target), std::move(body)},
             [response = std::move(response)](const front_end::api::response& answer) {
               response(static_cast<int>(answer.status), answer.body);
             });
  }

 private:
  const api_handler handler_;
  const registry::requester session_;
};

}  // namespace muster::grid::ice
