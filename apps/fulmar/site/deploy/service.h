/// A service of a site with its files, as a subfolder wants it or as a machine has it.
/// threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/fulmar/site/folder.h"
#include "apps/fulmar/site/settings.h"

namespace fulmar::site {

/// The package gives cards and hugepages to this user, so it runs the members.
inline constexpr const char* kPackageUser = "fulmar";
/// A service's process has its Fingerprint in this variable.
inline constexpr const char* kFingerprintVariable = "STARTED_WITH_FILES";

/// Root owns every file, and nobody else may change one.
struct Access {
    enum class Readers : std::uint8_t { kEverybody, kUser, kGroup, kUnknown };

    Readers readers = Readers::kEverybody;  ///< kUnknown: no deploy would leave a file so
    std::string name{};                     ///< of the user or the group
    bool is_executable = false;

    bool operator==(const Access&) const = default;
};

struct File {
    /// A machine reads the bytes only of settings and roles.
    Blob content;
    Access access;
    std::string subject{};  ///< the name in a file certificate.pem
};

/// How a process takes a file up.
enum class Use : std::uint8_t {
    kNone,
    kStart,
    kSettings,  ///< most at its start, and some by a reload
    kReload,
    kLinks,  ///< at once, except for another name
};

/// A file or a folder that is replaced in one step.
struct Item {
    std::string path;
    Use use = Use::kNone;
    /// By their paths in the folder. A file is the entry with an empty path. Without entries, the item is
    /// absent.
    std::map<std::string, File> files{};

    /// Covers contents and access, except for the `deny` lines of a secure-dir.
    [[nodiscard]] std::string digest() const;
};

/// Hashes of what a process has read.
struct Fingerprint {
    std::string start;
    std::string links;  ///< Its name and round, which cannot wait for a restart by the operator.
    std::string reload;

    [[nodiscard]] std::string text() const { return start + ":" + links + ":" + reload; }
    [[nodiscard]] static Fingerprint parse(const std::string& text);
    bool operator==(const Fingerprint&) const = default;
};

struct Service {
    enum class Kind : std::uint8_t { kMember, kReplica, kGateway, kBackup };

    Kind kind = Kind::kMember;
    std::string unit;  ///< without `.service`
    std::string user{};
    /// They are put in place in this order. The first has the settings, or a replica's build.
    std::vector<Item> items{};
    std::string driver_dir{};  ///< of a member or a gateway
    std::string data_dir{};    ///< of a member or the backup
    Words ports{};             ///< its DPDK ports
    Words cpus{};
    // Only a replica has these.
    std::string application{};
    std::string replica{};

    [[nodiscard]] Fingerprint fingerprint() const;
    /// Returns a copy in which only the items at these paths have files.
    [[nodiscard]] Service with_only(const Words& paths) const;
};

/// Where a cluster's files lie on a machine.
struct Places {
    std::string cluster;

    [[nodiscard]] std::string etc() const { return "/etc/fulmar/" + cluster; }
    [[nodiscard]] std::string programs() const { return "/usr/local/lib/fulmar/" + cluster; }
    [[nodiscard]] std::string member_unit() const { return "fulmar-node@" + cluster; }
    [[nodiscard]] std::string backup_unit() const { return "fulmar-backup@" + cluster; }
    [[nodiscard]] std::string gateway_unit(const std::string& name) const {
        return "fulmard@" + cluster + "." + name;
    }
    [[nodiscard]] std::string replica_unit(const std::string& build) const {
        return "fulmar-replica@" + cluster + "." + build;
    }
};

inline constexpr const char* kUnitsFolder = "/etc/systemd/system/";

[[nodiscard]] Service::Kind kind_of_unit(const std::string& unit);
/// Returns the gateway's or the build's name.
[[nodiscard]] std::string name_in_unit(const std::string& unit);
/// Returns the file with the settings, or a replica's unit file. A service is installed while that exists.
[[nodiscard]] std::string main_file_of(const std::string& unit);
/// Returns the directory that the settings of a member or a backup name.
[[nodiscard]] std::string data_dir_of(const std::string& unit, const Settings& settings);
[[nodiscard]] std::string data_dir_of(const std::string& unit, const std::string& dir);
[[nodiscard]] Format format_of(const std::string& path);

}  // namespace fulmar::site
