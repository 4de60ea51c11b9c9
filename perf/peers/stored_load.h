/// The load of topic_load and jetstream_topic_load. Each writes numbered messages until they are stored,
/// reads them back, and prints a line of JSON for each of the two. Their arguments are PLACE COUNT SHORTEST
/// LONGEST.
#pragma once

#include <cstring>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "perf/e2e/node.h"

namespace fulmar::perf {

class StoredLoad {
  public:
    explicit StoredLoad(const std::vector<std::string>& words)
        : count_(std::stoull(words.at(1))),
          shortest_(std::max(std::stoul(words.at(2)), sizeof count_)),
          body_(std::max(std::stoul(words.at(3)), shortest_)) {}

    /// `flush` returns when all is stored.
    template <class Send, class Flush>
    void write(Send send, Flush flush) {
        const Instant begin = Node::clock_now();
        for (std::uint64_t number = 0; number < count_; ++number) {
            std::memcpy(body_.data(), &number, sizeof number);
            send(std::span(body_).first(shortest_ + number * 7919 % (body_.size() - shortest_ + 1)));
        }
        flush();
        report(begin);
    }
    /// `poll` gives messages to take().
    template <class Poll>
    void read(Poll poll) {
        const Instant begin = Node::clock_now();
        while (taken_ < count_) {
            poll();
        }
        report(begin);
    }
    void take(std::span<const std::byte> message) {
        is_in_order_ &= std::memcmp(message.data(), &taken_, sizeof taken_) == 0;
        ++taken_;
    }

  private:
    void report(Instant begin) const {
        const double rate =
            static_cast<double>(count_) * 1e9 / static_cast<double>((Node::clock_now() - begin).ns);
        fmt::print("{}\n",
            nlohmann::json{{"pass", is_in_order_}, {"rate_target", "max"}, {"rate_msgs_per_s", rate}}.dump());
    }

    std::uint64_t count_;
    std::size_t shortest_;
    std::vector<std::byte> body_;
    std::uint64_t taken_ = 0;
    bool is_in_order_ = true;
};

template <class Load>
int run_stored_load(int argc, char** argv, Load load) {
    try {
        load(std::vector<std::string>(argv + 1, argv + argc));
        return 0;
    } catch (const std::exception& error) {
        fmt::print(stderr, "{}: {}\n", argv[0], error.what());
        return 1;
    }
}

}  // namespace fulmar::perf
