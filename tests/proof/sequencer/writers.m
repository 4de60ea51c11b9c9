-- Gateways, replicas, and the rules of the search.
--
-- A gateway's batch may be any range of its messages, at any time. That covers all that BatchSender makes of the number `next` in
-- a Progress, and all that the network loses, repeats and delays. A replica's batch also says how far it had compared, so one
-- such batch at a time is kept on its way.

type
  ReplicaId: 1..2;
  Phase: enum { Running, Paused, Waiting, Ended, Parked };  -- Ended: it has diverged, or has handed over
  Replica: record
    read: Index;
    compared: Number;      -- its outbox begins after this
    made: Number;
    outputs: Outputs;      -- those up to `compared` are kept only for the invariant
    version: Version;      -- that it acts as
    phase: Phase;
  end;

var
  gateway: array [Gateway] of record
    epoch: Epoch;          -- 0 until its opening is answered
    freed: Number;
  end;
  replica: array [ReplicaId] of Replica;
  snapshot: Replica;
  batch: record
    first: Number;         -- 0: none is on its way
    last: Number;
    sender: 0..2;          -- 0 without a switch, where it does not matter
    compared: Number;
    outputs: Outputs;
    term: 0..LEADERS;      -- not 0: only this leader may take it (eager.m)
  end;
  ahead: record            -- replica 1 has read entries that its feed has not confirmed (eager.m)
    term: 0..LEADERS;      -- of those entries; 0: there are none
    confirmed: Index;
  end;
  term_of: array [Index] of 0..LEADERS;  -- of each entry; 0: the present one. It is kept only with EAGER
  leaders: 1..LEADERS;
  restarts: 0..RESTARTS;
  mistakes: 0..MISTAKES;

function count_of(kind: EntryKind): Index;
var count: Index;
begin
  count := 0;
  for i: Index do
    if entry[i].kind = kind then count := count + 1; end;
  end;
  return count;
end;

function openings_by(g: Gateway): Index;
var count: Index;
begin
  count := 0;
  for i: Index do
    if entry[i].kind = Opened & entry[i].writer = g then count := count + 1; end;
  end;
  return count;
end;

function hands_over(): boolean; begin return WAY != NoSwitch & WAY != InPlace; end;

-- The versions that a replica's build can act as. In place, replica 1 has both, and replica 2 is of the old build. In a
-- hand-over, replica 1 has the old version and replica 2 the new one.
function knows(r: 0..2; version: Version): boolean;
begin
  return hands_over() ? version = r - 1 : version = 0 | r = 1;
end;

-- After a hand-over the new version also sends what the old one has left in the outbox.
function may_answer(r: 0..2; cause: Index): boolean;
begin
  if WAY = FromParked | WAY = AndBack then return !is_hand_over_open() & knows(r, active_at(length)); end;
  return knows(r, active_at(cause)) | plant = AnyVersionWrites
         | (r = 2 & last_of(plant = WritesBeforeDone ? Begun : Done, length) > 0);
end;

procedure take_snapshot(r: ReplicaId);
begin
  snapshot := replica[r];
  if plant = QueueNotInSnapshot then snapshot.made := snapshot.compared; end;
end;

-- Replica::deliver, compare and on_refused, for the next entry.
procedure read_entry(r: ReplicaId; var p: Replica; is_wrong: boolean);
var e: Entry;
begin
  p.read := p.read + 1;
  e := entry[p.read];
  if e.kind = Sequenced & e.source = OfGateway then
    p.made := p.made + 1;
    p.outputs[p.made].cause := p.read;
    p.outputs[p.made].version := p.version;
    p.outputs[p.made].is_wrong := is_wrong;
    if plant = SwitchedLate & r = 1 then p.version := active_at(p.read); end;
  elsif uses_number(p.read, OfGroup) then
    if e.number > p.made | (e.kind = Sequenced & e.output != p.outputs[e.number]) then
      cover true "a replica diverges";
      clear p;
      p.phase := Ended;
    else
      p.compared := e.number;
    end;
  elsif e.kind = Switched & knows(r, 1) & plant != SwitchedLate then
    p.version := 1;
  elsif WAY = AndBack & r = 1 & last_of(Abandoned, commit) > 0 then
    p.phase := Running;
  elsif e.kind = Begun & WAY != FromParked then
    p.phase := Paused;
    take_snapshot(r);
  elsif e.kind = (r = 1 ? Cancelled : Done) | (e.kind = Cancelled & plant = WritesBeforeDone) then
    p.phase := Running;
  elsif e.kind = Cancelled | e.kind = Done | e.kind = Abandoned then
    clear p;
    p.phase := Ended;
  end;
end;

function is_ahead(r: ReplicaId): boolean; begin return r = 1 & ahead.term != 0; end;

-- Leader::append_batch waits until it has applied the cause of a replica's last output. An eager batch of its own term need not
-- wait while only messages are unapplied.
function takes_outputs(): boolean;
begin
  return batch.first > 0 & takes(OfGroup, applied[OfGroup].epoch, batch.first, batch.last)
         & (batch.term = 0 | batch.term = leaders | plant = TakenInLaterTerm)
         & (batch.outputs[batch.last].cause <= applied_to
            | (batch.term != 0 & batch.outputs[batch.last].cause <= length
               & forall i: Index do i <= applied_to | i > length | entry[i].kind = Sequenced end))
         & forall number: Number do
             number < batch.first | number > batch.last | may_answer(batch.sender, batch.outputs[number].cause)
           end;
end;

startstate "start"
begin
  plant := NoPlant;
  clear entry;
  clear applied;
  clear gateway;
  clear replica;
  clear snapshot;
  clear batch;
  clear ahead;
  clear term_of;
  length := 0;
  applied_to := 0;
  leaders := 1;
  restarts := 0;
  mistakes := 0;
  clear cursor;
  applied[OfGroup].epoch := 1;
  for r: ReplicaId do
    if r > REPLICAS then replica[r].phase := Ended; end;
  end;
  if hands_over() then replica[2].phase := Waiting; end;
  if GATEWAYS = 1 then
    append(Opened, OfGateway, 0, 0, 1);
    gateway[1].epoch := 1;
  end;
  begin_leading();
end;

-- The log -----------------------------------------------------------------------------------------------------------------------

rule "commit" commit < length ==> begin commit := end_of_batch(commit + 1); end;

rule "apply" applied_to < commit ==> begin apply_until(end_of_batch(applied_to + 1)); end;

ruleset kept: Index do
  rule "change leader" leaders < LEADERS & commit <= kept & kept <= length & !entry[kept].continues ==>
  begin
    cover kept < length "a tail is dropped";
    for i: Index do
      if i > kept then
        clear entry[i];
        term_of[i] := 0;
      elsif EAGER & i > 0 & term_of[i] = 0 then
        term_of[i] := leaders;
      end;
    end;
    length := kept;
    leaders := leaders + 1;
    begin_leading();
  end;
end;

-- Gateways ----------------------------------------------------------------------------------------------------------------------

ruleset g: Gateway do
  -- Openings::judge. A request may arrive twice. One that has been answered is repeated only as that of a present writer.
  rule "open" GATEWAYS > 1 & may_open(OfGateway) & !applied[OfGateway].is_fenced[g] & openings_by(g) < 2
    & (gateway[g].epoch = 0 | applied[OfGateway].writer = g) ==>
  begin open(OfGateway, g); end;

  rule "answer opening" gateway[g].epoch = 0 & applied[OfGateway].writer = g ==>
  begin gateway[g].epoch := applied[OfGateway].epoch; end;

  ruleset first: Number; last: Number; is_refused: boolean do
    rule "take messages" first > 0 & last <= MESSAGES & takes(OfGateway, gateway[g].epoch, first, last) & !is_hand_over_open()
      & (!is_refused | (REFUSALS & count_of(Refused) = 0)) ==>
    var none: Outputs;
    begin
      clear none;
      cover gateway[g].epoch > 1 "a second epoch writes";
      append_batch(is_refused ? Refused : Sequenced, OfGateway, g, first, last, none);
    end;
  end;

  rule "progress" GATEWAYS > 1 & gateway[g].epoch != 0 & gateway[g].epoch = applied[OfGateway].epoch ==>
  begin
    assert cursor[OfGateway].next > applied[OfGateway].sequence "the leader has appended all that is applied";
    gateway[g].freed := plant = ProgressToldEarly ? cursor[OfGateway].next - 1 : applied[OfGateway].sequence;
  end;
end;

-- Leader::remove_disconnected.
rule "gone" GATEWAYS > 1 & count_of(Gone) = 0 & cursor[OfGateway].epoch != 0 & !cursor[OfGateway].is_opening ==>
begin
  append(Gone, OfGateway, applied[OfGateway].epoch, 0, 0);
  cursor[OfGateway].epoch := 0;
end;

invariant "a gateway frees only what is committed"
  forall g: Gateway do
    gateway[g].freed = 0
    | exists i: Index do i <= commit & uses_number(i, OfGateway) & entry[i].writer = g & entry[i].number = gateway[g].freed end
  end;

-- Replicas ----------------------------------------------------------------------------------------------------------------------

ruleset r: ReplicaId do
  ruleset is_wrong: boolean do
    rule "read the feed" (replica[r].phase = Running | replica[r].phase = Paused) & !is_ahead(r)
      & replica[r].read < (plant = FeedBeyondCommit ? length : commit)
      & (!is_wrong | (r = 2 & mistakes < MISTAKES & uses_number(replica[r].read + 1, OfGateway))) ==>
    begin
      if is_wrong then mistakes := mistakes + 1; end;
      read_entry(r, replica[r], is_wrong);
      while entry[replica[r].read].continues do read_entry(r, replica[r], false); end;
    end;
  end;

  ruleset first: Number; last: Number do
    rule "send outputs" (replica[r].phase = Running | (replica[r].phase = Paused & r = 1))
      & replica[r].compared < first & first <= last & last <= replica[r].made & batch.first = 0 ==>
    begin
      batch.first := first;
      batch.last := last;
      batch.sender := WAY = NoSwitch ? 0 : r;
      batch.compared := replica[r].compared;
      batch.term := r = 1 ? ahead.term : 0;
      for number: Number do
        if number <= last then batch.outputs[number] := replica[r].outputs[number]; end;
      end;
    end;
  end;

  rule "snapshot" restarts < RESTARTS & replica[r].phase = Running & (!is_ahead(r) | plant = UncommittedSnapshot) ==>
  begin take_snapshot(r); end;

  rule "restart" restarts < RESTARTS & r <= REPLICAS & may_open(OfGroup) & knows(r, snapshot.version)
    & (snapshot.version = active_at(snapshot.read) | plant = AnySnapshotLoads) ==>
  begin
    cover snapshot.made > snapshot.compared "a snapshot has outputs that the log may lack";
    restarts := restarts + 1;
    replica[r] := snapshot;
    if r = 1 then clear ahead; end;
    clear snapshot;
    open(OfGroup, 0);
  end;
end;

rule "lose outputs" batch.first > 0 ==> begin clear batch; end;

-- The batch stays on its way, so it may arrive again.
rule "take outputs" takes_outputs() & (continues(batch.compared, batch.outputs) | plant = CopiesMixed) ==>
begin
  append_batch(Sequenced, OfGroup, 0, batch.first, batch.last, batch.outputs);
  assert forall i: Index do
      entry[i].kind != Sequenced | entry[i].source != OfGroup | entry[i].output = batch.outputs[entry[i].number]
    end "one replica has computed all outputs that the log has";
  cover batch.outputs[batch.last].cause > commit "an output is taken before its cause is committed";
  cover batch.outputs[batch.last].version = 1 "the new version writes";
  cover WAY = FromParked & batch.outputs[batch.last].version = 1 & batch.outputs[batch.last].cause < last_of(Begun, length)
    "the other version answers what the parked one has left";
  cover WAY = AndBack & batch.outputs[batch.last].cause > last_of(Done, length)
    & batch.outputs[batch.last].cause < last_of(Abandoned, length) "the former version answers what the abandoned one has left";
  cover hands_over() & batch.sender = 2 & batch.outputs[batch.last].version = 0
    "the new version sends an output of the old one";
end;

rule "refuse outputs" REFUSALS & count_of(Refused) = 0 & takes_outputs() ==>
begin append_batch(Refused, OfGroup, 0, batch.first, batch.last, batch.outputs); end;

invariant "a replica frees only what is committed"
  forall r: ReplicaId do
    is_ahead(r) | replica[r].compared = 0 | (place_of_output(replica[r].compared) > 0 & place_of_output(replica[r].compared) <= commit)
  end;

-- Switches ----------------------------------------------------------------------------------------------------------------------

rule "switch" WAY != NoSwitch & WAY != FromParked & count_of(Switched) + count_of(Begun) = 0 ==>
begin append(WAY = InPlace ? Switched : Begun, OfGroup, 0, 0, 0); end;

-- The new version takes over the outbox, whose outputs stay those of the old version.
rule "load the old version's snapshot" replica[2].phase = Waiting & snapshot.phase = Paused ==>
begin
  replica[2] := snapshot;
  replica[2].version := 1;
  if plant = PendingDropped then replica[2].made := snapshot.compared; end;
end;

rule "finish hand-over" is_hand_over_open() & replica[2].phase = Paused ==> begin append(Done, OfGroup, 0, 0, 0); end;

rule "cancel hand-over" is_hand_over_open() ==> begin append(Cancelled, OfGroup, 0, 0, 0); end;
