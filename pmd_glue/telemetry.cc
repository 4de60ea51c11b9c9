#include "pmd_glue/telemetry.h"

#include <algorithm>
#include <cctype>
#include <mutex>
#include <rte_telemetry.h>
#include <rte_version.h>
#include <set>
#include <string_view>

#include "base/assert.h"
#include "base/parse.h"

namespace fulmar::pmd_glue {
namespace {

/// An answer has 16 KiB, and the library leaves out what finds no room.
constexpr std::size_t kAnswerBytes = 15'000;
constexpr std::size_t kEntriesMax = 250;

struct Registry {
    std::mutex mutex;
    std::vector<const TelemetryCommands*> living;
    std::set<std::string> registered;  ///< the library forgets none
};

Registry& registry() {
    static auto* const instance = new Registry;  // the library's threads may ask while the process ends
    return *instance;
}

std::string library_name(std::string_view text) {
    std::string name(text);
    std::replace_if(
        name.begin(), name.end(),
        [](char c) { return std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '_' && c != '/'; }, '_');
    return name;
}

void add_unsigned(rte_tel_data* to, const std::string& name, std::uint64_t value) {
#if RTE_VERSION >= RTE_VERSION_NUM(23, 3, 0, 0)
    ::rte_tel_data_add_dict_uint(to, name.c_str(), value);
#else
    ::rte_tel_data_add_dict_u64(to, name.c_str(), value);
#endif
}

void add_value(rte_tel_data* to, const std::string& name, const TelemetryEntry::Value& value) {
    if (const auto* const text = std::get_if<std::string>(&value)) {
        ::rte_tel_data_add_dict_string(to, name.c_str(), text->c_str());
        return;
    }
    const std::int64_t number = std::get<std::int64_t>(value);
    if (number >= 0) {
        add_unsigned(to, name, static_cast<std::uint64_t>(number));
    } else {
        ::rte_tel_data_add_dict_int(to, name.c_str(), static_cast<int>(number));
    }
}

/// At most, as JSON.
std::size_t length_of(const TelemetryEntry& entry) {
    constexpr std::size_t kPunctuation = 6;
    constexpr std::size_t kNumber = 20;
    std::size_t length = entry.name.size() + kPunctuation;
    for (const auto& [name, value] : entry.values) {
        const auto* const text = std::get_if<std::string>(&value);
        length += name.size() + kPunctuation + (text != nullptr ? text->size() : kNumber);
    }
    return length;
}

/// Entries from the one that the client names on, and the number of the next one if there are more.
void write(const std::vector<TelemetryEntry>& entries, std::size_t first, rte_tel_data* out) {
    ::rte_tel_data_start_dict(out);
    std::size_t length = 0;
    for (std::size_t i = first; i < entries.size(); ++i) {
        length += length_of(entries[i]);
        if (i != first && (length > kAnswerBytes || i - first == kEntriesMax)) {
            add_unsigned(out, "next", i);
            return;
        }
        rte_tel_data* const values = ::rte_tel_data_alloc();
        if (values == nullptr) {
            return;
        }
        ::rte_tel_data_start_dict(values);
        for (const auto& [name, value] : entries[i].values) {
            add_value(values, library_name(name), value);
        }
        if (::rte_tel_data_add_dict_container(out, library_name(entries[i].name).c_str(), values, 0) != 0) {
            ::rte_tel_data_free(values);
        }
    }
}

int answer(const char* name, const char* parameter, rte_tel_data* out) {
    std::size_t first = 0;
    if (parameter != nullptr && !base::parse_into(parameter, first)) {
        return -1;  // the client reads `null`
    }
    Registry& all = registry();
    const std::lock_guard lock(all.mutex);
    for (auto commands = all.living.rbegin(); commands != all.living.rend(); ++commands) {
        if (const TelemetryCommand* const command = (*commands)->find(name)) {
            write(command->answer(), first, out);
            return 0;
        }
    }
    return -1;
}

}  // namespace

TelemetryCommands::TelemetryCommands(std::vector<TelemetryCommand> commands)
    : commands_(std::move(commands)) {
    Registry& all = registry();
    const std::lock_guard lock(all.mutex);
    for (const TelemetryCommand& command : commands_) {
        if (all.registered.insert(command.name).second) {
            const int result =
                ::rte_telemetry_register_cmd(command.name.c_str(), answer, command.help.c_str());
            FULMAR_ASSERT(result == 0, "names and help texts fit");
        }
    }
    all.living.push_back(this);
}

TelemetryCommands::~TelemetryCommands() {
    Registry& all = registry();
    const std::lock_guard lock(all.mutex);
    std::erase(all.living, this);
}

const TelemetryCommand* TelemetryCommands::find(const std::string& name) const {
    const auto found = std::find_if(
        commands_.begin(), commands_.end(), [&](const TelemetryCommand& each) { return each.name == name; });
    return found == commands_.end() ? nullptr : &*found;
}

}  // namespace fulmar::pmd_glue
