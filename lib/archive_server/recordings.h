/// Recording subscriptions and the recordings that their images become.
///
/// A recording begins when its catalog entry is durable and its position counter is there; it ends when all
/// that was taken of it is on disk and its stop position is in the catalog. Only then a stop is answered.
/// threads: the conductor's.  source: Aeron 1.53, archive control protocol.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "archive/catalog_file.h"
#include "archive/frame_search.h"
#include "archive/truncation.h"
#include "archive_server/context.h"
#include "archive_server/control_sessions.h"
#include "archive_server/counters.h"
#include "archive_server/recorder.h"
#include "client/requested.h"

namespace fulmar::archive {

class Recordings {
  public:
    /// A part of the archive that keeps a subscription going. It outlives its subscriber.
    class Owner {
      public:
        [[nodiscard]] virtual std::int32_t segment_length() const = 0;
        /// A new recording is in the catalog. It takes no message before a call has returned true.
        [[nodiscard]] virtual bool admit(const Recording& recording, std::int64_t image_id) = 0;
        /// A recording that was admitted is about to run.
        virtual void prepare(RecordingSession::Init& /*init*/) {}
        /// The stop position is durable. `is_whole`: it is the end of the stream.
        virtual void on_end(std::int64_t recording_id, bool is_whole) = 0;
        /// A stream is not recorded, and the error log says why.
        virtual void on_failure() = 0;
        /// Returns whether such a stream goes on unrecorded until try_again(). Otherwise it waits.
        [[nodiscard]] virtual bool lets_pass() const { return false; }
        /// A client wants to stop or replace the subscription. Returns why it may not, or an empty text.
        [[nodiscard]] virtual std::string why_kept() const = 0;
        /// A client has stopped the subscription.
        virtual void give_up() {}

      protected:
        ~Owner() = default;
    };

    /// A subscription that records each of its images.
    struct Subscriber {
        Asker asker;
        std::string key;
        std::string stripped;
        std::string original;
        std::string sender;  ///< see StartRequest
        std::int32_t stream_id = 0;
        SourceLocation source = SourceLocation::kLocal;
        Owner* owner = nullptr;
        bool auto_stop = false;
        std::int64_t extends = -1;            ///< a recording that its image goes on with
        std::unique_ptr<FrameSearch> search;  ///< whether that one ends behind a whole frame
        std::int64_t id = -1;                 ///< registration of the subscription
        client::Requested<Subscription> subscription;
        int active = 0;  ///< recordings that have not ended
        bool is_stopping = false;
        std::vector<Asker> stop_askers;
        std::vector<std::int64_t> stop_answers;
        std::vector<Signal> held_signals;  ///< told after the stop was answered
        bool is_quiet = false;             ///< the asker is not told how starting went, only signals
        /// Images that are not recorded, or no more: they are let pass, so that nobody waits for us.
        std::vector<Image*> let_pass;
    };
    struct StartRequest {
        std::string_view channel;
        std::int32_t stream_id = 0;
        SourceLocation source = SourceLocation::kLocal;
        bool auto_stop = false;
        std::int64_t extends = -1;
        /// Only this peer's streams are recorded, and it may stop that. Empty: all streams are.
        std::string sender{};
        Owner* owner = nullptr;
        /// It comes from the archive's table or from a local client, so it may name a raw channel.
        bool is_local = false;
    };

    Recordings(ServerContext& context, Recorder& recorder);

    /// Answers the asker with the subscription's id, or why not.
    void start(Asker asker, const StartRequest& request);
    /// The same for a part of the archive: the id, of a subscriber that find_subscriber knows until it ends.
    /// Signals go to the asker, but STOP is kept back until release_stops.
    [[nodiscard]] ArchiveResult<std::int64_t> start_quietly(Asker asker, const StartRequest& request);
    /// The same for an owner, who gets no signals.
    [[nodiscard]] ArchiveResult<std::int64_t> start_owned(const StartRequest& request) {
        return begin({}, request, true);
    }
    /// Begins a new recording of each stream that the subscriber lets pass.
    void try_again(Subscriber& subscriber);
    /// Sends the STOP signals that were kept back. Later ones are sent at once.
    void release_stops(Asker asker, std::int64_t subscription_id);
    void stop(Asker asker, const Rights& rights, std::string_view channel, std::int32_t stream_id);
    void stop_subscription(Asker asker, const Rights& rights, std::int64_t subscription_id);
    void stop_recording(Asker asker, const Rights& rights, std::int64_t recording_id);
    /// Without an answer to anybody. False: there is no such subscription.
    bool stop_quietly(std::int64_t subscription_id);
    /// No more of anything: the archive ends.
    void stop_all();

    int poll();

    [[nodiscard]] bool is_active(std::int64_t recording_id) const { return active_.contains(recording_id); }
    /// It is active only until its stop position is durable.
    [[nodiscard]] bool is_ending(std::int64_t recording_id) const;
    /// It is active, and its stream has not gone.
    [[nodiscard]] bool has_image(std::int64_t recording_id) const {
        const auto found = active_.find(recording_id);
        return found != active_.end() && found->second->image != nullptr;
    }
    /// It is active, and its publisher has not closed the stream.
    [[nodiscard]] bool has_publisher(std::int64_t recording_id) const;
    /// Ends a running recording. Its stream goes on in a new one, and loses nothing.
    void renew(std::int64_t recording_id);
    [[nodiscard]] std::size_t active_count() const { return active_.size(); }
    /// Null when the recording is not active.
    [[nodiscard]] std::shared_ptr<const LivePosition> progress(std::int64_t recording_id) const;
    [[nodiscard]] const std::list<Subscriber>& subscribers() const { return subscribers_; }
    [[nodiscard]] Subscriber* find_subscriber(std::int64_t id);

    [[nodiscard]] std::uint64_t free_space() const { return free_space_; }
    void set_free_space(std::uint64_t bytes) { free_space_ = bytes; }
    /// Of all recordings that have ended.
    [[nodiscard]] const WriterCounts& written() const { return written_; }

  private:
    struct Active {
        enum class State : std::uint8_t { kBeginning, kRunning, kEnding };
        std::int64_t id = 0;
        std::int32_t session_id = 0;  ///< of an extension's image
        Subscriber* subscriber = nullptr;
        Image* image = nullptr;  ///< null when it is gone
        State state = State::kBeginning;
        std::int64_t image_id = -1;
        std::int64_t end_of_stream = INT64_MAX;  ///< of an image that is gone
        bool is_extension = false;
        bool is_stopping = false;
        CatalogFile::Ticket ticket = 0;
        PendingCounter recorded;
        PendingCounter written;
        int counter_attempts = 0;
        Instant next_attempt;
        RecordingSession::Init init;
        std::unique_ptr<RecordingSession> session;
        std::unique_ptr<Truncation>
            cut;  ///< of what lies behind the end, where an extension begins or a writer failed
        std::shared_ptr<LivePosition> progress;
        std::int64_t begun_at = 0;  ///< its first position now; an extension's, where it goes on
        std::int64_t told_at = 0;   ///< position that the event stream was told last
    };
    struct Arrival {
        Subscriber* subscriber = nullptr;
        Image* image = nullptr;
    };

    [[nodiscard]] ArchiveResult<std::int64_t> begin(Asker asker, const StartRequest& request, bool is_quiet);
    [[nodiscard]] ArchiveStatus may_start(const StartRequest& request) const;
    [[nodiscard]] ArchiveStatus may_extend(std::int64_t recording_id) const;
    [[nodiscard]] ArchiveStatus may_extend(std::int64_t recording_id, const Image& image) const;
    void forget(const Image& image);
    void signal_stop(const Subscriber& subscriber, const Signal& signal);
    /// The asker gets `answer` when the subscriber has stopped.
    void stop_for(Asker asker, const Rights& rights, Subscriber& subscriber, std::int64_t answer);
    void stop(Subscriber& subscriber);
    void stop(Active& active);
    [[nodiscard]] std::unique_ptr<FrameSearch> search_end(std::int64_t recording_id);
    [[nodiscard]] static std::string why_not_extended(const Subscriber& subscriber);
    int poll_subscribers();
    /// False: it will not have a subscription, and the asker was told why.
    [[nodiscard]] bool await_subscription(Subscriber& subscriber);
    void answer_stop(const Subscriber& subscriber);
    [[nodiscard]] int let_pass(Subscriber& subscriber);
    /// Returns whether `resumed` is a detached recording that leaves its images to a client's `other`.
    [[nodiscard]] static bool yields(const Subscriber& resumed, const Subscriber& other);
    [[nodiscard]] bool must_wait(const Arrival& arrival) const;
    /// A detached recording decides again about an image that it has left to a client.
    void return_image(const Active& ended);
    void on_image(const Arrival& arrival);
    /// Returns false for a stream of another peer than the subscriber's sender.
    [[nodiscard]] bool admit(const Subscriber& subscriber, const Image& image);
    [[nodiscard]] bool begin_new(Subscriber& subscriber, Image& image, Active& active);
    [[nodiscard]] bool begin_extension(Subscriber& subscriber, Image& image, Active& active);
    int poll_active(Active& active);
    int tell_progress(Active& active);
    int await_counters(Active& active);
    void run(Active& active);
    void end_before_begin(Active& active, const std::string& why);
    /// Its recording has failed; the stream goes on.
    static void pass_on(Active& active);
    static void let_pass(Subscriber& subscriber, Image& image);
    static void note_end_of_stream(Active& active);
    void stop_unbegun(Active& active);
    void on_ended(RecordingSession& session);
    void cut_behind(Active& active, std::int64_t until);
    void extend(Active& active);
    [[nodiscard]] bool is_cutting(Active& active);
    void end(Active& active);

    ServerContext& context_;
    Recorder& recorder_;
    std::list<Subscriber> subscribers_;
    std::unordered_map<std::int64_t, Subscriber*> by_id_;  // those that do not stop
    bool are_subscribers_idle_ = false;                    // None has had anything to do since the last poll.
    std::unordered_map<std::int64_t, std::unique_ptr<Active>> active_;
    std::deque<Arrival> arrivals_;
    std::unordered_map<std::int64_t, std::vector<Signal>> kept_stops_;  // by subscription
    std::vector<std::int64_t> gone_;
    std::uint64_t free_space_ = UINT64_MAX;
    WriterCounts written_;
};

}  // namespace fulmar::archive
