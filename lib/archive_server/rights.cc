#include "archive_server/rights.h"

#include "client/link_state.h"
#include "port/peer_rule.h"

namespace fulmar::archive {
namespace {

constexpr std::string_view kSenderMark = " peer=";

}  // namespace

Rights Rights::of(const Image& requests, const CountersReader& counters) {
    Rights rights{.has_links = client::link_mode(counters) != layout::LinkMode::kOff,
        .is_local = requests.source_identity() == "aeron:ipc"};
    if (const LinkPeer* sender = requests.peer()) {
        rights.peer = {
            sender->name, sender->name == client::own_link_name(counters) ? LinkRole::kMember : sender->role};
    }
    return rights;
}

bool Rights::is_peer_of(const Image& image) const {
    return image.peer() != nullptr ? image.peer()->name == peer.name : !is_sealed();
}

std::string Rights::why_not(std::uint16_t template_id) const {
    if (!peer.acts_as(LinkRole::kReader)) {
        return refusal("only other roles may use an archive");
    }
    const bool is_gateway = peer.acts_as(LinkRole::kGateway);
    const bool is_operator = peer.acts_as(LinkRole::kOperator);
    switch (template_id) {
        case ArchiveIdRequest::kId:
        case ListRecordingsRequest::kId:
        case ListRecordingsForUriRequest::kId:
        case ListRecordingRequest::kId:
        case ListRecordingSubscriptionsRequest::kId:
        case FindLastMatchingRecordingRequest::kId:
        case StartPositionRequest::kId:
        case RecordingPositionRequest::kId:
        case StopPositionRequest::kId:
        case MaxRecordedPositionRequest::kId:
        case ReplayRequest::kId:
        case BoundedReplayRequest::kId:
        case ReplayTokenRequest::kId:
        case StopReplayRequest::kId:
        case StopAllReplaysRequest::kId: return "";
        case StartRecordingRequest::kId:
        case StartRecordingRequest2::kId:
        case ExtendRecordingRequest::kId:
        case ExtendRecordingRequest2::kId: return is_gateway ? "" : refusal("only a gateway may record");
        case StopRecordingRequest::kId:
        case StopRecordingSubscriptionRequest::kId:
        case StopRecordingByIdentityRequest::kId:
            return is_gateway || is_operator
                       ? ""
                       : refusal("only its gateway or an operator may stop a recording");
        default:
            return is_operator ? "" : refusal("only an operator may delete, change or replicate recordings");
    }
}

std::string Rights::why_no_writer(std::optional<LinkRole> least) const {
    if (least ? peer.acts_as(*least) : port::PeerRule{std::string(port::kNoReader)}.admits(peer)) {
        return "";
    }
    if (!least) {
        return "unauthorised action: " + peer.name + " has the role " +
               std::string(link_role_name(peer.role)) +
               ", which only receives: write from a gateway's driver, or set the archive's topic-writer-role to "
               "reader; see \"A reader only receives\" in CHANGELOG.md";
    }
    return "unauthorised action: " + peer.name + " has the role " + std::string(link_role_name(peer.role)) +
           ", and the archive's topic-writer-role is " + std::string(link_role_name(*least)) +
           "; write from such a driver, or from the archive's own";
}

std::string Rights::refusal(std::string_view rule) const {
    return "unauthorised action: " + peer.name + " has the role " + std::string(link_role_name(peer.role)) +
           ", and " + std::string(rule) + "; ask from such a driver, or from the archive's own";
}

std::string source_identity_of(const Image& image) {
    const LinkPeer* sender = image.peer();
    return image.source_identity() + (sender != nullptr ? std::string(kSenderMark) + sender->name : "");
}

bool may_be_from(std::string_view source_identity, std::string_view name) {
    const std::size_t mark = source_identity.find(kSenderMark);
    return mark == std::string_view::npos ? source_identity != "aeron:ipc"
                                          : source_identity.substr(mark + kSenderMark.size()) == name;
}

}  // namespace fulmar::archive
