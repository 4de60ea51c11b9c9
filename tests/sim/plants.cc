#include "tests/sim/plants.h"

#include <algorithm>
#include <array>

#include "apps/fulmar/site/plant.h"

namespace fulmar::sim {

namespace {

using base::Plant;

constexpr std::array kTransport{
    PlantRow{
        Plant::kGapForgetsSplit, "gap-forgets-split", "a packet inside a gap closes its second half too"},
    PlantRow{Plant::kGapOverrun, "gap-overrun", "what a packet skips is not recorded as missing"},
    PlantRow{Plant::kNakOnce, "nak-once", "a gap is asked for once and never again"},
    PlantRow{Plant::kNakWithoutDelay, "nak-without-delay", "a gap is asked for in every duty cycle"},
    PlantRow{Plant::kDuplicateOverwrites, "duplicate-overwrites", "a repeated packet is inserted again"},
    PlantRow{Plant::kPartialPacketWhole, "partial-packet-whole",
        "a packet of which a part is new moves the stream without being inserted"},
    PlantRow{Plant::kImageEndLeftDirty, "image-end-left-dirty",
        "an earlier lap's bytes are left behind what has arrived"},
    PlantRow{Plant::kSlowReaderForgotten, "slow-reader-forgotten",
        "the window follows what arrived, not what the slowest subscriber read"},
    PlantRow{Plant::kWindowUnbounded, "window-unbounded", "the sender does not heed its receiver's limit"},
    PlantRow{
        Plant::kLimitMovesBack, "limit-moves-back", "an older status message takes the sender's limit back"},
    PlantRow{Plant::kPublicationCleansUnsent, "publication-cleans-unsent",
        "a publication is cleaned one term too far"},
    PlantRow{Plant::kPublicationNeverCleans, "publication-never-cleans", "sent terms are not zeroed"},
    PlantRow{Plant::kPublisherLimitWide, "publisher-limit-wide",
        "producers may run two terms ahead of the sender"},
    PlantRow{Plant::kEosBeforeDrained, "eos-before-drained",
        "the end of a stream is announced while data is unsent"},
    PlantRow{Plant::kEarlyLinger, "early-linger", "an image leaves before its subscribers have read it"},
    PlantRow{Plant::kRetransmitBeyondSent, "retransmit-beyond-sent",
        "a retransmit runs on into what was never sent"},
    PlantRow{Plant::kRetransmitTrustsNak, "retransmit-trusts-nak", "a retransmit begins wherever a NAK says"},
    PlantRow{Plant::kUnsentRestForgotten, "unsent-rest-forgotten",
        "packets that the port did not take count as sent"},
    PlantRow{Plant::kUnblockImpatient, "unblock-impatient", "a claim is taken for dead at once"},
    PlantRow{Plant::kSpiesForgotten, "spies-forgotten", "the publisher limit follows the sender alone"},
    PlantRow{Plant::kIpcIgnoresSlowest, "ipc-ignores-slowest",
        "limit and cleaner of an IPC log follow its fastest subscriber"},
    PlantRow{Plant::kGroupFollowsFastest, "group-follows-fastest",
        "a group's limit is that of its fastest receiver"},
    PlantRow{Plant::kDeadReceiverStays, "dead-receiver-stays",
        "a receiver that fell silent is waited for all the same"},
    PlantRow{Plant::kDestinationStays, "destination-stays", "a removed destination is still sent to"},
    PlantRow{Plant::kOneReceiverLearned, "one-receiver-learned",
        "only the first receiver that asks becomes a destination"},
    PlantRow{Plant::kInsertDropsTail, "insert-drops-tail", "the end of a packet's last block is not copied"},
    PlantRow{Plant::kScanIgnoresLimit, "scan-ignores-limit", "a packet grows beyond what it may hold"},
    PlantRow{Plant::kUnblockPadsCommitted, "unblock-pads-committed",
        "what lies behind a dead claim is padded with it"},
    PlantRow{Plant::kRotateSkipsTerm, "rotate-skips-term", "a rotation moves on by two terms"},
    PlantRow{Plant::kTripWithoutPadding, "trip-without-padding", "the end of a full term is left empty"},
    PlantRow{
        Plant::kJoinOffByOneFrame, "join-off-by-one-frame", "a subscriber joins an image a little too late"},
    PlantRow{Plant::kJoinAtHighest, "join-at-highest", "a late subscriber joins behind a gap"},
    PlantRow{Plant::kClientNeverTimesOut, "client-never-times-out", "a dead client's resources are kept"},
    PlantRow{Plant::kNeverRejoins, "never-rejoins", "a session that cooled down never comes back"},
    PlantRow{Plant::kAnswerToAnybody, "answer-to-anybody", "a response goes to the first that waits for any"},
    PlantRow{Plant::kAnyFrameIsNext, "any-frame-is-next",
        "a frame is taken for the next one, whatever its offset"},
    PlantRow{Plant::kAnswerBeyondWindow, "answer-beyond-window",
        "a frame that leaves at once does not heed its receiver's limit"},
    PlantRow{Plant::kLentFrameForgotten, "lent-frame-forgotten",
        "a frame that a handler has read from the device's buffer is not inserted"},
};
constexpr std::array kRaw{
    PlantRow{Plant::kRawAnsweredEarly, "raw-answered-early",
        "a subscription is answered before the receiver serves it"},
    PlantRow{Plant::kRawOverrunUntold, "raw-overrun-untold", "an overrun gets no mark"},
    PlantRow{Plant::kRawMissedUntold, "raw-missed-untold", "a loss before the ring gets no mark"},
    PlantRow{Plant::kRawMarkWaits, "raw-mark-waits", "a mark is written only when another datagram comes"},
    PlantRow{Plant::kRawMarkLate, "raw-mark-late", "a mark follows the next datagram"},
    PlantRow{Plant::kRawMarkCountsOne, "raw-mark-counts-one",
        "a mark counts one datagram, however many were lost"},
    PlantRow{Plant::kRawOverwrites, "raw-overwrites", "a full ring overwrites what is unread"},
    PlantRow{Plant::kRawLossShared, "raw-loss-shared",
        "one reader's full ring drops the datagram for later readers too"},
    PlantRow{Plant::kRawCut, "raw-cut", "a datagram that is too long is cut"},
    PlantRow{Plant::kRawAnySource, "raw-any-source", "`source` admits every sender"},
    PlantRow{Plant::kRawUnsentForgotten, "raw-unsent-forgotten",
        "datagrams that the port did not take count as sent"},
};
constexpr std::array kFeeds{
    PlantRow{Plant::kFeedResumesStale, "feed-resumes-stale",
        "a feed that nobody reads gets padding, and goes on when a reader comes"},
};
constexpr std::array kSealed{
    PlantRow{
        Plant::kWindowMovedEarly, "window-moved-early", "a replay window moves before the tag is checked"},
    PlantRow{Plant::kLinkUpEarly, "link-up-early",
        "a client whose TLS is complete has a link, whatever the server says then"},
    PlantRow{Plant::kForeignFrameTaken, "foreign-frame-taken", "an image takes frames from any peer"},
    PlantRow{Plant::kDeniedStillServed, "denied-still-served", "a denial ends no link"},
};
constexpr std::array kArchive{
    PlantRow{Plant::kAcknowledgedBeforeSync, "acknowledged-before-sync",
        "durable counts what a sync is only asked for"},
    PlantRow{Plant::kSyncErrorSwallowed, "sync-error-swallowed",
        "a sync that failed is taken for one that did not"},
    PlantRow{Plant::kRollOverWithoutDirectorySync, "roll-over-without-directory-sync",
        "a segment's content is synced, its name is not"},
    PlantRow{Plant::kCutTooEarly, "cut-too-early",
        "corruption before the last completed epoch is cut like a torn end"},
    PlantRow{Plant::kTailUnchecked, "tail-unchecked",
        "what the last entries cover is taken without looking at it"},
    PlantRow{Plant::kExtendsOverOldTail, "extends-over-old-tail",
        "what lies behind the stop position stays when a recording goes on"},
    PlantRow{Plant::kCatalogToldEarly, "catalog-told-early",
        "changes of the catalog are told before they are on disk"},
    PlantRow{Plant::kEntryWrittenAtOnce, "entry-written-at-once",
        "a new catalog entry is there before it is whole"},
    PlantRow{Plant::kMemoryFreedEarly, "memory-freed-early",
        "a block's memory is given back before it is written"},
    PlantRow{Plant::kReplayUnchecked, "replay-unchecked", "what is replayed is not checked"},
};

constexpr std::array kTopics{
    PlantRow{Plant::kTopicGivenUp, "topic-given-up", "a topic is not recorded again after a failure"},
    PlantRow{Plant::kRunNotedLate, "run-noted-late", "a run takes messages before it is in the notes"},
    PlantRow{Plant::kRunRepeats, "run-repeats", "a live reader goes back to the end of the run before"},
    PlantRow{Plant::kGapUntold, "gap-untold", "a reader passes purged messages without a word"},
    PlantRow{Plant::kCursorBehind, "cursor-behind", "a cursor lacks the message that is being handled"},
    PlantRow{Plant::kYoungPurged, "young-purged", "retention judges a segment by the age of its run"},
    PlantRow{Plant::kBytesUnbounded, "bytes-unbounded", "retention ignores keep-bytes"},
    PlantRow{Plant::kTimeSkipsAhead, "time-skips-ahead", "a start at a time always takes the mark after it"},
    PlantRow{
        Plant::kRunsUnmerged, "runs-unmerged", "a reader takes runs in turns, whenever they were stored"},
    PlantRow{Plant::kTurnsUnmarked, "turns-unmarked", "writers that take turns are merged by time alone"},
    PlantRow{
        Plant::kReplayUngated, "replay-ungated", "a replay passes the end of the turn that its reader knows"},
    PlantRow{Plant::kRestoreUnnoticed, "restore-unnoticed",
        "a cursor is accepted although its runs were replaced"},
    PlantRow{Plant::kNothingResent, "nothing-resent",
        "the archive goes on after a hole that the writer could fill"},
    PlantRow{
        Plant::kFlushedEarly, "flushed-early", "a writer counts what the archive has only taken as durable"},
};
constexpr std::array kRaft{
    PlantRow{Plant::kVoteNotPersisted, "vote-not-persisted", "a vote is given before it is durable"},
    PlantRow{Plant::kCommitOfEarlierTerm, "commit-of-earlier-term",
        "what a quorum holds is commit, whichever term it is of"},
    PlantRow{Plant::kApplyBeyondLog, "apply-beyond-log", "a follower's commit runs ahead of its log"},
    PlantRow{Plant::kLostTruncation, "lost-truncation",
        "a log that is not its leader's is followed without being cut"},
    PlantRow{
        Plant::kStaleRead, "stale-read", "a read is answered without asking whether the leader still is one"},
    PlantRow{Plant::kStaleLeaderTrusted, "stale-leader-trusted", "a heartbeat of an earlier term is heeded"},
    PlantRow{Plant::kEarlyQuorum, "early-quorum", "a majority is enough before the log names the disks"},
    PlantRow{Plant::kTwoOfFiveCommit, "two-of-five-commit",
        "a follower commits by itself among more than three voters"},
    PlantRow{Plant::kTwoOfAllCommit, "two-of-all-commit",
        "a follower commits by itself although every voter is needed"},
    PlantRow{Plant::kPledgedBeforeSync, "pledged-before-sync", "a leader pledges what is not durable"},
    PlantRow{Plant::kTailNotRecorded, "tail-not-recorded",
        "a leader stops without recording all that it has sent"},
    PlantRow{Plant::kVoteBeforeTail, "vote-before-tail",
        "a former leader votes before it has recorded all that it has sent"},
    PlantRow{Plant::kReadBehindFollower, "read-behind-follower",
        "a read ignores what followers may have committed"},
};
/// Those of the consensus and of the disk that a whole cluster has to show as well come again.
constexpr std::array kCluster{
    PlantRow{Plant::kApplyBeyondCommit, "apply-beyond-commit",
        "what the log holds is applied before a quorum has it"},
    PlantRow{Plant::kDoubleApply, "double-apply", "a command that was applied is applied again"},
    PlantRow{Plant::kSnapshotMisplaced, "snapshot-misplaced",
        "a snapshot knows more than the log up to the position that it names"},
    PlantRow{Plant::kLearnerCommits, "learner-commits", "a learner's acknowledgement counts for the commit"},
    PlantRow{Plant::kTwoStepsAtOnce, "two-steps-at-once", "two changes of membership are made at once"},
    PlantRow{Plant::kStallUnnoticed, "stall-unnoticed", "a leader that commits nothing has no trouble"},
    PlantRow{Plant::kFoundsUnasked, "founds-unasked", "members without their disks found an empty cluster"},
    PlantRow{Plant::kLostSessionTable, "lost-session-table",
        "a snapshot is loaded without what became of clients' commands"},
    PlantRow{Plant::kVoteNotPersisted, "vote-not-persisted", "a vote is given before it is durable"},
    PlantRow{Plant::kCommitOfEarlierTerm, "commit-of-earlier-term",
        "what a quorum holds is commit, whichever term it is of"},
    PlantRow{Plant::kLostTruncation, "lost-truncation",
        "a log that is not its leader's is followed without being cut"},
    PlantRow{
        Plant::kStaleRead, "stale-read", "a read is answered without asking whether the leader still is one"},
    PlantRow{Plant::kStaleLeaderTrusted, "stale-leader-trusted", "a heartbeat of an earlier term is heeded"},
    PlantRow{Plant::kAcknowledgedBeforeSync, "acknowledged-before-sync",
        "durable counts what a sync is only asked for"},
};
constexpr std::size_t kClusterShared = 6;
constexpr std::array kContainer{
    PlantRow{Plant::kTimerForgotten, "timer-forgotten",
        "a timer whose event was lost with the lead is not due again"},
    PlantRow{Plant::kMessageForgotten, "message-forgotten",
        "a service's message that was lost with the lead is not appended again"},
    PlantRow{Plant::kCloseForgotten, "close-forgotten",
        "a session that the service has closed goes on under the next leader"},
    PlantRow{Plant::kMovedTimerStays, "moved-timer-stays",
        "a timer that was moved before it fired outlives its event on a slow member"},
    PlantRow{Plant::kLateEventCancels, "late-event-cancels",
        "the event of a timer that was moved meanwhile cancels the new one on a follower"},
    PlantRow{Plant::kReplayToldEarly, "replay-told-early",
        "a replay is answered before its stream has the whole snapshot"},
    PlantRow{Plant::kEmptySnapshotCounts, "empty-snapshot-counts",
        "a snapshot to which the service wrote nothing replaces the log"},
    PlantRow{Plant::kSlowDisksNotAwaited, "slow-disks-not-awaited",
        "an election lasts no longer than its timeout, however slow the disks are"},
};
constexpr std::array kPauses{
    PlantRow{Plant::kDesertedImageStays, "deserted-image-stays",
        "an image without subscribers keeps a new one away for a second"},
    PlantRow{Plant::kLeavesSilentLeader, "leaves-silent-leader",
        "a follower leaves the live log after any silence"},
    PlantRow{Plant::kLearnerNotAwaited, "learner-not-awaited",
        "clients are not slowed for a learner that cannot catch up"},
};
constexpr std::array kOverload{
    PlantRow{Plant::kQueueUnlimited, "queue-unlimited", "the leader admits any amount of work"},
    PlantRow{Plant::kTenantHasManyTurns, "tenant-has-many-turns",
        "each of a tenant's gateways counts as a principal"},
    PlantRow{Plant::kOnlyExpiredDropped, "only-expired-dropped",
        "a requester sends each request whose time is not up"},
    PlantRow{Plant::kLongReplicaTurn, "long-replica-turn",
        "a replica sends only after it has handled all that has come"},
    PlantRow{Plant::kLongMemberTurn, "long-member-turn", "a member's driver serves all clients in each turn"},
    PlantRow{Plant::kEveryGapFetched, "every-gap-fetched", "the leader fills no gap from memory"},
    PlantRow{Plant::kNoReserve, "no-reserve", "a replica gets no session beyond `max-sessions`"},
    PlantRow{Plant::kSilenceForgotten, "silence-forgotten",
        "each leader gives a silent gateway the whole timeout"},
    PlantRow{
        Plant::kLimitPerGateway, "limit-per-gateway", "a limit on a shared name misses the numbered names"},
};
constexpr std::array kLog{
    PlantRow{Plant::kRingToldEarly, "ring-told-early", "a commit counts before its sync has completed"},
    PlantRow{Plant::kRingOverwritten, "ring-overwritten",
        "records are overwritten before the segments are synced"},
    PlantRow{Plant::kRingOutlivesCut, "ring-outlives-cut", "a cut keeps the ring's generation"},
    PlantRow{Plant::kRingNotReplayed, "ring-not-replayed",
        "a start takes the end of the segments for the end of the log"},
    PlantRow{Plant::kRingDamageCut, "ring-damage-cut",
        "a bad record that another calls durable is cut like a torn one"},
    PlantRow{Plant::kCacheTrusted, "cache-trusted", "a start reads cached bytes that a failed sync has lost"},
};
constexpr std::array kSequencer{
    PlantRow{Plant::kOrderNotRebuilt, "order-not-rebuilt",
        "a leader goes on with the order that it had when it led last"},
    PlantRow{Plant::kProgressToldEarly, "progress-told-early",
        "writers are told that the log has what was only appended"},
    PlantRow{Plant::kOverlapNotCut, "overlap-not-cut", "the known head of a batch is appended again"},
    PlantRow{Plant::kFeedBeyondCommit, "feed-beyond-commit", "readers follow all that the log holds"},
    PlantRow{Plant::kQueueNotInSnapshot, "queue-not-in-snapshot",
        "a replica's snapshot lacks what it has written and the log does not have"},
    PlantRow{Plant::kReplicaFences, "replica-fences",
        "a replica that comes begins a new epoch, as a gateway does"},
    PlantRow{Plant::kTimeGivenTwice, "time-given-twice",
        "what is appended at one time of the clock gets one time"},
    PlantRow{Plant::kTickOfOldTerm, "tick-of-old-term", "a tick says that it is of the term before"},
    PlantRow{
        Plant::kMalformedTaken, "malformed-taken", "a batch goes into the log without a look at its lengths"},
    PlantRow{Plant::kJoinsFrameLate, "joins-frame-late",
        "a reader goes on with the live feed when that begins a frame too late"},
    PlantRow{Plant::kCopiesMixed, "copies-mixed",
        "what a replica sends is taken behind messages that it wrote otherwise"},
    PlantRow{Plant::kHeldWrites, "held-writes", "an application that is held writes on"},
    PlantRow{Plant::kSwitchedLate, "switched-late", "a switch is applied one message late"},
    PlantRow{Plant::kPendingDropped, "pending-dropped", "a hand-over drops the outputs that the log lacks"},
    PlantRow{Plant::kWritesBeforeDone, "writes-before-done",
        "the new version writes before its hand-over is done"},
    PlantRow{Plant::kTakenInLaterTerm, "taken-in-later-term",
        "an eager replica's output is sent to a later leader, which takes it"},
    PlantRow{Plant::kUncommittedSnapshot, "uncommitted-snapshot",
        "an eager replica takes a snapshot of an index that is not committed"},
    PlantRow{Plant::kOutlivesCut, "outlives-cut",
        "an eager replica goes on after the entries that it has read were cut"},
    PlantRow{Plant::kKeptBeforeQuorum, "kept-before-quorum",
        "an application's snapshot is logged before a quorum has synced it"},
    PlantRow{Plant::kPromotedWithoutLog, "promoted-without-log",
        "a member is promoted without the log and the snapshots that claims cover"},
    PlantRow{Plant::kDivergedKept, "diverged-kept", "the snapshot of a replica that has diverged is kept"},
    PlantRow{Plant::kHistoryUnchecked, "history-unchecked",
        "a reader goes on although its state is of another history"},
    PlantRow{Plant::kFoundBatchLate, "found-batch-late", "an index is found one batch late"},
};
/// The last rows of kSequencer.
constexpr std::size_t kOfHistory = 5;

constexpr PlantRow row_of(std::span<const PlantRow> rows, Plant plant) {
    return *std::ranges::find(rows, plant, &PlantRow::plant);
}
constexpr std::array kTogether{
    PlantRow{Plant::kCatchUpErases, "catch-up-erases", "a standby erases its usable copy to catch up"},
    PlantRow{Plant::kLastStartRemoved, "last-start-removed",
        "a standby removes snapshots before it has newer ones"},
    PlantRow{
        Plant::kMarkIgnored, "mark-ignored", "a marked member follows the old zone when the line returns"},
    PlantRow{Plant::kDeniedUntold, "denied-untold", "a denied member is not told of the newer history"},
    PlantRow{Plant::kRivalIgnored, "rival-ignored", "two recoveries of one history both go on serving"},
    PlantRow{Plant::kStandbyHandsOver, "standby-hands-over",
        "a hand-over does not wait for a writer that catches up"},
    PlantRow{Plant::kStaleEnd, "stale-end", "a reader takes the end of one member's feed for the order's"},
    PlantRow{Plant::kRulesMixed, "rules-mixed", "a starting replica has old rules and the new version"},
    PlantRow{Plant::kLastSnapshotPruned, "last-snapshot-pruned",
        "a backup's list and its pruning ignore switches and skips"},
    row_of(kContainer, Plant::kSlowDisksNotAwaited),
    row_of(kLog, Plant::kCacheTrusted),
    row_of(kSequencer, Plant::kSwitchedLate),
    row_of(kSequencer, Plant::kKeptBeforeQuorum),
    row_of(kSequencer, Plant::kPromotedWithoutLog),
    row_of(kSequencer, Plant::kHistoryUnchecked),
};
/// The last rows of kTogether.
constexpr std::size_t kTogetherShared = 6;
constexpr std::array kBugs{
    PlantRow{Plant::kCutOffListed, "cut-off-listed",
        "a restore lists a snapshot that depends on a change which it cuts off"},
    PlantRow{Plant::kSingleKillParks, "single-kill-parks", "one death in an event is taken for a witness"},
    PlantRow{
        Plant::kParkedHalfWay, "parked-half-way", "a replica parks after it has handled a part of the entry"},
    PlantRow{Plant::kParkedBeyondBranch, "parked-beyond-branch",
        "a reader that stops just after a cut keeps the former history's id"},
    PlantRow{Plant::kRestartEndsHalt, "restart-ends-halt", "any replica that starts ends a halt"},
    PlantRow{Plant::kUncheckedOffered, "unchecked-offered",
        "a snapshot that no fresh instance has loaded counts as checked"},
    PlantRow{Plant::kWrittenTwice, "written-twice",
        "an output is written again after going back to the former version"},
    PlantRow{Plant::kQuickestHandsOver, "quickest-hands-over",
        "a hand-over takes the state of the quickest replica"},
    PlantRow{Plant::kEarlierTrusted, "earlier-trusted",
        "a snapshot is trusted because its replica has diverged only later"},
    PlantRow{Plant::kForeignQuickStart, "foreign-quick-start",
        "a replica begins with the quick-start snapshot of a build that was rolled back"},
};
constexpr std::array kInboxes{
    PlantRow{Plant::kDropUncounted, "drop-uncounted",
        "what a leader drops from an inbox does not count for `previous`"},
    PlantRow{Plant::kAddressedForgotten, "addressed-forgotten",
        "the last addressed indexes are 0 after a snapshot was loaded"},
    PlantRow{Plant::kFetchOverlaps, "fetch-overlaps", "a fetch repeats the last event that was pushed"},
    PlantRow{Plant::kFetchEndsEarly, "fetch-ends-early", "a gap counts as filled one event before its end"},
    PlantRow{Plant::kRunCutLate, "run-cut-late", "a run for an inbox has the next recipient's first message"},
    PlantRow{Plant::kRunKeepsIndex, "run-keeps-index", "a run for an inbox keeps its batch's index"},
    PlantRow{
        Plant::kDeliveredAtAppend, "delivered-at-append", "an inbox gets a batch when the leader appends it"},
    PlantRow{Plant::kInboxTermUnchecked, "inbox-term-unchecked",
        "a new leader serves an inbox without checking its history"},
    PlantRow{Plant::kFencedStaysRouted, "fenced-stays-routed", "a fenced gateway gets its successor's inbox"},
    PlantRow{Plant::kFullEgressLives, "full-egress-lives", "a gateway that reads nothing counts as alive"},
    PlantRow{Plant::kPicksAgain, "picks-again", "a repeated opening gets a second free name"},
    PlantRow{
        Plant::kBookmarkAhead, "bookmark-ahead", "a bookmark covers events that the handler has not got"},
};
constexpr std::array kTenants{
    PlantRow{Plant::kTenantReplays, "tenant-replays", "a tenant gets a replay of the log"},
    PlantRow{Plant::kTenantTakesName, "tenant-takes-name", "a tenant may use another's name"},
};
static_assert(kTransport.size() + kSealed.size() + kArchive.size() + kRaft.size() + kCluster.size() -
                      kClusterShared + kLog.size() + kSequencer.size() + kTogether.size() - kTogetherShared +
                      kBugs.size() + kPauses.size() + kContainer.size() + kInboxes.size() + kTenants.size() +
                      kOverload.size() + kRaw.size() + kFeeds.size() + kTopics.size() ==
                  static_cast<std::size_t>(Plant::kCount) - 1,
    "one row per plant");

/// A site's plants have the numbers after the others.
constexpr PlantRow site_row(site::Plant plant, std::string_view name, std::string_view about) {
    return {static_cast<Plant>(plant), name, about};
}
constexpr std::array kSitePlants{
    site_row(site::Plant::kCopiesPort, "copies-port", "a new host gets another host's DPDK address"),
    site_row(site::Plant::kLiveBackupMoved, "live-backup-moved",
        "a backup is moved aside although its history goes on"),
    site_row(site::Plant::kDeadHostHoldsUp, "dead-host-holds-up",
        "a machine that does not answer ends the deploy"),
    site_row(site::Plant::kLastDeployWins, "last-deploy-wins",
        "an older copy of the folder overwrites a newer one"),
    site_row(site::Plant::kDenialDropped, "denial-dropped",
        "a file `roles` is replaced without the machine's own denials"),
    site_row(
        site::Plant::kGatewaysShareUser, "gateways-share-user", "all gateways' secrets belong to one group"),
    site_row(site::Plant::kRestoredLogOpen, "restored-log-open",
        "a restored log is not given to the member's user"),
    site_row(site::Plant::kDamageUnseen, "damage-unseen",
        "a secure-dir that exists counts as sound if its certificate is"),
    site_row(site::Plant::kRestoreNeedsAll, "restore-needs-all", "a restore waits for a host that is gone"),
    site_row(site::Plant::kRestartForgotten, "restart-forgotten",
        "a setting counts as in force once its file is there"),
    site_row(site::Plant::kPutUnsynced, "put-unsynced", "a file is renamed before it is synced"),
    site_row(site::Plant::kRestartsAtOnce, "restarts-at-once", "a restart does not wait for the cluster"),
    site_row(site::Plant::kSecondCopy, "second-copy",
        "the restored logs stay in the folder after the members have started"),
    site_row(site::Plant::kOldQuorumLeft, "old-quorum-left",
        "a restore goes on although the old members that are away have a quorum"),
};

}  // namespace

std::span<const PlantRow> plants(std::string_view profile) {
    if (profile == "transport") {
        return kTransport;
    }
    if (profile == "transport-sealed") {
        return kSealed;
    }
    if (profile == "raw") {
        return kRaw;
    }
    if (profile == "feeds") {
        return kFeeds;
    }
    if (profile == "raft") {
        return kRaft;
    }
    if (profile == "cluster") {
        return kCluster;
    }
    if (profile == "container") {
        return kContainer;
    }
    if (profile == "pauses") {
        return kPauses;
    }
    if (profile == "overload") {
        return kOverload;
    }
    if (profile == "log") {
        return kLog;
    }
    if (profile == "sequencer") {
        return kSequencer;
    }
    if (profile == "sequencer-sealed") {
        return kTenants;
    }
    if (profile == "inboxes") {
        return kInboxes;
    }
    if (profile == "together") {
        return kTogether;
    }
    if (profile == "bugs") {
        return kBugs;
    }
    if (profile == "site") {
        return kSitePlants;
    }
    if (profile == "history") {
        return std::span(kSequencer).last(kOfHistory);
    }
    if (profile == "topics") {
        return kTopics;
    }
    return profile == "archive" ? std::span<const PlantRow>(kArchive) : std::span<const PlantRow>();
}

const PlantRow* find_plant(std::string_view profile, std::string_view name) {
    const auto rows = plants(profile);
    const auto found =
        std::find_if(rows.begin(), rows.end(), [name](const PlantRow& row) { return row.name == name; });
    return found == rows.end() ? nullptr : &*found;
}

}  // namespace fulmar::sim
