#include "sequencer/client/replica/snapshot_checker.h"

#include "base/printable.h"
#include "sequencer/application/host_load.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/order/abandoned.h"

namespace fulmar::sequencer {
namespace {

std::string why_not_loaded(const HostLoad& load, const std::string& error) {
    if (is_error_for_memory(error)) {
        return "the checking process has run out of memory; make room for the state once more, or give "
               "--no-check-snapshots";
    }
    return (load.has_other_state()
                   ? "state_hash differs after loading, so take_snapshot or load_snapshot forgets a part of the state"
                   : brief_cause(error)) +
           "; start a corrected build";
}

}  // namespace

Status load_and_compare(const SnapshotChecker::Request& request, std::uint32_t version, Application& fresh,
    const std::function<void()>& on_progress) {
    ApplicationHost host;
    Replica& replica = host.add(request.group, version, fresh);
    replica.rules().begin_under({}, request.acts_as, 0);
    HostLoad load(host, replica);
    if (replica.error()) {
        return fail(ErrorCode::kGeneric, why_not_loaded(load, replica.error()->message));
    }
    if (replica.version() != request.acts_as) {  // The load would compare nothing.
        return fail(ErrorCode::kGeneric, "a fresh instance cannot act as version " +
                                             std::to_string(request.acts_as) +
                                             "; undo what has changed since the program's start");
    }
    std::vector<std::byte> piece(HostSnapshot::kStepBytes);
    for (std::uint64_t offset = 0;;) {
        if (on_progress) {
            on_progress();
        }
        FULMAR_TRY(count, request.file->read(offset, piece));
        if (const Status taken = count == 0 ? load.end() : load.take(std::span(piece).first(count)); !taken) {
            return fail(ErrorCode::kGeneric, why_not_loaded(load, taken.error().message));
        }
        if (count == 0 && request.migrated_hash && request.migrated_hash != fresh.state_hash()) {
            return fail(ErrorCode::kGeneric,
                "loading the older version's snapshot gives another state than replaying the log; correct load_snapshot for that layout");
        }
        if (count == 0 && load.has_other_running_hash()) {
            // No comparison has seen the change that the hash has missed, so the state may be wrong.
            return fail(ErrorCode::kGeneric,
                "running_hash differs after loading, so a change of the state or load_snapshot does not update it; start a corrected build");
        }
        if (count == 0) {
            return Done{};
        }
        offset += count;
    }
}

std::string brief_cause(std::string_view words) {
    constexpr std::size_t kHalf = 48;
    const std::string text = base::printable(words);
    return text.size() <= 2 * kHalf ? text : text.substr(0, kHalf) + "..." + text.substr(text.size() - kHalf);
}

Error failed_check(const std::string& group, std::uint64_t index, const Error& why) {
    return {why.code, "the snapshot of '" + group + "' at index " + std::to_string(index) +
                          " fails its check: " + why.message};
}

}  // namespace fulmar::sequencer
