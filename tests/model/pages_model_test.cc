// A log's owner moves through its file while another thread takes pages ahead of it.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include <doctest/doctest.h>

#include "layout/log_buffer.h"
#include "layout/log_pages.h"
#include "model_test.h"

#ifndef FULMAR_MODEL_SHADOW
#error "build this against tests/model/shadow: else nothing reaches the scheduler"
#endif

using namespace fulmar::model;
using fulmar::layout::LogPages;

namespace {

/// LogPages takes its pages in multiples of this, so the model tracks nothing smaller.
constexpr std::int64_t kPiece = 64 * 1024;
constexpr std::int32_t kTermLength = 2 * kPiece;
constexpr std::int64_t kTermsLength = fulmar::layout::kPartitionCount * std::int64_t{kTermLength};
constexpr std::int64_t kPieces = kTermsLength / kPiece;
/// The log begins in the middle of its last term, so its pages wrap around the end of the file.
constexpr std::int64_t kStart = kTermsLength - kPiece;
constexpr std::int64_t kHeaderLength = 32;

/// Only its addresses are used.
std::array<std::byte, kTermsLength + fulmar::layout::kPageSizeMin> log_file;

struct State {
    /// pieces_max: the file system has no space for more.
    explicit State(std::int64_t pieces_max) : space_end(kStart + pieces_max * kPiece) {
        check(pages.open(kStart), "the log opens");
        supply = pages.share([] {});
    }

    bool take(std::span<std::byte> part) {
        const std::int64_t offset = part.data() - log_file.data();
        check(offset + std::ssize(part) <= std::ssize(log_file), "only pages of the file are taken");
        for (std::int64_t at = offset; at + kPiece <= offset + std::ssize(part); at += kPiece) {
            if (kStart + (at + kPiece) % kTermsLength >= space_end) {
                return false;
            }
            // relaxed: both threads may take a piece, and only LogPages orders that with its use.
            piece_at(at).store(true, std::memory_order_relaxed);
        }
        return true;
    }
    /// Uses all up to the header of a frame at `position`.
    void touch(std::int64_t position) {
        for (; touched < position + kHeaderLength; touched += kPiece) {
            check(piece_at(touched).load(std::memory_order_relaxed), "nobody is let up to a missing page");
        }
    }
    SimAtomic<bool>& piece_at(std::int64_t position) {
        return is_there[static_cast<std::size_t>(position % kTermsLength / kPiece)];
    }

    const std::int64_t space_end;
    std::array<SimAtomic<bool>, kPieces> is_there{};
    std::int64_t touched = kStart;
    LogPages pages{log_file, kTermLength, kStart, [this](std::span<std::byte> part) { return take(part); }};
    std::shared_ptr<LogPages::Supply> supply;
};

void add_supplier(Program& program, const std::shared_ptr<State>& s) {
    program.thread([s] {
        s->supply->take_wanted();
        s->supply->take_wanted();
    });
}

/// A receiver covers each packet before it inserts that.
void image(Program& program) {
    auto s = std::make_shared<State>(kPieces);
    program.thread([s] {
        for (const std::int64_t ahead : {kPiece / 2, kPiece, 3 * kPiece, kTermsLength}) {
            check(s->pages.cover(kStart + ahead), "the owner takes what the supplier has not");
            s->touch(kStart + ahead);
        }
    });
    add_supplier(program, s);
}

/// A publisher goes as far as it is let, and the space runs out.
void publication_without_space(Program& program) {
    constexpr std::int64_t kClaim = 1024;
    auto s = std::make_shared<State>(3);
    program.thread([s] {
        std::int64_t producer = kStart;
        for (const std::int64_t ahead : {kPiece / 2, 2 * kPiece, 4 * kPiece}) {
            const std::int64_t limit = s->pages.limit(kStart + ahead, producer, kClaim);
            check(limit >= producer, "the limit does not fall");
            s->touch(limit + kClaim);
            producer = limit;
        }
        check(s->pages.lacks_space(), "the owner finds the refusal");
    });
    add_supplier(program, s);
}

}  // namespace

TEST_CASE("model pages: an image has its pages, whoever has taken them") {
    expect_pass(explore({}, image));
}

TEST_CASE("model pages: a publisher stops before the first page that was refused") {
    expect_pass(explore({}, publication_without_space));
}

// The other three orders are stronger than these models need. The request is only a number, and the owner
// acquires the position again after take_to().
TEST_CASE("model pages: the release of taken pages and the owner's acquire are needed") {
    for (const auto& program : {image, publication_without_space}) {
        const std::size_t ordered = explore({}, program).ordered_sites.size();
        CHECK(ordered - sites_not_needed({}, "log_pages.cc", program).size() == 2);
    }
}
