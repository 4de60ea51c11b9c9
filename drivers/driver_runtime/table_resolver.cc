#include "drivers/driver_runtime/table_resolver.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "config/text.h"

namespace fulmar::drivers {
namespace {

std::vector<std::string_view> split(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    for (std::size_t at = 0; at <= text.size();) {
        const std::size_t end = std::min(text.find(separator, at), text.size());
        parts.push_back(text.substr(at, end - at));
        at = end + 1;
    }
    return parts;
}

}  // namespace

Result<std::vector<TableResolver::Entry>> TableResolver::parse(std::string_view table) {
    if (table.ends_with('|')) {
        table.remove_suffix(1);  // Aeron's own tables end each row so.
    }
    std::vector<Entry> entries;
    for (const std::string_view row : split(table, '|')) {
        const auto columns = split(row, ',');
        if (columns.size() != 3 || columns[0].empty()) {
            return fail(ErrorCode::kGeneric,
                config::quoted(row) + " is not a name table row of the form NAME,HOST,OTHER-HOST");
        }
        entries.push_back({std::string(columns[0]), std::string(columns[1]), std::string(columns[2]), {}});
    }
    return entries;
}

void TableResolver::add_counters(observe::CountersManager& counters, std::int64_t now_ms) {
    for (Entry& entry : entries_) {
        std::array<std::byte, layout::kCounterKeyMax> key{};
        const auto length =
            static_cast<std::int32_t>(std::min(entry.name.size(), key.size() - sizeof(std::int32_t)));
        base::store_le(key.data(), 0, length);
        std::memcpy(key.data() + sizeof length, entry.name.data(), static_cast<std::size_t>(length));
        const std::string label =
            "name " + entry.name + ": 0 is " + entry.first_host + ", 1 is " + entry.other_host;
        entry.choice = counters.allocate(
            {.type_id = kCounterType,
                .key = std::span(key).first(sizeof length + static_cast<std::size_t>(length)),
                .label = label,
                .owner_id = -1},
            now_ms);
    }
}

Result<std::string> TableResolver::host_of(const std::string& name) const {
    const auto entry = std::find_if(
        entries_.begin(), entries_.end(), [&name](const Entry& each) { return each.name == name; });
    if (entry == entries_.end()) {
        return name;
    }
    const bool has_counter = entry->choice.id() != layout::kNullCounterId;
    switch (has_counter ? entry->choice.get_acquire() : kFirstHost) {
        case kUnknown:
            return fail(ErrorCode::kUnknownHost,
                "Unable to resolve host '" + name + "': its counter says that it is unknown");
        case kFirstHost: return entry->first_host;
        case kOtherHost: return entry->other_host;
        default: return name;
    }
}

Result<port::IpAddress> TableResolver::resolve(const std::string& host) {
    FULMAR_TRY(chosen, host_of(host));
    return others_.resolve(chosen);
}

std::optional<Result<port::Addresses>> TableResolver::ask(const std::string& host) {
    const auto chosen = host_of(host);
    if (!chosen) {
        return Result<port::Addresses>(Unexpected{chosen.error()});
    }
    return others_.ask(*chosen);
}

}  // namespace fulmar::drivers
