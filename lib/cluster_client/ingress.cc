#include "cluster_client/ingress.h"

#include <algorithm>
#include <bit>

#include "client/offer_again.h"
#include "client/shortage_state.h"
#include "cluster_client/endpoints.h"
#include "connecting/links.h"

namespace fulmar::cluster_client {

using config::ChannelUri;

namespace {

constexpr Duration kRetryAfter = seconds(1);
constexpr Duration kRenewAfter = seconds(2);
/// A peer's lack of space may concern another stream, so a new one gets this long to connect.
constexpr Duration kConnectPatience = milliseconds(250);

void set_default(ChannelUri& channel, std::string_view key, const std::string& value) {
    if (!channel.find(key)) {
        channel.set(key, value);
    }
}

bool is_closed(const IngressMember& member) {
    return member.publication != nullptr && member.publication->is_closed();
}

}  // namespace

OfferResult offer(ExclusivePublication& publication, term::Buffers pieces) {
    return client::offer_again([&] { return publication.offer(pieces); });
}

Result<std::unique_ptr<Ingress>> Ingress::create(Client& client, const ClusterClientOptions& options) {
    auto common = ChannelUri::parse(options.ingress_channel);
    if (!common || common->is_spy()) {
        return fail(ErrorCode::kInvalidChannel,
            "ingress_channel: " + (common ? "it cannot be a spy" : common.error().message));
    }
    set_default(*common, "term-length", std::to_string(options.term_length));
    const bool is_whole = options.ingress_endpoints.empty();
    const bool is_ipc = common->media() == config::Media::kIpc;
    if (is_whole && !is_ipc && !common->find("endpoint")) {
        return fail(ErrorCode::kInvalidChannel,
            "ingress_endpoints is empty: name the members, such as 0=host:port,1=host:port");
    }
    const std::string whole = connecting::to_members(client, *common).text();
    if (is_ipc) {
        // Other members than the one beside us are reached by the network.
        *common =
            ChannelUri::parse("aeron:udp?term-length=" + std::string(*common->find("term-length"))).value();
    }
    auto ingress = std::make_unique<Ingress>(client, *common, options.ingress_stream_id, !is_whole || is_ipc);
    if (is_whole) {
        ingress->add(IngressMember::kAny, whole);
        return ingress;
    }
    const Status learnt = ingress->learn(options.ingress_endpoints);
    if (!learnt) {
        return fail(learnt.error().code, "ingress_endpoints: " + learnt.error().message);
    }
    ingress->configured_ = ingress->members_.size();
    return ingress;
}

Ingress::Ingress(Client& client, ChannelUri common, std::int32_t stream_id, bool learns)
    : client_(client),
      common_(connecting::to_members(client, std::move(common))),
      stream_id_(stream_id),
      learns_(learns) {}

Status Ingress::learn(std::string_view endpoints) {
    if (!learns_) {
        return Done{};
    }
    FULMAR_TRY(told, parse_endpoints(endpoints));
    for (const MemberEndpoint& each : told) {
        ChannelUri channel = common_;
        channel.set("endpoint", each.endpoint);
        const auto known = std::ranges::find(members_, each.member_id, &IngressMember::id);
        if (known == members_.end()) {
            if (members_.size() < kMembersMax) {
                add(each.member_id, channel.text());
            }
        } else if (IngressMember& member = **known;
                   static_cast<std::size_t>(known - members_.begin()) >= configured_ &&
                   member.channel != channel.text() && !member.is_connected()) {
            member.channel = channel.text();  // It was removed, and added again elsewhere.
            member.publication = {};
        }
    }
    return Done{};
}

void Ingress::add(std::int32_t member_id, std::string channel) {
    auto member = std::make_unique<IngressMember>();
    member->id = member_id;
    member->channel = std::move(channel);
    members_.push_back(std::move(member));
}

std::vector<MemberEndpoint> Ingress::endpoints(std::int32_t leader) const {
    std::vector<MemberEndpoint> listed;
    // A redirect may name a removed member, at whose address another cluster runs by now.
    for (std::size_t at = 0; at < members_.size(); ++at) {
        const auto& member = members_[at];
        if (at >= configured_ && member->id != leader) {
            continue;
        }
        if (const auto channel = ChannelUri::parse(member->channel);
            channel && member->id != IngressMember::kAny) {
            listed.push_back({member->id, std::string(channel->find("endpoint").value_or(""))});
        }
    }
    return listed;
}

IngressMember* Ingress::find(std::int32_t member_id) const {
    IngressMember* found = nullptr;
    for (const auto& member : members_) {
        if (member->id == member_id || (member->id == IngressMember::kAny && found == nullptr)) {
            found = member.get();
        }
    }
    return found;
}

void Ingress::poll(Instant now) {
    for (const auto& member : members_) {
        if (member->publication == nullptr || is_closed(*member)) {
            open(*member, now);
        } else if (member->is_connected()) {
            member->connected_at = now;
        }
    }
}

void Ingress::renew(IngressMember& member, Instant now) {
    if (member.publication != nullptr && now - member.connected_at >= kRenewAfter) {
        member.publication->revoke();  // The session repeats what is lost, so no drain reports it.
        member.publication = {};
        open(member, now);
    }
}

Result<bool> Ingress::widen(IngressMember& member, std::size_t message_length, Instant now) {
    constexpr std::size_t kMessagesPerTerm = 8;
    ChannelUri channel = ChannelUri::parse(member.channel).value();
    channel.set("term-length", std::to_string(std::bit_ceil(message_length * kMessagesPerTerm)));
    if (wider_.channel != channel.text() || is_closed(wider_)) {
        wider_.channel = channel.text();
        wider_.publication = {};
    }
    if (wider_.publication == nullptr) {
        wider_.connected_at = now;
    }
    const Result<bool> exists = wider_.publication.await(client_, wider_.channel, stream_id_);
    if (!exists) {
        const std::string lack = client::own_lack_of_space(client_.counters());
        return lack.empty() ? exists : Result<bool>(fail(ErrorCode::kStorageSpace, lack));
    }
    if (wider_.is_connected()) {
        member.channel = wider_.channel;
        member.publication = std::move(wider_.publication);
        member.connected_at = now;
        return true;
    }
    const Duration waited = now - wider_.connected_at;
    const std::string lack =
        waited >= kConnectPatience ? client::peers_lack_of_space(client_.counters()) : "";
    if (!lack.empty() || waited >= kRenewAfter) {
        wider_.publication->revoke();
        wider_.publication = {};
    }
    return lack.empty() ? Result<bool>(false) : Result<bool>(fail(ErrorCode::kStorageSpace, lack));
}

void Ingress::open(IngressMember& member, Instant now) {
    if (now < member.retry_at) {
        return;
    }
    const bool is_asked = member.publication.is_asked() && !is_closed(member);
    Status status = is_asked ? Done{} : member.publication.ask(client_, member.channel, stream_id_);
    status = status ? member.publication.look() : status;
    // The driver may ask to try again, which is what the next poll does.
    if (!status && status.error().code != ErrorCode::kResourceTemporarilyUnavailable) {
        member.trouble = status.error().message;
        member.retry_at = now + kRetryAfter;
    }
    if (member.publication != nullptr) {
        member.trouble.clear();
        member.connected_at = now;
    }
}

std::string Ingress::trouble() const {
    std::string first;
    for (const auto& member : members_) {
        if (member->trouble.empty()) {
            return {};
        }
        first = first.empty() ? member->trouble : first;
    }
    return first;
}

std::string Ingress::text() const {
    std::string text;
    for (const auto& member : members_) {
        text += (text.empty() ? "" : ", ") + member->channel;
    }
    return text + " stream " + std::to_string(stream_id_);
}

void Ingress::poll_calls(
    connecting::Caller& caller, Subscription& answers, Instant now, bool is_waiting) const {
    if (!caller.poll(answers, now, is_waiting)) {
        return;
    }
    for (const auto& member : members_) {
        const auto channel = config::ChannelUri::parse(member->channel);
        if (const auto to = channel ? channel->find("endpoint") : std::nullopt;
            to && member->is_connected()) {
            caller.call(answers, std::string(*to), now);
        }
    }
}

}  // namespace fulmar::cluster_client
