-- For each planted bug, a sequence of steps in which it breaks an invariant. Without the bug the same sequence breaks none: a
-- step whose guard is false, or whose message was never sent, is left out.

type Delay: enum { OfState, OfRecording, OfSync, OfCut };
type Input: enum { Started, Stored, Collected, Recorded, Stopped, Cut, Took, Resigned, Campaigned, Beat, WasAsked };

var
  is_played: boolean;
  is_slow: array [Id] of array [Delay] of boolean;
  delayed: Message;
  taken: Message;

-- Member i has had this input. lockstep/sequences.cc gives it to a raft::Node too, and compares the two.
procedure mirror(input: Input; i: Id); begin end;

procedure start_cluster(count: Id; is_named: boolean);
begin
  found_cluster(count, is_named);
  for i: Id do mirror(Started, i); end;
end;

-- The owner of member i does all that it can, and is not slow at.
procedure settle(i: Id);
var published: Position;
begin
  for turn := 1 to 4 do
    if !is_slow[i][OfState] then
      for j: Somebody do
        for kind: Kind do post[i][j][kind].waits := false; end;
      end;
      on_state_durable(node[i], node[i].state); mirror(Stored, i);
    end;
    collect(node[i], false); mirror(Collected, i);
    obey(node[i]);
    published := stream[node[i].source].length;
    if node[i].publishes & !is_slow[i][OfRecording] then
      record_log(node[i], published, is_slow[i][OfSync] ? node[i].durable : published); mirror(Recorded, i);
    end;
    if may_finish_stop(node[i]) then finish_stop(node[i]); mirror(Stopped, i); end;
    if may_finish_cut(node[i]) & !is_slow[i][OfCut] then on_truncated(node[i]); mirror(Cut, i); end;
    assert leaders_have_what_is_committed() "each later leader has what is committed";
    assert commit_is_on_a_quorum() "what is committed is durable on a quorum";
  end;
end;

procedure take(i: Id; m: Message);
begin
  if m.kind = NoMessage | m.waits then return; end;
  check_leaving(m);
  taken := m;
  step(node[i], m, false, false); mirror(Took, i);
  settle(i);
end;

procedure pass(kind: Kind; sender: Id; receiver: Id);
begin
  take(receiver, post[sender][kind = VoteRequest | kind = Heartbeat ? EVERYBODY : receiver][kind]);
end;

procedure campaign(i: Id; term: Term);
begin
  if node[i].role = IsLeader then step_down(node[i], NOBODY); mirror(Resigned, i); end;
  while node[i].state.term < term & may_time_out(node[i]) do ask_for_votes(node[i], true); mirror(Campaigned, i); end;
  settle(i);
end;

procedure vote(voter: Id; candidate: Id);
begin
  pass(VoteRequest, candidate, voter);
  pass(VoteReply, voter, candidate);
end;

-- The follower hears its leader, and finds out what its log has in common with the leader's.
procedure join(follower: Id; leader: Id);
begin
  -- The first heartbeat may only stop its log.
  for beat := 1 to 2 do
    if node[leader].role = IsLeader then send_heartbeats(node[leader]); mirror(Beat, leader); end;
    pass(Heartbeat, leader, follower);
  end;
  if !node[follower].is_matched then
    pass(MatchRequest, follower, leader);
    pass(MatchReply, leader, follower);
  end;
end;

procedure copy(follower: Id; length: Position);
begin
  if may_record(node[follower], length, length) then record_log(node[follower], length, length); mirror(Recorded, follower); end;
  settle(follower);
end;

procedure follow(follower: Id; leader: Id; length: Position);
begin
  join(follower, leader);
  copy(follower, length);
  pass(Ack, follower, leader);
end;

procedure command(i: Id);
begin
  if may_publish(node[i]) then publish(node[i]); end;
  settle(i);
end;

procedure add_member(i: Id; j: Id; kind: SeatKind);
var next: Membership;
begin
  next := change[node[i].members].seat;
  next[j].kind := kind;
  next[j].disk := node[j].disk;
  assert may_publish_membership(node[i], next) "the sequence is written rightly";
  publish_membership(node[i], next);
  settle(i);
end;

procedure read_at(i: Id);
begin
  if node[i].role = IsLeader then ask_read(node[i]); mirror(WasAsked, i); end;
  settle(i);
end;

-- Member 1 leads term 1, and all voters have committed its first entry.
procedure warm_up(count: Id);
begin
  start_cluster(count, true);
  campaign(1, 1);
  for j := 2 to count do vote(j, 1); end;
  for j := 2 to count do follow(j, 1, 1); end;
  for j := 2 to count do join(j, 1); end;
  assert node[count].commit = 1 "the sequence is written rightly";
end;

-- Members 2 and 3 go on in term 2, and member 1 does not know.
procedure leave_leader_behind();
begin
  warm_up(3);
  campaign(2, 2);
  vote(3, 2);
  follow(3, 2, 2);
end;

-- Member 2 receives an entry that member 1 has published and not recorded.
procedure overtake_leader();
begin
  warm_up(3);
  is_slow[1][OfRecording] := true;
  command(1);
  copy(2, 2);
end;

function plays(p: Plant): boolean; begin return !is_played & (plant = p | plant = NoPlant); end;

procedure begin_with(d: Durability; do_followers_commit: boolean);
begin
  is_played := true;
  durability := d;
  followers_commit := do_followers_commit;
  start_cluster(3, true);
end;

startstate "start"
begin
  begin_with(AtQuorum, false);
  is_played := false;
  plant := NoPlant;
  clear post;
  clear is_slow;
  clear delayed;
  clear taken;
end;

rule "a vote leaves before it is stored" plays(VoteNotPersisted) ==>
begin
  begin_with(AtQuorum, false);
  is_slow[2][OfState] := true;
  campaign(1, 1); vote(2, 1);
end;

rule "the only voter crashes before its own vote is stored" plays(OwnVoteNotStored) ==>
begin
  begin_with(AtQuorum, false);
  start_cluster(1, true);
  is_slow[1][OfState] := true;
  is_slow[1][OfRecording] := true;
  campaign(1, 1);
  restart(node[1], node[1].kept, 0); mirror(Started, 1);
  is_slow[1][OfState] := false;
  campaign(1, 1);
end;

-- Figure 8 of the paper on Raft.
rule "a quorum holds an entry of an earlier term, which is cut all the same" plays(CommitOfEarlierTerm) ==>
begin
  begin_with(AtQuorum, false);
  campaign(1, 1); vote(3, 1);
  campaign(2, 2); vote(3, 2);
  campaign(1, 3); vote(3, 1); follow(3, 1, 1);
  campaign(2, 4); vote(3, 2);
end;

rule "a follower hears of a commit before it has the entry" plays(ApplyBeyondLog) ==>
begin
  begin_with(AtQuorum, false);
  warm_up(3);
  command(1); follow(2, 1, 2); join(3, 1);
end;

rule "a former leader has an entry that its successor lacks" plays(LostTruncation) ==>
begin
  begin_with(AtQuorum, false);
  leave_leader_behind();
  command(1); command(2); follow(1, 2, 3); join(1, 2);
  cover node[1].commit = 3 "a commit follows a cut";
end;

rule "a former leader is asked to read" plays(StaleRead) ==>
begin
  begin_with(AtQuorum, false);
  leave_leader_behind();
  read_at(1);
end;

rule "a former leader asks for acknowledgements" plays(StaleLeaderTrusted) ==>
begin
  begin_with(AtQuorum, false);
  leave_leader_behind();
  command(1); follow(3, 1, 2);
end;

rule "a voter loses its disk before the log names it" plays(EarlyQuorum) ==>
begin
  begin_with(AtQuorum, false);
  start_cluster(3, false);
  campaign(1, 1); vote(2, 1);
  lose_disk(node[2]); mirror(Started, 2);
  campaign(3, 1); vote(2, 3);
end;

rule "a leader loses its disk and asks for the same term again" plays(VoteGrantedAgain) ==>
begin
  begin_with(AtQuorum, false);
  start_cluster(3, false);
  campaign(1, 1); vote(2, 1); vote(3, 1);
  lose_disk(node[1]); mirror(Started, 1);
  campaign(1, 1); vote(2, 1); vote(3, 1);
end;

rule "two members campaign alone" plays(QuorumTooSmall) ==>
begin
  begin_with(AtQuorum, false);
  campaign(1, 1); campaign(2, 1);
end;

-- Member 1 counts itself and member 6 among six voters. Its log is cut, and member 5 makes them three of five.
rule "a candidate's log is cut back to a smaller membership" plays(VotesOutliveMembership) ==>
begin
  begin_with(AtQuorum, false);
  warm_up(5);
  add_member(1, 6, Voter);
  campaign(2, 2); vote(3, 2); vote(4, 2);
  is_slow[1][OfCut] := true;
  join(1, 2);
  campaign(1, 3); vote(6, 1);
  is_slow[1][OfCut] := false;
  settle(1);
  vote(5, 1);
  campaign(2, 3); vote(3, 2); vote(4, 2);
end;

rule "an acknowledgement arrives after its sender has restarted" plays(CutInOwnTerm) ==>
begin
  begin_with(AtQuorum, false);
  overtake_leader();
  delayed := post[2][1][Ack];
  restart(node[2], node[2].kept, 2); mirror(Started, 2);
  join(2, 1);
  is_slow[1][OfRecording] := false;
  take(1, delayed);
end;

rule "one follower of five voters has an entry" plays(TwoOfFiveCommit) ==>
begin
  begin_with(AtQuorum, true);
  warm_up(5);
  command(1); follow(2, 1, 2);
end;

rule "one follower has an entry that all must have" plays(TwoOfAllCommit) ==>
begin
  begin_with(AtAll, true);
  warm_up(3);
  command(1); follow(2, 1, 2);
end;

rule "only a learner has an entry" plays(LearnerCommits) ==>
begin
  begin_with(AtQuorum, true);
  warm_up(3);
  add_member(1, 4, Learner); follow(2, 1, 2);
  command(1); follow(4, 1, 3);
end;

rule "a follower syncs before its leader" plays(PledgedBeforeSync) ==>
begin
  begin_with(AtQuorum, true);
  warm_up(3);
  is_slow[1][OfSync] := true;
  command(1); follow(2, 1, 2);
end;

rule "a leader is asked for its vote before it has recorded its tail" plays(TailNotRecorded) | plays(VoteBeforeTail) ==>
begin
  begin_with(InMemory, true);
  overtake_leader();
  campaign(3, 2); vote(1, 3);
end;

rule "a leader reads while a follower has committed more" plays(ReadBehindFollower) ==>
begin
  begin_with(InMemory, true);
  overtake_leader();
  read_at(1); follow(3, 1, 1);
end;
