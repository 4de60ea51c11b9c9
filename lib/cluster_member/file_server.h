/// Sends files of the member's directory to other members that ask. Each file is a stream of its own: the
/// length (i64) and then the bytes, however they are cut into messages. Empty messages fill the wait for a
/// file that is still being written. FileFetch is the other end.
/// threads: the member's.  errors: told to on_error; who asked asks again.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "archive/storage_hub.h"
#include "cluster/growing_file.h"
#include "cluster_member/options.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class FileServer {
  public:
    /// A transfer ends when it has not moved for `timeout`.
    FileServer(const MemberOptions& options, Client& client, archive::StorageHub& storage,
        std::int32_t stream_id, Duration timeout);
    ~FileServer();

    /// A member has one transfer at a time, so the one before ends.
    /// With `growing`, it sends that file as far as it is written, and follows its changes of name.
    void start(raft::MemberId to, std::int32_t session_id, const std::string& name,
        std::shared_ptr<const GrowingFile> growing = {});
    void stop(raft::MemberId to);
    int poll(Instant now);

  private:
    class Transfer;

    const MemberOptions& options_;
    Client& client_;
    archive::StorageHub& storage_;
    const std::int32_t stream_id_;
    const Duration timeout_;
    std::vector<std::unique_ptr<Transfer>> transfers_;
};

}  // namespace fulmar::cluster
