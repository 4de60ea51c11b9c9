#include "drivers/output/line_writer.h"

#include <array>
#include <atomic>
#include <fcntl.h>
#include <string>
#include <unistd.h>
#include <utility>

#include <doctest/doctest.h>

using namespace fulmar;
using drivers::LineWriter;

namespace {

constexpr Duration kFlushTimeout = seconds(30);

struct Pipe {
    Pipe() { REQUIRE(::pipe(ends.data()) == 0); }
    ~Pipe() {
        close(0);
        close(1);
    }
    Pipe(const Pipe&) = delete;
    Pipe& operator=(const Pipe&) = delete;

    void close(std::size_t end) { ::close(std::exchange(ends[end], -1)); }
    /// Returns the number of bytes that it took.
    [[nodiscard]] std::size_t fill() const {
        const std::string filler(static_cast<std::size_t>(::fcntl(ends[1], F_GETPIPE_SZ)), '.');
        REQUIRE(::write(ends[1], filler.data(), filler.size()) == std::ssize(filler));
        return filler.size();
    }
    [[nodiscard]] std::string read(std::size_t length) const {
        std::string text(length, '\0');
        for (std::size_t at = 0; at < length;) {
            const ssize_t got = ::read(ends[0], text.data() + at, length - at);
            REQUIRE(got > 0);
            at += static_cast<std::size_t>(got);
        }
        return text;
    }

    std::array<int, 2> ends{};
};

}  // namespace

TEST_CASE("line writer: a full pipe keeps nobody waiting, and the lines that did not fit are counted") {
    const Pipe pipe;
    const std::size_t filled = pipe.fill();
    SUBCASE("blocking") {}
    SUBCASE("made non-blocking by another process") {
        REQUIRE(::fcntl(pipe.ends[1], F_SETFL, O_NONBLOCK) == 0);
    }
    std::atomic<std::uint64_t> dropped = 0;
    LineWriter writer(pipe.ends[1], 21, [&dropped](std::uint64_t lines) { dropped += lines; });
    for (int i = 0; i < 10; ++i) {
        writer.write("line " + std::to_string(i));
    }
    CHECK(writer.flush(milliseconds(10)) == 10);
    CHECK(dropped == 0);

    CHECK(pipe.read(filled + 21).substr(filled) == "line 0\nline 1\nline 2\n");
    CHECK(writer.flush(kFlushTimeout) == 0);
    CHECK(dropped == 7);
    writer.write("later");
    CHECK(pipe.read(6) == "later\n");
    CHECK(writer.flush(kFlushTimeout) == 0);
}

TEST_CASE("line writer: a closed pipe raises no signal") {
    Pipe pipe;
    pipe.close(0);
    LineWriter writer(pipe.ends[1], 100, [](std::uint64_t) {});
    writer.write("one");
    writer.write("two");
    CHECK(writer.flush(kFlushTimeout) == 2);
}
