// The functions of fulmar/sequencer.h that need files or this machine's addresses.
#include "drivers/client_runtime/route_search.h"
#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/build_identity.h"
#include "drivers/sequencer_runtime/event_file.h"
#include "drivers/sequencer_runtime/process_checker.h"
#include "drivers/sequencer_runtime/snapshot_folder.h"
#include "fulmar/route.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/replica/follower_core.h"

namespace fulmar {
namespace {

/// Without a route the default channel stays. Connecting then reports what is wrong with the members'
/// addresses.
void choose_channel(Client& client, SequencerOptions& options) {
    if (options.channel != kLocalChannel) {
        return;
    }
    if (auto chosen = drivers::channel_for_members(client, options.members)) {
        options.channel = *std::move(chosen);
    }
}

}  // namespace

Result<std::unique_ptr<Gateway>> Gateway::open(Client& client, GatewayOptions options) {
    EndReason reason = EndReason::kNone;
    return open(client, std::move(options), reason);
}

Result<std::unique_ptr<Gateway>> Gateway::open(Client& client, GatewayOptions options, EndReason& reason) {
    choose_channel(client, options.sequencer);
    auto core = std::make_unique<Core>(client, std::move(options),
        Core::Owner{.on_left = [](const Error& error) { drivers::print_error_line(error.message); }});
    if (const auto opened = core->await_opening(); !opened) {
        reason = opened.error().reason;
        return fail(opened.error().code, opened.error().message);
    }
    reason = EndReason::kNone;
    return std::make_unique<Gateway>(std::move(core));
}

Result<std::unique_ptr<Follower>> Follower::join(Client& client, FollowerOptions options) {
    EndReason reason = EndReason::kNone;
    return join(client, std::move(options), reason);
}

Result<std::unique_ptr<Follower>> Follower::join(Client& client, FollowerOptions options, EndReason& reason) {
    auto checker = options.checks_snapshots && drivers::takes_snapshots(options)
                       ? std::make_unique<drivers::ProcessChecker>(
                             seconds(drivers::kCheckTimeoutSeconds), drivers::Interpreted{})
                       : nullptr;
    return drivers::join_checked(client, std::move(options), reason, std::move(checker));
}

Result<std::unique_ptr<Follower>> drivers::join_checked(Client& client, FollowerOptions options,
    EndReason& reason, std::unique_ptr<sequencer::SnapshotChecker> checker, bool awaits_vote,
    std::unique_ptr<sequencer::SnapshotStore> quick_starts) {
    reason = EndReason::kInvalidOptions;
    if (options.canary && !options.snapshots.empty()) {
        return fail(ErrorCode::kGeneric,
            "a canary takes no snapshots, since its state may differ: leave `snapshots` empty");
    }
    options.writes = options.writes && !options.canary;
    if (options.replica.empty() && (options.writes || options.canary || awaits_vote)) {
        return fail(ErrorCode::kGeneric,
            "replica is empty: give this replica a name that no other replica of its application has");
    }
    if (options.snapshot_interval <= Duration{}) {
        return fail(ErrorCode::kGeneric,
            "snapshot_interval must be positive; leave `snapshots` empty to keep none on this machine");
    }
    std::unique_ptr<sequencer::SnapshotStore> snapshots =
        quick_starts ? std::move(quick_starts) : drivers::SnapshotFolder::temporary();
    if (!options.snapshots.empty()) {
        reason = EndReason::kSnapshotUnusable;
        FULMAR_TRY(folder, drivers::SnapshotFolder::lock(options.snapshots));
        snapshots = std::move(folder);
    }
    reason = EndReason::kNone;
    choose_channel(client, options.sequencer);
    options.build = options.build.empty() ? drivers::build_identity() : options.build;
    auto core = std::make_unique<Follower::Core>(client, std::move(options), std::move(snapshots));
    core->check_snapshots_with(std::move(checker));
    if (awaits_vote) {
        core->stand_by_until_vote();
    }
    core->remember_in(drivers::make_event_file(client.dir()));
    return std::make_unique<Follower>(std::move(core));
}

}  // namespace fulmar
