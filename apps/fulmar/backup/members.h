/// How the verbs of `fulmar backup` reach the members.
/// threads: one.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "backup/claim_list.h"
#include "cluster_client/visitor.h"

namespace fulmar::cli {

/// Adds --dir and the options of add_member_login().
void add_backup_members(CLI::App& verb, Common& common, MemberLogin& login);
/// Checks the value of an option that names a backup.
[[nodiscard]] CLI::Validator backup_name_check();

class BackupMembers {
  public:
    /// errors: there is no driver, no route or no credentials, or the addresses are malformed.
    [[nodiscard]] static Result<BackupMembers> open(
        const Common& common, const MemberLogin& login, bool is_bulk);

    [[nodiscard]] Client& client() const { return *client_; }
    [[nodiscard]] cluster_client::Visitor& visitor() const { return *visitor_; }
    /// Sends a request of cluster/backup_schema.h to the leader, and waits for the answer.
    [[nodiscard]] Result<backup::ClaimList> ask_leader(std::span<const std::byte> request);
    [[nodiscard]] Result<backup::ClaimList> list_claims();

  private:
    BackupMembers(ToolClient client, Duration timeout) : client_(std::move(client)), timeout_(timeout) {}

    ToolClient client_;
    std::unique_ptr<cluster_client::Visitor> visitor_;
    Duration timeout_;
};

}  // namespace fulmar::cli
