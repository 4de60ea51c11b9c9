/// The command line and the input that all programs of the matrix share.
///
/// usage: PROGRAM JOB TARGET one|bulk LENGTH...
/// A round has one message of each length. It takes them one at a time, or all at once. Each line of the
/// input is a number of rounds. After them, the program prints the bytes that it has written or got back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iostream>
#include <span>
#include <string>
#include <vector>

namespace fulmar::perf::wide {

using Message = std::span<const std::byte>;
using Messages = std::span<const Message>;

struct Job {
    explicit Job(std::span<char*> words)
        : name(words[1]), target(words[2]), is_bulk(words[3] == std::string("bulk")) {
        for (const char* length : words.subspan(4)) {
            messages.emplace_back(contents.emplace_back(std::stoul(length), std::byte{'x'}));
        }
    }

    /// Calls `step` with each message, or with each round's.
    void each_step(std::size_t rounds, const auto& step) const {
        const std::size_t count = is_bulk ? messages.size() : 1;
        for (std::size_t at = 0; at < rounds * messages.size(); at += count) {
            step(Messages(messages).subspan(is_bulk ? 0 : at % messages.size(), count));
        }
    }
    /// `run` takes the number of rounds, and adds to `bytes`.
    void serve(const auto& run) {
        for (std::size_t rounds = 0; std::cin >> rounds; bytes = 0) {
            run(rounds);
            std::cout << bytes << '\n' << std::flush;
        }
    }

    std::string name;
    std::string target;
    bool is_bulk;
    std::vector<std::vector<std::byte>> contents;
    std::vector<Message> messages;
    std::uint64_t bytes = 0;
};

}  // namespace fulmar::perf::wide
