/// The programs of the raw channels' world: those with a raw reader and a raw writer, and both ends of the
/// Aeron stream.
/// threads: one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client/requested.h"
#include "fulmar/fragment_assembler.h"
#include "tests/lab/numbered_stream.h"
#include "tests/sim/raw/raw_account.h"
#include "tests/sim/sim_process.h"

namespace fulmar::sim::raw {

/// Draws a datagram of at most `longest` bytes. Lengths around the limits and Aeron's frames are likely.
[[nodiscard]] Bytes draw_datagram(base::Prng& draws, std::size_t longest);

/// What a program does in each of its lives.
struct Role {
    int host = 0;
    SimNet::Options net{};
    port::Endpoint reads{};        ///< invalid: it has no subscription
    port::Endpoint writes_from{};  ///< invalid: it has no publication; port 0: the driver chooses one
    port::Endpoint writes_to{};    ///< invalid: it answers each message to its sender
};

/// Has one raw publication after the other.
class Writer {
  public:
    Writer(Stage& stage, Wire& wire, const Role& role, Client& client, std::uint64_t seed)
        : stage_(stage), wire_(wire), role_(role), client_(client), draws_(seed) {}

    int poll();
    /// Sends a message back to the sender in its reserved value, if the publication takes it.
    void answer(std::span<const std::byte> bytes, std::int64_t reserved_value);

  private:
    [[nodiscard]] bool is_open() const { return shared_ != nullptr || exclusive_ != nullptr; }
    void open();
    template <class Stream>
    void adopt(Result<std::unique_ptr<Stream>> found, std::unique_ptr<Stream>& stream);
    /// `to` is invalid if the driver must drop the message. Returns whether the publication took it.
    bool offer(std::span<const std::byte> bytes, std::int64_t reserved_value, const port::Endpoint& to);

    Stage& stage_;
    Wire& wire_;
    const Role role_;
    Client& client_;
    base::Prng draws_;
    std::optional<std::int64_t> request_;
    bool is_exclusive_ = false;
    std::unique_ptr<Publication> shared_;
    std::unique_ptr<ExclusivePublication> exclusive_;
    port::Endpoint source_;
    std::size_t longest_ = 0;
    Instant next_at_;
    Instant closes_at_;
};

/// Has one raw subscription after the other, each with its own keys and pace.
class Reader {
  public:
    /// `answers` may be null.
    Reader(Stage& stage, Wire& wire, const Role& role, Client& client, Writer* answers, std::uint64_t seed)
        : stage_(stage), wire_(wire), role_(role), client_(client), answers_(answers), draws_(seed) {}

    int poll();
    /// Polls the subscription if it is open and the reader's pace allows it.
    int read();
    [[nodiscard]] bool is_open() const { return account_.has_value(); }
    [[nodiscard]] bool is_complete() const { return !account_ || account_->is_complete(); }
    void check_counters(const agent::DriverCore& driver);

  private:
    using Handler = std::function<void(std::span<const std::byte>, const Header&)>;

    void draw_terms();
    void ask();
    void look();
    void on_message(std::span<const std::byte> bytes, const Header& header);

    Stage& stage_;
    Wire& wire_;
    const Role role_;
    Client& client_;
    Writer* const answers_;
    base::Prng draws_;
    Terms terms_;
    client::Requested<Subscription> subscription_;
    std::optional<Account> account_;
    std::optional<FragmentAssembler<Handler>> whole_;
    int fragments_ = 0;   // since the last whole message
    Duration pause_max_;  // between two polls
    Instant asked_at_;
    Instant next_at_;
    Instant closes_at_;
};

class RawLife final : public SimProcess::Life {
  public:
    RawLife(Stage& stage, Wire& wire, const Role& role, Client& client, std::uint64_t seed)
        : client_(client),
          writer_(stage, wire, role, client, seed),
          reader_(stage, wire, role, client, role.writes_to.valid() ? nullptr : &writer_, ~seed) {}

    int poll(Instant /*now*/) override {
        if (client_.is_closed()) {
            return 0;
        }
        const int work = writer_.poll();
        return work + reader_.poll();
    }
    [[nodiscard]] std::string end() const override { return {}; }
    [[nodiscard]] Reader& reader() { return reader_; }

  private:
    Client& client_;
    Writer writer_;
    Reader reader_;
};

/// How far the Aeron stream has come.
struct AeronProgress {
    static constexpr Duration kSilenceMax = milliseconds(50);

    std::uint64_t sent = 0;
    std::uint64_t delivered = 0;
    Instant due = Instant{kSilenceMax.ns};  ///< The next message must have come by then.
};

/// Publishes the Aeron stream at host 0, or reads it at host 1.
class AeronLife final : public SimProcess::Life {
  public:
    AeronLife(Stage& stage, AeronProgress& progress, int host, Client& client)
        : stage_(stage), progress_(progress), host_(host), client_(client) {}

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return {}; }

  private:
    void on_message(std::span<const std::byte> bytes);

    Stage& stage_;
    AeronProgress& progress_;
    const int host_;
    Client& client_;
    client::Requested<ExclusivePublication> publication_;
    client::Requested<Subscription> subscription_;
    lab::NumberedMessages messages_{1};
    FragmentAssembler<std::function<void(std::span<const std::byte>, const Header&)>> whole_{
        [this](std::span<const std::byte> bytes, const Header&) { on_message(bytes); }};
    Instant next_at_;
};

}  // namespace fulmar::sim::raw
