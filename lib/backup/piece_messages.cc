#include "backup/piece_messages.h"

#include <string>

namespace fulmar::backup {

std::optional<LogMessage> PieceMessages::next() {
    constexpr auto kHeader = static_cast<std::size_t>(wire::kDataHeaderLength);
    for (std::size_t at = 0; !rest_.empty();) {
        if (rest_.size() - at < kHeader) {
            return fail(at, "an incomplete message");
        }
        const wire::FrameHeader header = wire::read_frame_header(rest_.data() + at);
        const std::size_t length = static_cast<std::uint32_t>(header.frame_length);
        const std::size_t aligned = base::align_up<std::size_t>(length, wire::kFrameAlignment);
        const bool is_padding = header.type == wire::FrameType::kPad;
        if (length < kHeader || aligned > rest_.size() - at ||
            !(is_padding || header.type == wire::FrameType::kData)) {
            return fail(at, "an invalid frame");
        }
        const auto bytes = is_padding ? std::nullopt : assembler_.take(rest_.subspan(at));
        if (assembler_.is_stray()) {
            return fail(at, "a fragment out of place");
        }
        at += aligned;
        if (bytes) {
            const LogMessage message{
                position_, position_ + static_cast<std::int64_t>(at), *bytes, rest_.first(at)};
            position_ = message.end;
            rest_ = rest_.subspan(at);
            return message;
        }
    }
    return std::nullopt;
}

std::nullopt_t PieceMessages::fail(std::size_t offset, const char* what) {
    error_ = Error{ErrorCode::kGeneric, std::string("the log holds ") + what + " at position " +
                                            std::to_string(position_ + static_cast<std::int64_t>(offset))};
    rest_ = {};
    return std::nullopt;
}

}  // namespace fulmar::backup
