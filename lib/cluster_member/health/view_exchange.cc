#include "cluster_member/health/view_exchange.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/view_schema.h"
#include "cluster/vitals_schema.h"
#include "cluster_member/operators/operator_handler.h"
#include "health/cause_label.h"
#include "health/trouble_list.h"

namespace fulmar::cluster {
namespace {

// With these lengths, each message fits into one between members.  units: bytes
constexpr std::size_t kToldCauseMax = 1024;
constexpr std::size_t kReportedTroublesMax = 700;
constexpr std::size_t kReportedTextMax = 160;

/// What a member has told counts for this long, and for two election timeouts.
constexpr Duration kToldCountsFor = seconds(1);
/// No cause is older, so a wrong age cannot overflow.
constexpr Duration kCauseAgeMax = seconds(std::int64_t{100} * 365 * 24 * 3600);

}  // namespace

bool ViewExchange::on_message(const Direction& way, std::span<const std::byte> message, Instant now) {
    if (const auto told = sbe::Decoder<MemberReport>::decode(message); told && direction_of(*told) == way) {
        auto& [report, at] = reports_[way.from];
        const std::span<const std::byte> troubles = told->data<"troubles">();
        report.certificate_expiry = told->get<"certificateExpiry">();
        report.ports = told->data<"ports">().substr(0, kReportedTextMax);
        report.release = told->data<"release">().substr(0, kReportedTextMax);
        report.troubles.assign(troubles.begin(), troubles.end());
        at = now;
        return true;
    }
    if (const auto told = sbe::Decoder<LeadersVerdict>::decode(message); told && direction_of(*told) == way) {
        if (way.from == node_.leader()) {
            leaders_cause_.term = node_.term();
            leaders_cause_.label = told->data<"cause">();
            leaders_cause_.since =
                now - std::clamp(nanoseconds(told->get<"age">()), Duration{}, kCauseAgeMax);
            leaders_cause_at_ = now;
        }
        return true;
    }
    if (sbe::Decoder<VitalsQuestion>::decode(message)) {
        send_to(way.from, now);
    }
    return false;
}

void ViewExchange::send_to(raft::MemberId member, Instant now) {
    if (member == node_.leader()) {
        links_.send<MemberReport>(member, [this](auto& report) {
            report.template set<"certificateExpiry">(own_.certificate_expiry);
            report.template data<"ports">(own_.ports);
            report.template data<"release">(own_.release);
            report.template data<"troubles">(std::span<const std::byte>(own_.troubles));
        });
    } else if (node_.role() == raft::Role::kLeader && own_cause_.term == node_.term()) {
        links_.send<LeadersVerdict>(member, [&](auto& verdict) {
            verdict.template set<"age">((now - own_cause_.since).ns);
            verdict.template data<"cause">(own_cause_.label);
        });
    }
}

void ViewExchange::tell_report(
    std::int64_t certificate_expiry, std::string ports, const health::Troubles& troubles) {
    ports.resize(std::min(ports.size(), kReportedTextMax));
    own_ = {certificate_expiry, std::move(ports), options_.release.substr(0, kReportedTextMax),
        troubles.empty() ? std::vector<std::byte>()
                         : health::encode_troubles(troubles, kReportedTroublesMax)};
}

void ViewExchange::tell_cause(const std::optional<health::Cause>& cause, Instant now) {
    own_cause_ = {node_.term(), cause ? label_of(*cause, kToldCauseMax) : "",
        now - (cause ? cause->age.value_or(Duration{}) : Duration{})};
}

bool ViewExchange::is_recent(Instant heard, Instant now) const {
    return now - heard <= std::max(kToldCountsFor, options_.election_timeout * 2);
}

ViewExchange::Report ViewExchange::report_of(raft::MemberId member) const {
    const auto found = reports_.find(member);
    return member == options_.id ? own_ : found != reports_.end() ? found->second.report : Report{};
}

health::Troubles ViewExchange::followers_troubles(Instant now) const {
    health::Troubles all;
    for (const auto& [member, heard] : reports_) {
        if (!heard.report.troubles.empty() && is_recent(heard.at, now) &&
            node_.membership().find(member) != nullptr) {
            std::ranges::move(health::decode_troubles(heard.report.troubles), std::back_inserter(all));
        }
    }
    return all;
}

std::optional<health::Verdict> ViewExchange::leaders_verdict(Instant now) const {
    if (present_leader(node_) == raft::kNobody || leaders_cause_.term != node_.term() ||
        !is_recent(leaders_cause_at_, now)) {
        return std::nullopt;
    }
    return health::Verdict{health::cause_in_label(leaders_cause_.label, now - leaders_cause_.since)};
}

}  // namespace fulmar::cluster
