/// The pages of a log whose file takes its memory while it is filled for the first time. Touching a page that
/// a full /dev/shm cannot give ends that process by SIGBUS, clients too. So nobody is let up to a position
/// before everything in front of it has its pages, and a stream that gets none waits for them.
/// threads: one owner at a time; the conductor for a publication, the receiver for an image. One other thread
/// may take pages ahead of it, through the Supply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <span>

#include "base/bytes.h"
#include "base/growing_memory.h"

namespace fulmar::layout {

class LogPages {
  public:
    /// Publishers are let so far ahead while pages are missing: enough for what they write between two cycles
    /// of the conductor, and little enough that an idle stream stays small.
    static constexpr std::int64_t kAheadMax = 1024 * 1024;

    /// The owner shares this with the thread that takes pages ahead. Both may ask for the same page.
    class Supply {
      public:
        Supply(std::span<std::byte> file, std::int32_t term_length, std::int64_t start, base::TakePages take);
        /// Takes what the owner has asked for. A refusal is left for the owner to find.
        void take_wanted();

      private:
        friend class LogPages;

        /// Takes at most `piece` bytes in one call. False: no space.
        [[nodiscard]] bool take_to(std::int64_t position, std::int64_t piece);
        /// The last position that has its pages, with those of the frame header there.
        [[nodiscard]] std::int64_t reach() const;

        const std::span<std::byte> file_;
        const std::int32_t term_length_;
        const std::int64_t begin_;  ///< position of the page in which the log begins
        const std::int64_t end_;    ///< position at which the log wraps around to that page
        const base::TakePages take_;
        base::Atomic<std::int64_t> taken_;  ///< position in front of which all pages are there
        base::Atomic<std::int64_t> wanted_{0};
    };

    /// Of a log that has all its pages.
    LogPages() = default;
    /// Of a new file, without any page yet. start: position at which the log begins.
    LogPages(std::span<std::byte> file, std::int32_t term_length, std::int64_t start, base::TakePages take);

    /// Takes what has to be there before anybody sees the log: its metadata, the beginning of each term,
    /// where readers look when padding ends the one before, and all up to `position`. False: no space.
    [[nodiscard]] bool open(std::int64_t position);
    /// From now on the owner calls `ask` some way before the pages of this open log run out, and another
    /// thread then calls take_wanted(). If that thread is late, the owner takes the pages itself.
    [[nodiscard]] std::shared_ptr<Supply> share(std::function<void()> ask);

    /// Whether all up to `position` has its pages, and the frame header there, which readers look at. Takes
    /// those that are missing. After a refusal the answer stays until try_again().
    [[nodiscard]] bool cover(std::int64_t position) { return position <= covered_ || extend(position); }
    void try_again() { is_refused_ = false; }

    /// How far publishers may go: at most `wanted`. A claim that begins there reaches `claim` further, and
    /// has its pages. Memory is taken only some way ahead of the producer.
    [[nodiscard]] std::int64_t limit(std::int64_t wanted, std::int64_t producer, std::int64_t claim);

    [[nodiscard]] bool lacks_space() const { return is_refused_; }

  private:
    static constexpr std::int64_t kComplete = std::numeric_limits<std::int64_t>::max();

    [[nodiscard]] bool extend(std::int64_t position);

    std::int64_t covered_ = kComplete;    ///< Up to here there is nothing to take, and nothing to ask for.
    std::int64_t opened_ = 0;             ///< the position that open() was given
    std::int64_t ask_after_ = kComplete;  ///< position
    bool is_refused_ = false;
    std::shared_ptr<Supply> supply_;
    std::function<void()> ask_;
};

}  // namespace fulmar::layout
