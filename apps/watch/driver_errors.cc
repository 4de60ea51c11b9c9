#include "apps/watch/driver_errors.h"

#include <filesystem>
#include <set>

#include "archive/error_file.h"
#include "cluster/error_file.h"

namespace fulmar::watch {
namespace {

/// Returns the names of the files in which a member and archives keep their errors.
std::set<std::string> error_files_in(const std::string& dir) {
    std::set<std::string> names;
    std::error_code failed;
    for (const auto& entry : std::filesystem::directory_iterator(dir, failed)) {
        if (std::string name = entry.path().filename(); name.starts_with(archive::kErrorFilePrefix)) {
            names.insert(std::move(name));
        }
    }
    names.emplace(cluster::kErrorFileName);
    return names;
}

}  // namespace

bool for_each_error(const DriverView& driver, const std::function<void(const layout::ErrorRecord&)>& visit) {
    const auto visit_log = [&visit](std::span<const std::byte> log) {
        layout::ErrorLogCursor cursor(log);
        for (layout::ErrorRecord record; cursor.next(record);) {
            visit(record);
        }
        return !cursor.corrupt();
    };
    bool is_whole = visit_log(driver.cnc().error_log());
    for (const std::string& name : error_files_in(driver.dir())) {
        if (const auto file = open_file(driver.dir(), name)) {
            is_whole = visit_log((*file)->bytes()) && is_whole;
        }
    }
    return is_whole;
}

}  // namespace fulmar::watch
