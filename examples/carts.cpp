// carts: an actor for each shopping cart, spread over the nodes. A cart stores its items in SQLite, so the items
// survive the failure of the cart's node. All nodes use one database file, so they must run on one machine.
//
//   example-carts carts.db --name anna           start two or three; type "CART ITEM", such as "4711 tea"
#include <sqlite3.h>

#include <iostream>

#include <fmt/ranges.h>

#include "examples/print_line.hpp"
#include "muster/muster.hpp"
#include "muster/placement/entities.hpp"

namespace {

using texts = std::vector<std::string>;

void check(int code) {
  if (code != SQLITE_OK) throw std::runtime_error{sqlite3_errstr(code)};
}

// Returns the first column of each row. Several threads call it at once, so each call has its own connection.
texts query(const std::string& file, const char* sql, const texts& values = {}) {
  sqlite3* connection = nullptr;
  const int code = sqlite3_open(file.c_str(), &connection);
  const std::unique_ptr<sqlite3, int (*)(sqlite3*)> closer{connection, sqlite3_close};
  check(code);
  sqlite3_busy_timeout(connection, 10'000);
  sqlite3_stmt* statement = nullptr;
  check(sqlite3_prepare_v2(connection, sql, -1, &statement, nullptr));
  int index = 0;
  for (const std::string& value : values) sqlite3_bind_text(statement, ++index, value.c_str(), -1, nullptr);
  texts rows;
  while (sqlite3_step(statement) == SQLITE_ROW) {
    rows.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(statement, 0)));
  }
  check(sqlite3_finalize(statement));
  return rows;
}

struct add_item {
  static constexpr std::string_view message_name = "example.add_item";
  using reply = std::string;
  std::string name;
};

class cart : public muster::actor_of<add_item> {
 public:
  cart(std::string key, std::string file) : key_{std::move(key)}, file_{std::move(file)} {}

  void on_start(context& self) override {
    // Messages wait until the cart has its items.
    items_ = *co_await self.run_blocking(query, file_, "SELECT name FROM items WHERE cart = ? ORDER BY position",
                                         texts{key_});
  }

  muster::awaitable<std::string> receive(context& self, add_item message) {
    // Store first, then answer. While this process was paused, another node may have taken over the cart and added
    // an item. Then this insert violates the primary key, and this actor fails.
    co_await self.run_blocking(query, file_, "INSERT INTO items VALUES (?, ?, ?)",
                               texts{key_, std::to_string(items_.size()), message.name});
    items_.push_back(std::move(message.name));
    co_return fmt::format("{} (on {})", fmt::join(items_, ", "), self.self().address().node.name);
  }

 private:
  std::string key_;
  std::string file_;
  texts items_;
};

}  // namespace

int main(int argc, char** argv) try {
  const muster::node node{argc, argv, {.keep_majority = true}};
  const std::string file{node.arguments().empty() ? "carts.db" : node.arguments().front()};
  query(file, "CREATE TABLE IF NOT EXISTS items (cart TEXT, position INT, name TEXT, PRIMARY KEY (cart, position))");
  const muster::entities<add_item> carts{node, "cart", {.members_min = 2}};
  carts.host<cart>(file);  // constructs each cart as `cart(key, file)`
  print_line("the carts are in {}", file);

  for (std::string key, item; std::cin >> key >> item;) {
    const auto answer = node.system().ask(carts.ref(key), add_item{item}, std::chrono::seconds{30}).get();
    print_line("cart {}: {}", key, answer ? *answer : answer.error().message);
  }
} catch (const std::exception& exception) {
  fmt::print(stderr, "example-carts: {}\n", exception.what());
  return 1;
}
