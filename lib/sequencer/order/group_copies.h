/// Whether what a replica sends goes on from what the order has of its group.
///
/// The order has the first copy of each message, from whichever replica it comes. If two replicas differ, the
/// order must not have a message of the one behind a message of the other: none would agree with it then. So
/// a replica says with each batch up to where it has compared its messages with the order, and what its
/// messages since then add up to (output_sum.h). A leader keeps the same sums of what it has taken.
/// threads: one owner. Takes memory once for each group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// What a replica says of a batch of messages `first` to `last`.
struct CopySums {
    bool is_said = false;        ///< false: by an older program, which says nothing
    std::uint64_t compared = 0;  ///< the last message that it has compared
    std::uint32_t before = 0;    ///< the sum behind that, up to the batch
    std::uint32_t after = 0;     ///< and up to the end of the batch

    /// In the first two fields of a batch, which the leader fills in later. 0: it is not said.
    [[nodiscard]] std::uint64_t place() const { return is_said ? compared + 1 : 0; }
    [[nodiscard]] std::uint64_t sums() const { return std::uint64_t{after} << 32 | before; }
    /// Of a replica's batch of `count` messages from number `first` on.
    [[nodiscard]] static CopySums of(const Outbox& outbox, std::uint64_t first, std::uint16_t count) {
        const std::uint64_t compared = outbox.first() - 1;
        const std::uint32_t base = outbox.sum(compared);
        return {true, compared, outbox.sum(first - 1) - base, outbox.sum(first + count - 1) - base};
    }
    [[nodiscard]] static CopySums read(const sbe::Decoder<BatchRequest>& request) {
        const std::uint64_t first = request.get<"firstUncompared">();
        return {first != 0, first - 1, request.get<"sumBefore">(), request.get<"sumAfter">()};
    }
    void write(sbe::Encoder<BatchRequest>& request) const {
        request.set<"firstUncompared">(is_said ? compared + 1 : 0)
            .set<"sumBefore">(before)
            .set<"sumAfter">(after);
    }
    [[nodiscard]] static CopySums read(std::uint64_t place, std::uint64_t sums) {
        return {
            place != 0, place - 1, static_cast<std::uint32_t>(sums), static_cast<std::uint32_t>(sums >> 32)};
    }
};

class GroupCopies {
  public:
    /// The order has the group's messages up to this one, of which nothing else is known.
    void begin(std::uint64_t last);
    [[nodiscard]] bool has_begun() const { return !marks_.empty(); }
    /// known: the sum of the batch's messages that the order has already. False: it is of a replica that
    /// differs, or has compared too little for this to be known. It reads the order, and sends again.
    [[nodiscard]] bool goes_on(const CopySums& said, std::uint32_t known) const;
    /// The order has the rest of the batch, whose last message is `last`.
    void take(const CopySums& said, std::uint32_t known, std::uint64_t last);

  private:
    /// Of what replicas have not compared yet: more batches than are under way.
    static constexpr std::size_t kMarks = 4096;

    struct Mark {
        std::uint64_t last = 0;  // message
        std::uint32_t sum = 0;   // of all up to that, from where this began
    };
    [[nodiscard]] const Mark& mark(std::uint64_t number) const { return marks_[number & (kMarks - 1)]; }

    std::vector<Mark> marks_;  // the newest ones, by their number
    std::uint64_t oldest_ = 0;
    std::uint64_t newest_ = 0;
};

}  // namespace fulmar::sequencer
