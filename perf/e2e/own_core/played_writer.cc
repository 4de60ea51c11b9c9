#include "perf/e2e/own_core/played_writer.h"

#include "cluster/client_messages.h"
#include "cluster_member/options.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/group_copies.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::perf::own_core {

Result<std::unique_ptr<PlayedWriter>> PlayedWriter::open(Client& client, Options options) {
    FULMAR_TRY(egress, client.add_subscription(options.egress, options.egress_stream));
    FULMAR_TRY(ingress,
        client.add_exclusive_publication(options.ingress, cluster::MemberOptions().ingress_stream_id));
    auto writer = std::make_unique<PlayedWriter>(std::move(options));
    writer->egress_ = std::move(egress);
    writer->ingress_ = std::move(ingress);
    return writer;
}

int PlayedWriter::poll() {
    has_asked_ = has_asked_ || post<cluster::SessionConnectRequest>(
                                   [this](sbe::Encoder<cluster::SessionConnectRequest>& request) {
                                       request.set<"correlationId">(1)
                                           .set<"responseStreamId">(options_.egress_stream)
                                           .set<"version">(cluster::kClientProtocolVersion);
                                       request.data<"responseChannel">(options_.egress);
                                   });
    return egress_->poll(
        [this](std::span<const std::byte> message, const Header& header) {
            // Only a delivery is longer than a frame.
            header.is_begin() ? on_message(message) : on_delivery(message);
        },
        256);
}

void PlayedWriter::on_message(std::span<const std::byte> message) {
    if (const auto delivery = sbe::Decoder<sequencer::Delivery>::decode(message)) {
        is_open = true;
        on_delivery(message.subspan(delivery->encoded_length()));
    } else if (const auto event = sbe::Decoder<cluster::SessionEvent>::decode(message)) {
        if (event->get<"code">() != cluster::EventCode::kOk) {
            failure = options_.name + " has no session: " + std::string(event->data<"detail">());
            return;
        }
        session_ = event->get<"clusterSessionId">();
        post<sequencer::Opened>([this](sbe::Encoder<sequencer::Opened>& opening) {
            opening.set<"clusterSessionId">(session_).set<"openId">(1).set<"kind">(options_.kind);
            opening.data<"name">(options_.name);
            opening.data<"replica">(options_.kind == sequencer::SourceKind::kGroup ? "a" : "");
        });
    } else if (const auto history = sbe::Decoder<sequencer::OpenHistory>::decode(message)) {
        history_high_ = history->get<"historyHigh">();
        history_low_ = history->get<"historyLow">();
    } else if (const auto answer = sbe::Decoder<sequencer::OpenAnswer>::decode(message)) {
        id = answer->get<"source">();
        epoch_ = answer->get<"epoch">();
        on_opened();
    }
}

void PlayedWriter::on_opened() {
    if (options_.kind == sequencer::SourceKind::kGroup) {
        is_open = true;
        return;
    }
    post<sequencer::Recipient>([this](sbe::Encoder<sequencer::Recipient>& recipient) {
        recipient.set<"clusterSessionId">(session_).set<"source">(id).set<"application">(options_.recipient);
    });
    post<sequencer::WantInboxAfter>([this](sbe::Encoder<sequencer::WantInboxAfter>& wish) {
        wish.set<"clusterSessionId">(session_)
            .set<"openId">(1)
            .set<"historyHigh">(history_high_)
            .set<"historyLow">(history_low_)
            .set<"source">(id)
            .set<"after">(UINT64_MAX)
            .set<"receipts">(static_cast<std::uint8_t>(sequencer::Receipts::kWithAnswers));
    });
}

void PlayedWriter::on_delivery(std::span<const std::byte> bytes) {
    for (inbox_.add_bytes(bytes); inbox_.has_event(); inbox_.drop_event()) {
        if (const auto batch = sbe::Decoder<sequencer::Batch>::decode(inbox_.event())) {
            (batch->get<"source">() == id ? receipts : answers) += batch->get<"count">();
        }
    }
}

bool PlayedWriter::send(std::span<const Message> messages) {
    const std::size_t step = sequencer::length_in_batch(options_.size);
    BufferClaim claim;
    if (!ingress_
             ->try_claim(static_cast<std::int32_t>(sequencer::kBatchHeader + messages.size() * step), claim)
             .is_ok()) {
        return false;
    }
    const std::uint64_t cause = messages.front().cause;
    sbe::Encoder<sequencer::BatchRequest> batch(claim.data());
    batch.set<"clusterSessionId">(session_)
        .set<"sequence">(sent + 1)
        .set<"cause">(cause)
        .set<"source">(id)
        .set<"count">(static_cast<std::uint16_t>(messages.size()))
        .set<"epoch">(epoch_);
    // The leader compares a replica's sums with each other, and not with the bytes.
    sequencer::CopySums{.is_present = options_.kind == sequencer::SourceKind::kGroup, .compared = sent}.write(
        batch);
    for (std::size_t i = 0; i < messages.size(); ++i) {
        base::store_le<std::uint64_t>(claim.data().data(), sequencer::kBatchHeader + i * step,
            options_.size | std::uint64_t{messages[i].to} << 32 | (messages[i].cause - cause) << 48);
    }
    claim.commit();
    sent += messages.size();
    return true;
}

void PlayedWriter::report(std::uint64_t index) {
    post<sequencer::Report>([&](sbe::Encoder<sequencer::Report>& news) {
        news.set<"clusterSessionId">(session_).set<"source">(id).set<"applied">(index);
    });
}

}  // namespace fulmar::perf::own_core
