/// Proves of a table that each of its settings lands in the program's options, and nowhere else in them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "config/setting_table.h"

namespace fulmar::test {

/// A valid value that is not the default exists among these for every setting of every program.
inline constexpr std::string_view kValues[] = {"true", "ipc", "false", "1", "6", "7", "33", "4096", "64k",
    "128k", "2m", "131840", "131200", "30ms", "7s", "yield", "dedicated", "allow", "crc32c", "pwritev",
    "csv-table", "none", "all", "min", "static", "send", "openssl", "off", "continue", "ms", "0=there:20000",
    "there:20000", "aeron:udp?endpoint=there:8010", "40000-40010", "there", "1.2.3", "gateway"};

inline std::vector<std::string> shown(const config::SettingTable& table) {
    std::vector<std::string> values;
    for (const config::SettingRow& row : table.rows()) {
        values.push_back(row.show());
    }
    return values;
}

/// Sets the row to something else than it shows. False: no value fits.
inline bool change(const config::SettingRow& row) {
    const std::string before = row.show();
    for (const std::string_view value : kValues) {
        if (row.takes_many()) {
            row.clear();
        }
        if (row.set(value) && row.show() != before) {
            return true;
        }
    }
    return false;
}

/// These rows show the same addresses.
inline bool lists_members(const config::SettingRow& row) {
    return row.names.name == "members" || row.names.name == "ingress";
}

/// make_table(Options&) binds the program's table; `defaults` is what its settings change.
template <class Options, class MakeTable>
void check_every_row(const Options& defaults, MakeTable make_table) {
    Options untouched = defaults;
    const std::vector<std::string> before = shown(make_table(untouched));
    for (std::size_t i = 0; i < before.size(); ++i) {
        Options options = defaults;
        const config::SettingTable table = make_table(options);
        const config::SettingRow& row = table.rows()[i];
        CAPTURE(std::string(row.names.name));
        REQUIRE(change(row));
        // Another table on the same options sees it: the value is there, and not in the table.
        const std::vector<std::string> after = shown(make_table(options));
        for (std::size_t other = 0; other < before.size(); ++other) {
            CAPTURE(std::string(table.rows()[other].names.name));
            CHECK((after[other] != before[other]) ==
                  (other == i || (lists_members(row) && lists_members(table.rows()[other]))));
        }
    }
}

}  // namespace fulmar::test
