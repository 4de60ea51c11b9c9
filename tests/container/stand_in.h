/// A stand-in for Aeron's ClusteredServiceContainer, with the service of tally.h. It never waits.
/// threads: its client's.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "client/pending_counter.h"
#include "client/requested.h"
#include "fulmar/fragment_assembler.h"
#include "tests/container/packing.h"
#include "tests/container/tally.h"

namespace fulmar::container {

class StandIn {
  public:
    /// A test may change these at any time.
    struct Habits {
        std::size_t ballast = 0;  ///< the further bytes in each snapshot
        bool fails_start = false;
        bool fails_snapshot = false;
        bool writes_nothing = false;  ///< Its snapshots have only the container's markers.
        bool throws = false;          ///< It counts an exception, once.
        std::size_t padding = 0;      ///< the further bytes in each answer
        std::int32_t major = 0;  ///< It ends at a term with another major version, unless this is negative.
        int burst = 0;           ///< It sends so many further answers of 4 kB with the number 0, once.
    };

    StandIn(Client& client, const Habits& habits);

    int poll();

    [[nodiscard]] const Tally& tally() const { return tally_; }
    [[nodiscard]] bool has_loaded() const { return has_loaded_; }
    /// The appVersion of each term that it has seen.
    [[nodiscard]] const std::vector<std::int32_t>& versions() const { return versions_; }
    /// That of the last session that has opened.
    [[nodiscard]] const std::string& principal() const { return principal_; }
    [[nodiscard]] bool has_closed(std::int64_t session) const { return closed_.contains(session); }
    /// The member has freed its counter, or the start has failed.
    [[nodiscard]] bool has_ended() const { return has_ended_; }
    /// The first rule that the member has broken.
    [[nodiscard]] const std::string& fault() const { return fault_; }

  private:
    /// Like the container's streams, it is not exclusive.
    struct Outlet {
        std::int64_t request = -1;
        std::unique_ptr<Publication> publication{};
    };
    using Handler = std::function<void(View, const Header&)>;

    /// Where the container waits, the stand-in repeats a step until that returns true.
    void then(std::function<bool()> step) { steps_.push_back(std::move(step)); }
    void open(Outlet& outlet, const std::string& channel, std::int32_t stream_id);
    void send(Outlet& outlet, Message message);
    void acknowledge(std::int64_t relevant_id);
    void expect(bool condition, std::string_view fault);
    [[nodiscard]] std::int32_t find_counter(std::int32_t type_id) const;

    void start(View recovery_key);
    void join(View order);
    void on_entry(View entry, std::int64_t position);
    void set_heartbeat();
    void on_request(std::int64_t session, View payload);

    // stand_in_snapshots.cc
    void connect_archive();
    void ask_archive(std::function<Message()> make_request);
    void close_archive();
    void take_snapshot();
    void load_snapshot();
    void read_snapshot(Image& image);
    void read_imported(const std::vector<Message>& messages);

    Client& client_;
    const Habits& habits_;
    const CountersReader counters_;
    std::deque<std::function<bool()>> steps_;

    client::Requested<Subscription> orders_;
    client::Requested<Subscription> log_;
    Outlet requests_;
    Outlet answers_;
    FragmentAssembler<Handler> entries_;
    std::int32_t commit_counter_ = kNullCounterId;
    std::int64_t commit_registration_ = 0;
    std::int64_t next_ack_ = 0;
    std::int64_t position_ = 0;
    std::int64_t time_ = 0;
    std::int64_t answer_stream_ = 0;
    bool leads_ = false;
    int burst_sent_ = 0;
    client::PendingCounter errors_;
    std::vector<std::int32_t> versions_;
    std::string principal_;
    std::map<std::int64_t, std::size_t> closed_;  // the number of terms before each session was closed

    Outlet archive_;
    client::Requested<Subscription> archive_answers_;
    client::Requested<Subscription> replay_;
    client::Requested<ExclusivePublication> snapshot_;
    std::int64_t archive_session_ = 0;
    std::int64_t correlation_ = 0;
    std::int64_t archive_answer_ = 0;

    Tally tally_;
    bool has_loaded_ = false;
    bool has_ended_ = false;
    std::string fault_;
};

}  // namespace fulmar::container
