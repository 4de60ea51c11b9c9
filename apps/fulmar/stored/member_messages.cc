#include "apps/fulmar/stored/member_messages.h"

namespace fulmar::cli {

void MemberMessages::poll(Instant now) {
    if (is_stopped_ || error() || reader_.position() >= end_ || !taker_.wants_more()) {
        is_done_ = reader_.close();
        return;
    }
    reader_.poll(now, end_);
    const std::int64_t before = reader_.position();
    for (auto frame = reader_.peek(end_); !frame.bytes.empty() && taker_.wants_more();
         frame = reader_.peek(end_)) {
        const auto message = frame.is_padding ? std::nullopt : assembler_.take(frame.bytes);
        if (!frame.is_padding && assembler_.is_stray() && begin_ > from_) {
            error_ = Error{ErrorCode::kGeneric,
                "a fragment is out of place at position " + std::to_string(reader_.position())};
            return;
        }
        if (message) {
            taker_.take(*message, std::exchange(begin_, reader_.position() + frame.length));
        }
        reader_.pass(frame);
    }
    if (reader_.position() > before && taker_.on_progress) {
        is_stopped_ = !taker_.on_progress(reader_.position());
    }
}

}  // namespace fulmar::cli
