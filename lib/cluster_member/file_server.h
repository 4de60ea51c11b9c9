/// Sends files of the member's directory to other members on request. Each file has a stream of its own:
/// first the length (i64), and then the bytes in messages of any size. Empty messages keep the stream alive
/// while a file is still being written. FileFetch is the receiving end.
/// threads: the member's thread.
/// errors: they go to on_error, and the requesting member asks again.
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
    /// A transfer ends after `timeout` without progress.
    FileServer(const MemberOptions& options, Client& client, archive::StorageHub& storage,
        std::int32_t stream_id, Duration timeout);
    ~FileServer();

    /// Starts to send a file, and ends any earlier transfer to that member. With `growing`, the file is still
    /// being written: the transfer sends it as it grows, and follows its renames.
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
