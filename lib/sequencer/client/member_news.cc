#include "sequencer/client/member_news.h"

#include "cluster/member_record_schema.h"
#include "cluster/membership_message.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kNewsInterval = milliseconds(100);
constexpr Duration kNewsTimeout = milliseconds(500);

}  // namespace

void MemberNews::on_entry(std::span<const std::byte> message, std::int64_t position) {
    has_member_records_ =
        has_member_records_ || known_.changes > 0 || sbe::Decoder<cluster::MemberSeat>::decode(message);
    if (sbe::Decoder<cluster::MembershipMessage>::decode(message)) {
        changed_at_ = has_member_records_ ? position : changed_at_;
        owes_greeting_ = true;
    }
}

/// The members are greeted in turn, since any of them may be behind, or removed.
void MemberNews::greet(Instant now) {
    if (now < greet_at_ || (hello_ != 0 && !visitor_.take(hello_))) {
        return;
    }
    greet_at_ = now + kNewsInterval;
    const auto hello = cluster_client::hello_request();
    if (std::exchange(owes_greeting_, false)) {
        hello_ = visitor_.ask(cluster_client::VisitTarget::any(), hello);
        return;
    }
    std::vector<std::int32_t> ids = visitor_.member_ids();
    for (const cluster_client::MemberEndpoint& other : known_.others) {
        ids.push_back(other.member_id);
    }
    hello_ = ids.empty() ? 0
                         : visitor_.ask(cluster_client::VisitTarget::member(ids[turn_++ % ids.size()]), hello,
                               kNewsTimeout);
}

}  // namespace fulmar::sequencer
