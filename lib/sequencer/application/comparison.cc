#include "sequencer/application/comparison.h"

#include <utility>

#include "sequencer/application/divergence.h"

namespace fulmar::sequencer {
namespace {

Findings::Message kept_copy(const Outbox::Message& message) {
    return {message.to, {message.bytes.begin(), message.bytes.end()}};
}

bool is_overfull(const Outbox& waiting) {
    return waiting.size() >= Comparison::kWaitingMax || waiting.bytes() > Comparison::kWaitingBytesMax;
}

}  // namespace

void Comparison::on_input(const Sequenced& message) {
    while (is_overfull(inputs_))
        [[unlikely]] {
            inputs_.release(inputs_.first());
        }
    while (is_overfull(own_))
        [[unlikely]] {
            begin_at(own_.at(own_.first()).cause + 1);
            own_.release(own_.first());
            ++dropped_;
        }
    inputs_.add(message.bytes, message.from, message.index);
}

void Comparison::on_logged(const Outbox::Message& logged) {
    if (logged.cause != cause_) {
        advance_to(logged.cause);
    }
    const std::uint64_t before = seen_++;
    if (!is_compared(cause_)) {
        return;
    }
    ++findings_.outputs;
    if (!differs_ && before < own_.size()) [[likely]] {
        const Outbox::Message own = own_.at(own_.first() + before);
        if (own.cause == cause_ && own.to == logged.to && has_same_bytes(own.bytes, logged.bytes))
            [[likely]] {
            return;
        }
    }
    if (!differs_) {
        note_difference(before);
    }
    if (kept_ && findings_.first[*kept_].logged.size() < Findings::kOutputsKept) {
        findings_.first[*kept_].logged.push_back(kept_copy(logged));
    }
}

std::optional<Outbox::Message> Comparison::on_refused(std::uint64_t index, std::size_t max_length) {
    // A refusal does not name its cause.
    for (std::uint64_t number = std::max(own_.first(), refused_ + 1); number < own_.next(); ++number) {
        if (const Outbox::Message own = own_.at(number); own.bytes.size() > max_length) {
            refused_ = number;
            on_logged(own);
            return own;
        }
    }
    if (is_compared(index)) {
        ++findings_.outputs;
        count({.kind = Findings::Kind::kRefusal, .index = index});
    }
    return std::nullopt;
}

void Comparison::on_state(std::uint64_t index, std::uint64_t own_hash, std::uint64_t logged_hash) {
    if (!is_compared(index)) {
        return;
    }
    ++findings_.states;
    if (own_hash != logged_hash) {
        count({.kind = Findings::Kind::kState,
            .index = index,
            .logged_hash = logged_hash,
            .own_hash = own_hash});
    }
}

void Comparison::on_snapshot(std::uint64_t index, const std::string& failure) {
    ++findings_.snapshots;
    if (!failure.empty()) {
        count({.kind = Findings::Kind::kSnapshot, .index = index, .failure = failure});
    }
}

std::uint64_t Comparison::own_count() const {
    std::uint64_t end = own_.first();
    while (end < own_.next() && own_.at(end).cause == cause_) {
        ++end;
    }
    return end - own_.first();
}

void Comparison::advance_to(std::uint64_t cause) {
    do {
        settle();
        cause_ = own_.size() > 0 ? std::min(cause, own_.at(own_.first()).cause) : cause;
        while (inputs_.size() > 0 && inputs_.at(inputs_.first()).cause < cause_) {
            inputs_.release(inputs_.first());
        }
    } while (cause_ < cause);
}

void Comparison::settle() {
    const std::uint64_t computed = own_count();
    if (computed > seen_ && !differs_ && is_compared(cause_)) {
        note_difference(seen_);
    }
    own_.release(own_.first() + computed - 1);
    seen_ = 0;
    differs_ = false;
    kept_.reset();
}

void Comparison::note_difference(std::uint64_t equal) {
    differs_ = true;
    if (!count({.index = cause_, .equal = equal})) {
        return;
    }
    kept_ = findings_.first.size() - 1;
    Findings::Difference& difference = findings_.first.back();
    if (inputs_.size() > 0 && inputs_.at(inputs_.first()).cause == cause_) {
        difference.input = kept_copy(inputs_.at(inputs_.first()));
    }
    const std::uint64_t end = std::min<std::uint64_t>(own_count(), equal + Findings::kOutputsKept);
    for (std::uint64_t at = equal; at < end; ++at) {
        difference.own.push_back(kept_copy(own_.at(own_.first() + at)));
    }
}

bool Comparison::count(Findings::Difference difference) {
    const bool is_kept = ++findings_.differences <= Findings::kDifferencesKept;
    if (is_kept) {
        findings_.first.push_back(std::move(difference));
    }
    return is_kept;
}

}  // namespace fulmar::sequencer
