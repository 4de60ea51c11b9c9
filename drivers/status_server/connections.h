/// The connections of a status server. One thread serves them all without blocking, so an idle or slow reader
/// delays nobody else.
/// threads: run() has one; answer() and stop() may be called from any.
/// bounds: see the constants. They apply before a request is looked at.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/files/descriptor.h"
#include "drivers/status_server/folder_secrets.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

class Connections {
  public:
    /// A further connection closes the oldest idle one.
    static constexpr std::size_t kOpenMax = 64;
    static constexpr std::size_t kRequestBytesMax = std::size_t{16} * 1024;
    /// A client may send so many bytes for its handshake and its request together.
    static constexpr std::size_t kWireBytesMax = 4 * kRequestBytesMax;
    /// A client has this long for its handshake and its whole request, however steadily it sends.
    static constexpr std::chrono::seconds kRequestTime{5};
    /// An answer has to be made and read within this time.
    static constexpr std::chrono::seconds kAnswerTime{20};

    using Id = std::uint64_t;
    /// Returns the answer to a request, or nothing if it will be given to answer().
    using Handler = std::function<std::optional<std::string>(Id, std::string_view request, bool is_tls)>;

    /// Port 0 is any that is free.
    /// errors: kGeneric with the reason alone, such as `Address already in use by process 7 (fulmard)`.
    [[nodiscard]] static Result<std::unique_ptr<Connections>> listen(
        const std::string& host, std::uint16_t port);
    [[nodiscard]] std::uint16_t port() const;
    [[nodiscard]] bool is_loopback() const;

    /// Serves until stop() is called. With secrets, a connection's first byte says whether it is TLS.
    void run(const Handler& handler, const FolderSecrets* secrets);
    /// The text is dropped if the connection has ended meanwhile.
    void answer(Id id, std::string text);
    void stop();

  private:
    using Clock = std::chrono::steady_clock;

    struct Connection {
        enum class Stage : std::uint8_t { kReading, kWaiting, kWriting, kEnded };

        Descriptor socket;
        Clock::time_point deadline;
        Stage stage = Stage::kReading;
        std::unique_ptr<TlsStream> tls{};
        std::string request{};
        std::string output{};
        std::size_t received = 0;
        std::size_t sent = 0;

        [[nodiscard]] short events() const;
        void read(Id id, const Handler& handler, const FolderSecrets* secrets);
        /// Adds to the request. Returns false if no more can come.
        [[nodiscard]] bool take(std::string_view bytes, const FolderSecrets* secrets);
        void begin_answer(std::string_view answer);
        void write();
    };

    Connections(Descriptor listener, Descriptor wake_up)
        : listener_(std::move(listener)), wake_up_(std::move(wake_up)) {}

    void accept();
    /// Returns false after stop().
    bool take_answers();

    const Descriptor listener_;
    const Descriptor wake_up_;
    std::map<Id, Connection> open_;  // the oldest first
    Id next_id_ = 0;

    std::mutex mutex_;  // guards the two below
    std::vector<std::pair<Id, std::string>> answers_;
    bool is_stopped_ = false;
};

}  // namespace fulmar::drivers
