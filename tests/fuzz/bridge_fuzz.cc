/// The bridge's parsers over a sequence of messages, each behind one byte of its length: a snapshot's
/// records, and then entries of the log and a container's requests. What it stores afterwards loads again.
#include <vector>

#include "cluster_bridge/owed_entries.h"
#include "cluster_bridge/snapshot_frames.h"
#include "fulmar/sbe/dispatch.h"
#include "fuzz.h"

namespace bridge_fuzz {
namespace {

using namespace fulmar;
using namespace fulmar::bridge;

struct Loader final : SnapshotWriter {
    void write(Bytes record) override { FUZZ_CHECK(owed.load(record)); }
    OwedEntries owed;
};

/// Returns false if the member would refuse the snapshot.
bool load(Bytes record, SnapshotFrames& frames, OwedEntries& owed) {
    if (const auto head = sbe::Decoder<HeadRecord>::decode(record)) {
        return frames.begin(head->get<"mtu">());
    }
    const auto block = sbe::Decoder<FramesRecord>::decode(record);
    return block ? frames.add(record.subspan(block->encoded_length())) : owed.load(record);
}

void ask(Bytes request, OwedEntries& owed) {
    (void)sbe::dispatch<Requests>(request, [&]<class M>(const sbe::Decoder<M>& message) {
        if constexpr (std::is_same_v<M, ScheduleTimer>) {
            FUZZ_CHECK(
                owed.schedule(message.template get<"correlationId">(), message.template get<"deadline">())
                    .has_value());
        } else if constexpr (std::is_same_v<M, CancelTimer>) {
            owed.cancel(message.template get<"correlationId">());
        } else if constexpr (std::is_same_v<M, CloseSession>) {
            owed.add_ended(message.template get<"clusterSessionId">());
        } else if constexpr (std::is_same_v<M, ServiceAck>) {
            owed.on_handled_all();
        } else {
            FUZZ_CHECK(owed.add_message(request.subspan(message.encoded_length())).has_value());
        }
    });
}

}  // namespace

FUZZ_TARGET(bridge)(const std::uint8_t* data, std::size_t size) {
    Bytes rest = std::as_bytes(std::span(data, size));
    SnapshotFrames frames;
    OwedEntries owed;
    bool is_loading = true;
    bool has_state = false;
    for (std::int64_t end = 1; !rest.empty(); ++end) {
        const Bytes message = rest.subspan(1, std::min(static_cast<std::size_t>(rest[0]), rest.size() - 1));
        rest = rest.subspan(1 + message.size());
        if (message.empty()) {
            is_loading = false;
        } else if (is_loading) {
            has_state = has_state || holds_state(message);
            if (!load(message, frames, owed)) {
                return 0;
            }
            FUZZ_CHECK(has_state || !frames.has_state());
        } else if (end % 2 == 0) {
            owed.on_entry(message, end);
        } else {
            ask(message, owed);
        }
    }
    Loader loader;
    while (owed.write_next(loader) > 0) {
    }
    FUZZ_CHECK(loader.owed.next_deadline_ns() == owed.next_deadline_ns());
    return 0;
}

}  // namespace bridge_fuzz
