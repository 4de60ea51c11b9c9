#include "apps/fulmar/site/machine/local_machine.h"

#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/fulmar/site/machine/local_files.h"
#include "apps/fulmar/site/machine/probes.h"
#include "apps/fulmar/site/machine/program_run.h"
#include "apps/fulmar/site/machine/readiness.h"
#include "apps/fulmar/site/machine/systemd.h"
#include "apps/fulmar/site/machine/trial.h"
#include "apps/fulmar/site/machine/users.h"

namespace fulmar::site {
namespace {

class LocalMachine final : public Machine {
  public:
    /// Containers share the kernel's boot id, but each has its own /etc.
    std::string identity() override {
        const std::string boot = local::read("/proc/sys/kernel/random/boot_id");
        struct stat etc {};
        (void)::stat("/etc", &etc);
        return fmt::format("{}/{}/{}", boot.substr(0, boot.find('\n')), etc.st_dev, etc.st_ino);
    }
    std::string programs_folder() override { return std::filesystem::path(own_program()).parent_path(); }
    Status locked(const std::string& cluster, const std::function<Status()>& work) override {
        return local::locked(cluster, work);
    }

    std::optional<Words> names_in(const std::string& path) override { return local::names_in(path); }
    std::optional<File> look_at(const std::string& path) override { return reader_.look_at(path); }
    std::string owner_of(const std::string& path) override {
        struct stat facts {};
        return ::lstat(path.c_str(), &facts) == 0 ? name_of_user(facts.st_uid) : "";
    }
    std::string read(const std::string& path) override { return local::read(path); }
    Status write(const std::string& path, const std::string& bytes, const Access& access) override {
        return local::write(path, bytes, access);
    }
    Status write_like(const std::string& path, const std::string& bytes, const std::string& model) override {
        return local::write_like(path, bytes, model);
    }
    Status make_private_folder(const std::string& path) override { return local::make_private_folder(path); }
    Status write_piece(const std::string& folder, const Piece& piece) override {
        return local::write_piece(folder, piece);
    }
    Status give(const std::string& folder, const std::string& user) override {
        return local::give(folder, user);
    }
    Status sync(const std::string& path) override { return local::sync(path); }
    Status replace(const std::string& from, const std::string& to) override {
        return local::replace(from, to);
    }
    Status remove(const std::string& path) override { return local::remove(path); }

    Status add_user(const std::string& name) override { return add_system_user(name); }
    UnitState state_of(const std::string& unit) override { return local::state_of(unit); }
    std::string variable_of(const std::string& unit, std::string_view name) override {
        std::string value;
        for (const std::string& each : local::variables_of(unit)) {
            value = each.starts_with(std::string(name) + "=") ? each.substr(name.size() + 1) : value;
        }
        return value;
    }
    Status control(Control what, const std::string& unit) override { return local::control(what, unit); }

    /// A driver takes the first IPv4 address, and an IPv6 address only if there is none.
    Words resolve(const std::string& name) override {
        addrinfo hints{};
        hints.ai_socktype = SOCK_DGRAM;
        addrinfo* list = nullptr;
        const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(
            ::getaddrinfo(name.c_str(), nullptr, &hints, &list) == 0 ? list : nullptr, ::freeaddrinfo);
        Words addresses;
        for (const int family : {AF_INET, AF_INET6}) {
            for (const addrinfo* each = owner.get(); each != nullptr; each = each->ai_next) {
                std::array<char, NI_MAXHOST> text{};
                if (each->ai_family == family &&
                    ::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                        NI_NUMERICHOST) == 0 &&
                    !contains(addresses, text.data())) {
                    addresses.emplace_back(text.data());
                }
            }
        }
        return addresses;
    }
    LongFrames probe_path(const std::string& ip_address) override { return site::probe_path(ip_address); }
    Readiness readiness_for(const Service& service) override { return local::readiness_for(service); }
    Status try_out(const Service& service) override { return local::try_out(service); }

    LogFacts log_in(const std::string& dir) override { return site::log_in(dir); }
    std::string history_of_backup(const std::string& dir) override { return site::history_of_backup(dir); }
    std::string rejection_of(const Service& service) override { return site::rejection_of(service); }
    MemberFacts facts_of(const Service& member) override { return facts_of_member(member); }
    std::optional<ClusterView> ask_leader(const Service& member) override { return site::ask_leader(member); }
    Status command(const Step& step) override { return give_command(step); }

  private:
    local::FileReader reader_;
};

}  // namespace

Result<std::unique_ptr<Machine>> open_local_machine() {
    if (::geteuid() != 0) {
        return fail(ErrorCode::kGeneric, "only root can install services: run this with sudo");
    }
    if (find_program("systemctl").empty()) {
        return fail(ErrorCode::kGeneric,
            "this machine has no systemctl, and the services run under systemd: choose a machine that has it");
    }
    return std::unique_ptr<Machine>(std::make_unique<LocalMachine>());
}

}  // namespace fulmar::site
