#include "apps/fulmar/host_check.h"

#include <cstdlib>
#include <fstream>

#include <doctest/doctest.h>

#include "drivers/driver_runtime/throttle_watch.h"

using fulmar::cli::HostCheck;
using fulmar::cli::HostFinding;

namespace {

/// A folder that stands in for /proc and /sys. Process 7 is the one that is checked.
class StandInHost {
  public:
    StandInHost() { REQUIRE(::mkdtemp(root_.data()) != nullptr); }
    ~StandInHost() { std::filesystem::remove_all(root_); }
    StandInHost(const StandInHost&) = delete;
    StandInHost& operator=(const StandInHost&) = delete;

    void write(const std::string& name, const std::string& text) const { std::ofstream(place(name)) << text; }
    void link(const std::string& name, const std::string& to) const {
        std::filesystem::create_symlink(to, place(name));
    }
    [[nodiscard]] HostCheck check() const { return HostCheck(7, root_); }
    [[nodiscard]] fulmar::drivers::Cgroups cgroups() const { return fulmar::drivers::Cgroups(7, root_); }

  private:
    [[nodiscard]] std::filesystem::path place(const std::string& name) const {
        std::filesystem::path path = root_ + "/" + name;
        std::filesystem::create_directories(path.parent_path());
        return path;
    }

    std::string root_ = std::filesystem::temp_directory_path() / "fulmar-host-XXXXXX";
};

bool is_ok_with(const std::optional<HostFinding>& found, const std::string& words) {
    return found && found->is_ok && found->text.find(words) != std::string::npos;
}

bool warns_with(const std::optional<HostFinding>& found, const std::string& words) {
    return found && !found->is_ok && found->text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("host check: stolen time is a share of the time with work, however long the machine was idle") {
    const StandInHost host;
    host.write("proc/stat", "cpu  600 100 100 9000000 5000 20 30 150 0 0\ncpu0 1 1 1 1 1 1 1 1 0 0\n");
    CHECK(warns_with(host.check().stolen_time(), "15.0 %"));
    host.write("proc/stat", "cpu  995 0 0 0 0 0 0 5 0 0\n");
    CHECK(is_ok_with(host.check().stolen_time(), "0.5 %"));
    host.write("proc/stat", "cpu  0 0 0 0 0 0 0 0 0 0\n");
    CHECK(is_ok_with(host.check().stolen_time(), "0.0 %"));
}

TEST_CASE("host check: the quota of a cgroup above the process's own counts too") {
    const StandInHost host;
    host.write("proc/7/cgroup", "0::/pods/member\n");
    host.write("sys/fs/cgroup/pods/member/cpu.max", "max 100000\n");
    CHECK(is_ok_with(host.check().throttling(), "/pods/member has no processor quota"));

    host.write("sys/fs/cgroup/pods/member/cpu.max", "400000 100000\n");
    host.write("sys/fs/cgroup/pods/member/cpu.stat", "usage_usec 5\nnr_periods 90\nnr_throttled 0\n");
    CHECK(is_ok_with(host.check().throttling(), "/pods/member has a quota of 400 %"));

    host.write("sys/fs/cgroup/pods/cpu.max", "75000 50000\n");
    host.write("sys/fs/cgroup/pods/cpu.stat", "usage_usec 5\nnr_periods 90\nnr_throttled 12\n");
    CHECK(warns_with(host.check().throttling(), "/pods has a quota of 150 %"));
    CHECK(warns_with(host.check().throttling(), "in 12 of 90 periods"));
}

TEST_CASE("host check: a container with cgroups of version 1 sees its own group as the topmost") {
    const StandInHost host;
    host.write("proc/7/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/docker/abc\n0::/unified\n");
    host.write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    host.write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    CHECK(is_ok_with(host.check().throttling(), "/docker/abc has no processor quota"));
    host.write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
    host.write("sys/fs/cgroup/cpu/cpu.stat", "nr_periods 8\nnr_throttled 3\nthrottled_time 1000\n");
    CHECK(warns_with(host.check().throttling(), "50 % of a processor, and was throttled in 3 of 8"));
}

TEST_CASE("host check: btrfs is found by the mount that is nearest to the directory") {
    const StandInHost host;
    host.write("proc/7/mounts",
        "/dev/a / btrfs rw 0 0\n/dev/b /data ext4 rw 0 0\n/dev/c /data/my\\040logs xfs rw 0 0\n"
        "/dev/d /data/my\\040logs btrfs rw 0 0\n");
    CHECK(warns_with(host.check().file_system("/var/lib/member"), "/var/lib/member is on btrfs"));
    CHECK(is_ok_with(host.check().file_system("/data"), "is on ext4"));
    CHECK(is_ok_with(host.check().file_system("/data/member"), "is on ext4"));
    CHECK(warns_with(host.check().file_system("/database"), "is on btrfs"));
    CHECK(warns_with(host.check().file_system("/data/my logs/0"), "is on btrfs"));
}

TEST_CASE("host check: a process's data directories are those whose lock file it has open") {
    const StandInHost host;
    host.link("proc/7/fd/0", "/dev/null");
    host.link("proc/7/fd/3", "/data/member/archive.lock");
    host.link("proc/7/fd/4", "/data/member/member.ring");
    CHECK(host.check().data_directories() == std::vector<std::filesystem::path>{"/data/member"});
}

TEST_CASE("host check: files that are missing or make no sense give no finding") {
    const StandInHost host;
    for (const bool has_files : {false, true}) {
        for (const char* name : {"proc/stat", "proc/7/cgroup", "proc/7/mounts"}) {
            if (has_files) {
                host.write(name, "cpu 1\n\n");
            }
        }
        CHECK_FALSE(host.check().stolen_time());
        CHECK_FALSE(host.check().throttling());
        CHECK_FALSE(host.check().file_system("/data"));
        CHECK(host.check().data_directories().empty());
    }
}

TEST_CASE("cgroups: the group with the least memory counts, and only cached files are free") {
    const StandInHost host;
    const auto mib = [](std::int64_t count) { return std::to_string(count << 20) + "\n"; };
    host.write("proc/7/cgroup", "0::/pods/member\n");
    host.write("sys/fs/cgroup/pods/member/memory.max", "max\n");
    CHECK_FALSE(host.cgroups().memory_room());

    host.write("sys/fs/cgroup/pods/member/memory.max", mib(1000));
    host.write("sys/fs/cgroup/pods/member/memory.current", mib(900));
    host.write("sys/fs/cgroup/pods/member/memory.stat",
        "file " + mib(800) + "shmem " + mib(500) + "inactive_file " + mib(200) + "active_file " + mib(100));
    CHECK(host.cgroups().memory_room().value().room == (1000 - 600 - 32) * 1024 * 1024);

    host.write("sys/fs/cgroup/pods/memory.max", mib(2000));
    host.write("sys/fs/cgroup/pods/memory.current", mib(1990));
    CHECK(host.cgroups().memory_room().value().group == "/pods");
    CHECK(host.cgroups().memory_room().value().room == 0);
}

TEST_CASE("cgroups: version 1 has a huge number for no memory limit, and totals with the groups below") {
    const StandInHost host;
    host.write("proc/7/cgroup", "0::/unified\n4:memory:/docker/abc\n");
    host.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    CHECK_FALSE(host.cgroups().memory_room());
    host.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "8000\n");
    host.write("sys/fs/cgroup/memory/memory.usage_in_bytes", "5000\n");
    host.write("sys/fs/cgroup/memory/memory.stat",
        "inactive_file 1\ntotal_inactive_file 300\ntotal_active_file 200\n");
    CHECK(host.cgroups().memory_room().value().room == 8000 - 4500 - 1000);
}

TEST_CASE("cgroups: swap counts as room, as far as the groups may use it") {
    const StandInHost host;
    const auto room = [&host] { return host.cgroups().memory_room().value().room; };
    host.write("proc/meminfo", "MemFree:   9 kB\nSwapFree:       4 kB\n");
    SUBCASE("version 2") {
        host.write("proc/7/cgroup", "0::/pods/member\n");
        host.write("sys/fs/cgroup/pods/member/memory.max", "8000\n");
        host.write("sys/fs/cgroup/pods/member/memory.swap.max", "max\n");
        CHECK(room() == 7000 + 4096);
        host.write("sys/fs/cgroup/pods/memory.swap.max", "300\n");
        host.write("sys/fs/cgroup/pods/memory.swap.current", "100\n");
    }
    SUBCASE("version 1") {
        host.write("proc/7/cgroup", "4:memory:/\n");
        host.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "8000\n");
        CHECK(room() == 7000 + 4096);
        host.write("sys/fs/cgroup/memory/memory.memsw.limit_in_bytes", "8300\n");
        host.write("sys/fs/cgroup/memory/memory.memsw.usage_in_bytes", "100\n");
    }
    CHECK(room() == 7000 + 200);
    host.write("proc/sys/vm/swappiness", "0\n");
    CHECK(room() == 7000);
}

TEST_CASE("cgroups: throttling shows while it lasts, and a short or an old one does not") {
    const StandInHost host;
    host.write("proc/7/cgroup", "0::/member\n");
    host.write("sys/fs/cgroup/member/cpu.max", "50000 100000\n");
    fulmar::drivers::ThrottleWatch watch(host.cgroups());
    const auto look = [&](int periods, int throttled) {
        host.write("sys/fs/cgroup/member/cpu.stat",
            "nr_periods " + std::to_string(periods) + "\nnr_throttled " + std::to_string(throttled) + "\n");
        return watch.look({});
    };
    CHECK(look(1000, 900) == 0);
    CHECK(look(1010, 904) == 0);
    CHECK(look(1020, 914) == 70);
    for (int second = 1; second < 10; ++second) {
        CHECK(look(1020 + 10 * second, 914) > 0);
    }
    CHECK(look(1120, 914) == 0);
}
