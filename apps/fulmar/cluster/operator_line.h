/// Questions and commands to the member whose media driver has this directory, over shared memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "fulmar/client.h"
#include "fulmar/fragment_assembler.h"
#include "sequencer/order/schema.h"

namespace fulmar::cli {

/// Whether a member runs with this driver directory now.
[[nodiscard]] bool is_member_running(const std::string& dir);
/// If `dir` is only the default and has no member, returns the directories in /dev/shm that have one.
[[nodiscard]] std::vector<std::string> other_member_directories(const std::string& dir);

class OperatorLine final : public MemberLine {
  public:
    /// Waits for a member that is starting. timeout: for each question, and for each command as a whole.
    [[nodiscard]] static Result<std::unique_ptr<OperatorLine>> open(
        const Common& common, std::string_view verb, Duration timeout);
    /// Opens a line to this machine's member. Returns null if the operator logs in, or names a cluster that
    /// has no member here.
    [[nodiscard]] static Result<std::unique_ptr<OperatorLine>> open_instead_of_login(
        const Common& common, std::string_view verb, const MemberLogin& login);
    OperatorLine(std::unique_ptr<Client> client, Duration timeout);

    using MemberLine::command;
    /// Gives a command to a sequencer. It goes to each new leader, until the log shows its result.
    [[nodiscard]] Status command(
        sequencer::ControlVerb verb, std::string_view name, std::string_view replica);

    [[nodiscard]] Status turn_to(std::int32_t member) override;
    [[nodiscard]] std::string with_reach(std::string advice) const override {
        return config::with_directory(std::move(advice), dir());
    }
    [[nodiscard]] Instant now() const override { return client_->now(); }
    [[nodiscard]] const std::string& dir() const { return client_->dir(); }

  private:
    struct Keep {
        OperatorLine* line;
        void operator()(std::span<const std::byte> answer, const Header& /*header*/) const;
    };

    [[nodiscard]] Result<std::vector<std::byte>> ask_with(
        cluster::OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest) override;
    [[nodiscard]] Status send(std::int64_t correlation_id, std::span<const std::byte> request);
    /// Returns the answer if it has come.
    [[nodiscard]] std::optional<std::vector<std::byte>> take(std::int64_t correlation_id);
    /// Returns nothing if the leader changes first, since the new one knows nothing of the command.
    [[nodiscard]] Result<std::optional<Outcome>> await_outcome(
        std::int64_t correlation_id, std::int64_t term, Instant end);

    // In this order: the client ends last.
    std::unique_ptr<Client> client_;
    std::unique_ptr<Subscription> answers_;
    std::unique_ptr<ExclusivePublication> requests_;
    DriverCheck driver_;
    FragmentAssembler<Keep> assembler_{Keep{this}};
    /// The requests that were sent, with their answers. Other tools' answers come on the same stream.
    std::map<std::int64_t, std::optional<std::vector<std::byte>>> asked_;
};

}  // namespace fulmar::cli
