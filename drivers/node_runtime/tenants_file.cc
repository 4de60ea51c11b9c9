#include "drivers/node_runtime/tenants_file.h"

#include <filesystem>
#include <iterator>
#include <sstream>
#include <utility>

#include "drivers/secure_dir/secure_folder.h"
#include "drivers/workers/periodic.h"

namespace fulmar::drivers {

Status TenantsFile::watch(const std::string& secure_dir, std::function<void(const std::string&)> warn) {
    if (secure_dir.empty()) {
        return Done{};
    }
    warn_ = std::move(warn);
    read(secure_dir);
    if (fresh_ && !*fresh_) {
        return Unexpected{fresh_->error()};
    }
    thread_ = start_periodic(seconds(1), [this, secure_dir] { read(secure_dir); });
    return Done{};
}

void TenantsFile::read(const std::string& secure_dir) {
    if (std::error_code error; !seen_ && !std::filesystem::exists(secure_dir + "/tenants", error) && !error) {
        return;
    }
    Result<std::string> text = read_folder_file(secure_dir, "tenants", Readers::kEverybody);
    if (const std::string& found = text ? *text : text.error().message;
        std::exchange(seen_, found) != found) {
        const std::lock_guard lock(mutex_);
        fresh_ = std::move(text);
        has_fresh_.store(true, std::memory_order_relaxed);
    }
}

void TenantsFile::take_fresh() {
    const std::lock_guard lock(mutex_);
    has_fresh_.store(false, std::memory_order_relaxed);
    if (!fresh_ || !*fresh_) {
        return fresh_ ? warn_("the tenants keep their former applications: " + fresh_->error().message)
                      : void();
    }
    Lines& lines = lines_.emplace();
    std::istringstream all(**fresh_);
    for (std::string line, tenant; std::getline(all, line);) {
        if (std::istringstream words(line.substr(0, line.find('#'))); words >> tenant) {
            lines[tenant].insert(std::istream_iterator<std::string>(words), {});
        }
    }
}

bool TenantsFile::reaches(std::string_view tenant, std::string_view application) const {
    if (!lines_) {
        return true;
    }
    const auto line = lines_->find(tenant.substr(0, tenant.find('.')));
    return line != lines_->end() && (line->second.contains(application) || line->second.contains("*"));
}

}  // namespace fulmar::drivers
