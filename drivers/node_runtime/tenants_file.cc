#include "drivers/node_runtime/tenants_file.h"

#include <filesystem>
#include <iterator>
#include <sstream>

#include "drivers/secure_dir/secure_folder.h"
#include "drivers/workers/periodic.h"

namespace fulmar::drivers {

Status TenantsFile::watch(const std::string& secure_dir) {
    if (secure_dir.empty()) {
        return Done{};
    }
    FULMAR_TRY_VOID(read(secure_dir));
    thread_ = start_periodic(seconds(1), [this, secure_dir] { (void)read(secure_dir); });
    return Done{};
}

Status TenantsFile::read(const std::string& secure_dir) {
    if (std::error_code error; !std::filesystem::exists(secure_dir + "/tenants", error) && !error) {
        return Done{};
    }
    FULMAR_TRY(text, read_folder_file(secure_dir, "tenants", Readers::kEverybody));
    Lines lines;
    std::istringstream all(text);
    for (std::string line, tenant; std::getline(all, line);) {
        if (std::istringstream words(line.substr(0, line.find('#'))); words >> tenant) {
            lines[tenant].insert(std::istream_iterator<std::string>(words), {});
        }
    }
    const std::lock_guard lock(mutex_);
    lines_ = std::move(lines);
    return Done{};
}

bool TenantsFile::reaches(std::string_view tenant, std::string_view application) const {
    const std::lock_guard lock(mutex_);
    if (!lines_) {
        return true;
    }
    const auto line = lines_->find(tenant.substr(0, tenant.find('.')));
    return line != lines_->end() && (line->second.contains(application) || line->second.contains("*"));
}

}  // namespace fulmar::drivers
