-- The rules of the search: one for each input of raft::Node and each step of its owner. configurations.py explains the constants.

var
  crashes: 0..CRASHES;
  reads_asked: 0..READS;
  awake: 0..MEMBERS;

-- The first VOTERS members are interchangeable, so it is enough that they take their first steps in the order of their ids.
function may_act(i: Id): boolean; begin return i <= awake + 1 | i > VOTERS; end;

function commands(): Position;
var count: Position;
begin
  count := 0;
  for t: Term do
    if stream[t].length > 0 then count := count + stream[t].length - stream[t].base.length - 1; end;
  end;
  return count - changes;
end;

procedure keep_state(var n: Node);
begin
  for s: Slot do
    if network[s].sender = n.id then network[s].waits := false; end;
  end;
  on_state_durable(n, n.state);
end;

procedure ready(var n: Node);
begin
  collect(n, false);
  obey(n);
end;

-- Follows each input. It does at once whatever the configuration does not make a step of its own.
procedure finish_turn(var n: Node);
var is_done: boolean;
begin
  if n.id = awake + 1 & n.id <= VOTERS then awake := n.id; end;
  is_done := false;
  while !is_done do
    if !SLOW_STATE & n.kept != n.state then keep_state(n); end;
    if !LATE_READY then ready(n); end;
    if !SLOW_RECORD & n.publishes & n.log.length < stream[n.source].length then
      record_log(n, stream[n.source].length, SLOW_SYNC ? n.durable : stream[n.source].length);
    elsif !SLOW_STOP & may_finish_stop(n) then
      finish_stop(n);
    elsif !SLOW_CUT & may_finish_cut(n) then
      on_truncated(n);
    else
      is_done := true;
    end;
  end;
end;

-- The messages that still wait for the member's state die with its process. Those on their way to it do not reach its next disk,
-- because a message is accepted only by the process that it was sent to (lib/decisions/0116).
procedure end_process(i: Id; is_disk_lost: boolean);
var s: 0..UNDER_WAY;
begin
  crashes := crashes + 1;
  s := UNDER_WAY;
  while s > 0 do
    if (network[s].sender = i & network[s].waits) | (is_disk_lost & network[s].receiver = i) then lose(s); end;
    s := s - 1;
  end;
end;

-- A message to everybody reaches more members here than is_sent_to names, which only adds to what is searched.
function is_for(s: Slot; i: Id): boolean;
begin
  return network[s].kind != NoMessage & !network[s].waits
         & (network[s].receiver = i | (network[s].receiver = EVERYBODY & network[s].sender != i));
end;

procedure deliver(s: Slot; i: Id; stays: boolean; wins_tie: boolean);
var m: Message;
begin
  m := network[s];
  if m.disk = node[m.sender].disk then check_leaving(m); end;
  if !stays then lose(s); end;
  -- A member that has heard its leader recently ignores or refuses a request, which is like a loss.
  step(node[i], m, false, wins_tie);
  finish_turn(node[i]);
end;

-- Delivers the leader's message to each member in turn, and then the replies and their replies.
procedure exchange();
var m: Message;
begin
  m := network[1];
  for i := 2 to VOTERS do
    clear network;
    step(node[i], m, false, false);
    finish_turn(node[i]);
    while network[1].kind != NoMessage do
      if network[1].waits then
        keep_state(node[network[1].sender]);
      elsif network[1].receiver = EVERYBODY then
        lose(1);
      else
        deliver(1, network[1].receiver, false, false);
      end;
    end;
  end;
end;

-- Member 1 leads term 1, and all voters have committed its first entry.
procedure warm_up();
begin
  ask_for_votes(node[1], false);
  keep_state(node[1]);
  exchange();
  for turn := 1 to 5 do
    for i := 1 to VOTERS do
      if may_record(node[i], 1, 1) then record_log(node[i], 1, 1); end;
      ready(node[i]);
    end;
    clear network;
    send_heartbeats(node[1]);
    exchange();
  end;
  assert forall i: Id do i > VOTERS | node[i].commit = 1 end "the cluster is warm";
  awake := 1;
end;

startstate "start"
begin
  durability := DURABILITY;
  followers_commit := FOLLOWERS_COMMIT;
  plant := NoPlant;
  clear network;
  crashes := 0;
  reads_asked := 0;
  awake := 0;
  found_cluster(VOTERS, !UNNAMED_DISKS);
  if WARM then warm_up(); end;
end;

ruleset s: Slot do
  rule "lose" network[s].kind != NoMessage ==> begin lose(s); end;

  ruleset i: Id; stays: boolean do
    rule "step" is_for(s, i) & may_act(i) & (network[s].kind != TimeoutNow | network[s].term < TERMS) ==>
    begin deliver(s, i, stays, false); end;

    rule "step and lose a tie" is_for(s, i) & node[i].role = IsPreCandidate & network[s].kind = VoteRequest ==>
    begin deliver(s, i, stays, true); end;
  end;
end;

ruleset i: Id do
  rule "election timeout" node[i].state.term < TERMS & may_act(i) & may_time_out(node[i]) ==>
  begin
    -- Without the pre-vote, the request is one that even a leader heeds.
    if PRE_VOTE then ask_for_pre_votes(node[i]); else ask_for_votes(node[i], true); end;
    finish_turn(node[i]);
  end;

  -- Without a slow stop or cut, a candidate's log is still the one that its request has named.
  rule "a copy of the request turns up" LATE_COPIES & !SLOW_STOP & !SLOW_CUT & !LATE_READY & node[i].role = IsCandidate ==>
  begin send_request(node[i], !PRE_VOTE); end;

  rule "heartbeat" node[i].role = IsLeader & network[UNDER_WAY].kind = NoMessage ==>
  begin send_heartbeats(node[i]); finish_turn(node[i]); end;

  ruleset successor: Somebody do
    rule "step down" HAND_OVER & node[i].role = IsLeader & successor != i ==>
    begin step_down(node[i], successor); finish_turn(node[i]); end;
  end;

  ruleset target: Id do
    rule "transfer" HAND_OVER & may_transfer(node[i], target) & node[i].transfer_to = NOBODY ==>
    begin transfer(node[i], target); finish_turn(node[i]); end;
  end;

  rule "ready" LATE_READY & may_act(i) ==> begin ready(node[i]); finish_turn(node[i]); end;

  rule "keep state" node[i].kept != node[i].state ==> begin keep_state(node[i]); finish_turn(node[i]); end;

  rule "publish" may_publish(node[i]) & commands() < COMMANDS ==> begin publish(node[i]); finish_turn(node[i]); end;

  rule "record" node[i].log.length < ENTRIES & may_record(node[i], node[i].log.length + 1, node[i].durable) ==>
  begin
    record_log(node[i], node[i].log.length + 1, SLOW_SYNC | durability = InMemory ? node[i].durable : node[i].log.length + 1);
    finish_turn(node[i]);
  end;

  rule "sync" SLOW_SYNC & node[i].durable < node[i].log.length & may_record(node[i], node[i].log.length, node[i].durable + 1) ==>
  begin record_log(node[i], node[i].log.length, node[i].durable + 1); finish_turn(node[i]); end;

  rule "finish stop" may_finish_stop(node[i]) ==> begin finish_stop(node[i]); finish_turn(node[i]); end;

  rule "finish cut" may_finish_cut(node[i]) ==> begin on_truncated(node[i]); finish_turn(node[i]); end;

  rule "read" reads_asked < READS & node[i].role = IsLeader ==>
  begin reads_asked := reads_asked + 1; ask_read(node[i]); finish_turn(node[i]); end;

  ruleset length: Position do
    rule "crash" crashes < CRASHES & length <= node[i].log.length & may_act(i) & may_restart(node[i], node[i].kept, length) ==>
    begin end_process(i, durability = InMemory); restart(node[i], node[i].kept, length); finish_turn(node[i]); end;
  end;

  rule "lose disk" LOSE_DISKS & crashes < CRASHES & may_act(i) ==>
  begin end_process(i, true); lose_disk(node[i]); finish_turn(node[i]); end;
end;

-- Gives member j a seat of another kind, on its present disk.
procedure reseat(var next: Membership; j: Id; kind: SeatKind);
begin
  next[j].kind := kind;
  next[j].disk := kind = Absent ? UNNAMED : node[j].disk;
end;

function may_reseat(var n: Node; j: Id; kind: SeatKind): boolean;
var next: Membership;
begin
  next := change[n.members].seat;
  reseat(next, j, kind);
  return kind != change[n.members].seat[j].kind & (kind = Absent | names_disks(n.members)) & may_publish_membership(n, next);
end;

-- The leader may have heard `stale` last on its first disk.
procedure name_disks(var next: Membership; stale: Somebody);
begin
  for j: Id do
    if next[j].kind != Absent then next[j].disk := j = stale ? 1 : node[j].disk; end;
  end;
end;

function may_name_disks(var n: Node; stale: Somebody): boolean;
var next: Membership;
begin
  next := change[n.members].seat;
  name_disks(next, stale);
  return !names_disks(n.members) & stale != n.id & may_publish_membership(n, next);
end;

ruleset i: Id do
  ruleset j: Id; kind: SeatKind do
    rule "change membership" changes < CHANGES & node[i].publishes & (LEARNERS | kind != Learner)
      & may_reseat(node[i], j, kind) ==>
    var next: Membership;
    begin
      next := change[node[i].members].seat;
      reseat(next, j, kind);
      publish_membership(node[i], next);
      finish_turn(node[i]);
    end;
  end;

  ruleset stale: Somebody do
    rule "name disks" changes < CHANGES & node[i].publishes & may_name_disks(node[i], stale) ==>
    var next: Membership;
    begin
      next := change[node[i].members].seat;
      name_disks(next, stale);
      publish_membership(node[i], next);
      finish_turn(node[i]);
    end;
  end;
end;
