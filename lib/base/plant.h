/// Known bugs that a test build can put into the protocol cores, so that the simulator can prove that it
/// would find them. `if (FULMAR_PLANTED(kName))` is `if (false)` in every production build: only the
/// simulator compiles the files that have it with FULMAR_PLANT, and even there nothing changes until one is
/// chosen. Headers have none, so that both kinds can be linked together.
///
/// threads: chosen once, before any core runs.
#pragma once

#include "base/assert.h"

namespace fulmar::base {

/// What the simulator's cores have copied or scanned for gateways. It charges time for that.
inline unsigned long worked_bytes = 0;

#ifdef FULMAR_PLANT
enum class Plant : int {
    kNone,
    // transport
    kGapForgetsSplit,          ///< a packet inside a gap closes its second half too
    kGapOverrun,               ///< what a packet skips is not recorded as missing
    kNakOnce,                  ///< a gap is asked for once and never again
    kNakWithoutDelay,          ///< a gap is asked for in every duty cycle
    kDuplicateOverwrites,      ///< a repeated packet is inserted again
    kPartialPacketWhole,       ///< a packet of which a part is new moves the stream without being inserted
    kImageEndLeftDirty,        ///< an earlier lap's bytes are left behind what has arrived
    kSlowReaderForgotten,      ///< the window follows what arrived, not what the slowest subscriber read
    kWindowUnbounded,          ///< the sender does not heed its receiver's limit
    kLimitMovesBack,           ///< an older status message takes the sender's limit back
    kPublicationCleansUnsent,  ///< a publication is cleaned one term too far
    kPublicationNeverCleans,   ///< sent terms are not zeroed
    kPublisherLimitWide,       ///< producers may run two terms ahead of the sender
    kEosBeforeDrained,         ///< the end of a stream is announced while data is unsent
    kEarlyLinger,              ///< an image leaves before its subscribers have read it
    kRetransmitBeyondSent,     ///< a retransmit runs on into what was never sent
    kRetransmitTrustsNak,      ///< a retransmit begins wherever a NAK says
    kUnsentRestForgotten,      ///< packets that the port did not take count as sent
    kUnblockImpatient,         ///< a claim is taken for dead at once
    kIpcIgnoresSlowest,        ///< limit and cleaner of an IPC log follow its fastest subscriber
    kSpiesForgotten,           ///< the publisher limit follows the sender alone
    kGroupFollowsFastest,      ///< a group's limit is that of its fastest receiver
    kDeadReceiverStays,        ///< a receiver that fell silent is waited for all the same
    kDestinationStays,         ///< a removed destination is still sent to
    kOneReceiverLearned,       ///< only the first receiver that asks becomes a destination
    kAnyFrameIsNext,           ///< a frame is taken for the next one, whatever its offset
    kAnswerBeyondWindow,       ///< a frame that leaves at once does not heed its receiver's limit
    // term
    kInsertDropsTail,       ///< the end of a packet's last block is not copied
    kScanIgnoresLimit,      ///< a packet grows beyond what it may hold
    kUnblockPadsCommitted,  ///< what lies behind a dead claim is padded with it
    kRotateSkipsTerm,       ///< a rotation moves on by two terms
    kTripWithoutPadding,    ///< the end of a full term is left empty
    // agent
    kJoinOffByOneFrame,    ///< a subscriber joins an image a little too late
    kJoinAtHighest,        ///< a late subscriber joins behind a gap
    kClientNeverTimesOut,  ///< a dead client's resources are kept
    kNeverRejoins,         ///< a session that cooled down never comes back
    kAnswerToAnybody,      ///< a response goes to the first that waits for any
    kLentFrameForgotten,   ///< a frame that a handler has read from the device's buffer is not inserted
    // raw channels
    kRawAnsweredEarly,    ///< a subscription is answered before the receiver serves it
    kRawOverrunUntold,    ///< an overrun gets no mark
    kRawMissedUntold,     ///< a loss before the ring gets no mark
    kRawMarkWaits,        ///< a mark is written only when another datagram comes
    kRawMarkLate,         ///< a mark follows the next datagram
    kRawMarkCountsOne,    ///< a mark counts one datagram, however many were lost
    kRawOverwrites,       ///< a full ring overwrites what is unread
    kRawLossShared,       ///< one reader's full ring drops the datagram for later readers too
    kRawCut,              ///< a datagram that is too long is cut
    kRawAnySource,        ///< `source` admits every sender
    kRawUnsentForgotten,  ///< datagrams that the port did not take count as sent
    // sealed links
    kWindowMovedEarly,   ///< a replay window moves before the tag is checked
    kDeniedUntold,       ///< a denied member is not told of the newer history
    kLinkUpEarly,        ///< a client's link is up as soon as its TLS is complete
    kForeignFrameTaken,  ///< an image takes frames from any peer
    kDeniedStillServed,  ///< a denial ends no link
    // archive
    kAcknowledgedBeforeSync,        ///< durable counts what a sync is only asked for
    kSyncErrorSwallowed,            ///< a sync that failed is taken for one that did not
    kRollOverWithoutDirectorySync,  ///< a segment's content is synced, its name is not
    kCutTooEarly,                   ///< corruption before the last completed epoch is cut like a torn end
    kTailUnchecked,                 ///< what the last entries cover is taken without looking at it
    kExtendsOverOldTail,            ///< what lies behind the stop position stays when a recording goes on
    // archive server
    kCatalogToldEarly,    ///< changes of the catalog are told before they are on disk
    kEntryWrittenAtOnce,  ///< a new catalog entry is there before it is whole
    kMemoryFreedEarly,    ///< a block's memory is given back before it is written
    kReplayUnchecked,     ///< what is replayed is not checked
    // topics
    kTopicGivenUp,      ///< a topic is not recorded again after a failure
    kRunNotedLate,      ///< a run takes messages before it is in the notes
    kRunRepeats,        ///< a later run of a stream is read from its own start
    kGapUntold,         ///< a reader passes purged messages without a word
    kCursorBehind,      ///< a cursor lacks the message that is being handled
    kYoungPurged,       ///< retention judges a segment by the age of its run
    kBytesUnbounded,    ///< retention ignores keep-bytes
    kTimeSkipsAhead,    ///< a start at a time always takes the mark after it
    kRunsUnmerged,      ///< a reader takes runs in turns, whenever they were stored
    kTurnsUnmarked,     ///< writers that take turns are merged by time alone
    kReplayUngated,     ///< a replay passes the end of the turn on which its reader relies
    kRestoreUnnoticed,  ///< a cursor is accepted although its runs have been replaced
    kNothingResent,     ///< the archive goes on after a hole that the writer could fill
    kFlushedEarly,      ///< a writer counts what the archive has only taken as durable
    // raft
    kVoteNotPersisted,     ///< a vote is given before it is durable
    kCommitOfEarlierTerm,  ///< what a quorum holds is commit, whichever term it is of
    kApplyBeyondLog,       ///< a follower's commit runs ahead of its log
    kLostTruncation,       ///< a log that is not its leader's is followed without being cut
    kStaleRead,            ///< a read is answered without asking whether the leader still is one
    kStaleLeaderTrusted,   ///< a heartbeat of an earlier term is heeded
    kEarlyQuorum,          ///< a majority is enough before the log names the disks
    kTwoOfFiveCommit,      ///< a follower commits by itself among more than three voters
    kTwoOfAllCommit,       ///< a follower commits by itself although every voter is needed
    kPledgedBeforeSync,    ///< a leader pledges what is not durable
    kTailNotRecorded,      ///< a leader stops without recording all that it has sent
    kVoteBeforeTail,       ///< a former leader votes before it has recorded all that it has sent
    kReadBehindFollower,   ///< a read ignores what followers may have committed
    // cluster
    kApplyBeyondCommit,  ///< what the log holds is applied before a quorum has it
    kDoubleApply,        ///< a command that was applied is applied again
    kSnapshotMisplaced,  ///< a snapshot knows more than the log up to the position that it names
    kLostSessionTable,   ///< a snapshot is loaded without what became of clients' commands
    kLearnerCommits,     ///< a learner's acknowledgement counts for the commit
    kTwoStepsAtOnce,     ///< two changes of membership are made at once
    kStallUnnoticed,     ///< a leader that commits nothing has no trouble
    kFoundsUnasked,      ///< members with empty directories found a cluster without a command
    // the bridge to Aeron's container
    kTimerForgotten,    ///< a timer whose event was lost with the lead is not due again
    kMessageForgotten,  ///< a service's message that was lost so is not appended again
    kCloseForgotten,    ///< a session that the service has closed goes on under the next leader
    kMovedTimerStays,   ///< a timer that was moved before it fired outlives its event on a slow member
    kLateEventCancels,  ///< the event of a timer that was moved meanwhile cancels the new one on a follower
    kReplayToldEarly,   ///< a replay is answered before its stream has the whole snapshot
    kEmptySnapshotCounts,  ///< a snapshot to which the service wrote nothing replaces the log
    kSlowDisksNotAwaited,  ///< an election lasts no longer than its timeout, however slow the disks are
    // pauses
    kDesertedImageStays,  ///< an image without subscribers keeps a new one away for a second
    kLeavesSilentLeader,  ///< a follower leaves the live log after any silence
    kLearnerNotAwaited,   ///< clients are not slowed for a learner that cannot catch up
    // cluster's log
    kRingToldEarly,    ///< a commit counts before its sync has completed
    kRingOverwritten,  ///< records are overwritten before the segments are synced
    kRingOutlivesCut,  ///< a cut keeps the ring's generation
    kRingNotReplayed,  ///< a start takes the end of the segments for the end of the log
    kRingDamageCut,    ///< a bad record that another calls durable is cut like a torn one
    kCacheTrusted,     ///< a start reads cached bytes that a failed sync has lost
    // sequencer
    kOrderNotRebuilt,      ///< a leader goes on with the order that it had when it led last
    kProgressToldEarly,    ///< writers are told that the log has what was only appended
    kOverlapNotCut,        ///< the known head of a batch is appended again
    kFeedBeyondCommit,     ///< readers follow all that the log holds
    kQueueNotInSnapshot,   ///< a replica's snapshot lacks what it has written and the log does not have
    kReplicaFences,        ///< a replica that comes begins a new epoch, as a gateway does
    kTimeGivenTwice,       ///< what is appended at one time of the clock gets one time
    kTickOfOldTerm,        ///< a tick says that it is of the term before
    kMalformedTaken,       ///< a batch goes into the log without a look at its lengths
    kJoinsFrameLate,       ///< a reader goes on with the live feed when that begins a frame too late
    kCopiesMixed,          ///< what a replica sends is taken behind messages that it wrote otherwise
    kHeldWrites,           ///< an application that is held writes on
    kKeptBeforeQuorum,     ///< an application's snapshot is logged before a quorum has synced it
    kCatchUpErases,        ///< a permanent learner replaces its log with a snapshot at once
    kLastStartRemoved,     ///< a permanent learner removes snapshots before it has newer ones
    kMarkIgnored,          ///< a member that is marked for a takeover follows the old zone
    kRivalIgnored,         ///< two recoveries of one history both go on serving
    kPromotedWithoutLog,   ///< a member is promoted without the log and the snapshots that claims cover
    kDivergedKept,         ///< the snapshot of a replica that has diverged is kept
    kHistoryUnchecked,     ///< a reader goes on although its state is of another history
    kFoundBatchLate,       ///< an index is found one batch late
    kSwitchedLate,         ///< a switch is applied one message late
    kPendingDropped,       ///< a hand-over drops the outputs that the log lacks
    kWritesBeforeDone,     ///< the new version writes before its hand-over is done
    kStaleEnd,             ///< a reader takes the end of one member's feed for the order's
    kRulesMixed,           ///< a starting replica has old rules and the new version
    kLastSnapshotPruned,   ///< a backup's list and its pruning ignore switches and skips
    kCutOffListed,         ///< a restore lists a snapshot that depends on a change which it cuts off
    kSingleKillParks,      ///< one death in an event is taken for a witness
    kParkedHalfWay,        ///< a replica parks after it has handled a part of the entry
    kParkedBeyondBranch,   ///< a reader that stops just after a cut keeps the former history's id
    kRestartEndsHalt,      ///< any replica that starts ends a halt
    kUncheckedOffered,     ///< a snapshot that no fresh instance has loaded counts as checked
    kWrittenTwice,         ///< an output is written again after going back to the former version
    kQuickestHandsOver,    ///< a hand-over takes the state of the quickest replica
    kStandbyHandsOver,     ///< a hand-over does not wait for a writer that catches up
    kEarlierTrusted,       ///< a snapshot is trusted because its replica has diverged only later
    kForeignQuickStart,    ///< a replica begins with the quick-start snapshot of another build
    kTakenInLaterTerm,     ///< an eager replica's output is sent to a later leader, which takes it
    kUncommittedSnapshot,  ///< an eager replica takes a snapshot of an index that is not committed
    kOutlivesCut,          ///< an eager replica goes on after the entries that it has read were cut
    kDropUncounted,        ///< what a leader drops from an inbox does not count for `previous`
    kAddressedForgotten,   ///< the last addressed indexes are 0 after a snapshot was loaded
    kFetchOverlaps,        ///< an event that was fetched is taken again when it is pushed
    kFetchEndsEarly,       ///< a gap counts as filled one event before its end
    kRunCutLate,           ///< a run for an inbox has the next recipient's first message
    kRunKeepsIndex,        ///< a run for an inbox keeps its batch's index
    kDeliveredAtAppend,    ///< an inbox gets a batch when the leader appends it
    kInboxTermUnchecked,   ///< a new leader serves an inbox without checking its history
    kFencedStaysRouted,    ///< a fenced gateway gets its successor's inbox
    kFullEgressLives,      ///< a gateway that reads nothing counts as alive
    kTenantReplays,        ///< a tenant gets a replay of the log
    kTenantTakesName,      ///< a tenant may use another's name
    kPicksAgain,           ///< a repeated opening gets a second free name
    kBookmarkAhead,        ///< a bookmark covers events that have arrived, and were not handled
    // overload
    kQueueUnlimited,      ///< the leader admits any amount of work
    kTenantHasManyTurns,  ///< each of a tenant's gateways counts as a principal
    kOnlyExpiredDropped,  ///< a requester sends each request whose time is not up
    kLongReplicaTurn,     ///< a replica sends only after it has handled all that has come
    kLongMemberTurn,      ///< a member's driver serves all clients in each turn
    kEveryGapFetched,     ///< the leader fills no gap from memory
    kNoReserve,           ///< a replica gets no session beyond `max-sessions`
    kSilenceForgotten,    ///< each leader gives a silent gateway the whole timeout
    kLimitPerGateway,     ///< a limit on a shared name misses the numbered names
    // feeds
    kFeedResumesStale,  ///< a feed that nobody reads gets padding, and goes on when a reader comes
    kCount,
};

inline Plant planted_bug = Plant::kNone;

#define FULMAR_PLANTED(name) (::fulmar::base::planted_bug == ::fulmar::base::Plant::name)
#define FULMAR_SIM_WORK(bytes) static_cast<void>(::fulmar::base::worked_bytes += (bytes))
#else
#define FULMAR_PLANTED(name) false
#define FULMAR_SIM_WORK(bytes) static_cast<void>(0)
#endif

/// An assertion that is too costly for production. Only the simulator and the address sanitizer's build
/// evaluate it, but every build compiles it.
#if defined(FULMAR_PLANT) || defined(FULMAR_SIM_ASSERTS)
#define FULMAR_SIM_ASSERT(condition, why) FULMAR_ASSERT(condition, why)
#else
#define FULMAR_SIM_ASSERT(condition, why) (true ? static_cast<void>(0) : FULMAR_ASSERT(condition, why))
#endif

}  // namespace fulmar::base
