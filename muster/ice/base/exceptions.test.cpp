#include <gtest/gtest.h>

#include <Ice/Ice.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::ice {
namespace {

TEST(exceptions, become_errors_that_tell_a_caller_how_to_react) {
  const auto code = [](const auto& exception) { return to_error(std::make_exception_ptr(exception)).code; };
  EXPECT_EQ(code(Ice::InvocationTimeoutException{__FILE__, __LINE__}), errc::timed_out);
  EXPECT_EQ(code(Ice::ConnectTimeoutException{__FILE__, __LINE__}), errc::unavailable);
  EXPECT_EQ(code(Ice::ConnectionRefusedException{__FILE__, __LINE__}), errc::unavailable);
  EXPECT_EQ(code(Ice::ConnectionLostException{__FILE__, __LINE__}), errc::outcome_unknown);
  EXPECT_EQ(code(Ice::ObjectNotExistException{__FILE__, __LINE__}), errc::unavailable);
  EXPECT_EQ(code(Ice::OperationNotExistException{__FILE__, __LINE__}), errc::incompatible);
}

TEST(exceptions, as_text_do_not_name_the_source_files_of_ice) {
  const auto text = to_text(std::make_exception_ptr(Ice::ConnectionRefusedException{"../src/Ice/Network.cpp", 7}));
  EXPECT_EQ(text.find("Network.cpp"), std::string::npos) << text;
  EXPECT_NE(text.find("ConnectionRefusedException"), std::string::npos) << text;
  EXPECT_EQ(text.find('\n'), std::string::npos) << text;
}

}  // namespace
}  // namespace muster::ice
