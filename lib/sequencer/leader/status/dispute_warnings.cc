#include "sequencer/leader/status/dispute_warnings.h"

#include <array>
#include <cstdio>

#include "health/trouble.h"

namespace fulmar::sequencer {
namespace {

/// A warning names at most this many replicas that differ, and this many that agree.
constexpr std::size_t kNamedMax = 8;

std::string hex(std::uint64_t value) {
    std::array<char, 17> digits;
    std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(value));
    return digits.data();
}

std::string describe_digests(const Witness& witness) {
    return hex(witness.own_digest) + " at index " + std::to_string(witness.at_index) + ", and the order " +
           hex(witness.logged_digest);
}

void add_to_list(std::string& list, const std::string& item, std::size_t number) {
    if (number <= kNamedMax) {
        list += (list.empty() ? "" : ", ") + item;
    } else if (number == kNamedMax + 1) {
        list += " and others";
    }
}

}  // namespace

std::string describe_dispute(const SourceState& application, bool is_held) {
    std::string differing;
    std::string agreeing;
    std::size_t against = 0;
    std::size_t others = 0;
    for (const Writer& writer : application.writers) {
        const std::string name = "'" + writer.replica + "'";
        if (const Witness* witness = application.dispute.find(writer.session)) {
            add_to_list(differing, name + " has " + describe_digests(*witness), ++against);
        } else {
            add_to_list(agreeing, name, ++others);
        }
    }
    if (const auto witnesses = application.dispute.witnesses(); against == 0 && !witnesses.empty()) {
        differing = "one that has left had " + describe_digests(witnesses.back());
    }
    const std::string outcome =
        is_held ? words_for(health::Trouble{health::Kind::kHeld, application.name},
                      {.row = health::About::kApplication})
                      .text
        : application.dispute.verdict() == Dispute::Verdict::kNone
            ? "a replica that differs stops writing"
            : "a replica that differs stops writing; there is no majority, so `sequencer.on-divergence` lets the application continue";
    return "replicas of '" + application.name + "' differ: " + differing + "; " +
           (agreeing.empty() ? "no connected replica agrees" : agreeing + " agrees") + " with the order; " +
           outcome;
}

void DisputeWarnings::check(const OrderState& applied, const AdmissionControl& admission) {
    for (const SourceState& source : applied.applications()) {
        const auto witnesses = source.dispute.witnesses();
        if (witnesses.empty() || witnesses.back().at_index <= source.dispute.settled()) [[likely]] {
            continue;
        }
        if (source.id >= reported_.size()) {
            reported_.resize(source.id + std::size_t{1}, Writer::kNoSession);
        }
        if (reported_[source.id] != witnesses.back().session) {
            reported_[source.id] = witnesses.back().session;
            if (options_.on_error) {
                options_.on_error({ErrorCode::kGeneric, describe_dispute(source, admission.holds(source))});
            }
        }
    }
}

}  // namespace fulmar::sequencer
