// Three quarters of a walk would go into checking the same certificates and parsing the same settings again.
// The planted copies of the site's libraries call these functions instead (tests/sim/meson.build).
#include <map>
#include <string>
#include <tuple>

#include "config/toml_keys.h"
#include "drivers/secure_dir/openssl.h"

namespace fulmar {
namespace {

/// Each call site has its own memory, because its `compute` has its own type.
template <class Key, class Compute>
auto remembered(const Key& key, const Compute& compute) {
    constexpr std::size_t kKeptMax = 1000;
    // It is never destroyed, since OpenSSL ends before it would be.
    static auto& kept = *new std::map<Key, decltype(compute())>;
    if (const auto found = kept.find(key); found != kept.end()) {
        return found->second;
    }
    if (kept.size() == kKeptMax) {
        kept.clear();
    }
    return kept.emplace(key, compute()).first->second;
}

}  // namespace

namespace drivers {

Result<std::shared_ptr<const secure::Credentials>> remembered_credentials(const PemFiles& files) {
    return remembered(
        std::tuple(files.key, files.certificate, files.authority), [&] { return make_credentials(files); });
}

}  // namespace drivers

namespace config {

Result<std::vector<TomlKey>> remembered_toml_keys(
    std::string_view text, std::string_view file, std::string_view section) {
    return remembered(std::tuple<std::string, std::string, std::string>(text, file, section),
        [&] { return read_toml_keys(text, file, section); });
}

}  // namespace config
}  // namespace fulmar
