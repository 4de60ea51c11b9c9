/// Keeps the leader from mixing the outputs of replicas that have diverged from each other.
///
/// The order takes the first copy of each output, whichever replica sent it. A mix of two diverged replicas'
/// outputs would match neither replica. So each batch carries a checksum (output_sum.h) of the earlier
/// outputs that its sender has not yet compared with the order. The leader accepts the batch only if its own
/// log has the same checksum for those outputs.
/// threads: single-threaded. The class allocates once for each group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// The checksums that a replica sends with a batch.
struct CopySums {
    bool is_present = false;     ///< false for a gateway, and for an earlier build that sends none
    std::uint64_t compared = 0;  ///< the last message that the replica has compared with the order
    std::uint32_t before = 0;    ///< the checksum from `compared` to the start of the batch
    std::uint32_t after = 0;     ///< the checksum from `compared` to the end of the batch

    /// The checksums for `count` messages of a replica's outbox, starting at the number `first`.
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
        request.set<"firstUncompared">(is_present ? compared + 1 : 0)
            .set<"sumBefore">(before)
            .set<"sumAfter">(after);
    }
};

class GroupCopies {
  public:
    /// Starts over. The order has the group's messages up to `last`, and their checksums are unknown.
    void begin(std::uint64_t last);
    [[nodiscard]] bool has_begun() const { return !marks_.empty(); }
    /// Returns false if the replica differs from the order, or has compared too little to tell. The replica
    /// then reads the order and sends again.
    /// known: the checksum of those messages of the batch that the order already has.
    [[nodiscard]] bool continues(const CopySums& sums, std::uint32_t known) const;
    /// Records that the batch's new messages were appended. `last` is the number of its last message.
    void take(const CopySums& sums, std::uint32_t known, std::uint64_t last);

  private:
    /// How many batches a replica's comparison may lag behind. Fewer than this are ever in flight.
    static constexpr std::size_t kMarks = 4096;

    struct Mark {
        std::uint64_t last = 0;  // the last message of an appended batch
        std::uint32_t sum = 0;   // the checksum of all messages from begin() up to `last`
    };
    [[nodiscard]] const Mark& mark(std::uint64_t number) const { return marks_[number & (kMarks - 1)]; }

    std::vector<Mark> marks_;  // a ring of the newest marks
    std::uint64_t oldest_ = 0;
    std::uint64_t newest_ = 0;
};

}  // namespace fulmar::sequencer
