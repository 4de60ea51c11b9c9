// What a visitor does with the messages of members.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "client/link_state.h"
#include "cluster/history_notice.h"
#include "cluster/member_record_schema.h"
#include "cluster_client/visitor_core.h"

namespace fulmar::cluster_client {
namespace {

using cluster::VisitStep;

constexpr std::size_t kFaultTextMax = 1024;
/// The survey's greetings have a number that no request has, so they cause no login.
constexpr std::int64_t kGreeting = 0;

/// The text comes from the network, and goes to a terminal.
std::string printable_line(std::span<const std::byte> bytes) {
    std::string text(reinterpret_cast<const char*>(bytes.data()), std::min(bytes.size(), kFaultTextMax));
    std::ranges::replace_if(
        text, [](char each) { return static_cast<unsigned char>(each) < ' ' || each == 0x7F; }, ' ');
    return text;
}

}  // namespace

/// kAgain outranks kGone, because that member may yet have the answer.
int Visitor::Core::rank_of(VisitFault fault) {
    switch (fault) {
        case VisitFault::kAgain: return 5;
        case VisitFault::kNotLeader: return 4;
        case VisitFault::kGone: return 3;
        case VisitFault::kNotLoggedIn: return 2;
        case VisitFault::kUnknown: return 1;
        default: return 0;
    }
}

/// Each repeated request would bring another long answer, until a slow link carries nothing else.
void Visitor::Core::on_fragment(std::span<const std::byte> fragment, const Header& header) {
    if (header.is_begin()) {
        arriving_.erase(header.session_id());
    }
    if (header.is_begin() && !header.is_end() &&
        fragment.size() >= sbe::encoded_length<cluster::VisitAnswer>) {
        // A decoder needs the whole message. visitorId and requestId are its first fields.
        const std::byte* fields = fragment.data() + sbe::header_length<cluster::VisitAnswer>;
        if (base::load_le<std::uint64_t>(fields, 0) == sender_.visitor_id) {
            arriving_[header.session_id()] = base::load_le<std::uint64_t>(fields, sizeof sender_.visitor_id);
        }
    }
    const auto arriving = arriving_.find(header.session_id());
    if (arriving != arriving_.end() && arriving->second % kMembersMax < links_.size()) {
        const std::size_t index = arriving->second % kMembersMax;
        VisitLink& link = *links_[index];
        link.on_heard(now_);
        if (const std::pair present{now_, arriving->second}; std::exchange(excused_, present) != present) {
            excuse_queued(index, static_cast<VisitId>(arriving->second / kMembersMax), 0);
        }
        if (now_ - link.sent_at() > kSlowLinkTimeout) {
            (void)link.send(kGreeting, hello_request());  // A member drops a visitor that says nothing.
        }
    }
    assembler_(fragment, header);
}

void Visitor::Core::excuse_queued(std::size_t link, VisitId first, std::size_t length_min) {
    for (Request& request : requests_) {
        if (request.link == link && request.id >= first && request.bytes.size() >= length_min) {
            request.asked_at = now_;
            request.queued_until = now_ + kSlowLinkTimeout;
        }
    }
}

void Visitor::Core::on_message(std::span<const std::byte> message) {
    const auto answer = sbe::Decoder<cluster::VisitAnswer>::decode(message);
    if (!answer || answer->get<"visitorId">() != sender_.visitor_id) {
        return;  // Visitors at a fixed port get each other's answers.
    }
    const auto wire_id = static_cast<std::uint64_t>(answer->get<"requestId">());
    const std::size_t index = wire_id % kMembersMax;
    const auto number = static_cast<std::int64_t>(wire_id / kMembersMax);
    if (index >= links_.size()) {
        return;
    }
    VisitLink& link = *links_[index];
    link.on_heard(now_);
    const auto step = static_cast<VisitStep>(answer->get<"step">());
    if (step == VisitStep::kHistory) {
        return on_notice(link.member_id(), answer->data<"bytes">());
    }
    if (number == kGreeting) {
        known_->survey.on_greeted(link.member_id());
    }
    if (known_->survey.is_pending() || !known_->survey.conflict().empty()) {
        if (held_.size() < kRequestsMax) {
            held_.emplace_back(message.begin(), message.end());
        }
        return;
    }
    const bool is_shunned = known_->survey.shuns(link.member_id());
    leader_ = is_shunned ? leader_ : answer->get<"leaderId">();
    switch (step) {
        case VisitStep::kChallenge: return link.on_challenge(number, answer->data<"bytes">());
        case VisitStep::kTicket: return link.on_ticket(answer->data<"bytes">());
        case VisitStep::kRejected: return on_rejected(index, answer->data<"bytes">());
        case VisitStep::kMembers: return is_shunned ? void() : on_members(answer->data<"bytes">());
        case VisitStep::kAnswer:
        case VisitStep::kLoginNeeded: break;
        default: return;
    }
    const auto request = std::ranges::find(requests_, number, &Request::id);
    if (request == requests_.end() || request->result) {
        return;
    }
    if (answer->get<"fault">() == 0 && step == VisitStep::kAnswer) {
        excuse_queued(index, number + 1, kLongRequest);
    }
    if (!is_shunned || request->target.kind == VisitTarget::Kind::kMember) {
        on_answer(*request, index, *answer);
    } else if (request->link == index) {
        request->needs_round = true;
        leave_link(*request, {});
    }
}

void Visitor::Core::on_notice(std::int32_t member, std::span<const std::byte> bytes) {
    std::vector<MemberEndpoint> listed;
    listed.reserve(links_.size());
    for (std::size_t at = 0; at < links_.size(); ++at) {
        // Another cluster may run at a learnt address after its member has left.
        if (const std::int32_t id = links_[at]->member_id(); at < configured_ || !has_left(id)) {
            listed.push_back({id, links_[at]->endpoint()});
        }
    }
    known_->survey.on_notice(member, bytes, listed, now_);
    // The program's list may lack members, and it needs those when the listed ones are down.
    const auto notice = sbe::Decoder<cluster::HistoryNotice>::decode(bytes);
    if (notice && known_->members.empty() && !known_->survey.shuns(member)) {
        const auto alike = parse_endpoints(notice->data<"alike">());
        for (const MemberEndpoint& other : alike ? *alike : std::vector<MemberEndpoint>()) {
            known_->note(other, options_.members);
        }
    }
}

void Visitor::Core::survey() {
    HistorySurvey& histories = known_->survey;
    if (histories.is_pending() && client::has_open_handshake(sender_.client.counters())) {
        histories.on_handshake(now_);
    }
    for (const auto& link : links_) {
        // A stream that was closed while the visitor was idle says nothing about its member.
        const bool is_reopening = !histories.is_pending() && link->is_connecting(now_);
        if (!is_reopening && !sender_.endpoint.empty() &&
            histories.poll(link->member_id(), link->is_connected(), now_)) {
            (void)link->send(kGreeting, hello_request());
        }
    }
    if (!histories.conflict().empty()) {
        error_ = {ErrorCode::kGeneric, histories.conflict()};
        for (Request& request : requests_) {
            request.result = {VisitFault::kRefused, histories.conflict()};
        }
    } else if (!histories.is_pending()) {
        for (const std::vector<std::byte>& message : std::exchange(held_, {})) {
            on_message(message);
        }
    }
}

void Visitor::Core::on_answer(
    Request& request, std::size_t link, const sbe::Decoder<cluster::VisitAnswer>& answer) {
    const auto fault = static_cast<VisitFault>(answer.get<"fault">());
    const std::span<const std::byte> bytes = answer.data<"bytes">();
    const std::int32_t member = links_[link]->member_id();
    const bool is_current = request.link == link;
    if (static_cast<VisitStep>(answer.get<"step">()) == VisitStep::kLoginNeeded) {
        if (request.tickets == links_[link]->tickets() || links_[link]->ticket().empty()) {
            links_[link]->log_in();
        }
        request.sent_at = is_current ? std::nullopt : request.sent_at;
        return;
    }
    if (fault == VisitFault::kNone) {
        VisitResult answered{fault, {}, member, {bytes.begin(), bytes.end()}};
        if (request.target.avoids_stale && answer.get<"leaderId">() < 0) {
            if (!request.stale) {
                request.stale = std::move(answered);
            }
            return is_current ? leave_link(request, {}) : void();
        }
        request.result = std::move(answered);
        preferred_ = request.target.kind == VisitTarget::Kind::kAny ? link : preferred_;
        return;
    }
    VisitResult result{fault, printable_line(bytes), member};
    if (result.text.empty()) {
        result.text = links_[link]->name() + " cannot answer the request";
    }
    if (rank_of(fault) == 0) {
        result.fault = fault == VisitFault::kOtherHistory ? fault : VisitFault::kRefused;
        request.result = std::move(result);
    } else if (!is_current) {
        return;  // The request has moved on, and the member is asked again in the next round.
    } else if (fault == VisitFault::kNotLeader) {
        on_not_leader(request, std::move(result), answer);
    } else if (request.target.kind == VisitTarget::Kind::kAny) {
        request.needs_round = request.needs_round || fault == VisitFault::kAgain;
        leave_link(request, std::move(result));
    } else if (fault == VisitFault::kAgain) {
        request.needs_round = true;
        leave_link(request, std::move(result));
        request.tried.set();
    } else if (fault == VisitFault::kUnknown && request.target.kind == VisitTarget::Kind::kLeader &&
               member != leader_) {
        leave_link(request, std::move(result));  // The leader may have another release or layer.
    } else {
        request.result = std::move(result);
    }
}

void Visitor::Core::on_not_leader(
    Request& request, VisitResult fault, const sbe::Decoder<cluster::VisitAnswer>& answer) {
    if (request.target.kind == VisitTarget::Kind::kMember) {
        request.result = std::move(fault);
        return;
    }
    request.needs_round = true;
    leave_link(request, std::move(fault));
    if (!index_of(leader_) && links_.size() < kMembersMax) {
        const auto told =
            parse_endpoints(std::to_string(leader_) + "=" + std::string(answer.data<"leader">()));
        if (told) {
            links_.push_back(std::make_unique<VisitLink>(sender_, told->front(), links_.size()));
            known_->note(told->front(), options_.members);
        }
    }
}

void Visitor::Core::on_members(std::span<const std::byte> bytes) {
    const auto told = sbe::Decoder<cluster::MembersNow>::decode(bytes);
    if (!told || std::pair(told->get<"term">(), told->get<"position">()) <=
                     std::pair(known_->term, known_->position)) {
        return;
    }
    auto members = parse_endpoints(told->data<"voters">());
    if (!members) {
        return;
    }
    const auto learners = parse_endpoints(told->data<"learners">());
    for (const auto& link : std::span(links_).first(configured_)) {
        if (const auto voter = std::ranges::find(*members, link->member_id(), &MemberEndpoint::member_id);
            voter != members->end()) {
            voter->endpoint = link->endpoint();
        } else if (learners &&
                   std::ranges::count(*learners, link->member_id(), &MemberEndpoint::member_id) > 0) {
            members->push_back({link->member_id(), link->endpoint()});
        }
    }
    *known_ = {known_->changes + 1, told->get<"term">(), told->get<"position">(), *std::move(members),
        std::move(known_->survey), {}, known_->own_learner};
    for (const MemberEndpoint& learner : learners ? *learners : std::vector<MemberEndpoint>()) {
        known_->note(learner, options_.members);
    }
}

void Visitor::Core::on_rejected(std::size_t link, std::span<const std::byte> reason) {
    if (!links_[link]->is_logging_in()) {
        return;
    }
    links_[link]->on_rejected();
    for (Request& request : requests_) {
        if (!request.result && request.link == link) {
            leave_link(
                request, {VisitFault::kNotLoggedIn, printable_line(reason), links_[link]->member_id()});
        }
    }
}

}  // namespace fulmar::cluster_client
