/// Detects that a member has overwritten a frame of its feed while a spy was copying that frame. It works
/// like the reader of a seqlock, with the term tail as the sequence counter. tests/model/spy_model_test.cc
/// checks it against the real appender.
///
/// The member stores the tail, passes a release fence, and then writes the frame. The reader copies, passes
/// an acquire fence, and then loads the tail. So if the copy has a byte of a newer frame, the reader also
/// sees the tail that covers that frame.
/// threads: any reader, while one exclusive publication writes.
#pragma once

#include <atomic>
#include <cstdint>

namespace fulmar::sequencer {

/// The model test replaces this fence with its own.
struct ThreadFence {
    static void pass(std::memory_order order) { std::atomic_thread_fence(order); }
};

/// Call this after copying. False if the writer may have overwritten anything from `position` on.
/// log: the log buffer of the spied image.
template <class Fence = ThreadFence, class Log>
[[nodiscard]] bool is_copy_intact(const Log& log, std::int64_t position) {
    // SYNC(term.claim): acquire; pairs with the release fence in term::detail::store_negative_length.
    Fence::pass(std::memory_order_acquire);
    // The tail stays valid after the feed has ended, unlike a counter. Memory is reused three terms later.
    // One term is allowed, which leaves room for a tail that was loaded during a rotation.
    return log.producer_position() - position <= log.term_length();
}

}  // namespace fulmar::sequencer
