#include "secure/piece_stream.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::secure {

void PieceStream::write(Instant now, Bytes bytes) {
    while (!bytes.empty()) {
        const Bytes piece = bytes.first(std::min(bytes.size(), LinkPacket::kDataMax));
        pieces_.emplace_back(piece.begin(), piece.end());
        bytes = bytes.subspan(piece.size());
        progress_ = now;
    }
}

Bytes PieceStream::receive(Instant now, const LinkPacket& piece) {
    if (piece.acknowledged > acknowledged_ && piece.acknowledged <= pieces_.size()) {
        acknowledged_ = piece.acknowledged;
        sent_ = std::max(sent_, acknowledged_);
        backoff_.reset();
        repeat_at_ = is_acknowledged() ? Instant::never() : now + backoff_.wait();
        progress_ = now;
    }
    FULMAR_SIM_ASSERT(
        acknowledged_ <= sent_ && sent_ <= pieces_.size(), "acknowledged <= sent <= written pieces");
    owes_acknowledgement_ = owes_acknowledgement_ || !piece.data.empty();
    if (piece.data.empty() || piece.index != received_ || is_overrun()) {
        return {};
    }
    ++received_;
    received_bytes_ += piece.data.size();
    progress_ = now;
    return is_overrun() ? Bytes() : piece.data;
}

}  // namespace fulmar::secure
