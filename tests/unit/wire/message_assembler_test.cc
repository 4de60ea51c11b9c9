#include "wire/message_assembler.h"

#include <array>
#include <string>

#include <doctest/doctest.h>

namespace fulmar::wire {
namespace {

/// The frames hold `a`, `b` and so on. Returns each message in brackets, and `!` for each stray fragment.
std::string assembled_from(std::initializer_list<std::uint8_t> all_flags) {
    MessageAssembler assembler;
    std::string text;
    char letter = 'a';
    for (const std::uint8_t flags : all_flags) {
        std::array<std::byte, 64> frame{};
        write_data_header(frame.data(), {.frame_length = kDataHeaderLength + 1, .flags = flags});
        frame[kDataHeaderLength] = static_cast<std::byte>(letter++);
        const auto message = assembler.take(frame);
        text += assembler.is_stray() ? "!" : "";
        if (message) {
            text += "[" + std::string(reinterpret_cast<const char*>(message->data()), message->size()) + "]";
        }
    }
    return text;
}

}  // namespace

TEST_CASE("the assembler joins the fragments of each message") {
    CHECK(assembled_from({flag::kBegin, 0, flag::kEnd, flag::kUnfragmented, flag::kBegin, flag::kEnd}) ==
          "[abc][d][ef]");
}

TEST_CASE("the assembler reports stray fragments, and joins them to nothing") {
    CHECK(assembled_from({0, flag::kEnd, flag::kUnfragmented}) == "!![][c]");
    CHECK(assembled_from({flag::kBegin, flag::kEnd, flag::kEnd}) == "[ab]![]");
    CHECK(assembled_from({flag::kBegin, flag::kBegin, flag::kEnd}) == "![bc]");
    CHECK(assembled_from({flag::kBegin, flag::kUnfragmented, flag::kEnd}) == "![b]![]");
}

}  // namespace fulmar::wire
