/// A way to ask one member how it is, and to command it: by its driver's directory, or over the network.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/command.h"
#include "base/printable.h"
#include "cluster/operator_schema.h"
#include "config/advice.h"
#include "fulmar/sbe/decoder.h"
#include "health/trouble.h"

namespace fulmar::cli {

/// From this version of the operators' schema on, a member tells its health, takes a sequencer's commands by
/// its directory, and passes commands on to its leader.
inline constexpr std::uint16_t kHealthVersion = 5;

/// A member's answer of type M, together with its bytes.
template <class M>
class MemberAnswer {
  public:
    /// errors: the member has refused, or its answer cannot be read.
    [[nodiscard]] static Result<MemberAnswer> read(std::vector<std::byte> bytes) {
        auto kept = std::make_shared<const std::vector<std::byte>>(std::move(bytes));
        if (const auto decoder = sbe::Decoder<M>::decode(*kept)) {
            return MemberAnswer(std::move(kept), *decoder);
        }
        const auto refused = sbe::Decoder<cluster::OperatorAnswer>::decode(*kept);
        return fail(ErrorCode::kGeneric,
            refused ? base::printable(refused->template data<"refusal">())
                    : "the member's answer cannot be read: use the `fulmar` of the member's version");
    }

    const sbe::Decoder<M>& operator*() const { return decoder_; }
    const sbe::Decoder<M>* operator->() const { return &decoder_; }

  private:
    MemberAnswer(std::shared_ptr<const std::vector<std::byte>> bytes, const sbe::Decoder<M>& decoder)
        : bytes_(std::move(bytes)), decoder_(decoder) {}

    std::shared_ptr<const std::vector<std::byte>> bytes_;
    sbe::Decoder<M> decoder_;
};

using MemberStatus = MemberAnswer<cluster::StatusAnswer>;

class MemberLine {
  public:
    /// timeout: for each question, and for each command as a whole.
    explicit MemberLine(Duration timeout) : timeout_(timeout) {}
    virtual ~MemberLine() = default;
    MemberLine(const MemberLine&) = delete;
    MemberLine& operator=(const MemberLine&) = delete;

    /// Waits for the answer, which is returned as it came. member: whom the verb is about.
    /// errors: nobody answers in time, or a signal came.
    [[nodiscard]] Result<std::vector<std::byte>> ask(cluster::OperatorVerb verb, std::int32_t member) {
        return ask_with(verb, member, {});
    }

    [[nodiscard]] Result<MemberStatus> status() {
        FULMAR_TRY(bytes, ask(cluster::OperatorVerb::kStatus, -1));
        return MemberStatus::read(std::move(bytes));
    }

    /// Gives a command, and repeats it while the member says that it has done nothing yet. `rest` follows the
    /// request.  errors: why it was not carried out.
    [[nodiscard]] Status command(
        cluster::OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest = {});
    /// From now on the line leads to this member.  errors: it cannot, and stays as it is.
    [[nodiscard]] virtual Status turn_to(std::int32_t member) = 0;
    /// Completes the commands in `advice`, so that they reach the members as this line does.
    [[nodiscard]] virtual std::string with_reach(std::string advice) const = 0;
    [[nodiscard]] virtual Instant now() const = 0;
    /// Returns a clause about a recent refusal by or of the tool's driver, or an empty text.
    [[nodiscard]] virtual std::string link_refusal() const { return {}; }

  protected:
    using Outcome = MemberAnswer<cluster::OperatorAnswer>;
    /// The pause before a command is repeated, and between two looks at the leader.
    static constexpr double kRepeatPause_s = 0.02;

    [[nodiscard]] virtual Result<std::vector<std::byte>> ask_with(
        cluster::OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest) = 0;
    /// Returns the first status that names a leader. A command would get lost on its way to a dead one.
    [[nodiscard]] Result<MemberStatus> await_leader(Instant end);
    [[nodiscard]] Status status_of(const sbe::Decoder<cluster::OperatorAnswer>& outcome) const;
    [[nodiscard]] static bool is_worth_repeating(const sbe::Decoder<cluster::OperatorAnswer>& outcome) {
        return outcome.get<"isTransient">().value_or(0) != 0;
    }
    [[nodiscard]] static Unexpected<Error> no_outcome();
    [[nodiscard]] Duration timeout() const { return timeout_; }

  private:
    const Duration timeout_;
};

/// The options of a verb that shows a status.
struct StatusOptions {
    Common common;
    MemberLogin login{.timeout_s = 5};

    [[nodiscard]] bool is_remote() const { return !login.addresses.members.empty(); }
};

[[nodiscard]] std::shared_ptr<StatusOptions> add_status_options(CLI::App& verb);
/// With --members the line leads to the leader if that answers, and else to the member that knows most.
[[nodiscard]] Result<std::unique_ptr<MemberLine>> open_line(
    const StatusOptions& options, std::string_view verb);

/// Returns how the operator who has asked for this status reaches its member.
[[nodiscard]] health::Reader reader_of(const StatusOptions& options, const MemberStatus& status);

/// Says why --members does not show the leader's view.
[[nodiscard]] std::string own_view_note(const MemberStatus& status);

/// Says what a command did, as a line or as JSON. is_finished is false if its effect is still to come.
void print_outcome(const Common& common, const std::string& text, bool is_finished = true);

using config::shell_word;

/// The correlation id with which each answer of a member begins.
[[nodiscard]] std::optional<std::int64_t> correlation_of(std::span<const std::byte> answer);

}  // namespace fulmar::cli
