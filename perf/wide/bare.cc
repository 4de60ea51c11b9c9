// The floors of the matrix: programs without Fulmar that do its jobs. jobs.h has the command line.
//   memory -     copies messages into 64 MiB, and reads their lengths
//   tcp -        writes a step's bytes to a socket on loopback at once, and reads them
//   udp -        the same with a datagram for each
//   write FILE   appends them to a buffered file, and syncs where the job flushes
//   read FILE    reads that file
//   request DIR  has five threads on TCP. The leader sends a step's messages to two followers, all three
//                sync them, and one answer releases them. The application's answer takes the same way.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <map>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <system_error>
#include <thread>
#include <unistd.h>

#include "perf/wide/jobs.h"

namespace fulmar::perf::wide {
namespace {

using Bytes = std::vector<std::byte>;
constexpr std::size_t kBufferLength = 1 << 16;

void check(bool is_done) {
    if (!is_done) {
        throw std::system_error(errno, std::generic_category());
    }
}

struct File {
    explicit File(std::FILE* opened) : file(opened) {
        check(file != nullptr && std::setvbuf(file, buffer.data(), _IOFBF, buffer.size()) == 0);
    }
    File(const File&) = delete;
    File& operator=(const File&) = delete;
    ~File() { (void)std::fclose(file); }

    void put(Message message) const {
        const std::size_t length = message.size();
        check(fwrite_unlocked(&length, 8, 1, file) == 1 &&
              fwrite_unlocked(message.data(), length, 1, file) == 1);
    }
    void flush() const { check(std::fflush(file) == 0); }
    Message get() {
        std::size_t length = 0;
        check(fread_unlocked(&length, 8, 1, file) == 1);
        body.resize(std::max(body.size(), length));
        check(fread_unlocked(body.data(), length, 1, file) == 1);
        return Message(body).first(length);
    }

    std::vector<char> buffer = std::vector<char>(kBufferLength);
    std::FILE* file;
    Bytes body;
};

/// Returns the writing and the reading end of a connection on loopback.
std::array<int, 2> connection(int type) {
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* where = reinterpret_cast<sockaddr*>(&address);
    socklen_t length = sizeof address;
    const int from = socket(AF_INET, type, 0);
    const int to = socket(AF_INET, type, 0);
    const int yes = 1;
    check(bind(to, where, length) == 0 && getsockname(to, where, &length) == 0);
    check(type == SOCK_DGRAM ||
          (listen(to, 1) == 0 && setsockopt(from, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0));
    check(connect(from, where, length) == 0);
    return {from, type == SOCK_DGRAM ? to : accept(to, nullptr, nullptr)};
}

struct Link {
    void send(Message message) const {
        out.put(message);
        out.flush();
    }

    std::array<int, 2> ends = connection(SOCK_STREAM);
    File out{fdopen(ends[0], "w")};
    File in{fdopen(ends[1], "r")};
};

void memory(Job& job) {
    Bytes log(64 << 20);
    std::size_t end = 0;
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            end = end < log.size() / 2 ? end : 0;
            std::size_t at = end;
            for (const Message message : messages) {
                const std::size_t length = message.size();
                std::memcpy(&log[end], &length, 8);
                std::memcpy(&log[end + 8], message.data(), length);
                end += 8 + length;
            }
            asm volatile("" ::: "memory");  // The lengths are read from the log.
            for (std::size_t length = 0; at < end; at += 8 + length) {
                std::memcpy(&length, &log[at], 8);
                job.bytes += length;
            }
        });
    });
}

/// It reads in between, since a step may not fit the socket's buffers.
void tcp(Job& job) {
    const auto [out, in] = connection(SOCK_STREAM);
    Bytes packed;
    Bytes received;
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            packed.clear();
            std::ranges::for_each(messages, [&](Message message) { packed.append_range(message); });
            received.resize(std::max(received.size(), packed.size()));
            for (ssize_t sent = 0, got = 0; got < std::ssize(packed);) {
                const Message rest = Message(packed).subspan(static_cast<std::size_t>(sent));
                sent += rest.empty()
                            ? 0
                            : std::max<ssize_t>(send(out, rest.data(), rest.size(), MSG_DONTWAIT), 0);
                const ssize_t more =
                    recv(in, received.data() + got, packed.size() - static_cast<std::size_t>(got), 0);
                check(more > 0);
                got += more;
            }
            job.bytes += packed.size();
        });
    });
}

void udp(Job& job) {
    const auto [out, in] = connection(SOCK_DGRAM);
    Bytes body(kBufferLength);
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            for (const Message message : messages) {
                check(send(out, message.data(), message.size(), 0) >= 0);
                job.bytes += static_cast<std::size_t>(recv(in, body.data(), body.size(), 0));
            }
        });
    });
}

void write(Job& job) {
    const File file(std::fopen(job.target.c_str(), "w"));
    const auto sync = [&] { check(std::fflush(file.file) == 0 && fdatasync(fileno(file.file)) == 0); };
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            for (const Message message : messages) {
                file.put(message);
                job.bytes += message.size();
            }
            job.is_bulk ? void() : sync();
        });
        sync();
    });
}

/// A file whose blocks exist, so that a sync writes no metadata.
class Log {
  public:
    explicit Log(const std::string& path) : file_(open(path.c_str(), O_RDWR | O_CREAT, 0600)) {
        const Bytes page(4096);
        while (end_ < kLength) {
            put(page);
        }
        sync({});
    }
    void sync(Message message) {
        end_ = end_ + std::ssize(message) < kLength ? end_ : 0;
        put(message);
        check(fdatasync(file_) == 0);
    }

  private:
    static constexpr off_t kLength = 16 << 20;

    void put(Message message) {
        check(pwrite(file_, message.data(), message.size(), end_) >= 0);
        end_ += std::ssize(message);
    }

    int file_;
    off_t end_ = 0;
};

[[noreturn]] void request(Job& job) {
    Link asked, delivered, answered, released;  // NOLINT(readability-isolate-declaration)
    std::array<Link, 2> copies;
    const auto [ack, acks] = connection(SOCK_DGRAM);
    std::array<Log, 3> logs{Log(job.target + "/0"), Log(job.target + "/1"), Log(job.target + "/2")};
    const auto follow = [&](std::size_t follower) {
        for (std::uint64_t number = 1;; ++number) {
            logs[follower].sync(copies[follower].in.get());
            check(send(ack, &number, 8, 0) == 8);
        }
    };
    const std::jthread first(follow, 0);
    const std::jthread second(follow, 1);
    const std::jthread leader([&] {
        for (std::uint64_t number = 1, acked = 0;; ++number) {
            const Message message = (number % 2 == 1 ? asked : answered).in.get();
            std::ranges::for_each(copies, [&](const Link& copy) { copy.send(message); });
            for (logs[2].sync(message); acked != number;) {
                check(recv(acks, &acked, 8, 0) == 8);
            }
            (number % 2 == 1 ? delivered : released).send(message);
        }
    });
    const std::jthread application([&] {
        for (;;) {
            answered.send(delivered.in.get());
        }
    });
    Bytes packed;
    job.serve([&](std::size_t rounds) {
        job.each_step(rounds, [&](Messages messages) {
            packed.clear();
            std::ranges::for_each(messages, [&](Message message) { packed.append_range(message); });
            asked.send(packed);
            job.bytes += released.in.get().size();
        });
    });
    _exit(0);
}

void run(Job job) {
    if (job.name == "read") {
        return job.serve([&](std::size_t rounds) {
            File file(std::fopen(job.target.c_str(), "r"));
            for (std::size_t left = rounds * job.messages.size(); left > 0; --left) {
                job.bytes += file.get().size();
            }
        });
    }
    const std::map<std::string, void (*)(Job&)> jobs{
        {"memory", memory}, {"tcp", tcp}, {"udp", udp}, {"write", write}, {"request", request}};
    jobs.at(job.name)(job);
}

}  // namespace
}  // namespace fulmar::perf::wide

int main(int argc, char** argv) {
    fulmar::perf::wide::run(fulmar::perf::wide::Job({argv, static_cast<std::size_t>(argc)}));
}
