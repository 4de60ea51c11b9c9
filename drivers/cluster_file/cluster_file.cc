#include "drivers/cluster_file/cluster_file.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

#include "base/printable.h"
#include "cluster_client/endpoints.h"
#include "config/text.h"
#include "config/toml_keys.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::drivers {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kNameMax = 40;
constexpr std::string_view kProjectDriverPrefix = "/dev/shm/fulmar-dev-";
constexpr std::string_view kMembersTable = "members.";

struct FileKey {
    std::string_view name;
    std::string ClusterFile::*value;
    bool is_path = true;
};
constexpr std::array kFileKeys{FileKey{"name", &ClusterFile::name, false},
    FileKey{"credentials-file", &ClusterFile::credentials_file},
    FileKey{"driver-dir", &ClusterFile::driver_dir}, FileKey{"secure-dir", &ClusterFile::secure_dir},
    FileKey{"secure", &ClusterFile::secure, false}, FileKey{"port", &ClusterFile::port, false},
    FileKey{"cpu", &ClusterFile::cpu, false}};

std::string_view variable(const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets the environment
    return value == nullptr ? "" : value;
}

Unexpected<Error> refuse(const std::string& place, const std::string& why) {
    return fail(ErrorCode::kGeneric, base::printable("cluster file " + place + ": " + why));
}

/// Follows links, so that a link cannot lead out of a folder unnoticed.
fs::path resolved(const fs::path& path) {
    std::error_code unknown;
    const fs::path found = fs::weakly_canonical(fs::absolute(path, unknown), unknown);
    return unknown ? path : found;
}

Status take_key(ClusterFile& file, const config::TomlKey& key) {
    const std::string place = file.path + ":" + std::to_string(key.line);
    if (key.name.starts_with(kMembersTable)) {
        const std::string member = key.name.substr(kMembersTable.size()) + "=" + key.value;
        if (const auto parsed = cluster_client::parse_endpoints(member); !parsed || parsed->size() != 1) {
            return refuse(place, "[members] has " + config::quoted(member) + R"(: write 0 = "host:port")");
        }
        file.members += (file.members.empty() ? "" : ",") + member;
        return Done{};
    }
    if (key.name == "members") {
        return refuse(place, R"(the members are a table: write [members], and below it 0 = "host:port")");
    }
    const auto* known = std::ranges::find(kFileKeys, key.name, &FileKey::name);
    if (known == kFileKeys.end()) {
        std::vector<std::string_view> names{"members"};
        std::ranges::transform(kFileKeys, std::back_inserter(names), &FileKey::name);
        const std::string meant = config::suggestion(key.name, names);
        return refuse(place,
            "unknown key " + config::quoted(key.name) +
                (meant.empty()
                        ? ": it has name, credentials-file, driver-dir, secure-dir, secure, port, cpu and [members], "
                          "and is not a member's configuration"
                        : meant));
    }
    std::string& value = file.*known->value;
    if (!value.empty() || key.value.empty()) {
        return refuse(place, key.name + " needs one value");
    }
    if (key.name == "secure" && find_link_mode(key.value) <= layout::LinkMode::kOff) {
        return refuse(place, "secure is " + config::quoted(key.value) + ": write accept, send or require");
    }
    FULMAR_TRY(text, known->is_path ? expand_home(key.value) : Result<std::string>(key.value));
    value = known->is_path ? (resolved(file.path).parent_path() / text).string() : text;
    return Done{};
}

bool is_loopback(std::string_view endpoint) {
    const std::string host(endpoint.substr(0, endpoint.rfind(':')));
    in_addr address{};
    return host == "localhost" || host == "[::1]" ||
           (::inet_pton(AF_INET, host.c_str(), &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

/// Anybody may have put a file into a folder that the user only visits, such as a cloned repository.
Result<std::optional<ClusterFile>> read_project_file() {
    const fs::path folder(kProjectFolder);
    const std::string path = folder / kClusterFileName;
    const auto distrust = [&](const std::string& why) {
        return refuse(path, why + ", so it is not used unasked: give --cluster " + path + " if you trust it");
    };
    for (const std::string& part : {path, folder.string()}) {
        struct stat facts {};
        if (::stat(part.c_str(), &facts) != 0) {
            return errno == EACCES && ::access(folder.c_str(), F_OK) == 0
                       ? refuse(
                             path, "it belongs to another user: run this as that user, or in another folder")
                       : Result<std::optional<ClusterFile>>(std::nullopt);
        }
        if (facts.st_uid != ::geteuid() || (facts.st_mode & S_IWOTH) != 0) {
            return distrust(
                facts.st_uid != ::geteuid() ? "it belongs to another user" : "everybody can change it");
        }
    }
    FULMAR_TRY(file, read_cluster_file(path));
    FULMAR_TRY(members, cluster_client::parse_endpoints(file.members));
    for (const auto& member : members) {
        if (!is_loopback(member.endpoint)) {
            return distrust("its member " + member.endpoint + " is not on this machine's loopback");
        }
    }
    const std::string inside = (resolved(".") / folder / "").string();
    if (!file.credentials_file.empty() && !resolved(file.credentials_file).string().starts_with(inside)) {
        return distrust("its credentials-file is outside its folder");
    }
    if (!file.secure_dir.empty() && !resolved(file.secure_dir).string().starts_with(inside)) {
        return distrust("its secure-dir is outside its folder");
    }
    if (!file.port.empty()) {
        return distrust("it names a port");
    }
    std::error_code unknown;
    if (file.driver_dir.starts_with(kProjectDriverPrefix)) {
        // A copy of the folder still names the original's cluster.
        if (file.driver_dir != project_driver_dir() || !fs::exists(file.driver_dir, unknown)) {
            return fail(ErrorCode::kGeneric,
                "`fulmar dev` is not running in this folder: start it in another terminal");
        }
    } else if (!file.driver_dir.empty() && !resolved(file.driver_dir).string().starts_with(inside)) {
        return distrust("its driver-dir is outside its folder");
    }
    return std::optional(std::move(file));
}

/// Whoever works beside `fulmar dev` may have forgotten that the shell names another cluster.
/// announce_cluster() in the tool has the same condition.
void announce_beside_project(const ClusterFile& named) {
    static std::atomic<bool> is_announced = false;
    const fs::path path = fs::path(kProjectFolder) / kClusterFileName;
    if (std::error_code unknown; !fs::is_regular_file(path, unknown)) {
        return;
    }
    if (const auto own = read_cluster_file(path);
        own && own->members != named.members && !is_announced.exchange(true)) {
        (void)std::fprintf(stderr,
            "cluster %s, which FULMAR_CLUSTER names: unset that to use `fulmar dev` in this folder\n",
            base::printable(named.name).c_str());
    }
}

}  // namespace

Error no_cluster() {
    const std::string hiding = !variable("FULMAR_DIR").empty()  ? "FULMAR_DIR"
                               : !variable("AERON_DIR").empty() ? "AERON_DIR"
                                                                : "";
    return {ErrorCode::kGeneric,
        "no cluster is named: give --cluster FILE or --members, set FULMAR_CLUSTER, or work in the folder of `fulmar dev`" +
            (hiding.empty() ? "" : " without " + hiding + ", which is set")};
}

std::string project_driver_dir() {
    struct stat facts {};
    (void)::stat(std::string(kProjectFolder).c_str(), &facts);
    return std::string(kProjectDriverPrefix) + std::to_string(::geteuid()) + "-" +
           std::to_string(facts.st_dev) + "-" + std::to_string(facts.st_ino);
}

Result<ClusterFile> read_cluster_file(const std::string& path) {
    if (path.empty()) {
        return fail(ErrorCode::kGeneric, "--cluster is empty: give the path of a cluster file");
    }
    FULMAR_TRY(expanded, expand_home(path));
    std::error_code unknown;
    ClusterFile file{.path = fs::is_directory(expanded, unknown)
                                 ? (fs::path(expanded) / kClusterFileName).string()
                                 : expanded};
    const auto text = read_secret_file(file.path, Readers::kEverybody);
    if (!text) {
        return fail(ErrorCode::kGeneric,
            base::printable(text.error().message) + "; `fulmar init` and `fulmar dev` write cluster files");
    }
    const auto keys = config::read_toml_keys(*text, file.path);
    if (!keys) {
        return fail(ErrorCode::kGeneric, base::printable("cluster " + keys.error().message));
    }
    for (const config::TomlKey& key : *keys) {
        FULMAR_TRY_VOID(take_key(file, key));
    }
    if (file.name.empty() || file.members.empty()) {
        return refuse(file.path, file.name.empty()
                                     ? R"(it has no name: add name = "..." above [members])"
                                     : R"(it has no members: add [members] with 0 = "host:port")");
    }
    if (!file.secure.empty() && file.secure_dir.empty()) {
        return refuse(file.path, "it has secure, but no secure-dir: add the folder with the certificate");
    }
    if (const auto members = cluster_client::parse_endpoints(file.members); !members) {
        return refuse(file.path, members.error().message);
    }
    return file;
}

Result<std::optional<ClusterFile>> find_cluster_file(const ClusterSearch& search) {
    if (search.has_members) {
        return search.cluster
                   ? fail(ErrorCode::kGeneric, "--cluster and --members both name the members: give one")
                   : Result<std::optional<ClusterFile>>(std::nullopt);
    }
    if (const std::string_view named = variable("FULMAR_CLUSTER"); search.cluster || !named.empty()) {
        FULMAR_TRY(file, read_cluster_file(search.cluster.value_or(std::string(named))));
        if (!search.cluster) {
            announce_beside_project(file);
        }
        return std::optional(std::move(file));
    }
    if (search.has_dir || !variable("FULMAR_DIR").empty() || !variable("AERON_DIR").empty()) {
        return std::optional<ClusterFile>();
    }
    return read_project_file();
}

std::string toml_string(std::string_view text) {
    std::string out = "\"";
    for (const char letter : text) {
        const auto code = static_cast<unsigned char>(letter);
        if (code < ' ' || code == 0x7f) {
            std::array<char, 8> escape{};
            (void)std::snprintf(escape.data(), escape.size(), "\\u%04x", code);
            out += escape.data();
        } else {
            out += letter == '"' || letter == '\\' ? std::string{'\\', letter} : std::string{letter};
        }
    }
    return out + '"';
}

std::string to_text(const ClusterFile& file) {
    const auto line = [](std::string_view key, const std::string& value) {
        return value.empty() ? "" : std::string(key) + " = " + toml_string(value) + "\n";
    };
    std::string text;
    for (const FileKey& key : kFileKeys) {
        text += line(key.name, file.*key.value);
    }
    text += "[members]\n";
    const auto members = cluster_client::parse_endpoints(file.members);
    for (const auto& member : members.value()) {
        text += line(std::to_string(member.member_id), member.endpoint);
    }
    return text;
}

Status check_name(std::string_view what, std::string_view name) {
    const auto is_letter = [](char each) { return (each | ' ') >= 'a' && (each | ' ') <= 'z'; };
    const auto is_allowed = [&](char each) {
        return is_letter(each) || (each >= '0' && each <= '9') || each == '-' || each == '_';
    };
    if (!name.empty() && name.size() <= kNameMax && is_letter(name[0]) &&
        std::ranges::all_of(name, is_allowed)) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric, config::quoted(name) + " cannot be " + std::string(what) +
                                         ", since files are named after it: use up to " +
                                         std::to_string(kNameMax) +
                                         " letters, digits, - and _, and begin with a letter");
}

Sealing Sealing::of(const ClusterFile* file) {
    return file != nullptr ? of(file->secure_dir, file->secure) : of("", "");
}

}  // namespace fulmar::drivers
