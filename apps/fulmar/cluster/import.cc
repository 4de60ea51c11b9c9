// fulmar cluster import: makes a backup from the directories of a member of Aeron Cluster.
#include <filesystem>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <random>

#include "apps/fulmar/cluster/aeron_directories.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/stored/backup_directory.h"
#include "backup/chain_writer.h"
#include "backup/file_read.h"
#include "backup/new_file.h"
#include "base/semantic_version.h"
#include "base/units.h"
#include "base/utc_text.h"
#include "cluster/service_names.h"
#include "cluster/snapshot_file.h"
#include "cluster/snapshot_taking.h"
#include "cluster_log/log_branching.h"
#include "config/advice.h"
#include "config/protocol_limits.h"
#include "config/setting_forms.h"
#include "drivers/archive_runtime/directory_lock.h"
#include "drivers/files/own_files.h"
#include "drivers/memory_map/file_memory_map.h"

namespace fulmar::cli {
namespace {

constexpr std::string_view kImportVerb = "cluster import";
/// The snapshot has this name until its hash is known.
constexpr const char* kImportedName = "import.new";

struct ImportOptions {
    AeronDirectories old;
    std::string dir;
    std::int32_t term_length = cluster::MemberOptions{}.log_term_length;
    std::int32_t mtu = cluster::MemberOptions{}.log_mtu;
    bool empty_snapshots = false;
    bool json = false;
};

std::string_view unit_name(const bridge::AeronState::Facts& facts) {
    return cluster::kTimeUnitNames.at(static_cast<std::size_t>(facts.time_unit));
}

/// The restore prints them.
std::vector<std::string> needed_settings(const bridge::AeronState::Facts& facts, bool empty_snapshots) {
    std::vector settings{fmt::format(R"(time-unit = "{}")", unit_name(facts)),
        fmt::format(R"(container.app-version = "{}")", base::semantic_version_text(facts.app_version))};
    if (empty_snapshots) {
        settings.emplace_back("container.empty-snapshots = true");
    }
    return settings;
}

/// Writes a member's snapshot, and a piece of log in which a history begins.
class ImportedBackup {
  public:
    ImportedBackup(const ImportOptions& options, BackupDirectory& directory, const AeronMember& member)
        : options_(options),
          directory_(directory),
          facts_(member.state->facts()),
          place_{.position = member.snapshot.position, .time_ns = facts_.time_ns} {
        std::random_device device;
        std::uniform_int_distribution<std::uint64_t> nonzero(1);
        // Aeron counts terms from 0. A restore names the real members.
        plan_.term = member.snapshot.term + 2;
        plan_.membership.members = {{.id = 0}};
        plan_.history = {nonzero(device), nonzero(device)};
        plan_.cause = cluster::BranchCause::kCreated;
        plan_.time_ns = facts_.time_ns;
    }

    /// The manifest that makes the backup restorable comes last.
    Status write(std::unique_ptr<ClusterService> service) {
        const backup::ClusterFacts cluster = cluster_facts();
        FULMAR_TRY(snapshot, write_snapshot(std::move(service)));
        FULMAR_TRY(piece, write_piece(cluster));
        backup::ChainWriter chain(hub(), directory_.catalog(), backup::ChainWriter::Role::kRun);
        chain.set_facts(cluster);
        const std::int64_t now_ns = drivers::SystemClock().epoch_ms() * 1'000'000;
        (void)chain.append(snapshot, now_ns);
        (void)chain.append(piece, now_ns);
        while (!chain.is_idle() && !chain.error() && !chain.trouble()) {
            (void)chain.poll(drivers::SystemClock().now());
            poll_storage();
        }
        if (const auto& error = chain.error() ? chain.error() : chain.trouble()) {
            return Unexpected{*error};
        }
        return Done{};
    }

  private:
    archive::StorageHub& hub() { return directory_.storage().hub(); }
    void poll_storage() {
        constexpr int kCompletionsMax = 64;
        directory_.storage().idle(hub().poll(kCompletionsMax));
    }

    [[nodiscard]] backup::ClusterFacts cluster_facts() const {
        const cluster::MemberOptions defaults;
        return {.stream_id = defaults.log_stream_id,
            .term_length = options_.term_length,
            .mtu = options_.mtu,
            .segment_length = std::max(defaults.segment_length, options_.term_length),
            .services = cluster::ServiceNames{{std::string(bridge::kServiceName)},
                needed_settings(facts_, options_.empty_snapshots)}
                            .text(),
            .branches = {{plan_.history, plan_.cause, place_.position, plan_.time_ns}},
            .applications = {}};
    }

    Result<backup::MemberSnapshot> write_snapshot(std::unique_ptr<ClusterService> service) {
        cluster::ReplicatedState state({});
        state.position = place_.position;
        state.time_ns = place_.time_ns;
        state.term = plan_.term - 1;
        state.next_session_id = facts_.next_session_id;
        cluster::Services services;
        services.push_back(std::move(service));
        cluster::SnapshotTaking taking(state, services);
        cluster::SnapshotOutput output(hub(), kImportedName);
        cluster::SnapshotEncoder encoder(output, {state.position, state.term, plan_.membership});
        for (bool is_taken = false; !output.is_done(); poll_storage()) {
            while (!is_taken && output.has_room()) {
                if ((is_taken = taking.step(encoder, 1))) {
                    encoder.end();
                }
            }
            output.poll();
        }
        if (output.error()) {
            return Unexpected{*output.error()};
        }
        const std::string path = options_.dir + "/" + kImportedName;
        FULMAR_TRY(written, drivers::FileMemoryMap().open(path, false));
        backup::MemberSnapshot snapshot{
            {"", written->bytes().size(), backup::sha256(written->bytes())}, place_, state.term};
        snapshot.file.name = backup::file_name_for(snapshot);
        std::error_code failed;
        if (std::filesystem::rename(path, options_.dir + "/" + snapshot.file.name, failed); failed) {
            return fail(ErrorCode::kGeneric, failed.message());
        }
        return snapshot;
    }

    Result<backup::Piece> write_piece(const backup::ClusterFacts& cluster) {
        const archive::SegmentShape shape{cluster::kLogInitialTermId, cluster.term_length,
            cluster.segment_length, cluster.mtu, cluster.stream_id};
        FULMAR_TRY(blocks, cluster::branch_frames(shape, place_.position, plan_));
        std::vector<std::byte> bytes;
        for (const std::vector<std::byte>& block : blocks) {
            bytes.insert(bytes.end(), block.begin(), block.end());
        }
        backup::Piece piece{{"", bytes.size(), backup::sha256(bytes)}, place_, place_, plan_.term, {}};
        piece.end.position += std::ssize(bytes);
        piece.file.name = backup::file_name_for(piece);
        backup::NewFile file(hub(), "log.new", bytes.size(), backup::NewFile::IfExists::kReplace);
        file.complete(piece.file.name, bytes);
        directory_.storage().run(file);
        if (file.error()) {
            return Unexpected{*file.error()};
        }
        return piece;
    }

    const ImportOptions& options_;
    BackupDirectory& directory_;
    const bridge::AeronState::Facts facts_;
    const backup::Place place_;
    cluster::BranchPlan plan_;
};

bool is_inside(const std::string& inner, const std::string& outer) {
    std::error_code failed;
    const std::filesystem::path path =
        std::filesystem::relative(std::filesystem::absolute(inner, failed), outer, failed);
    return !path.empty() && *path.begin() != "..";
}

Status write_import(const ImportOptions& options, AeronMember member) {
    if (is_inside(options.dir, options.old.cluster) || is_inside(options.dir, options.old.archive) ||
        std::ranges::any_of(
            options.old.witnesses, [&](const std::string& each) { return is_inside(options.dir, each); })) {
        return fail(ErrorCode::kGeneric,
            "it is inside an old directory, which must stay as it is: give another --dir");
    }
    std::error_code failed = drivers::make_folders(options.dir);
    if (failed) {
        return fail(ErrorCode::kGeneric, failed.message());
    }
    const auto is_no_lock = [](const auto& entry) {
        return entry.path().filename() != drivers::DirectoryLock::kFileName;
    };
    if (std::ranges::any_of(std::filesystem::directory_iterator(options.dir, failed), is_no_lock)) {
        return fail(ErrorCode::kGeneric,
            "it is not empty: give a new --dir, or remove what an interrupted import has left");
    }
    FULMAR_TRY(lock, drivers::DirectoryLock::take(options.dir));
    FULMAR_TRY(directory, BackupDirectory::open(options.dir, BackupDirectory::Access::kFill));
    ImportedBackup backup(options, directory, member);
    return backup.write(std::move(member.state));
}

Status import_member(const ImportOptions& options) {
    FULMAR_TRY(member, read_aeron_member(options.old));
    const bridge::AeronState::Facts facts = member.state->facts();
    const std::int64_t position = member.snapshot.position;
    const std::int64_t length = member.state->frames().length();
    if (!member.state->frames().has_state() && !options.empty_snapshots) {
        return fail(ErrorCode::kGeneric,
            "onTakeSnapshot wrote nothing, so the service would lose its state: let it write that, and shut the old cluster "
            "down again, or add --empty-snapshots for a service without state; "
            R"(see "Write state into each snapshot of a cluster's service" in CHANGELOG.md)");
    }
    const bool has_led = member.has_led;
    if (const Status written = write_import(options, std::move(member)); !written) {
        return fail(
            written.error().code, "cannot import into " + options.dir + ": " + written.error().message);
    }
    if (!has_led) {
        (void)report(kImportVerb,
            {ErrorCode::kGeneric,
                "warning: this member is not known to have led, so a timer that the service has moved or cancelled may fire twice or never"});
    }
    const std::string next =
        fmt::format("fulmar backup restore {} --to end --member 0=DIR0 --member 1=DIR1 --member 2=DIR2",
            config::shell_word(options.dir));
    if (options.json) {
        print_json(
            {{"dir", options.dir}, {"position", position}, {"time_ns", facts.time_ns}, {"length", length},
                {"timers", facts.timers}, {"messages", facts.messages}, {"sessions", facts.sessions},
                {"next_session_id", facts.next_session_id}, {"time_unit", unit_name(facts)},
                {"app_version", base::semantic_version_text(facts.app_version)}, {"next_step", next}});
        return Done{};
    }
    fmt::print(
        "imported the state at position {} of {}: {}, {}, {} of the service, and {} to end\n"
        "Next:\n  {}\n",
        position, base::utc_text(facts.time_ns), base::size_text(static_cast<std::uint64_t>(length)),
        base::count_text(facts.timers, "timer"), base::count_text(facts.messages, "pending message"),
        base::count_text(facts.sessions, "session"), next);
    return Done{};
}

}  // namespace

Run add_cluster_import(CLI::App& cluster) {
    auto options = std::make_shared<ImportOptions>();
    auto* verb = cluster.add_subcommand(
        "import", "make a backup from the directories of an Aeron Cluster that was shut down");
    verb->add_option(
            "--cluster-dir", options->old.cluster, "the clusterDir of the last leader's consensus module")
        ->type_name("DIR")
        ->required();
    verb->add_option("--archive-dir", options->old.archive, "the archiveDir of the same member")
        ->type_name("DIR")
        ->required();
    verb->add_option("--member-count", options->old.member_count,
            "how many members the old cluster has; three or four need one witness, and five need two")
        ->type_name("N");
    verb->add_option("--witness", options->old.witnesses,
            "a follower's clusterDir, which shows that the cluster has ended at the same snapshot; may be repeated")
        ->type_name("DIR");
    verb->add_flag("--any-role", options->old.takes_any_role,
        "accept a member that is not known to have led, although a follower's timers may fire twice or never");
    verb->add_flag("--empty-snapshots", options->empty_snapshots,
        "the service has no state, so accept a snapshot to which it wrote nothing");
    verb->add_option("--dir", options->dir, "an empty or new directory for the backup")
        ->type_name("DIR")
        ->required();
    const auto add_length = [verb](const char* name, std::int32_t& length, config::Bytes kind) {
        const auto parse = [&length, kind](const std::string& text) {
            const auto value = kind.parse(text);
            length = static_cast<std::int32_t>(value ? *value : 0);
            return value ? "" : value.error().message;
        };
        verb->add_option(name, "the new members' setting of that name, which can never change")
            ->type_name("SIZE")
            ->default_str(kind.show(length))
            ->check(parse);
    };
    add_length("--log-term-length", options->term_length,
        {config::kTermLengthMin, config::kTermLengthMax, config::LengthShape::kPowerOfTwo});
    add_length("--log-mtu", options->mtu, {1024, config::kMtuMax, config::LengthShape::kMultipleOf32});
    verb->add_flag("--json", options->json, "one JSON object per line");
    verb->footer(
        "Run ClusterTool's shutdown first. The old directories are only read.\n"
        "`fulmar backup restore` then makes the members' directories from the backup.");
    return [options] {
        const Status done = import_member(*options);
        return done ? kExitPass : report(kImportVerb, done.error());
    };
}

}  // namespace fulmar::cli
