/// Carries the bytes of one handshake in numbered pieces, which are repeated until they are acknowledged.
/// threads: the keeper.  bounds: kBytesMax arrive. A piece that comes before its turn is dropped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/backoff.h"
#include "fulmar/time.h"
#include "secure/format.h"

namespace fulmar::secure {

class PieceStream {
  public:
    static constexpr std::size_t kBytesMax = 32 * 1024;

    void write(Instant now, Bytes bytes);
    /// Returns the piece's data if it is the next, and else nothing.
    [[nodiscard]] Bytes receive(Instant now, const LinkPacket& piece);

    /// Calls send(piece) for each piece that is due. `header` has the fields that all have in common.
    template <class Send>
    void transmit(Instant now, LinkPacket header, Send send) {
        header.acknowledged = received_;
        if (now >= repeat_at_) {
            sent_ = acknowledged_;
        }
        if (sent_ < pieces_.size()) {
            repeat_at_ = now + backoff_.next();
        } else if (owes_acknowledgement_) {
            send(header);
        }
        owes_acknowledgement_ = false;
        for (; sent_ < pieces_.size(); ++sent_) {
            header.index = sent_;
            header.data = pieces_[sent_];
            send(header);
        }
    }

    [[nodiscard]] Instant due() const { return repeat_at_; }
    /// When the stream began, or last got on.
    [[nodiscard]] Instant progress() const { return progress_; }
    [[nodiscard]] bool is_answered() const { return received_ > 0; }
    [[nodiscard]] bool is_acknowledged() const { return acknowledged_ == pieces_.size(); }
    [[nodiscard]] bool is_overrun() const { return received_bytes_ > kBytesMax; }

  private:
    std::vector<std::vector<std::byte>> pieces_;
    std::uint16_t sent_ = 0;
    std::uint16_t acknowledged_ = 0;
    base::Backoff backoff_{milliseconds(20), milliseconds(250)};
    Instant repeat_at_ = Instant::never();

    std::uint16_t received_ = 0;
    std::size_t received_bytes_ = 0;
    bool owes_acknowledgement_ = false;
    Instant progress_;
};

}  // namespace fulmar::secure
