// A log's owner and the supplier take pages at the same time.
#include "agent/page_supplier.h"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "layout/log_buffer.h"

using namespace fulmar;

TEST_CASE("page_supplier: an owner is let only onto pages that are there, whichever thread takes them") {
    constexpr std::int32_t kTerm = 1024 * 1024;
    constexpr std::int64_t kLap = std::int64_t{layout::kPartitionCount} * kTerm;
    constexpr std::size_t kPage = layout::kPageSizeMin;
    std::vector<std::byte> file(
        static_cast<std::size_t>(layout::log_file_length(kTerm, layout::kPageSizeMin)));
    for (int round = 0; round < 50; ++round) {
        // The marks are relaxed, so that they add no order of their own.
        std::vector<std::atomic<bool>> has_page(file.size() / kPage);
        layout::LogPages pages(file, kTerm, 0, [&](std::span<std::byte> part) {
            std::this_thread::yield();
            const auto first = static_cast<std::size_t>(part.data() - file.data());
            for (std::size_t at = first; at < first + part.size(); at += kPage) {
                has_page[at / kPage].store(true, std::memory_order_relaxed);
            }
            return true;
        });
        REQUIRE(pages.open(0));
        agent::PageSupplier supplier(nullptr);
        supplier.add(nullptr, pages);
        std::atomic<bool> has_begun{false};
        std::atomic<bool> is_over{false};
        std::thread resource([&] {
            has_begun.store(true, std::memory_order_relaxed);
            while (!is_over.load(std::memory_order_relaxed)) {
                supplier.poll();
            }
        });
        while (!has_begun.load(std::memory_order_relaxed)) {
            std::this_thread::yield();
        }
        int missing = 0;
        for (std::int64_t at = 0; at < kLap; at += 256) {
            const std::atomic<bool>& mark = has_page[static_cast<std::size_t>(at) / kPage];
            missing += pages.cover(at) && mark.load(std::memory_order_relaxed) ? 0 : 1;
        }
        is_over.store(true, std::memory_order_relaxed);
        resource.join();
        REQUIRE(missing == 0);
    }
}
