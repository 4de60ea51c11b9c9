/// Asks one member how it is and commands it, and waits for each answer. The line uses the directory of the
/// member's driver (operator_line.h), or the network (remote_line.h). lib/operator_client has the protocol.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/status_source.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/command.h"
#include "config/advice.h"
#include "health/trouble.h"
#include "operator_client/calls.h"

namespace fulmar::cli {

class MemberLine : public StatusSource {
  public:
    virtual ~MemberLine() = default;
    MemberLine(const MemberLine&) = delete;
    MemberLine& operator=(const MemberLine&) = delete;

    [[nodiscard]] CallResult<operator_client::AnswerBytes> ask(
        const sequencer::StatusQuestion& question) override;
    /// errors: why the command was not carried out.
    [[nodiscard]] CallResult<Done> command(const operator_client::ClusterCommand& command);
    /// Sends later requests to this member.  errors: it cannot be reached this way, and nothing changes.
    [[nodiscard]] virtual Status turn_to(std::int32_t member) = 0;
    /// Returns a clause about a sealed link of the tool's driver that was refused lately, or an empty text.
    [[nodiscard]] virtual std::string link_refusal() const { return {}; }
    /// Returns the statuses that came when a line over the network was opened, by member.
    [[nodiscard]] virtual std::map<std::int32_t, MemberStatus> heard() const { return {}; }
    [[nodiscard]] const operator_client::Reach& reach() const { return connection_.reach(); }
    [[nodiscard]] Instant now() const { return client_.now(); }

  protected:
    /// The derived class owns all three. `driver` is null if the driver's end is not to be watched.
    MemberLine(Client& client, operator_client::Connection& connection, DriverCheck* driver)
        : client_(client), connection_(connection), driver_(driver) {}

  private:
    Client& client_;
    operator_client::Connection& connection_;
    DriverCheck* const driver_;
};

/// The options of a verb that shows a status.
struct StatusOptions {
    Common common;
    MemberLogin login{.timeout_s = 5};
    Duration wait_for_others{};  ///< With --members, they have this long to answer after the leader.

    [[nodiscard]] bool is_remote() const { return !login.addresses.members.empty(); }
};

[[nodiscard]] std::shared_ptr<StatusOptions> add_status_options(CLI::App& verb);
/// With --members the line leads to the leader if that answers, and else to the member that knows most.
[[nodiscard]] CallResult<std::unique_ptr<MemberLine>> open_line(
    const StatusOptions& options, std::string_view verb);

/// Returns how the operator who has asked for this status reaches its member.
[[nodiscard]] health::Reader reader_of(const StatusOptions& options, const MemberStatus& status);

/// Says why --members does not show the leader's view.
[[nodiscard]] std::string own_view_note(const MemberStatus& status);

/// Says what a command did, as a line or as JSON. is_finished is false if its effect is still to come.
void print_outcome(const Common& common, const std::string& text, bool is_finished = true);

using config::shell_word;

}  // namespace fulmar::cli
