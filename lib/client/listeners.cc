#include "client/listeners.h"

#include <algorithm>
#include <utility>

#include "wake/seat.h"

namespace fulmar::client {

void Listeners::add(std::byte* word, bool is_written_by_clients) {
    Word& known = words_[word];
    if (known.users++ > 0) {
        return;
    }
    known.is_written_by_clients = is_written_by_clients;
    local_.fetch_add(is_written_by_clients ? 1 : 0, std::memory_order_relaxed);
    if (seats_ != 0) {
        wake::listen(word, seats_);
        additions_.fetch_add(1, std::memory_order_relaxed);
    }
}

void Listeners::remove(std::byte* word) {
    const auto at = words_.find(word);
    if (at == words_.end() || --at->second.users > 0) {
        return;
    }
    local_.fetch_sub(at->second.is_written_by_clients ? 1 : 0, std::memory_order_relaxed);
    if (seats_ != 0) {
        wake::stop_listening(word, seats_);
    }
    words_.erase(at);
}

void Listeners::join(const void* owner, std::uint64_t seat, Waker waker) {
    waiters_.push_back({owner, seat, std::move(waker)});
    seats_ |= seat;
    for (const auto& [word, known] : words_) {
        wake::listen(word, seat);
    }
}

void Listeners::leave(const void* owner) {
    const auto at = std::ranges::find(waiters_, owner, &Joined::owner);
    if (at == waiters_.end()) {
        return;
    }
    seats_ &= ~at->seat;
    for (const auto& [word, known] : words_) {
        wake::stop_listening(word, at->seat);
    }
    waiters_.erase(at);
}

void Listeners::wake_all() const {
    for (const Joined& waiter : waiters_) {
        waiter.waker.wake();
    }
}

}  // namespace fulmar::client
