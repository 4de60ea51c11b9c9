/// The one file that names a cluster, for the tool, replicas, gateways and backups (lib/decisions/0098):
///
///     name = "prod"
///     credentials-file = "admin.login"          # optional
///     driver-dir = "/dev/shm/fulmar-node-prod"  # optional
///     secure-dir = "admin.secure"               # optional: for a driver that the program starts itself
///     secure = "require"                        # optional: the round
///     port = "af_xdp:eth1,ip=10.0.1.20/24"      # optional: of a Requester's inline driver
///     cpu = 3                                   # optional: of a Requester or a replica
///     [members]
///     0 = "10.0.0.10:20000"
///
/// threads: any; blocks on the file.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::drivers {

/// The file's name in a folder, and the folder of the working directory in which it is found unasked.
inline constexpr std::string_view kClusterFileName = "cluster.toml";
inline constexpr std::string_view kProjectFolder = ".fulmar";

struct ClusterFile {
    std::string path{};
    std::string name{};
    std::string members{};  ///< as `--members` takes them
    /// These may be empty. A relative path in the file begins at its folder, and is absolute here.
    std::string credentials_file{};
    std::string driver_dir{};
    std::string secure_dir{};
    std::string secure{};
    std::string port{};
    std::string cpu{};
};

/// What a command line has said about its cluster.
struct ClusterSearch {
    std::optional<std::string> cluster{};  ///< `--cluster`
    bool has_members = false;
    bool has_dir = false;
};

/// Reads the file of `--cluster`, of FULMAR_CLUSTER, or in kProjectFolder. Returns nothing if there is none,
/// or if the command line or the environment names the members or the driver instead.
/// errors: kGeneric, one line with the file and what to correct.
[[nodiscard]] Result<std::optional<ClusterFile>> find_cluster_file(const ClusterSearch& search);

/// What a program says that needs a cluster and has found none.
[[nodiscard]] Error no_cluster();
/// Returns the directory of the driver that `fulmar dev` starts in the working directory. No other folder has
/// the same, and it stays the same from run to run.
[[nodiscard]] std::string project_driver_dir();

/// `path` is the file or its folder.  errors: as above.
[[nodiscard]] Result<ClusterFile> read_cluster_file(const std::string& path);

/// Returns the content of such a file.
[[nodiscard]] std::string to_text(const ClusterFile& file);
/// Returns `text` in quotes, as a value of a TOML file.
[[nodiscard]] std::string toml_string(std::string_view text);

/// Accepts a name that means nothing special in a path, a unit, a makefile or a shell. `what` is the
/// subject of the error, such as "a cluster's name".
[[nodiscard]] Status check_name(std::string_view what, std::string_view name);

}  // namespace fulmar::drivers
