#include "apps/fulmar/start/dev_folder.h"

#include <arpa/inet.h>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <random>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/fulmar/stream_options.h"
#include "config/text.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::cli {

namespace {

constexpr int kDevMembersMax = 3;
constexpr int kPortsOfMember = 5;
/// The kernel hands out no ports in this range by default, and `fulmar init` uses none.
constexpr int kLowestPort = 21'000;
constexpr int kHighestPort = 32'000;
/// The members of a tool that was killed end by themselves within this time.
constexpr double kOrphansEnd_s = 15;

Unexpected<Error> cannot_use(const std::string& path) {
    return fail(ErrorCode::kGeneric, fmt::format("{} cannot be written: {}; work in a folder of your own",
                                         path, std::generic_category().message(errno)));
}

bool is_port_free(int type, int port) {
    const int probe = ::socket(AF_INET, type | SOCK_CLOEXEC, 0);
    const int reuses = type == SOCK_STREAM ? 1 : 0;  // Connections of the last run may linger.
    (void)::setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses);
    const sockaddr_in address{AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}};
    const bool is_free = ::bind(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    ::close(probe);
    return is_free;
}

std::string draw_word() {
    std::random_device random;
    return fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
}

Status write_private(const std::string& path, const std::string& text) {
    const std::string part = path + ".part";
    (void)::unlink(part.c_str());
    const int file = ::open(part.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const bool is_written = file >= 0 && ::write(file, text.data(), text.size()) == std::ssize(text) &&
                            ::rename(part.c_str(), path.c_str()) == 0;
    Status written = is_written ? Status(Done{}) : cannot_use(path);
    ::close(file);
    return written;
}

}  // namespace

Result<std::unique_ptr<DevFolder>> DevFolder::open(std::optional<int> size, bool is_fresh) {
    std::error_code unknown;
    const std::string path = std::filesystem::current_path(unknown) / drivers::kProjectFolder;
    struct stat facts {};
    if ((::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) || ::lstat(path.c_str(), &facts) != 0) {
        return cannot_use(path);
    }
    if (!S_ISDIR(facts.st_mode) || facts.st_uid != ::geteuid() || (facts.st_mode & S_IWOTH) != 0) {
        return fail(ErrorCode::kGeneric,
            path + " is not a folder that belongs to you alone: remove it, or work in another folder");
    }
    const int lock = ::open((path + "/lock").c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (lock < 0) {
        return cannot_use(path + "/lock");
    }
    auto folder = std::make_unique<DevFolder>(path, lock);
    FULMAR_TRY_VOID(folder->take_lock());
    folder->driver_dir_ = drivers::project_driver_dir();
    folder->remove_driver_dirs();
    FULMAR_TRY_VOID(folder->choose_size(size, is_fresh));
    FULMAR_TRY_VOID(folder->choose_ports());
    FULMAR_TRY_VOID(folder->write_files());
    return folder;
}

DevFolder::DevFolder(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}

DevFolder::~DevFolder() {
    remove_driver_dirs();
    ::close(lock_);
}

std::string DevFolder::cluster_name() const {
    const std::string project = std::filesystem::path(path_).parent_path().filename();
    return drivers::check_name("", project) ? "dev-" + project : "dev";
}

std::string DevFolder::cluster_file() const {
    return fmt::format("{}/{}", path_, drivers::kClusterFileName);
}

std::string DevFolder::address_of(int member) const {
    return fmt::format("127.0.0.1:{}", first_port_ + member * kPortsOfMember);
}

Status DevFolder::take_lock() const {
    pid_t owner = 0;
    bool is_locked = false;
    const auto is_decided = [&] {
        is_locked = ::flock(lock_, LOCK_EX | LOCK_NB) == 0;
        return is_locked || (std::ifstream(path_ + "/lock") >> owner && owner > 0 && ::kill(owner, 0) == 0);
    };
    if (!wait_for(is_decided, kOrphansEnd_s)) {
        return fail(ErrorCode::kGeneric,
            "members of an earlier `fulmar dev` still run in this folder: end them, and try again");
    }
    if (!is_locked) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "another `fulmar dev` runs in this folder, as process {}: use that one, or end it first",
                owner));
    }
    const std::string own = fmt::format("{:<10}\n", ::getpid());
    return ::pwrite(lock_, own.data(), own.size(), 0) == std::ssize(own) ? Status(Done{})
                                                                         : cannot_use(path_ + "/lock");
}

Status DevFolder::choose_size(std::optional<int> wanted, bool is_fresh) {
    int had = 0;
    std::error_code error;
    for (int member = 0; member < kDevMembersMax; ++member) {
        had = std::filesystem::exists(data_of(member), error) ? (member == 0 ? 1 : kDevMembersMax) : had;
    }
    size_ = wanted.value_or(std::max(had, 1));
    had_data_ = had > 0 && !is_fresh;
    if (had_data_ && had != size_) {
        return fail(ErrorCode::kGeneric,
            fmt::format("the data in {} is of --size {}: add --fresh to begin again, which erases it",
                drivers::kProjectFolder, had));
    }
    for (int member = 0; is_fresh && member < kDevMembersMax; ++member) {
        if (std::filesystem::remove_all(data_of(member), error); error) {
            return fail(ErrorCode::kGeneric, data_of(member) + " cannot be removed: " + error.message());
        }
    }
    return Done{};
}

Status DevFolder::choose_ports() {
    constexpr int kAttempts = 100;
    // The last run's ports come first, so that its live page and its gateways go on.
    if (const auto last = drivers::read_cluster_file(cluster_file())) {
        const std::string first = last->members.substr(0, last->members.find(','));
        first_port_ = config::parse_int32(first.substr(first.rfind(':') + 1)).value_or(0);
    }
    std::random_device random;
    for (int attempt = 0; attempt < kAttempts; ++attempt) {
        bool are_free = first_port_ >= kLowestPort && first_port_ <= kHighestPort;
        for (int port = first_port_; are_free && port < first_port_ + size_ * kPortsOfMember; ++port) {
            are_free = is_port_free(SOCK_DGRAM, port) && is_port_free(SOCK_STREAM, port);
        }
        if (are_free) {
            return Done{};
        }
        first_port_ = std::uniform_int_distribution(kLowestPort, kHighestPort)(random);
    }
    return fail(ErrorCode::kGeneric,
        fmt::format("no ports from {} to {} are free on 127.0.0.1: check that the loopback interface is up",
            kLowestPort, kHighestPort));
}

Status DevFolder::write_files() const {
    // The secret keeps other users out, and the programs of a folder whose ports this one has taken.
    if (!had_data_ || ::access(login_file().c_str(), R_OK) != 0) {
        FULMAR_TRY_VOID(write_private(login_file(), fmt::format("{} {}\n", kLogin, draw_word())));
    }
    // An open page goes on after a restart.
    if (::access(token_file().c_str(), R_OK) != 0) {
        FULMAR_TRY_VOID(write_private(token_file(), draw_word() + "\n"));
    }
    drivers::ClusterFile file{.name = cluster_name(), .credentials_file = "login", .driver_dir = driver_dir_};
    for (int member = 0; member < size_; ++member) {
        file.members += fmt::format("{}{}={}", member == 0 ? "" : ",", member, address_of(member));
    }
    FULMAR_TRY_VOID(write_private(path_ + "/.gitignore", "*\n"));
    return write_private(cluster_file(), to_text(file));
}

void DevFolder::remove_driver_dirs() const {
    std::error_code absent;
    for (int member = -1; !driver_dir_.empty() && member < kDevMembersMax; ++member) {
        std::filesystem::remove_all(member < 0 ? driver_dir_ : driver_dir_of(member), absent);
    }
}

}  // namespace fulmar::cli
