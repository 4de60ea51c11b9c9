/// Names by a table that the driver is given, before anybody else is asked: Aeron's `csv_table`. Each name
/// has two hosts and a counter by which an operator, or a test, says which of them holds now.
/// threads: resolve and find_interface from one, the rest at start-up.
/// source: Aeron's C driver, `name,host,other-host|name,...` and counters of type 2001.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"
#include "observe/counters.h"
#include "port/resolver.h"

namespace fulmar::drivers {

class TableResolver final : public port::Resolver {
  public:
    static constexpr std::int32_t kCounterType = 2001;
    /// What the counter says of a name. Anything else: it is looked up as if it were not in the table.
    static constexpr std::int64_t kUnknown = -1;
    static constexpr std::int64_t kFirstHost = 0;
    static constexpr std::int64_t kOtherHost = 1;

    struct Entry {
        std::string name;
        std::string first_host;
        std::string other_host;
        observe::Counter choice;
    };

    /// errors: kGeneric naming the row that has not three columns.
    [[nodiscard]] static Result<std::vector<Entry>> parse(std::string_view table);

    /// others: for hosts of the table and names that are not in it; outlives this.
    TableResolver(std::vector<Entry> entries, port::Resolver& others)
        : entries_(std::move(entries)), others_(others) {}

    /// Puts the counters of all names into the driver's file. An entry without one keeps its first host.
    void add_counters(observe::CountersManager& counters, std::int64_t now_ms);

    [[nodiscard]] Result<port::IpAddress> resolve(const std::string& host) override;
    [[nodiscard]] std::optional<Result<port::Addresses>> ask(const std::string& host) override;
    [[nodiscard]] Result<port::IpAddress> find_interface(const port::InterfaceQuery& query) override {
        return others_.find_interface(query);
    }

  private:
    /// Whom to look up instead. errors: kUnknownHost, an operator says that nobody has the name.
    [[nodiscard]] Result<std::string> host_of(const std::string& name) const;

    std::vector<Entry> entries_;
    port::Resolver& others_;
};

}  // namespace fulmar::drivers
