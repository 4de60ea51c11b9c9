#include "apps/fulmar/site/deploy/part.h"

#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/hosts.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/plant.h"
#include "config/size.h"
#include "config/text.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {
namespace {

constexpr const char* kRootDropIn = "/site-root.conf";
/// SELinux confines a service whose first program is not in a folder named bin (lib/decisions/0156). A user's
/// own drop-ins come later.
constexpr const char* kSelinuxDropIn = "/00-selinux.conf";

/// Returns what follows `start` in the text, up to one of the characters `ends`.
std::string word_after(const std::string& text, std::string_view start, const char* ends = " \r\n") {
    const std::size_t at = text.rfind(start);
    const std::size_t begin = at + start.size();
    return at == std::string::npos ? "" : text.substr(begin, text.find_first_of(ends, begin) - begin);
}

Item text_item(const std::string& path, std::string text) {
    return {path, Use::kNone, {{"", File{Blob::of(std::move(text)), {}}}}};
}

class PartReader {
  public:
    PartReader(Folder& folder, std::string prefix) : folder_(folder), prefix_(std::move(prefix)) {}

    Result<Part> read() && {
        FULMAR_TRY(unit, find_unit());
        const std::string file = "etc/" + std::filesystem::path(main_file_of(unit)).filename().string();
        FULMAR_TRY(text, folder_.read(prefix_ + file));
        FULMAR_TRY(settings, read_settings(format_of(file), text, folder_.shown(prefix_ + file)));
        Service main = service_of(unit);
        describe(main, settings);
        FULMAR_TRY_VOID(add_item(main, main_file_of(unit), file, Use::kSettings, {}));
        for (const std::string& name : folder_.names_in(prefix_ + "units")) {
            if (name.starts_with(places_.replica_unit("")) && name.ends_with(".service")) {
                FULMAR_TRY(replica, read_replica(name.substr(0, name.rfind('.'))));
                // One command isolates all of a host's processors.
                std::ranges::copy(std::exchange(replica.cpus, {}), std::back_inserter(main.cpus));
                part_.services.push_back(std::move(replica));
            }
        }
        FULMAR_TRY_VOID(add_secrets(main));
        const std::string form = unit.substr(0, unit.find('@')) + "@.service";
        FULMAR_TRY_VOID(add_item(main, kUnitsFolder + form, "units/" + form, Use::kNone, {}));
        FULMAR_TRY_VOID(add_drop_ins(main));
        part_.services.insert(part_.services.begin(), std::move(main));
        judge_links(settings);
        return std::move(part_);
    }

  private:
    [[nodiscard]] std::string own(const std::string& name) const {
        return "etc/" + places_.cluster + "/" + name;
    }

    Result<std::string> find_unit() {
        for (const std::string& file : folder_.names_in(prefix_ + "etc")) {
            for (const std::string program : {"fulmar-node", "fulmard", "fulmar-backup"}) {
                const std::string instance = word_after(file.substr(0, file.rfind('.')), program + "-");
                const std::string unit = fmt::format("{}@{}", program, instance);
                part_.cluster = places_.cluster = instance.substr(0, instance.find('.'));
                const bool has_name = instance != part_.cluster;
                if (main_file_of(unit) == "/etc/fulmar/" + file && drivers::check_name("", part_.cluster) &&
                    has_name == (program == "fulmard") &&
                    (!has_name || drivers::check_name("", name_in_unit(unit)))) {
                    return unit;
                }
            }
        }
        return fail(ErrorCode::kGeneric,
            folder_.shown(prefix_ + "etc") +
                " has no settings of a service: give a host's, a gateway's or the backup's subfolder of a site");
    }

    [[nodiscard]] Service service_of(const std::string& unit) const {
        const std::string user = word_after(
            folder_.text_of(fmt::format("{}units/{}.service.d/site.conf", prefix_, unit)), "\nUser=");
        return {kind_of_unit(unit), unit, user.empty() ? kPackageUser : user};
    }

    void describe(Service& main, const Settings& settings) {
        main.ports = settings.list("port");
        std::erase(main.ports, "udp");
        main.cpus = settings.list(main.kind == Service::Kind::kMember ? "cpu" : "cpus");
        main.data_dir = main.kind == Service::Kind::kGateway ? "" : data_dir_of(main.unit, settings);
        Settings members = settings.below("members");
        if (main.kind == Service::Kind::kMember) {
            part_.member = config::parse_int32(settings.text("id")).value_or(0);
            part_.name = host_folder(*part_.member);
            part_.address = members.text(settings.text("id"));
            part_.ingress = settings.text("ingress." + settings.text("id"));
            const auto log_mtu = config::parse_size(settings.text("log-mtu"));
            part_.log_mtu = log_mtu ? *log_mtu : 0;
            main.driver_dir = settings.text("driver-dir");
        } else if (main.kind == Service::Kind::kGateway) {
            part_.name = name_in_unit(main.unit);
            main.driver_dir = "/dev/shm/" + replaced(main.unit, "@", "-");
            const auto file =
                read_settings(Format::kToml, folder_.text_of(prefix_ + own(part_.name + ".toml")), "");
            members = file ? file->below("members") : members;
        } else {
            part_.name = "backup";
            for (const std::string& entry : lines_of(replaced(settings.text("MEMBERS"), ",", "\n"))) {
                part_.addresses.push_back(entry.substr(entry.find('=') + 1));
            }
        }
        for (const auto& [id, address] : members) {
            part_.addresses.push_back(members.text(id));
        }
    }

    Status add_item(
        Service& service, const std::string& path, const std::string& source, Use use, const Access& access) {
        FULMAR_TRY(files, folder_.tree(prefix_ + source));
        Item& item = service.items.emplace_back(Item{path, use});
        for (const auto& [name, content] : files) {
            File& file = item.files[name] = {content, access};
            file.access.is_executable =
                access.is_executable && (content.is_program || name.empty() || path.ends_with("/" + name));
            if (use == Use::kLinks && name == "certificate.pem") {
                file.subject = read_certificate(*content.bytes).value_or(CertificateFacts{}).subject.name;
            }
        }
        return Done{};
    }

    /// Whatever no replica has claimed belongs to the main service. A gateway's program reads through a
    /// group.
    Status add_secrets(Service& main) {
        const bool is_gateway = main.kind == Service::Kind::kGateway;
        const Access access{is_gateway ? Access::Readers::kGroup : Access::Readers::kUser,
            is_gateway && FULMAR_SITE_PLANTED(kGatewaysShareUser) ? kPackageUser : main.user};
        for (const std::string& name : folder_.names_in(prefix_ + "etc/" + places_.cluster)) {
            const auto is_its = [&](const Service& replica) {
                return name == replica.application + ".toml" || name == replica.application + ".login";
            };
            const Use use = name.ends_with(kSecureSuffix)     ? Use::kLinks
                            : is_gateway                      ? Use::kNone
                            : part_.member && name != "token" ? Use::kReload
                                                              : Use::kStart;
            if (std::ranges::none_of(part_.services, is_its) && !name.starts_with('.') &&
                !name.ends_with('~')) {
                FULMAR_TRY_VOID(add_item(main, places_.etc() + "/" + name, own(name), use, access));
            }
        }
        return Done{};
    }

    /// The fingerprint comes last. A process that starts before it is there only counts as older than it is.
    Status add_drop_ins(Service& service) {
        const std::string folder = service.unit + ".service.d";
        Words names = folder_.names_in(prefix_ + "units/" + folder);
        std::erase_if(
            names, [](const std::string& name) { return !name.ends_with(".conf") || name == "site.conf"; });
        names.emplace_back("site.conf");
        for (const std::string& name : names) {
            const std::string path = fmt::format("{}/{}", folder, name);
            FULMAR_TRY_VOID(add_item(service, kUnitsFolder + path, "units/" + path, Use::kStart, {}));
        }
        service.items.push_back({kUnitsFolder + folder + kRootDropIn});
        if (service.kind == Service::Kind::kReplica) {
            service.items.push_back({kUnitsFolder + folder + kSelinuxDropIn});
        }
        service.items.push_back(text_item(kUnitsFolder + folder + "/site-files.conf",
            fmt::format(
                "[Service]\nEnvironment={}={}\n", kFingerprintVariable, service.fingerprint().text())));
        return Done{};
    }

    Result<Service> read_replica(const std::string& unit) {
        Service replica = service_of(unit);
        const std::string build = name_in_unit(unit);
        const std::string file = "units/" + unit + ".service";
        const std::string text = folder_.text_of(prefix_ + file);
        replica.application = build.substr(0, build.find('.'));
        replica.replica = word_after(text, " --replica ");
        const std::string settings = replica.application + ".toml";
        const std::string login = replica.application + ".login";
        const Access secret{Access::Readers::kUser, replica.user};
        FULMAR_TRY_VOID(add_item(replica, places_.programs() + "/" + build, "programs/" + build, Use::kStart,
            {.is_executable = true}));
        FULMAR_TRY_VOID(add_item(replica, places_.etc() + "/" + settings, own(settings), Use::kSettings, {}));
        FULMAR_TRY_VOID(add_item(replica, places_.etc() + "/" + login, own(login), Use::kStart, secret));
        FULMAR_TRY_VOID(add_item(replica, main_file_of(unit), file, Use::kStart, {}));
        FULMAR_TRY_VOID(add_drop_ins(replica));
        FULMAR_TRY(keys, read_settings(Format::kToml, folder_.text_of(prefix_ + own(settings)),
                             folder_.shown(prefix_ + own(settings))));
        replica.cpus = keys.list("cpu");
        if (replica.items.front().files.empty()) {
            return fail(ErrorCode::kGeneric,
                folder_.shown(prefix_ + "programs/" + build) + " is missing: copy the whole subfolder again");
        }
        return replica;
    }

    /// A plain site may still have secure-dirs, which only the denials concern.
    void judge_links(const Settings& settings) {
        const std::string dir = prefix_ + own(part_.name + std::string(kSecureSuffix));
        if (!folder_.has(dir)) {
            return;
        }
        part_.denials = denials_in(folder_.text_of(dir + "/roles"));
        const Keyring ring(folder_, places_.cluster);
        const auto role = ring.usable_role_in(dir);
        if (!role && ring.is_denied(dir)) {
            part_.state = Part::State::kDenied;
        } else if ((!role || (part_.member && *role != LinkRole::kMember)) &&
                   (settings.has("secure-dir") || settings.has("FULMAR_SECURE_DIR"))) {
            part_.state = Part::State::kUnusable;
            part_.fault =
                folder_.shown(dir) + ": " + (role ? "its certificate is no member's" : role.error().message);
        }
    }

    Folder& folder_;
    std::string prefix_;
    Places places_;
    Part part_;
};

}  // namespace

Result<Part> read_part(Folder& folder, const std::string& prefix) {
    return PartReader(folder, prefix).read();
}

Service fitted_to(const Survey& machine, Service service) {
    const std::string folder = replaced(machine.programs_folder, " ", "\\x20") + "/";
    const auto with_programs = [&](const std::string& text) {
        return replaced(replaced(text, "\nExecStart=/usr/bin/", "\nExecStart=" + folder),
            "\nExecStart=!/usr/bin/", "\nExecStart=!" + folder);
    };
    // A unit of the package is preferred, since upgrades renew it.
    std::erase_if(service.items, [&](const Item& item) {
        return contains(machine.package_units, std::filesystem::path(item.path).filename().string());
    });
    const auto facts = machine.services.find(service.unit);
    // Only the package's user is given the cards.
    const bool needs_root = !service.ports.empty() &&
                            (service.user != kPackageUser ||
                                (facts != machine.services.end() && facts->second.readiness.needs_root));
    std::string command;  // of a replica
    for (Item& item : service.items) {
        if (item.path.ends_with("@.service") && item.files.contains("")) {
            item = text_item(item.path, with_programs(*item.files[""].content.bytes));
        } else if (item.path.ends_with(".service") && item.files.contains("")) {
            for (const std::string& line : lines_of(*item.files[""].content.bytes)) {
                command = line.starts_with("ExecStart=/") ? line.substr(line.find('/')) : command;
            }
        } else if (item.path.ends_with(kSelinuxDropIn) && machine.has_selinux.value_or(false) &&
                   !command.empty()) {
            item = text_item(item.path, "[Service]\nExecStart=\nExecStart=/usr/bin/env " + command + "\n");
        } else if (item.path.ends_with(kRootDropIn) && needs_root) {
            item = text_item(item.path,
                with_programs(replaced(filled("without-iommu.conf", {}), "=fulmar", "=" + service.user)));
        }
    }
    return service;
}

}  // namespace fulmar::site
