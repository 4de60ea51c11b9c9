// fulmar doctor: what this machine offers a driver, what is missing, and the command that mends it.
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/magic.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/host_check.h"
#include "apps/watch/driver_view.h"
#include "apps/watch/monitor.h"
#include "base/printable.h"
#include "base/units.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/secure_dir/crypto_choice.h"
#include "drivers/secure_dir/secure_folder.h"
#include "health/path_troubles.h"
#include "health/placement_words.h"
#include "metrics/link_rows.h"
#include "pmd_glue/hugepages.h"
#include "pmd_glue/kernel_cpus.h"
#include "pmd_glue/packed_drivers.h"
#include "pmd_glue/pci_check.h"
#include "pmd_glue/placement.h"
#include "pmd_glue/script_path.h"
#include "port/abandoned.h"
#include "ring/shm_mpsc_ring.h"

namespace fulmar::cli {

namespace {

enum class Health : std::uint8_t { kOk, kNote, kBad };

class Findings {
  public:
    explicit Findings(bool json) : json_(json) {}

    void add(Health verdict, std::string_view what, const std::string& text) {
        worst_ = verdict > worst_ ? verdict : worst_;
        const char* word = verdict == Health::kOk ? "ok" : verdict == Health::kNote ? "note" : "bad";
        if (json_) {
            print_json({{"check", what}, {"verdict", word}, {"text", text}});
        } else {
            fmt::print("{:>5}  {:<12} {}\n", word, what, text);
        }
    }
    void add(std::string_view what, const std::optional<HostFinding>& found) {
        if (found) {
            add(found->is_ok ? Health::kOk : Health::kNote, what, found->text);
        }
    }
    void add(std::string_view what, const health::Trouble& trouble) {
        add(trouble.severity() == health::Severity::kCritical ? Health::kBad : Health::kNote, what,
            words_for(trouble).text);
    }
    [[nodiscard]] int status() const { return worst_ == Health::kBad ? kExitFailed : kExitPass; }

  private:
    bool json_;
    Health worst_ = Health::kOk;
};

void check_shared_memory(Findings& findings, const std::string& driver_dir) {
    // The pages count against the driver's limit, if one runs.
    const auto view = watch::DriverView::open(driver_dir);
    const std::int64_t age = view ? view->heartbeat_age_ms() : -1;
    const auto driver =
        age >= 0 && age <= watch::kDriverSilenceMax ? std::optional(view->cnc().pid()) : std::nullopt;
    const std::string parent = std::filesystem::path(driver_dir).parent_path();
    std::string place = driver_dir;
    struct statvfs info {};
    if (parent == "/dev/shm" || statvfs(place.c_str(), &info) != 0) {
        place = statvfs(parent.c_str(), &info) == 0 ? parent : "/dev/shm";
    }
    if (statvfs(place.c_str(), &info) != 0) {
        findings.add(
            Health::kBad, "shared memory", "/dev/shm is missing; mount it: mount -t tmpfs tmpfs /dev/shm");
        return;
    }
    const double free_mib =
        static_cast<double>(info.f_bavail) * static_cast<double>(info.f_frsize) / (1 << 20);
    constexpr double kEnoughMib = 512;
    struct statfs kind {};
    const bool is_tmpfs = statfs(place.c_str(), &kind) == 0 && kind.f_type == TMPFS_MAGIC;
    if (const auto limited = is_tmpfs ? drivers::Cgroups(driver).memory_room() : std::nullopt;
        limited && static_cast<double>(limited->room >> 20) < free_mib) {
        const bool has_room = static_cast<double>(limited->room >> 20) >= kEnoughMib;
        findings.add(has_room ? Health::kOk : Health::kNote, "shared memory",
            fmt::format("{} MiB free in {}, because cgroup {} has a memory limit of {} MiB{}",
                limited->room >> 20, place, limited->group, limited->limit >> 20,
                has_room ? ""
                         : "; enough for small terms, --term-buffer-length 1m; for more: raise that limit"));
        return;
    }
    const bool enough = free_mib >= kEnoughMib;
    findings.add(enough ? Health::kOk : Health::kNote, "shared memory",
        fmt::format("{:.0f} MiB free in {}{}", free_mib, place,
            enough
                ? ""
                : "; enough for small terms, --term-buffer-length 1m; for more: mount -o remount,size=2g " +
                      place));
}

void check_locked_memory(Findings& findings) {
    rlimit limit{};
    getrlimit(RLIMIT_MEMLOCK, &limit);
    if (limit.rlim_cur == RLIM_INFINITY) {
        findings.add(Health::kOk, "locked memory", "unlimited");
    } else {
        findings.add(Health::kNote, "locked memory",
            fmt::format("{} KiB; PCI devices want more: ulimit -l unlimited", limit.rlim_cur / 1024));
    }
}

/// The plan that a driver makes by itself.
void check_cores(Findings& findings) {
    const auto plan = pmd_glue::plan_placement({.roles = {"conductor", "sender", "receiver"}, .cpus = {}});
    if (!plan) {
        findings.add(Health::kBad, "cores", plan.error().message);
        return;
    }
    std::string text = fmt::format("{} usable; ", plan->cores_usable);
    if (!plan->enough()) {
        findings.add(
            Health::kNote, "cores", text + "agents share one thread unless --threading says otherwise");
        return;
    }
    for (const pmd_glue::Assignment& agent : plan->assignments) {
        const std::string cpu = agent.exclusive ? fmt::format("cpu {}", agent.cpu) : "any cpu";
        text += fmt::format("{} on {}, ", agent.role, cpu);
    }
    findings.add(Health::kOk, "cores", text + "with a queue pair each for sender and receiver");
}

/// Looks at the processors that a driver's agents would choose. Agents that share one need no isolation.
void check_isolation(Findings& findings) {
    const auto plan = pmd_glue::plan_placement({.roles = {"conductor", "sender", "receiver"}, .cpus = {}});
    if (const std::vector<int> kept = pmd_glue::cpus_kept_by_systemd(); !kept.empty()) {
        return findings.add(Health::kOk, "isolation",
            fmt::format(
                "systemd keeps processors {} free: name them in `cpu` or `cpus`", fmt::join(kept, ",")));
    }
    if (!plan || !plan->enough()) {
        return;
    }
    std::set<int> cpus;
    bool isolated = true;
    for (const pmd_glue::Assignment& agent : plan->assignments) {
        cpus.insert(agent.cpu);
        isolated = isolated && agent.exclusive;
    }
    const std::string list = fmt::format("{}", fmt::join(cpus, ","));
    findings.add(isolated ? Health::kOk : Health::kNote, "isolation",
        isolated
            ? fmt::format("agents have processors {} to themselves", list)
            : fmt::format("the kernel runs other threads beside agents, which adds to the longest delays: "
                          "sudo {} {} --keep --apply",
                  pmd_glue::script_path("cpus"), list));
}

void check_dpdk(Findings& findings) {
    std::vector<std::string_view> missing{"net_memif", "net_af_packet", "net_af_xdp"};
    std::erase_if(missing, pmd_glue::has_driver_file);
    findings.add(missing.empty() ? Health::kOk : Health::kNote, "dpdk",
        missing.empty() ? "it has the drivers for memif, af_packet and af_xdp"
                        : fmt::format("it lacks the drivers {}: install them, or use Fulmar's tarball",
                              fmt::join(missing, ", ")));
}

void check_nics(Findings& findings, bool hugepages) {
    const auto nics = pmd_glue::pci_nics();
    if (nics.empty()) {
        findings.add(Health::kNote, "nic", "no PCI network device; af_packet and af_xdp take any interface");
    }
    for (const pmd_glue::PciNic& nic : nics) {
        std::string text = nic.address;
        text += nic.driver.empty() ? "" : ", driver " + nic.driver;
        text += nic.interface.empty() ? "" : ", interface " + nic.interface;
        text += nic.numa_node < 0 ? "" : fmt::format(", node {}", nic.numa_node);
        text += nic.has_iommu ? ", behind an IOMMU" : ", without an IOMMU";
        const std::string trouble = pmd_glue::pci_trouble(nic.address, hugepages);
        findings.add(trouble.empty() ? Health::kOk : Health::kNote, "nic",
            trouble.empty() ? text + ": --port pci:" + nic.address : text + "; for a pci port: " + trouble);
        if (const std::string advice = pmd_glue::pci_advice(nic.address); !advice.empty()) {
            findings.add(Health::kNote, "nic", nic.address + ": " + advice);
        }
    }
}

/// Whether the driver is dead. A heartbeat that seems old proves nothing, since clocks are set.
bool stands_still(const watch::DriverView& driver) {
    const auto commands = ring::ShmMpscRing::attach(driver.cnc().to_driver());
    drivers::FileMemoryMap files;
    drivers::SystemClock clock;
    return !commands ||
           port::is_abandoned(files, clock, port::kHeartbeatInterval,
               [&] { return std::optional(commands->consumer_heartbeat_ms()); }, driver.dir(), {});
}

void check_links(Findings& findings, const watch::DriverView& driver) {
    const std::vector<metrics::LinkRow> rows = metrics::link_rows(watch::look_at(driver));
    if (rows.empty()) {
        return findings.add(Health::kNote, "links", "plain, because the driver has no `secure-dir`");
    }
    const metrics::LinkRow& row = rows.front();
    if (row.severity < health::Severity::kWarning) {
        findings.add(Health::kOk, "links",
            fmt::format(
                "{}, {} up", base::printable(row.name), base::count_text(row.facts.links, "sealed link")));
    }
    for (const health::Trouble& trouble : row.troubles) {
        findings.add("links", trouble);
    }
}

void check_parties(Findings& findings, const watch::DriverView& driver) {
    const metrics::Look look = watch::look_at(driver);
    for (const observe::CounterView& counter : look.counters()) {
        const std::string_view label = counter.label;
        if (const auto trouble = health::path_trouble(counter.type_id, counter.value, counter.label)) {
            findings.add("driver", *trouble);
        }
        const auto placement = layout::Placement::decode(counter.value);
        if (counter.type_id == layout::counter_type::kPlacement &&
            label.starts_with(layout::kPlacementLabel) && placement) {
            const std::string party =
                base::printable(std::string(label.substr(layout::kPlacementLabel.size())));
            const std::string kind = party.substr(0, party.find(' '));
            findings.add(health::placement_remedy(*placement, kind).empty() ? Health::kOk : Health::kNote,
                "party", party + ": " + health::placement_line(*placement, kind));
        }
    }
}

/// Reads the folder as a driver would at its start.
void check_secure_dir(Findings& findings, const std::string& dir) {
    const auto folder = drivers::read_secure_folder(dir);
    if (!folder) {
        return findings.add(Health::kBad, "secure-dir", base::printable(folder.error().message));
    }
    const secure::Credentials& credentials = *folder->credentials;
    findings.add(Health::kOk, "secure-dir",
        fmt::format("{} is for {}, whose role is {}", dir, credentials.own().name,
            link_role_name(folder->roles.judge(credentials.own()).value())));
    if (const auto end = health::expiry_trouble(credentials.own().expires_at, credentials.own().due_at,
            drivers::SystemClock().epoch_ms() / 1000)) {
        findings.add("secure-dir", *end);
    }
}

void check_cipher(Findings& findings) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
    const char* wish = std::getenv("FULMAR_SECURE_CIPHER");
    const bool forces_openssl = wish != nullptr && std::string_view(wish) == "openssl";
    const drivers::CryptoChoice cipher =
        drivers::choose_crypto(forces_openssl ? drivers::CipherWish::kOpenssl : drivers::CipherWish::kAuto);
    findings.add(cipher.is_fallback ? Health::kNote : Health::kOk, "cipher",
        "a driver that starts here with these variables seals with " + cipher.text);
}

/// Returns the process of a driver that runs.
std::optional<std::int64_t> check_driver(Findings& findings, const std::string& dir) {
    auto driver = watch::DriverView::open(dir);
    if (!driver) {
        findings.add(Health::kNote, "driver", driver.error().message);
        return std::nullopt;
    }
    const std::int64_t age = driver->heartbeat_age_ms();
    if (age < 0) {
        findings.add(Health::kNote, "driver", fmt::format("the one in {} has shut down", dir));
    } else if (age > 10'000 && stands_still(*driver)) {
        findings.add(Health::kBad, "driver",
            fmt::format("pid {} in {} has had no heartbeat for {} s; it died or is stopped",
                driver->cnc().pid(), dir, age / 1000));
    } else {
        findings.add(Health::kOk, "driver",
            fmt::format("pid {} in {}, alive {} ms ago", driver->cnc().pid(), dir, age));
        check_links(findings, *driver);
        check_parties(findings, *driver);
        return driver->cnc().pid();
    }
    return std::nullopt;
}

/// Looks at the driver's process if there is one, and else at this one.
void check_host(
    Findings& findings, std::optional<std::int64_t> driver, const std::vector<std::string>& named) {
    const HostCheck host(driver);
    findings.add("stolen time", host.stolen_time());
    findings.add("throttling", host.throttling());
    for (const std::filesystem::path& directory : host.data_directories()) {
        findings.add("file system", host.file_system(directory));
    }
    for (const std::string& name : named) {
        std::error_code failed;
        const std::filesystem::path directory = std::filesystem::canonical(name, failed);
        if (!failed && access((directory / "").c_str(), W_OK) != 0) {
            failed.assign(errno, std::generic_category());
        }
        findings.add("file system",
            failed ? HostFinding{false, name + ": " + failed.message() +
                                            "; name a directory that exists, and that this user may write to"}
                   : HostCheck(std::nullopt).file_system(directory));
    }
}

int examine(
    const Common& common, const std::vector<std::string>& data_directories, const std::string& secure_dir) {
    Findings findings(common.json);
    check_cores(findings);
    check_isolation(findings);
    const pmd_glue::HugepageStatus hugepages = pmd_glue::hugepage_status();
    findings.add(hugepages.usable ? Health::kOk : Health::kNote, "hugepages", hugepages.reason);
    check_dpdk(findings);
    check_nics(findings, hugepages.usable);
    check_shared_memory(findings, common.dir);
    check_locked_memory(findings);
    findings.add(geteuid() == 0 ? Health::kOk : Health::kNote, "privileges",
        geteuid() == 0
            ? "root: every device"
            : "not root: memif and udp, and pci where a udev rule grants the device; af_packet, af_xdp and tap need capabilities");
    check_host(findings, check_driver(findings, common.dir), data_directories);
    if (!secure_dir.empty()) {
        check_secure_dir(findings, secure_dir);
    }
    check_cipher(findings);
    return findings.status();
}

}  // namespace

Run add_doctor(CLI::App& app) {
    auto common = std::make_shared<Common>();
    auto* verb = app.add_subcommand("doctor", "check whether this machine is ready to run a driver");
    add_common(*verb, *common);
    auto directories = std::make_shared<std::vector<std::string>>();
    verb->add_option("--data-dir", *directories,
        "also check the file system of this directory; that of a member or an archive which runs the driver is checked anyway");
    auto secure_dir = std::make_shared<std::string>();
    verb->add_option("--secure-dir", *secure_dir,
        "check the key, the certificates and the roles in this folder, instead of the cluster file's or FULMAR_SECURE_DIR");
    return [common, directories, secure_dir] {
        return examine(*common, *directories,
            secure_dir->empty() ? drivers::Sealing::of(cluster_in_use()).dir : *secure_dir);
    };
}

}  // namespace fulmar::cli
