#include "cluster_client/visitor_core.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/prng.h"
#include "connecting/links.h"

namespace fulmar::cluster_client {
namespace {

/// A request is repeated when its member has said nothing for this long.
constexpr Duration kRepeatAfterSilence = milliseconds(200);
/// It is also repeated after this long if the member answers other requests.
constexpr Duration kRepeatAtLatest = seconds(1);
/// Another member is asked after this silence. A late answer of the first one still counts.
constexpr Duration kMoveOnAfter = milliseconds(500);
/// A member that waits for its `replace` says kAgain for ever.
constexpr Duration kTakeStaleAfter = seconds(2);
/// A request that backs off waits up to this much longer than those three say.
constexpr Duration kPatienceMax = seconds(2);
constexpr Duration kCloseWhenIdleFor = seconds(3);
constexpr Duration kIdlePollInterval = milliseconds(20);
constexpr Duration kListenAgainAfter = seconds(1);
constexpr int kAnswerFragmentsMax = 256;
constexpr std::size_t kOwnEndpointMax = 300;
constexpr VisitId kOneTooMany = -1;

}  // namespace

Visitor::Core::Core(Client& client, Options options)
    : options_(std::move(options)),
      known_(options_.known != nullptr ? options_.known : std::make_shared<KnownMembers>()),
      sender_{client, options_.credentials, options_.is_bulk},
      assembler_(Taker{this}) {
    if (const Status configured = configure(); !configured) {
        error_ = configured.error();
    }
}

Status Visitor::Core::configure() {
    FULMAR_TRY(own, config::ChannelUri::parse(options_.channel));
    const std::string_view endpoint = own.find("endpoint").value_or("");
    if (own.media() != config::Media::kUdp || own.is_spy() || endpoint.empty() ||
        endpoint.size() > kOwnEndpointMax) {
        return fail(ErrorCode::kInvalidChannel,
            "channel=" + options_.channel +
                " must be aeron:udp?endpoint=host:port, an address that the members can reach");
    }
    if (!own.find("sparse")) {
        own.set("sparse", "true");
    }
    own_ = connecting::to_members(sender_.client, own);
    FULMAR_TRY(members, parse_endpoints(options_.members));
    for (MemberEndpoint& member : members) {
        links_.push_back(std::make_unique<VisitLink>(sender_, std::move(member), links_.size()));
    }
    configured_ = links_.size();
    return Done{};
}

void Visitor::Core::follow_known() {
    for (const MemberEndpoint& other : known_->others) {
        if (!index_of(other.member_id) && links_.size() < kMembersMax) {
            links_.push_back(std::make_unique<VisitLink>(sender_, other, links_.size()));
        }
    }
    if (std::exchange(known_changes_, known_->changes) == known_->changes) {
        return;
    }
    for (const MemberEndpoint& member : known_->members) {
        std::size_t index = index_of(member.member_id).value_or(links_.size());
        if (index == kMembersMax) {
            const auto unused = std::find_if(links_.begin() + static_cast<std::ptrdiff_t>(configured_),
                links_.end(), [this](const auto& link) { return has_left(link->member_id()); });
            index = static_cast<std::size_t>(unused - links_.begin());
        }
        if (index == links_.size() && index < kMembersMax) {
            links_.push_back(std::make_unique<VisitLink>(sender_, member, index));
        } else if (index < links_.size() && (links_[index]->endpoint() != member.endpoint ||
                                                links_[index]->member_id() != member.member_id)) {
            links_[index] = std::make_unique<VisitLink>(sender_, member, index);
        }
    }
}

bool Visitor::Core::has_left(std::int32_t member_id) const {
    return !known_->members.empty() &&
           std::ranges::count(known_->members, member_id, &MemberEndpoint::member_id) == 0;
}

std::optional<std::size_t> Visitor::Core::index_of(std::int32_t member_id) const {
    const auto link = std::ranges::find(links_, member_id, &VisitLink::member_id);
    return link == links_.end() ? std::nullopt
                                : std::optional(static_cast<std::size_t>(link - links_.begin()));
}

VisitId Visitor::Core::ask(VisitTarget target, std::span<const std::byte> bytes, Duration timeout) {
    if (requests_.size() == kRequestsMax) {
        return kOneTooMany;
    }
    follow_known();
    Request& request =
        requests_.emplace_back(Request{++last_id_, target, {bytes.begin(), bytes.end()}, timeout});
    const std::size_t max = cluster::visit_streams(options_.is_bulk).message_max;
    if (error_) {
        request.result = {VisitFault::kRefused, error_->message};
    } else if (bytes.size() > max) {
        request.result = {VisitFault::kRefused, "a request has " + std::to_string(bytes.size()) +
                                                    " bytes, and this visitor sends at most " +
                                                    std::to_string(max)};
    } else if (target.kind == VisitTarget::Kind::kMember && !index_of(target.member_id)) {
        request.result = {VisitFault::kRefused,
            "member " + std::to_string(target.member_id) + " is not one of " + options_.members};
    }
    return request.id;
}

std::optional<VisitResult> Visitor::Core::take(VisitId id) {
    if (id == kOneTooMany) {
        return VisitResult{VisitFault::kRefused,
            "a visitor has at most " + std::to_string(kRequestsMax) + " requests open: take or cancel some"};
    }
    const auto request = std::ranges::find(requests_, id, &Request::id);
    if (request == requests_.end() || !request->result) {
        return std::nullopt;
    }
    std::optional<VisitResult> result = std::move(request->result);
    requests_.erase(request);
    return result;
}

int Visitor::Core::poll(Instant now, Instant& due_at) {
    excuse_pause(now - std::exchange(now_, now));
    const auto is_waiting = [](const Request& request) { return !request.result; };
    if (std::ranges::any_of(requests_, is_waiting)) {
        is_open_ = true;
        used_at_ = now;
    } else if (!is_open_ || now - used_at_ > kCloseWhenIdleFor) {
        close();
        due_at = Instant::never();
        return 0;
    }
    listen();
    const auto take_fragment = [this](std::span<const std::byte> bytes, const Header& header) {
        on_fragment(bytes, header);
    };
    int work = answers_ != nullptr ? answers_->poll(take_fragment, kAnswerFragmentsMax) : 0;
    follow_known();
    for (const auto& link : links_) {
        link->poll(now);
    }
    call_members(work > 0);
    survey();
    for (Request& request : requests_) {
        work += request.result ? 0 : advance(request);
    }
    due_at = work > 0 || std::ranges::any_of(requests_, is_waiting) ? now : now + kIdlePollInterval;
    return work;
}

/// The members are not to blame for the time in which this process has not polled.
void Visitor::Core::excuse_pause(Duration since_last_poll) {
    const Duration pause = since_last_poll - kRepeatAfterSilence;
    if (pause <= Duration{}) {
        return;
    }
    for (Request& request : requests_) {
        if (request.asked_at) {
            request.asked_at = *request.asked_at + pause;
            request.with_link_since = request.with_link_since + pause;
            request.sent_at.reset();
        }
    }
}

void Visitor::Core::listen() {
    if (!sender_.endpoint.empty() || now_ < listen_at_ || !own_) {
        return;
    }
    connecting::Caller& caller = caller_ ? *caller_ : caller_.emplace(sender_.client, *own_);
    Result<bool> is_there = true;
    if (answers_ == nullptr) {
        SubscriptionHandlers handlers;
        handlers.on_unavailable_image = [this](Image& image) {
            assembler_.remove_session(image.session_id());
            arriving_.erase(image.session_id());
        };
        is_there = answers_.await(sender_.client, caller.channel_to_subscribe().text(),
            cluster::visit_streams(options_.is_bulk).answer_stream_id, handlers);
    }
    if (answers_ != nullptr) {
        is_there = caller.await_address(*answers_);
    }
    if (!is_there) {
        driver_error_ = "cannot listen on " + options_.channel + ": " + is_there.error().message;
        listen_at_ = now_ + kListenAgainAfter;
    }
    if (!is_there || !*is_there) {
        return;
    }
    driver_error_.clear();
    sender_.endpoint = caller.endpoint();
    // Visitors at one endpoint differ by their subscriptions, or by the time if the driver has restarted.
    std::uint64_t seed = static_cast<std::uint64_t>(now_.ns);
    for (const char each : sender_.endpoint) {
        seed = seed * 131 + static_cast<unsigned char>(each);
    }
    base::Prng random(seed, static_cast<std::uint64_t>(answers_.registration_id()));
    sender_.visitor_id = caller.tag() != 0 ? static_cast<std::uint64_t>(caller.tag()) : random.next();
    preferred_ = preferred_.value_or(random.below(links_.size()));
}

void Visitor::Core::call_members(bool has_heard) {
    if (answers_ == nullptr || !caller_ || caller_->tag() == 0) {
        return;
    }
    // One member may reach this machine directly while the others cannot.
    const auto owes_answer = [has_heard](const auto& link) {
        return link->is_connected() && (!has_heard || link->is_silent());
    };
    const bool is_waiting =
        std::ranges::any_of(links_, owes_answer) &&
        std::ranges::any_of(requests_, [](const Request& request) { return !request.result; });
    if (caller_->poll(*answers_, now_, is_waiting)) {
        for (const auto& link : links_) {
            if (link->is_connected()) {
                caller_->call(*answers_, link->endpoint(), now_);
            }
        }
    }
}

void Visitor::Core::close() {
    if (std::exchange(is_open_, false)) {
        answers_ = {};
        arriving_.clear();
        caller_.reset();
        sender_.endpoint.clear();
        for (const auto& link : links_) {
            link->close();
        }
    }
}

int Visitor::Core::advance(Request& request) {
    request.asked_at = request.asked_at.value_or(now_);
    if (now_ - *request.asked_at > request.timeout) {
        request.result = explain(request);
        return 1;
    }
    if (sender_.endpoint.empty() || now_ < request.round_at || !held_.empty()) {
        return 0;
    }
    if (!request.link) {
        request.link = choose(request);
        request.with_link_since = now_;
        request.sent_at.reset();
    }
    if (!request.link) {
        end_round(request);
        return request.result ? 1 : 0;
    }
    VisitLink& link = *links_[*request.link];
    if (request.sent_at && now_ < request.queued_until && link.is_connected()) {
        return 0;
    }
    const Duration silence = now_ - std::max(link.heard_at(), request.with_link_since);
    if (!link.is_connected() || silence > kMoveOnAfter + request.patience) {
        link.on_silence();
        request.needs_round = true;
        leave_link(request, {});
        return 0;
    }
    const Duration age = now_ - request.sent_at.value_or(now_) - request.patience;
    const bool is_due =
        !request.sent_at || age > kRepeatAtLatest || std::min(age, silence) > kRepeatAfterSilence;
    if (!is_due || !link.send(request.id, request.bytes)) {
        return 0;
    }
    if (std::exchange(request.sent_at, now_) && request.target.backs_off) {
        base::Prng random(static_cast<std::uint64_t>(sender_.client.next_correlation_id()),
            static_cast<std::uint64_t>(now_.ns));
        request.patience = std::min(request.patience * 2, kPatienceMax) +
                           nanoseconds(random.between(0, kRepeatAfterSilence.ns));
    }
    request.queued_until = request.bytes.size() >= kLongRequest ? now_ + kSlowLinkTimeout : now_;
    request.tickets = link.tickets();
    return 1;
}

bool Visitor::Core::may_ask(const Request& request, std::size_t link) const {
    const std::int32_t member = links_[link]->member_id();
    // A removed member cannot bring back what is gone. It has only a part of it, or says kAgain for ever.
    if (request.fault.fault == VisitFault::kGone && has_left(member)) {
        return false;
    }
    return !request.tried[link] &&
           (request.target.kind == VisitTarget::Kind::kMember ? member == request.target.member_id
                                                              : !known_->survey.shuns(member));
}

std::optional<std::size_t> Visitor::Core::choose(const Request& request) const {
    // Another member must not get a transfer only because its link has connected first.
    if (const auto own = index_of(known_->own_learner);
        own && options_.is_bulk && links_[*own]->is_connecting(now_) && may_ask(request, *own)) {
        return std::nullopt;
    }
    const auto cost = [&](std::size_t index) {
        const bool leads = links_[index]->member_id() == leader_;
        // Long transfers spare the leader.
        const bool is_wrong =
            request.target.kind == VisitTarget::Kind::kLeader ? !leads : leads && options_.is_bulk;
        const bool is_far = options_.is_bulk && links_[index]->member_id() != known_->own_learner;
        return std::tuple(links_[index]->is_silent(), has_left(links_[index]->member_id()), is_wrong, is_far,
            (index + links_.size() - preferred_.value_or(0)) % links_.size());
    };
    std::optional<std::size_t> best;
    for (std::size_t index = 0; index < links_.size(); ++index) {
        if (links_[index]->is_connected() && may_ask(request, index) &&
            (!best || cost(index) < cost(*best))) {
            best = index;
        }
    }
    return best;
}

/// Every member that is connected has been asked.
void Visitor::Core::end_round(Request& request) {
    bool is_connecting = false;
    for (std::size_t index = 0; index < links_.size(); ++index) {
        if (may_ask(request, index)) {
            is_connecting = is_connecting || links_[index]->is_connecting(now_);
        }
    }
    const bool awaits_better =
        request.fault.fault == VisitFault::kAgain && now_ < request.asked_at.value_or(now_) + kTakeStaleAfter;
    if (request.stale && !awaits_better) {
        request.result = is_connecting ? std::nullopt : request.stale;
    } else if (request.needs_round) {
        request.needs_round = false;
        request.tried.reset();
        request.earlier_fault = std::exchange(request.fault, {});
        request.round_at = now_ + request.pause.next();
    } else if (is_connecting) {
        return;
    } else if (!request.fault.is_ok()) {
        request.result = std::move(request.fault);
    }
}

void Visitor::Core::leave_link(Request& request, VisitResult fault) {
    if (request.link) {
        request.tried.set(*request.link);
    }
    request.link.reset();
    if (rank_of(fault.fault) > rank_of(request.fault.fault)) {
        request.fault = std::move(fault);
    }
}

VisitResult Visitor::Core::explain(const Request& request) const {
    const bool is_earlier = rank_of(request.earlier_fault.fault) > rank_of(request.fault.fault);
    if (const VisitResult& fault = is_earlier ? request.earlier_fault : request.fault; !fault.is_ok()) {
        return fault;
    }
    if (!driver_error_.empty()) {
        return {VisitFault::kUnreachable, driver_error_};
    }
    const std::string refusal =
        connecting::refusal_during(sender_.client, now_ - request.asked_at.value_or(now_));
    if (request.target.kind == VisitTarget::Kind::kMember || links_.size() == 1) {
        return {VisitFault::kUnreachable,
            links_[index_of(request.target.member_id).value_or(0)]->explain_silence() + refusal};
    }
    const auto connected = std::ranges::find_if(links_, &VisitLink::is_connected);
    return {VisitFault::kUnreachable,
        "no member answers; " + (connected == links_.end() ? links_.front() : *connected)->explain_silence() +
            refusal};
}

std::string Visitor::Core::why_waiting(VisitId id) const {
    const auto request = std::ranges::find(requests_, id, &Request::id);
    const bool is_late = request != requests_.end() && !request->result &&
                         now_ - request->asked_at.value_or(now_) > kRepeatAfterSilence;
    return is_late ? explain(*request).text : std::string();
}

}  // namespace fulmar::cluster_client
