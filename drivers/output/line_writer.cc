#include "drivers/output/line_writer.h"

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <poll.h>
#include <pthread.h>
#include <string_view>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {
namespace {

bool write_whole(int fd, std::string_view text) {
    while (!text.empty()) {
        const ssize_t written = ::write(fd, text.data(), text.size());
        if (written >= 0) {
            text.remove_prefix(static_cast<std::size_t>(written));
        } else if (errno == EAGAIN) {  // another process has made the descriptor non-blocking
            pollfd watched{fd, POLLOUT, 0};
            (void)::poll(&watched, 1, -1);
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

}  // namespace

struct LineWriter::Queue {
    void run();

    int fd = -1;
    std::size_t capacity = 0;
    OnDropped on_dropped;
    bool has_thread = false;

    std::mutex mutex;  // guards the rest, and is never held during a write
    std::condition_variable changed;
    std::deque<std::string> lines;  // the first one is being written
    std::size_t bytes = 0;
    std::uint64_t finished = 0;
    std::uint64_t dropped = 0;  // and not reported yet
    bool is_reporting = false;
    bool is_closed = false;
};

void LineWriter::Queue::run() {
    std::unique_lock lock(mutex);
    for (;;) {
        changed.wait(lock, [this] { return is_closed || !lines.empty(); });
        if (is_closed) {
            return;
        }
        const std::string line = std::move(lines.front());
        lock.unlock();
        const bool was_written = write_whole(fd, line);
        lock.lock();
        lines.pop_front();
        bytes -= line.size();
        ++finished;
        dropped += was_written ? 0 : 1;
        if (was_written && lines.empty() && dropped > 0 && !is_closed) {
            const std::uint64_t count = std::exchange(dropped, 0);
            is_reporting = true;
            lock.unlock();
            on_dropped(count);
            lock.lock();
            is_reporting = false;
        }
        changed.notify_all();
    }
}

LineWriter::LineWriter(int fd, std::size_t capacity, OnDropped on_dropped)
    : queue_(std::make_shared<Queue>()) {
    queue_->fd = fd;
    queue_->capacity = capacity;
    queue_->on_dropped = std::move(on_dropped);
    try {
        start_thread([queue = queue_] { queue->run(); }).detach();
        queue_->has_thread = true;
    } catch (const std::system_error&) {
        queue_->has_thread = false;
    }
}

LineWriter::~LineWriter() {
    std::unique_lock lock(queue_->mutex);
    queue_->is_closed = true;
    queue_->changed.notify_all();
    queue_->changed.wait(lock, [this] { return !queue_->is_reporting; });
}

void LineWriter::write(std::string line) {
    line += '\n';
    if (!queue_->has_thread) {
        // The program is about to fail for lack of threads, and has to be able to say so.
        (void)write_whole(queue_->fd, line);
        return;
    }
    const std::lock_guard lock(queue_->mutex);
    if (!queue_->lines.empty() && queue_->bytes + line.size() > queue_->capacity) {
        ++queue_->dropped;
        return;
    }
    queue_->bytes += line.size();
    queue_->lines.push_back(std::move(line));
    queue_->changed.notify_all();
}

std::uint64_t LineWriter::flush(Duration timeout) {
    Queue& queue = *queue_;
    std::unique_lock lock(queue.mutex);
    const auto is_idle = [&queue] { return queue.lines.empty() && !queue.is_reporting; };
    while (!is_idle()) {
        const std::uint64_t before = queue.finished;
        if (!queue.changed.wait_for(lock, std::chrono::nanoseconds(timeout.ns),
                [&] { return is_idle() || queue.finished != before; })) {
            break;
        }
    }
    return queue.lines.size() + queue.dropped;
}

}  // namespace fulmar::drivers
