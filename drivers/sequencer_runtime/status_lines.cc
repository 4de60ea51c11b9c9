#include "drivers/sequencer_runtime/status_lines.h"

#include <string>

#include "drivers/output/output.h"

namespace fulmar::drivers {

void StatusLines::update(Instant now) {
    const bool is_live = follower_.is_live();
    if (is_json_ ? now >= print_at_ : is_live && !was_live_) {
        print();
        print_at_ = now + seconds(1);
    }
    if (is_live && !is_json_ && !std::exchange(has_told_origin_, true) && !follower_.origin(group_).empty()) {
        print_line("began with " + std::string(follower_.origin(group_)));
    }
    was_live_ = is_live;
    if (findings_ != nullptr && now >= differences_at_) {
        print_differences(std::exchange(noticed_, findings_->first.size()));
        differences_at_ = now + kDifferenceDelay;
    }
}

void StatusLines::finish() {
    if (findings_ != nullptr) {
        print_differences(findings_->first.size());
    }
    if (is_json_ && (findings_ != nullptr || follower_.error())) {
        print();
    } else if (findings_ != nullptr) {
        if (const std::string caveat = caveat_of(*findings_); !caveat.empty()) {
            print_line(caveat);
        }
        print_line("outputs compared: " + std::to_string(findings_->outputs) +
                   ", state hashes compared: " + std::to_string(findings_->states) +
                   ", differences: " + std::to_string(findings_->differences));
    }
}

void StatusLines::print() const {
    const std::string index = std::to_string(follower_.index());
    if (!is_json_) {
        return print_line("live at index " + index);
    }
    const std::string end =
        follower_.error() ? R"(,"end_reason":")" + std::string(to_string(follower_.end_reason())) + '"' : "";
    const std::string_view from = follower_.origin(group_);  // It needs no escapes.
    const std::string origin = from.empty() ? "" : R"(,"origin":")" + std::string(from) + '"';
    print_line(R"({"index":)" + index + R"(,"live":)" + (follower_.is_live() ? "true" : "false") + origin +
               (findings_ != nullptr ? counts_json(*findings_) : "") + end + "}");
}

void StatusLines::print_differences(std::size_t until) {
    const auto due = std::span(findings_->first).first(until).subspan(std::exchange(printed_, until));
    for (const std::string& object : differences_json(due, decoding_)) {
        print_line(is_json_ ? R"({"difference":)" + object + "}" : "difference: " + object);
    }
}

}  // namespace fulmar::drivers
