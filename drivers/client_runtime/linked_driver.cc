#include "drivers/client_runtime/linked_driver.h"

#include <cstdlib>
#include <utility>

#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/memory_map/user_path.h"
#include "fulmar/client.h"

extern "C" [[gnu::weak]] const fulmar::drivers::LinkedDriver fulmar_linked_driver;

namespace fulmar::drivers {

const LinkedDriver* linked_driver() {
    return &fulmar_linked_driver;
}

bool is_driver_named(const std::string& dir) {
    const auto is_set = [](const char* variable) {
        const char* value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): nothing here sets it
        return value != nullptr && *value != '\0';
    };
    return !dir.empty() || is_set("FULMAR_DIR") || is_set("AERON_DIR");
}

Status probe_driver(const std::string& dir, std::int32_t counter_type) {
    FileMemoryMap memory_map;
    SystemClock clock;
    FULMAR_TRY(expanded, expand_home(dir.empty() ? default_directory() : dir));
    FULMAR_TRY(client, Client::try_connect({.dir = std::move(expanded)}, {&memory_map, &clock}));
    bool is_found = counter_type < 0;
    if (!is_found) {
        client->counters().for_each(
            [&](const auto& counter) { is_found |= counter.type_id == counter_type; });
    }
    return is_found ? Status(Done{}) : fail(ErrorCode::kGeneric, "the driver has no such counter");
}

}  // namespace fulmar::drivers
