#include "drivers/status_server/connections.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <system_error>
#include <thread>
#include <unistd.h>

#include "drivers/port_owner/port_owner.h"
#include "drivers/status_server/http_text.h"

namespace fulmar::drivers {

Result<std::unique_ptr<Connections>> Connections::listen(const std::string& host, std::uint16_t port) {
    Descriptor wake_up(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (wake_up.get() < 0) {
        return fail(ErrorCode::kGeneric, std::generic_category().message(errno));
    }
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
        return fail(ErrorCode::kGeneric, "the name has no address");
    }
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, ::freeaddrinfo);
    int error = 0;
    for (const addrinfo* each = found; each != nullptr && error != EADDRINUSE; each = each->ai_next) {
        Descriptor listener(::socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
        const int yes = 1;
        const int no = 0;
        if (each->ai_family == AF_INET6 && listener.get() >= 0) {
            (void)::setsockopt(listener.get(), IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
        }
        if (listener.get() >= 0 &&
            ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
            ::bind(listener.get(), each->ai_addr, each->ai_addrlen) == 0 &&
            ::listen(listener.get(), SOMAXCONN) == 0) {
            return std::unique_ptr<Connections>(new Connections(std::move(listener), std::move(wake_up)));
        }
        error = errno;
    }
    const std::string owner = error == EADDRINUSE ? port_owner("tcp", port) : "";
    return fail(
        ErrorCode::kGeneric, std::generic_category().message(error) + (owner.empty() ? "" : " by " + owner));
}

std::uint16_t Connections::port() const {
    // The port is at the same place in an IPv4 address.
    sockaddr_in6 address{};
    socklen_t length = sizeof address;
    (void)::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &length);
    return ntohs(address.sin6_port);
}

bool Connections::is_loopback() const {
    sockaddr_in6 address{};
    socklen_t length = sizeof address;
    (void)::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &length);
    sockaddr_in ipv4{};
    std::memcpy(&ipv4, &address, sizeof ipv4);
    return address.sin6_family == AF_INET
               ? ntohl(ipv4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET
               : std::memcmp(&address.sin6_addr, &in6addr_loopback, sizeof in6addr_loopback) == 0;
}

void Connections::run(const Handler& handler, const FolderSecrets* secrets) {
    using Stage = Connection::Stage;
    constexpr int kDeadlineCheckMs = 250;
    std::vector<pollfd> polled;
    while (take_answers()) {
        std::erase_if(open_, [now = Clock::now()](const auto& each) {
            return each.second.stage == Stage::kEnded || now >= each.second.deadline;
        });
        polled = {{listener_.get(), POLLIN, 0}, {wake_up_.get(), POLLIN, 0}};
        for (const auto& [id, connection] : open_) {
            const short events = connection.events();
            polled.push_back({events == 0 ? -1 : connection.socket.get(), events, 0});
        }
        if (::poll(polled.data(), polled.size(), open_.empty() ? -1 : kDeadlineCheckMs) <= 0) {
            continue;
        }
        auto event = polled.begin() + 2;
        for (auto& [id, connection] : open_) {
            if ((event++)->revents == 0) {
                continue;
            }
            if (connection.stage == Stage::kReading) {
                connection.read(id, handler, secrets);
            }
            connection.write();
        }
        if (polled.front().revents != 0) {
            accept();
        }
    }
}

/// Takes one connection in a turn, so that each is read many times before it is the oldest.
void Connections::accept() {
    Descriptor socket(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (socket.get() < 0) {
        // Without a free descriptor the listener stays readable, and this thread would spin.
        if (errno != EAGAIN && errno != ECONNABORTED) {
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
        }
        return;
    }
    if (open_.size() == kOpenMax) {
        // Connections that have sent no request go first, and then those that read their answer slowly.
        const auto oldest = std::ranges::min_element(open_, {}, [](const auto& each) {
            const Connection::Stage stage = each.second.stage;
            return stage == Connection::Stage::kWaiting ? 2 : stage == Connection::Stage::kWriting ? 1 : 0;
        });
        open_.erase(oldest);
    }
    open_.emplace(next_id_++, Connection{std::move(socket), Clock::now() + kRequestTime});
}

short Connections::Connection::events() const {
    return static_cast<short>((stage == Stage::kReading ? POLLIN : 0) | (sent < output.size() ? POLLOUT : 0));
}

void Connections::Connection::read(Id id, const Handler& handler, const FolderSecrets* secrets) {
    std::array<char, kRequestBytesMax> buffer;
    const std::size_t room = buffer.size() - (tls != nullptr ? 0 : request.size());
    const ssize_t count = ::recv(socket.get(), buffer.data(), room, 0);
    if (count <= 0) {
        stage = count < 0 && errno == EAGAIN ? stage : Stage::kEnded;
        return;
    }
    const bool goes_on = take({buffer.data(), static_cast<std::size_t>(count)}, secrets);
    if (has_whole_head(std::string_view(request).substr(0, kRequestBytesMax))) {
        stage = Stage::kWaiting;
        deadline = Clock::now() + kAnswerTime;
        if (const auto answer = handler(id, request, tls != nullptr)) {
            begin_answer(*answer);
        }
    } else if (request.size() >= kRequestBytesMax) {
        begin_answer(http_answer({.status = 431,
            .text =
                "A request may have " + std::to_string(kRequestBytesMax) + " bytes. Send fewer headers.\n"}));
    } else if (!goes_on) {
        stage = Stage::kWriting;  // An alert tells the client why.
    }
}

bool Connections::Connection::take(std::string_view bytes, const FolderSecrets* secrets) {
    const bool is_first = received == 0;
    received += bytes.size();
    if (is_first && secrets != nullptr && bytes.front() == TlsStream::kFirstByte) {
        tls = secrets->tls()->accept();
    } else if (tls == nullptr) {
        request += bytes;
        return true;
    }
    return tls != nullptr && tls->receive(bytes, request, output) && received < kWireBytesMax;
}

void Connections::Connection::begin_answer(std::string_view answer) {
    if (tls != nullptr) {
        tls->finish(answer, output);
    } else {
        output = answer;
    }
    stage = Stage::kWriting;
}

void Connections::Connection::write() {
    if (sent < output.size()) {
        const ssize_t count = ::send(socket.get(), output.data() + sent, output.size() - sent, MSG_NOSIGNAL);
        sent += static_cast<std::size_t>(std::max(count, ssize_t{0}));
        stage = count < 0 && errno != EAGAIN ? Stage::kEnded : stage;
    }
    if (stage == Stage::kWriting && sent == output.size()) {
        stage = Stage::kEnded;
    }
}

bool Connections::take_answers() {
    eventfd_t wake_ups = 0;
    (void)::eventfd_read(wake_up_.get(), &wake_ups);
    const std::lock_guard lock(mutex_);
    for (const auto& [id, text] : std::exchange(answers_, {})) {
        if (const auto found = open_.find(id); found != open_.end()) {
            found->second.begin_answer(text);
            found->second.write();
        }
    }
    return !is_stopped_;
}

void Connections::answer(Id id, std::string text) {
    const std::lock_guard lock(mutex_);
    answers_.emplace_back(id, std::move(text));
    (void)::eventfd_write(wake_up_.get(), 1);
}

void Connections::stop() {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
    (void)::eventfd_write(wake_up_.get(), 1);
}

}  // namespace fulmar::drivers
