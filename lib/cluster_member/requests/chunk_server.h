/// Answers visitors with parts of files in the member's directory. A file stays open between requests.
/// cluster_client::ChunkDownload is the other end.
///
/// threads: the member's thread. It may be destroyed only together with the Storage.
/// errors: the visitor gets VisitFault::kGone for a missing file, and kRefused for an unreadable one.
/// bounds: kFilesMax open files and kReadsMax requests. A further request gets VisitFault::kAgain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "archive/storage_hub.h"
#include "cluster/growing_file.h"
#include "cluster_member/requests/visit.h"
#include "fulmar/time.h"

namespace fulmar::cluster {

class ChunkServer {
  public:
    static constexpr std::size_t kFilesMax = 32;
    static constexpr std::size_t kReadsMax = 64;

    explicit ChunkServer(archive::StorageHub& hub);
    ~ChunkServer();
    ChunkServer(const ChunkServer&) = delete;
    ChunkServer& operator=(const ChunkServer&) = delete;

    /// Takes the visit, and answers it with a FileChunk. It checks `offset` and `max`, but not the login.
    void serve(Visit& visit, const std::string& name, std::int64_t offset, std::int32_t max);
    /// The same for a file that is being written. The fault is kAgain until it has those bytes.
    void serve(Visit& visit, const GrowingFile& file, std::int64_t offset, std::int32_t max);
    /// The name now stands for another file or for none, so the next request opens it again.
    void forget(std::string_view name);
    int poll(Instant now);

  private:
    class File;

    /// `length` is that of a growing file, or 0.
    void queue(
        Visit& visit, const std::string& name, std::int64_t length, std::int64_t offset, std::int32_t max);

    archive::StorageHub& hub_;
    std::vector<std::unique_ptr<File>> files_;
};

}  // namespace fulmar::cluster
