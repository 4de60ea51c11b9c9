/// Members compare this list of their services, and backups store it as `name, name; key = value, ...`.
/// threads: values.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace fulmar::cluster {

/// This entry of ServiceNames::settings says that another process admits the clients.
inline constexpr std::string_view kOutsideAuthenticator = R"(authenticator = "ipc")";

struct ServiceNames {
    std::vector<std::string> names;
    /// Those on which the services' results depend, each as a configuration file takes it.
    std::vector<std::string> settings{};

    [[nodiscard]] static ServiceNames parse(std::string_view text) {
        const std::size_t end = text.find(kBeforeSettings);
        return {split(text.substr(0, end)),
            split(end == std::string_view::npos ? "" : text.substr(end + kBeforeSettings.size()))};
    }
    [[nodiscard]] std::string text() const {
        return settings.empty() ? join(names) : join(names).append(kBeforeSettings).append(join(settings));
    }

  private:
    static constexpr std::string_view kBeforeSettings = "; ";
    static constexpr std::string_view kBetween = ", ";

    static std::vector<std::string> split(std::string_view list) {
        std::vector<std::string> items;
        for (std::size_t at = 0; at < list.size(); at += items.back().size() + kBetween.size()) {
            items.emplace_back(list.substr(at, list.find(kBetween, at) - at));
        }
        return items;
    }
    static std::string join(const std::vector<std::string>& items) {
        std::string list;
        for (const std::string& item : items) {
            list.append(list.empty() ? "" : kBetween).append(item);
        }
        return list;
    }
};

}  // namespace fulmar::cluster
