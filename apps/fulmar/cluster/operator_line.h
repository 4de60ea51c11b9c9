/// Questions and commands to the member whose media driver has this directory, over shared memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/cluster/member_line.h"
#include "operator_client/local_connection.h"

namespace fulmar::cli {

/// Whether a member runs with this driver directory now.
[[nodiscard]] bool is_member_running(const std::string& dir);
/// Returns the wanted directories in /dev/shm, in order. Those of a user who is not trusted are left out.
[[nodiscard]] std::vector<std::string> shared_directories(bool (*is_wanted)(const std::string& dir));
/// If `dir` is only the default and has no member, returns the directories in /dev/shm that have one.
[[nodiscard]] std::vector<std::string> other_member_directories(const std::string& dir);

class OperatorLine final : public MemberLine {
  public:
    /// Waits for a member that is starting. timeout: for each question, and for each command as a whole.
    [[nodiscard]] static CallResult<std::unique_ptr<OperatorLine>> open(
        const Common& common, std::string_view verb, Duration timeout);
    /// Opens a line to this machine's member. Returns null if the operator logs in, or names a cluster that
    /// has no member here.
    [[nodiscard]] static CallResult<std::unique_ptr<OperatorLine>> open_instead_of_login(
        const Common& common, std::string_view verb, const MemberLogin& login);
    OperatorLine(
        std::unique_ptr<Client> client, std::unique_ptr<operator_client::LocalConnection> connection);

    /// Gives a command to a sequencer.  errors: why it was not carried out.
    [[nodiscard]] CallResult<sequencer::ControlOutcome> control(const sequencer::ControlCommand& command);
    [[nodiscard]] Status turn_to(std::int32_t member) override;

  private:
    // In this order: the client ends last.
    std::unique_ptr<Client> own_client_;
    std::unique_ptr<operator_client::LocalConnection> local_;
    DriverCheck driver_check_;
};

/// Whether OperatorLine::open_instead_of_login() would try a member whose driver has stopped beating. It
/// waits up to 10 s for each of those.
[[nodiscard]] bool has_paused_member(const std::string& dir, const MemberLogin& login);

}  // namespace fulmar::cli
