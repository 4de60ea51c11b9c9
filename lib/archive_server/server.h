/// An archive: its conductor, recorder and replayer, made on a catalog that is open and recovered.
///
/// The three are polled by whoever has threads for them, each by one: together (poll), or apart
/// (poll_conductor, poll_recorder, poll_replayer).
/// threads: as above; everything else on the conductor's.
/// errors: ServerOptions::on_error hears of them; requests are answered.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "archive/catalog_file.h"
#include "archive_server/context.h"
#include "archive_server/control_sessions.h"
#include "archive_server/event_stream.h"
#include "archive_server/recorder.h"
#include "archive_server/recordings.h"
#include "archive_server/replayer.h"
#include "archive_server/replays.h"
#include "archive_server/replications.h"
#include "archive_server/requests.h"
#include "archive_server/segment_ops.h"
#include "archive_server/server_counters.h"
#include "archive_server/topics.h"
#include "archive_server/waiting_requests.h"
#include "client/requested.h"
#include "fulmar/client.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::archive {

/// What a server stands on. All outlive it. The three storages may be one; then one thread polls everything.
struct ServerPorts {
    Client* client = nullptr;  ///< polled by the conductor
    port::Clock* clock = nullptr;
    StorageHub* storage = nullptr;  ///< the conductor's
    StorageHub* recorder_storage = nullptr;
    StorageHub* replayer_storage = nullptr;
};

class Server {
  public:
    /// `start_up` is done and has no error.
    Server(ServerOptions options, const ServerPorts& ports, StartUp& start_up);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// All three.
    int poll(Instant now);
    int poll_conductor(Instant now);
    int poll_recorder(Instant now) { return recorder_.poll(now); }
    int poll_replayer(Instant now) { return replayer_.poll(now); }
    /// A counter wakes nobody, so the replayer must keep looking at it.  threads: the replayer's
    [[nodiscard]] bool has_replay_bound_by_counter() const { return replayer_.has_bound_by_counter(); }

    /// Control streams are there: clients may come.
    [[nodiscard]] bool is_ready() const { return is_ready_; }
    /// Why it cannot go on; nothing while it can.
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    /// Replaces the table of topics with one that has passed check_topics().
    void configure(std::vector<TopicSettings> topics) { topics_.configure(std::move(topics)); }

    /// Ends recordings and replays in order; go on polling until is_closed.
    void close();
    [[nodiscard]] bool is_closed() const;

    [[nodiscard]] std::int64_t archive_id() const { return context_.archive_id; }
    [[nodiscard]] const Catalog& catalog() const { return catalog_.catalog(); }
    /// Of all recordings that have ended.
    [[nodiscard]] const WriterCounts& written() const { return recordings_.written(); }
    /// Where network requests are taken, ports resolved.
    [[nodiscard]] std::vector<std::string> control_addresses() const;

  private:
    struct OnFragment {
        Server* server;
        void operator()(std::span<const std::byte> message, const Header&) const {
            server->requests_.on_message(*server->polled_, message);
        }
    };

    void subscribe(const std::string& channel, std::int32_t stream_id);
    int poll_streams();
    void ask_for_space();
    void count(Instant now);
    void count_damaged();

    /// Asks how much space is left, from time to time.
    class Space final : public StorageUser {
      public:
        explicit Space(Server& server) : server_(server) {}
        void on_storage(port::StorageCompletion& completion) override;
        bool is_asked = false;
        bool is_known = false;
        std::int64_t bytes = kNullValue;
        Instant next_time;

      private:
        Server& server_;
    };

    static constexpr int kFragmentsMax = 16;
    static constexpr int kCompletionsMax = 256;

    const ServerOptions options_;
    CatalogFile catalog_;
    ControlSessions sessions_;
    EventStream events_;
    ServerContext context_;
    Recorder recorder_;
    Replayer replayer_;
    Recordings recordings_;
    Replays replays_;
    SegmentOps segments_;
    Replications replications_;
    WaitingRequests waiting_;
    Topics topics_;
    Requests requests_;
    FragmentAssembler<OnFragment> assembler_{OnFragment{this}};
    std::vector<client::Requested<Subscription>> streams_;  ///< their handlers use the members above
    const Image* polled_ = nullptr;
    Space space_{*this};
    bool is_ready_ = false;
    bool is_closing_ = false;
    bool has_counters_ = false;
    ServerCounters counters_;
    std::int64_t damaged_recordings_ = 0;
    const std::int64_t unlisted_recordings_;
    std::optional<Error> error_;
};

}  // namespace fulmar::archive
