/// Answers visitors with parts of the committed log, which it reads from the files and checks.
/// cluster_client::LogDownload is the other end.
///
/// A request that begins where an earlier one ended reuses its reader, which has already read ahead.
/// threads: the member's thread. It may be destroyed only together with the Storage.
/// errors: the visitor gets VisitFault::kGone for a position before the log's start. If the files cannot be
/// read, it gets VisitFault::kAgain, so that it asks another member.
/// bounds: kReadersMax readers. A request that needs a further one gets VisitFault::kAgain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "cluster_log/log_store.h"
#include "cluster_member/requests/visit.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class LogChunks {
  public:
    static constexpr std::size_t kReadersMax = 16;

    /// What a member says about itself in each answer.
    struct Extent {
        std::int64_t commit = 0;  ///< The log up to here is committed and in the files. A frame ends here.
        std::int64_t time_ns = 0;
    };

    LogChunks(archive::StorageHub& hub, const LogStore& log);
    ~LogChunks();
    LogChunks(const LogChunks&) = delete;
    LogChunks& operator=(const LogChunks&) = delete;

    /// Takes the visit, and answers it with a LogChunk. It checks neither the login nor the history.
    void serve(Visit& visit, const sbe::Decoder<ReadLog>& request, const Extent& extent);
    int poll(Instant now, const Extent& extent);
    [[nodiscard]] bool is_idle() const { return readers_.empty(); }

  private:
    class Reader;

    /// Returns null if all readers are in use.
    [[nodiscard]] Reader* reader_at(std::int64_t position);

    archive::StorageHub& hub_;
    const LogStore& log_;
    std::vector<std::unique_ptr<Reader>> readers_;
};

}  // namespace fulmar::cluster
