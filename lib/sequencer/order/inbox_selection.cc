#include "sequencer/order/inbox_selection.h"

#include <algorithm>

#include "base/plant.h"
#include "sequencer/order/long_answer.h"

namespace fulmar::sequencer {
namespace {

bool is_application(SourceId id, const OrderState& order) {
    const SourceState* source = order.find(id);
    return source != nullptr && source->kind == SourceKind::kGroup;
}

}  // namespace

std::array<std::byte, kBatchHeader> head_of(std::span<const std::byte> batch, const MessageRun& run) {
    constexpr std::size_t kBlock = sbe::header_length<Batch>;
    std::array<std::byte, kBatchHeader> head;
    std::copy_n(batch.begin(), head.size(), head.begin());
    for (const std::size_t field :
        {sbe::offset_of<Batch, "index">, sbe::offset_of<Batch, "time">, sbe::offset_of<Batch, "sequence">}) {
        if (FULMAR_PLANTED(kRunKeepsIndex) && field == sbe::offset_of<Batch, "index">) {
            continue;
        }
        base::store_le(head.data(), kBlock + field,
            base::load_le<std::uint64_t>(batch.data(), kBlock + field) + run.first);
    }
    base::store_le(head.data(), kBlock + sbe::offset_of<Batch, "count">, run.count);
    return head;
}

SourceId addressee_of(std::span<const std::byte> event, const OrderState& order) {
    if (const auto gone = sbe::Decoder<Gone>::decode(event)) {
        return gone->get<"source">();
    }
    const auto refused = sbe::Decoder<Refused>::decode(event);
    if (!refused) {
        return kEverybody;
    }
    if (!is_application(refused->get<"source">(), order)) {
        return refused->get<"source">();
    }
    const auto answer = parse_long_answer(refused->data<"awaited">());
    return answer && refused->get<"reason">() == RefusalReason::kTooLong ? answer->to : kEverybody;
}

void InboxSelection::select(
    std::span<const std::byte> entry, const OrderState& order, InboxQueue& queue) const {
    if (const auto batch = sbe::Decoder<Batch>::decode(entry)) {
        if (batch->get<"source">() == gateway) {
            queue.add_event(entry);
        } else if (is_application(batch->get<"source">(), order)) {
            each_run(entry.subspan(batch->encoded_length()), [&](const MessageRun& run) {
                if (run.to == gateway || (run.to == kEverybody && wants_published)) {
                    queue.add_event(head_of(entry, run), run.messages);
                }
            });
        }
    } else if (const auto opened = sbe::Decoder<Opened>::decode(entry)) {
        if (opened->data<"name">() == order.find(gateway)->name && opened->get<"openId">() != open_id) {
            queue.add_event(entry);
        }
    } else if (addressee_of(entry, order) == gateway) {
        queue.add_event(entry);
    }
}

}  // namespace fulmar::sequencer
