/// Where operators' tools reach a member: streams of shared memory (cluster/operator_schema.h).
/// threads: the member's.  errors: error(), which stays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/requested.h"
#include "cluster/operator_schema.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/sequencer_desk.h"
#include "fulmar/client.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {

/// What a member does for its operators.
class OperatorHandler {
  public:
    virtual void on_status(sbe::Encoder<StatusAnswer>& answer) = 0;
    /// first: of the sources that are to be told of.  room: for them.  units: bytes
    /// errors: this cluster is no sequencer.
    [[nodiscard]] virtual Status on_sequencer(
        sbe::Encoder<SequencerAnswer>& answer, std::int32_t first, std::size_t room) = 0;
    /// errors: one line saying why not.
    [[nodiscard]] virtual Status on_verb(OperatorVerb verb, std::int32_t member) = 0;

  protected:
    ~OperatorHandler() = default;
};

class OperatorDesk {
  public:
    /// The parts of the member that commands need. All outlive the desk.
    struct Parts {
        const MemberOptions& options;
        ConsensusLinks& links;
        const Leadership& leadership;
        const LogAppender& log;
        const StateMachine& state;
        SequencerDesk& sequencer;
    };

    explicit OperatorDesk(Client& client);
    OperatorDesk(Client& client, const Parts& /*parts*/) : OperatorDesk(client) {}

    int poll(Instant /*now*/, OperatorHandler& handler) { return poll(handler); }
    /// No other member sends the desk a message yet.
    [[nodiscard]] static bool on_message(const Direction& /*way*/, std::span<const std::byte> /*message*/) {
        return false;
    }
    int poll(OperatorHandler& handler);
    [[nodiscard]] bool is_open() const { return requests_ != nullptr && answers_ != nullptr; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    void check(const Status& status);
    void answer(const sbe::Decoder<OperatorRequest>& request, OperatorHandler& handler);
    void refuse(std::int64_t correlation_id, std::string_view why);
    template <class M>
    void send(sbe::Encoder<M>& answer);

    client::Requested<Subscription> requests_;
    client::Requested<ExclusivePublication> answers_;
    std::vector<std::byte> buffer_;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
