/// A connection over shared memory to the member that runs on the client's own media driver.
/// threads: the client's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/client.h"
#include "fulmar/fragment_assembler.h"
#include "operator_client/connection.h"
#include "sequencer/leader/control/operator_types.h"

namespace fulmar::operator_client {

/// Returns the error for a directory in which no member answers.
[[nodiscard]] CallError no_member_in(const std::string& dir);

class LocalConnection final : public Connection {
  public:
    /// Both are on cluster::kOperatorChannel.
    struct Streams {
        std::unique_ptr<Subscription> answers;
        std::unique_ptr<ExclusivePublication> requests;
    };
    /// Returns who gives a command, as cluster::encode_claimed_author() writes it. Questions have no author.
    using Author = std::function<std::vector<std::byte>()>;

    /// The client outlives this object.
    LocalConnection(Client& client, Streams streams, Author author, Duration timeout);

    void begin(const Request& request) override;
    [[nodiscard]] CallProgress<AnswerBytes> poll(Instant now) override;
    [[nodiscard]] bool may_have_arrived() const override { return request_.unsent.empty(); }
    [[nodiscard]] CallError silence() const override { return no_member_in(reach().dir); }

    // A sequencer's command is open beside the request, so that its caller can watch the status meanwhile.

    /// Opens such a command. An earlier one is dropped.
    void begin_command(const sequencer::ControlCommand& command, Duration time_left);
    /// Returns its answer once, after a poll has received it.
    [[nodiscard]] std::optional<AnswerBytes> take_command_answer();
    void drop_command() { command_ = {}; }

  private:
    struct Exchange {
        std::optional<std::int64_t> correlation_id{};
        std::vector<std::byte> unsent{};
        std::optional<AnswerBytes> answer{};
    };
    struct OnAnswer {
        LocalConnection* connection;
        void operator()(std::span<const std::byte> answer, const Header& /*header*/) const;
    };

    void append_author(std::vector<std::byte>& command) const;
    /// Returns false if something is left to send.
    bool send(Exchange& exchange);

    Client& client_;
    Streams streams_;
    const Author author_;
    FragmentAssembler<OnAnswer> assembler_{OnAnswer{this}};
    Exchange request_;
    Exchange command_;
    std::vector<std::byte> question_;  // the open request if it is a question, which may be repeated
    Instant repeat_at_;
};

}  // namespace fulmar::operator_client
