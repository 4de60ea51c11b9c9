#include "apps/fulmar/work_progress.h"

#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "base/units.h"
#include "drivers/memory_map/system_clock.h"

namespace fulmar::cli {

namespace {

constexpr Duration kFirstProgressAfter = seconds(1);
constexpr Duration kProgressRedraw = milliseconds(200);
constexpr Duration kProgressLineInterval = seconds(5);

}  // namespace

WorkProgress::WorkProgress()
    : is_terminal_(::isatty(STDERR_FILENO) != 0),
      due_at_(drivers::SystemClock().now() + kFirstProgressAfter) {}

void WorkProgress::show(std::string_view what, std::uint64_t done, std::uint64_t total) {
    const Instant now = drivers::SystemClock().now();
    if (now < due_at_ || total == 0) {
        return;
    }
    due_at_ = now + (is_terminal_ ? kProgressRedraw : kProgressLineInterval);
    const auto part = static_cast<double>(std::min(done, total));
    const auto whole = static_cast<double>(total);
    erase();
    fmt::print(stderr, "{}: {} of {} ({}%){}", what, base::size_text(part), base::size_text(whole),
        static_cast<int>(100 * part / whole), is_terminal_ ? "" : "\n");
    is_drawn_ = is_terminal_;
}

void WorkProgress::erase() {
    if (std::exchange(is_drawn_, false)) {
        std::fputs("\r\033[K", stderr);
    }
}

}  // namespace fulmar::cli
