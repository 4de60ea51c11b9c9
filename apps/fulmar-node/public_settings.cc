#include "apps/fulmar-node/public_settings.h"

#include "drivers/driver_runtime/version.h"

namespace fulmar::noded {
namespace {

/// Cuts each item after the first `mark`.
std::string heads_of(const std::vector<std::string>& items, char mark) {
    std::string text;
    for (const std::string& item : items) {
        const std::size_t end = item.find(mark);
        text +=
            (text.empty() ? "" : " ") + (end == std::string::npos ? item : item.substr(0, end + 1) + "[...]");
    }
    return text;
}

}  // namespace

std::vector<std::string> public_settings(
    const config::SettingsLoader& loader, const drivers::NodeOptions& options) {
    std::vector<std::string> lines{"fulmar-node " + drivers::version_text()};
    for (const config::SettingRow& row : loader.table().rows()) {
        const std::string name(row.names.name);
        const std::string value = name == "services"          ? heads_of(options.services, '?')
                                  : name == "port"            ? heads_of(options.driver.ports, ',')
                                  : name == "driver-settings" ? heads_of(options.driver.settings, '=')
                                                              : row.show();
        const bool is_default = loader.origin(name).layer == config::SettingLayer::kDefault;
        lines.push_back(name + " = " + value + (is_default ? "  (default)" : ""));
    }
    return lines;
}

}  // namespace fulmar::noded
