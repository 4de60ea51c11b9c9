/// Keeps the seats of a client's waiters in the logs that the client reads and writes.
/// threads: under the conductor's lock, except where stated.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "fulmar/waiter.h"

namespace fulmar::client {

class Listeners {
  public:
    /// `word` is a log's word of listeners, and stays mapped until the matching remove().
    /// `is_written_by_clients`: a client that rings no bell may write what the word stands for.
    void add(std::byte* word, bool is_written_by_clients);
    void remove(std::byte* word);

    /// `seat` is the waiter's bit, or 0. It identifies the waiter by `owner`.
    void join(const void* owner, std::uint64_t seat, Waker waker);
    void leave(const void* owner);
    void wake_all() const;

    // threads: any. relaxed: wake_all() follows each change.
    /// Changes when seats begin to listen to a log.
    [[nodiscard]] std::uint64_t additions() const { return additions_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool depends_on_clients() const { return local_.load(std::memory_order_relaxed) > 0; }

  private:
    struct Word {
        std::size_t users = 0;
        bool is_written_by_clients = false;
    };
    struct Joined {
        const void* owner = nullptr;
        std::uint64_t seat = 0;
        Waker waker;
    };

    std::map<std::byte*, Word> words_;
    std::vector<Joined> waiters_;
    std::uint64_t seats_ = 0;
    std::atomic<std::uint64_t> additions_{0};
    std::atomic<std::size_t> local_{0};
};

}  // namespace fulmar::client
