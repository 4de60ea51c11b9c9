/// Keeps a stream recorded: it begins again after each failure, and shows while it cannot.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <string>

#include "archive_server/recordings.h"
#include "archive_server/topic_notes.h"

namespace fulmar::archive {

class LastingRecording : public Recordings::Owner {
  public:
    /// `name` is for counters, and `what` is for errors.
    LastingRecording(
        ServerContext& context, Recordings& recordings, const std::string& name, std::string what);
    LastingRecording(const LastingRecording&) = delete;
    LastingRecording& operator=(const LastingRecording&) = delete;

    /// From now on it records this stream, or none.
    void want(std::optional<StreamNote> stream);
    /// It does not subscribe while `obstacle` has a value.
    int keep_up(const std::optional<Error>& obstacle = {});

    [[nodiscard]] const std::optional<StreamNote>& wanted() const { return wanted_; }
    [[nodiscard]] bool is_recording() const { return is_recording_; }
    /// An attempt to record has failed a moment ago.
    [[nodiscard]] bool is_troubled() const { return !is_recording_ && context_.now < troubled_until_; }
    /// Returns whether a subscriber still refers to it.
    [[nodiscard]] bool is_in_use() const;

    void on_failure() override { has_failed_ = true; }

  protected:
    ~LastingRecording() = default;

    void adopt(Recordings::Subscriber& subscriber);
    /// It subscribes only with so many bytes free.
    [[nodiscard]] virtual std::int64_t room_needed() const { return std::int64_t{2} * segment_length(); }
    /// Returns whether it is content that another subscription records the stream.
    virtual bool accept_other() { return false; }

    ServerContext& context_;
    Recordings& recordings_;

  private:
    void subscribe(const std::optional<Error>& obstacle);
    void unsubscribe();
    void try_again(Recordings::Subscriber& subscriber);

    const std::string what_;
    std::optional<StreamNote> wanted_;
    std::optional<std::int64_t> subscription_id_;
    bool is_recording_ = false;
    bool has_failed_ = false;
    Instant next_try_;
    Instant troubled_until_;
    PendingCounter unrecorded_;
};

/// The recordings of `fulmar archive record --detach`.
class DetachedRecordings {
  public:
    DetachedRecordings(ServerContext& context, Recordings& recordings, NotesFile& file);
    ~DetachedRecordings();

    /// Call it once, when the notes are read.
    void resume();
    /// Returns the ticket of the notes that have it.
    [[nodiscard]] NotesFile::Ticket keep(Recordings::Subscriber& subscriber);
    /// Gives up one that has no subscription now. Returns whether that was all there is to stop.
    [[nodiscard]] bool forget(std::string_view channel, std::int32_t stream_id);
    int poll();

  private:
    class One;

    ServerContext& context_;
    Recordings& recordings_;
    NotesFile& file_;
    std::list<One> all_;
};

}  // namespace fulmar::archive
