-- What the model of the consensus speaks of. The sizes MEMBERS, TERMS, ENTRIES, CHANGES, DISKS, READS, ROUNDS and QUESTIONS
-- are constants that come before this file.
--
-- A position counts entries, where the code counts bytes. A log is named by its last entry, since each term has one stream of
-- entries that continues its leader's log. The model does not take that for granted: owner.m asserts that no stream begins
-- twice, and that a member only appends to a log that the stream continues.

const
  NOBODY: 0;
  EVERYBODY: 0;
  UNNAMED: 0;              -- in place of a disk
  UNKNOWN: -1;             -- in place of a position
  ALL_SENT: ENTRIES + 1;   -- in place of a position: whatever the leader publishes in its term

type
  Id: 1..MEMBERS;
  Somebody: 0..MEMBERS;
  Term: 0..TERMS;
  Position: 0..ENTRIES;
  Reported: -1..ENTRIES + 1;
  Disk: 0..DISKS;          -- each member counts its own
  Round: 0..ROUNDS;
  Question: 0..QUESTIONS;
  ChangeId: 0..CHANGES;    -- 0 is the first membership
  Durability: enum { AtQuorum, AtAll, InMemory };

  -- The bugs of lib/base/plant.h, and some that only the model has.
  Plant: enum {
    NoPlant, VoteNotPersisted, CommitOfEarlierTerm, ApplyBeyondLog, LostTruncation, StaleRead, StaleLeaderTrusted, EarlyQuorum,
    TwoOfFiveCommit, TwoOfAllCommit, PledgedBeforeSync, TailNotRecorded, VoteBeforeTail, ReadBehindFollower,
    VotesOutliveMembership, CutInOwnTerm, VoteGrantedAgain, QuorumTooSmall, LearnerCommits, OwnVoteNotStored
  };

  Log: record
    term: Term;            -- of the last entry
    length: Position;
  end;

  -- What the leader of a term has published. A follower may still receive it when that leader is gone.
  Stream: record
    is_elected: boolean;
    base: Log;             -- what its first entry continues
    length: Position;      -- 0 until it begins
    committed: Position;   -- for the invariants: how far this term has moved the commit
  end;

  SeatKind: enum { Absent, Learner, Voter };
  Seat: record
    kind: SeatKind;
    disk: Disk;
  end;
  Membership: array [Id] of Seat;

  -- An entry that holds a membership.
  Change: record
    entry: Log;
    previous: ChangeId;
    seat: Membership;
  end;

  State: record
    term: Term;
    vote: Somebody;
  end;

  Kind: enum { NoMessage, VoteRequest, VoteReply, Heartbeat, Ack, MatchRequest, MatchReply, TimeoutNow };
  Message: record
    kind: Kind;
    sender: Somebody;
    receiver: Somebody;    -- or EVERYBODY
    disk: Disk;
    term: Term;
    waits: boolean;        -- for the sender's State to be durable
    is_pre: boolean;
    is_transfer: boolean;
    is_granted: boolean;
    log: Log;              -- of VoteRequest and MatchReply; MatchRequest has only the term
    position: Reported;    -- Heartbeat: commit. Ack: position. MatchReply: kept
    pledged: Reported;
    round: Round;
    question: Question;
  end;

  Progress: record
    position: Reported;
    early: Reported;
    kept: Position;
    round: Round;
    disk: Disk;
  end;

  Read: record
    round: Round;
    position: Reported;
    floor: Position;       -- for the invariants: what was committed when it was asked
  end;

  Role: enum { IsLearner, IsFollower, IsPreCandidate, IsCandidate, IsLeader };
  LogState: enum { Still, Appending, Stopping, Truncating };
  Order: enum { NoOrder, Stop, Truncate, Lead, Follow };

  Node: record
    id: Somebody;
    disk: Disk;
    state: State;
    kept: State;           -- on the disk
    log: Log;
    durable: Position;
    commit: Position;
    members: ChangeId;     -- the last of the log
    log_state: LogState;
    order: Order;          -- that the owner has not taken yet
    role: Role;
    leader: Somebody;

    -- A candidate's.
    votes: array [Id] of boolean;

    -- A leader's.
    leads: boolean;
    progress: array [Id] of Progress;
    round: Round;
    commit_told: Position;
    pledged: Reported;
    is_notice_spare: boolean;  -- all followers of its membership commit by themselves
    read_count: 0..READS;
    reads: array [0..READS] of Read;  -- from 1 on
    transfer_to: Somebody;
    is_transfer_told: boolean;
    owes_tail: boolean;
    unjudged: record       -- a request for a vote that waits for the tail
      candidate: Somebody;
      term: Term;
      log: Log;
    end;

    -- A follower's.
    is_matched: boolean;
    match_end: Position;
    question: Question;
    asked_term: Term;
    told: Reported;
    heard_round: Round;
    leader_commit: Position;
    leader_pledged: Reported;
    leader_disk: Disk;

    -- The owner's.
    source: Term;          -- of the stream that it records; 0: none
    publishes: boolean;
  end;

var
  durability: Durability;
  followers_commit: boolean;  -- the cluster's level allows it
  plant: Plant;
  node: array [Id] of Node;
  stream: array [Term] of Stream;
  change: array [ChangeId] of Change;
  changes: ChangeId;
  committed: Log;             -- for the invariants: the most that any member has committed

function least(a: Reported; b: Reported): Reported; begin return a < b ? a : b; end;
function most(a: Reported; b: Reported): Reported; begin return a > b ? a : b; end;

-- Logs ------------------------------------------------------------------------------------------------------------------

-- The term of the entry at `position` of a log that ends in `last`.
function term_at(last: Term; position: Position): Term;
var t: Term;
begin
  t := last;
  while t > 0 & position <= stream[t].base.length do t := stream[t].base.term; end;
  return t;
end;

function has_entry(whole: Log; term: Term; position: Position): boolean;
begin
  return position <= whole.length & term_at(whole.term, position) = term;
end;

function has(whole: Log; part: Log): boolean;
begin
  return has_entry(whole, part.term, part.length);
end;

procedure shorten(var l: Log; length: Position);
begin
  l.term := term_at(l.term, length);
  l.length := length;
end;

-- TermTable::reach: drops the terms above `term`.
procedure reach(var l: Log; term: Term);
begin
  while l.term > term do l := stream[l.term].base; end;
end;

-- The last membership of a log that has `known`.
function members_of(l: Log; known: ChangeId): ChangeId;
var k: ChangeId;
begin
  k := changes;
  while k > known & !has(l, change[k].entry) do k := k - 1; end;
  return k;
end;

-- Memberships (lib/raft/membership.cc) ------------------------------------------------------------------------------------

function admits(k: ChangeId; j: Id; disk: Disk): boolean;
begin
  return change[k].seat[j].kind != Absent & (change[k].seat[j].disk = UNNAMED | change[k].seat[j].disk = disk);
end;

function is_voter(k: ChangeId; j: Id; disk: Disk): boolean;
begin
  return change[k].seat[j].kind = Voter & admits(k, j, disk);
end;

function voters(k: ChangeId): 0..MEMBERS;
var count: 0..MEMBERS;
begin
  count := 0;
  for j: Id do
    if change[k].seat[j].kind = Voter then count := count + 1; end;
  end;
  return count;
end;

function names_disks(k: ChangeId): boolean;
begin
  return forall j: Id do change[k].seat[j].kind != Voter | change[k].seat[j].disk != UNNAMED end;
end;

function quorum(k: ChangeId): 0..MEMBERS;
begin
  if plant = QuorumTooSmall then return voters(k) / 2; end;
  return names_disks(k) | plant = EarlyQuorum ? voters(k) / 2 + 1 : voters(k);
end;

function may_become(k: ChangeId; next: Membership): boolean;
var differences: 0..2 * MEMBERS; was: Seat;
begin
  differences := 0;
  for j: Id do
    was := change[k].seat[j];
    if next[j].kind != Absent & next[j].disk = UNNAMED & (was.kind = Absent | was.disk != UNNAMED) then return false; end;
    if was.kind = Voter & next[j].kind = Voter then
      if was.disk != UNNAMED & was.disk != next[j].disk then differences := differences + 2; end;
    elsif was.kind = Voter | next[j].kind = Voter then
      differences := differences + 1;
    end;
  end;
  return differences <= 1 & exists j: Id do next[j].kind = Voter end;
end;
