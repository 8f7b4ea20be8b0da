// carts: an actor for each shopping cart, spread over the nodes. A cart stores its items in SQLite, so the items
// survive the failure of the cart's node. All nodes use one database file, so they must run on one machine.
//
//   example-carts carts.db --name anna           start two or three; type "CART ITEM", such as "4711 tea"
#include <sqlite3.h>

#include <chrono>
#include <initializer_list>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "examples/program.hpp"
#include "muster/placement/entities.hpp"

namespace example {
namespace {

// One connection for all carts of a node.
class database {
 public:
  explicit database(const std::string& file) {
    sqlite3* connection = nullptr;
    const int code = sqlite3_open(file.c_str(), &connection);
    connection_.reset(connection, sqlite3_close);
    check(code);
    sqlite3_busy_timeout(connection, 10'000);
    query("CREATE TABLE IF NOT EXISTS items (cart TEXT, position INTEGER, name TEXT, PRIMARY KEY (cart, position))",
          {});
  }

  // Returns the first column of each row.
  std::vector<std::string> query(const char* sql, std::initializer_list<std::string> values) {
    // Run one statement at a time. Normally a write waits until other nodes release the file lock. But while another
    // thread reads on this connection, SQLite fails the write instead of waiting.
    const std::unique_ptr<sqlite3_mutex, void (*)(sqlite3_mutex*)> lock{sqlite3_db_mutex(connection_.get()),
                                                                        sqlite3_mutex_leave};
    sqlite3_mutex_enter(lock.get());
    sqlite3_stmt* statement = nullptr;
    check(sqlite3_prepare_v2(connection_.get(), sql, -1, &statement, nullptr));
    int index = 0;
    for (const std::string& value : values) sqlite3_bind_text(statement, ++index, value.c_str(), -1, nullptr);
    std::vector<std::string> rows;
    while (sqlite3_step(statement) == SQLITE_ROW) {
      rows.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(statement, 0)));
    }
    check(sqlite3_finalize(statement));
    return rows;
  }

 private:
  static void check(int code) {
    if (code != SQLITE_OK) throw std::runtime_error{sqlite3_errstr(code)};
  }

  std::shared_ptr<sqlite3> connection_;
};

struct add_item {
  static constexpr std::string_view message_name = "example.add_item";
  std::string name;
  muster::actor_ref<std::string> reply_to;
};

class cart : public muster::actor<add_item> {
 public:
  cart(std::string key, database store)
      : key_{std::move(key)},
        store_{std::move(store)},
        items_{store_.query("SELECT name FROM items WHERE cart = ? ORDER BY position", {key_})} {}

  void receive(context& self, add_item message) override {
    // Store first, then answer. While this process was paused, another node may have taken over the cart and added
    // an item. Then this insert violates the primary key, and this actor fails.
    store_.query("INSERT INTO items VALUES (?, ?, ?)", {key_, std::to_string(items_.size()), message.name});
    items_.push_back(std::move(message.name));
    message.reply_to.tell(fmt::format("{} (on {})", fmt::join(items_, ", "), self.self().address().node.name));
  }

 private:
  std::string key_;
  database store_;
  std::vector<std::string> items_;
};

void run(const arguments& args) {
  const database store{args.words.empty() ? "carts.db" : args.words[0]};
  muster::actor_system system{"examples", {.runs_on = muster::os::actor_pool::make({}).value()}};
  const auto cluster = muster::cluster::join(
      system, {.name = args.name, .listen = args.listen, .seeds = args.seeds, .keep_majority = true, .rejoin = true});
  const muster::entities<add_item> carts{
      system, cluster, "cart", {.members_min = 2, .actors = {.threads = muster::actor_threads::blocking}}};
  carts.host<cart>(store);  // constructs each cart as `cart(key, store)`
  print_line("{} listens: {}", args.name, cluster->address());

  for (std::string key, item; std::cin >> key >> item;) {
    const auto make_request = [&](auto reply_to) { return add_item{item, reply_to}; };
    const auto answer = system.ask<std::string>(carts.ref(key), make_request, std::chrono::seconds{30}).get();
    print_line("cart {}: {}", key, answer ? *answer : answer.error().message);
  }
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) {
  try {
    example::run(example::read_arguments(argc, argv, "example-carts [FILE]"));
  } catch (const std::exception& exception) {
    fmt::print(stderr, "example-carts: {}\n", exception.what());
    return 1;
  }
}
