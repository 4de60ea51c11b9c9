/// Finds messages in a stored order, and puts each request together with its answers (lib/decisions/0145).
/// threads: one owner.
/// bounds: it reads two allowances of OrderBlocks, after it has found the place to begin.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/stored/message_query.h"
#include "apps/fulmar/stored/order_blocks.h"

namespace fulmar::cli {

/// Names the sources during one search. A source keeps its id and its name for ever.
class SourceNames {
  public:
    using Table = std::map<SourceId, std::string>;

    /// `known` outlives it. `complete` adds to it, and is called at most once, when a source is missing.
    SourceNames(Table& known, std::function<void(Table&)> complete)
        : known_(known), complete_(std::move(complete)) {}

    /// Returns the id as text if the source is unknown.
    [[nodiscard]] std::string name_of(SourceId id);
    [[nodiscard]] std::optional<SourceId> id_of(const std::string& name);

  private:
    void ask_once();

    Table& known_;
    std::function<void(Table&)> complete_;
};

struct MessageThread {
    /// It is an answer itself if its cause is no message, is purged, or ends a long chain of answers.
    const StoredEvent* request = nullptr;
    /// By index. It includes the answers to these answers.
    std::map<std::uint64_t, const StoredEvent*> answers{};
};

struct FoundMessages {
    std::map<std::uint64_t, MessageThread> threads{};  ///< by the index of the request
    std::optional<std::uint64_t> older{};              ///< the `before` of the next page
    /// The search has looked at these indexes. Both are 0 if it has looked at none.
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::vector<std::string> notes{};  ///< sentences for the reader
};

/// An answer is sought up to so many indexes after its request. A later one counts as a message of its own.
inline constexpr std::uint64_t kAnswerReach = 10'000;

/// owner: the result points into `blocks`.  errors: those of `blocks`.
[[nodiscard]] Result<FoundMessages> find_messages(
    const MessageQuery& query, OrderBlocks& blocks, SourceNames& names);

}  // namespace fulmar::cli
