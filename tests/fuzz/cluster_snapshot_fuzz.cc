/// StateMachine::load_snapshot over any records: refused with a reason, or a state that goes on and whose own
/// snapshot loads again. Input: a length of two bytes before each record. What a checksum would refuse is
/// given the right one first, so that more than that is reached.
#include <algorithm>
#include <memory>
#include <vector>

#include "archive/checksum.h"
#include "base/bytes.h"
#include "cluster/snapshot_schema.h"
#include "cluster/state_machine.h"
#include "cluster_services/builtin.h"
#include "fuzz.h"
#include "sequencer/leader/order_layer.h"

namespace cluster_snapshot_fuzz {
namespace {

using namespace fulmar;
using namespace fulmar::cluster;
using Records = std::vector<std::vector<std::byte>>;

struct Silent final : StateOutput {
    void on_opened(const SessionTable::Session&) override {}
    void on_closed(const SessionTable::Opening& /*session*/, CloseReason /*why*/) override {}
    void on_reply(
        SessionId, std::uint64_t, ReplyCode, std::int64_t, std::span<const std::byte> bytes) override {
        fuzz::touch(bytes);
    }
    void on_message(SessionId, std::span<const std::byte> bytes) override { fuzz::touch(bytes); }
    void on_action(ClusterAction, std::int64_t) override {}
};

struct Kept final : SnapshotWriter {
    void write(std::span<const std::byte> record) override {
        records.emplace_back(record.begin(), record.end());
    }
    Records records;
};

struct Member {
    Member() : machine({}, services(), output) { machine.install(order); }
    static Services services() {
        Services all;
        all.push_back(*cluster_services::make_builtin_service("echo"));
        all.push_back(*cluster_services::make_builtin_service("kv"));
        return all;
    }
    [[nodiscard]] bool load(const Records& records) {
        for (const auto& record : records) {
            const Status loaded = machine.load_snapshot(record);
            if (!loaded) {
                FUZZ_CHECK(!loaded.error().message.empty());
                return false;
            }
        }
        return machine.is_loaded();
    }
    [[nodiscard]] Records save() {
        Kept kept;
        for (bool is_whole = false; !is_whole;) {
            FUZZ_CHECK(machine.take_snapshot(kept, 256, is_whole));
        }
        return std::move(kept.records);
    }

    Silent output;
    sequencer::OrderLayer order;
    StateMachine machine;
};

Records records_of(std::span<const std::byte> bytes) {
    Records records;
    while (bytes.size() >= sizeof(std::uint16_t)) {
        const std::size_t length = base::load_le<std::uint16_t>(bytes.data(), 0);
        bytes = bytes.subspan(sizeof(std::uint16_t));
        const auto record = bytes.first(std::min(length, bytes.size()));
        records.emplace_back(record.begin(), record.end());
        bytes = bytes.subspan(record.size());
    }
    return records;
}

void mend_end(Records& records) {
    std::uint32_t checksum = 0;
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (sbe::Decoder<SnapshotEnd>::decode(records[i])) {
            std::byte* block = records[i].data() + sbe::header_length<SnapshotEnd>;
            base::store_le<std::uint64_t>(block, sbe::offset_of<SnapshotEnd, "records">, i);
            base::store_le(block, sbe::offset_of<SnapshotEnd, "checksum">, checksum);
        }
        checksum = archive::crc32c(records[i], checksum);
    }
}

}  // namespace

FUZZ_TARGET(cluster_snapshot)(const std::uint8_t* data, std::size_t size) {
    Records records = records_of({reinterpret_cast<const std::byte*>(data), size});
    mend_end(records);
    Member member;
    if (!member.load(records)) {
        return 0;
    }
    const Records own = member.save();
    Member again;
    FUZZ_CHECK(again.load(own));
    FUZZ_CHECK(again.machine.hash() == member.machine.hash());
    FUZZ_CHECK(again.save() == own);
    return 0;
}

}  // namespace cluster_snapshot_fuzz
