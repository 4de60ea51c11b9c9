-- The sequencer's log and its leader (lib/sequencer/order, lib/sequencer/leader). The consensus is assumed to be right: the log
-- has a committed part, and a tail that a change of leader may drop. configurations.py explains the constants.
--
-- There are two sources: the name of a gateway, which several processes open in turn, and an application, whose replicas answer
-- each message of that name with one output. An entry holds one message, so its place in the log is its index.
--
-- README.md states the rules of the switch of versions, and where the code differs.

type
  Plant: enum {
    NoPlant, OrderNotRebuilt, ProgressToldEarly, OverlapNotCut, FeedBeyondCommit, QueueNotInSnapshot, ReplicaFences, CopiesMixed,
    OpeningNotAwaited, AnyVersionWrites, SwitchedLate, AnySnapshotLoads, PendingDropped, WritesBeforeDone, OutputsUnchecked,
    TailUnchecked, TakenInLaterTerm, UncommittedSnapshot, OutlivesCut
  };
  Way: enum { NoSwitch, InPlace, ByHandOver, FromParked, AndBack };

  Index: 0..ENTRIES;
  Number: 0..MESSAGES * GATEWAYS + 1;
  Epoch: 0..GATEWAYS + RESTARTS + 1;
  Gateway: 1..GATEWAYS;
  Writer: 0..GATEWAYS;     -- 0: nobody
  Version: 0..1;
  Source: enum { OfGateway, OfGroup };

  Output: record
    cause: Index;
    version: Version;      -- whose rules computed it; no guard reads this, but sums of different outputs differ
    is_wrong: boolean;
  end;
  Outputs: array [Number] of Output;

  EntryKind: enum { NoEntry, Opened, Sequenced, Refused, Gone, Switched, Begun, Done, Cancelled, Abandoned };
  Entry: record
    kind: EntryKind;
    source: Source;
    epoch: Epoch;
    number: Number;
    writer: Writer;
    output: Output;
    continues: boolean;    -- the next entry belongs to the same batch
  end;

  -- SourceState: what the applied entries have made of a source.
  Applied: record
    epoch: Epoch;
    sequence: Number;
    writer: Writer;
    is_gone: boolean;
    is_fenced: array [Gateway] of boolean;
  end;

  -- LeaderOrder::Cursor: the same, with all that the leader has appended since.
  Cursor: record
    epoch: Epoch;          -- 0: nobody may write
    next: Number;
    is_opening: boolean;
  end;

var
  plant: Plant;
  entry: array [Index] of Entry;  -- from 1 on
  length: Index;
  commit: Index;
  applied_to: Index;
  applied: array [Source] of Applied;
  cursor: array [Source] of Cursor;
  first_mark: Number;             -- GroupCopies knows the outputs after this one

function last_of(kind: EntryKind; until: Index): Index;
var i: Index;
begin
  i := until;
  while i > 0 & entry[i].kind != kind do i := i - 1; end;
  return i;
end;

-- The entry Begun of a parked replica names its place as a cause.
function active_at(i: Index): Version;
begin
  if entry[last_of(Begun, length)].output.cause > 0 then
    return last_of(Done, length) > 0 & i > entry[last_of(Begun, length)].output.cause ? 1 : 0;
  end;
  if last_of(Abandoned, length) > 0 then return 0; end;
  return last_of(Switched, i) > 0 | last_of(Done, i) > 0 ? 1 : 0;
end;

function is_hand_over_open(): boolean;
begin
  return last_of(Begun, length) > 0 & last_of(Done, length) = 0 & last_of(Cancelled, length) = 0;
end;

function uses_number(i: Index; source: Source): boolean;
begin
  return (entry[i].kind = Sequenced | entry[i].kind = Refused) & entry[i].source = source;
end;

-- Where the log has the group's output `number`; 0: nowhere.
function place_of_output(number: Number): Index;
var i: Index;
begin
  i := length;
  while i > 0 & !(uses_number(i, OfGroup) & entry[i].number = number) do i := i - 1; end;
  return i;
end;

procedure append(kind: EntryKind; source: Source; epoch: Epoch; number: Number; writer: Writer);
begin
  length := length + 1;
  entry[length].kind := kind;
  entry[length].source := source;
  entry[length].epoch := epoch;
  entry[length].number := number;
  entry[length].writer := writer;
end;

-- OrderState::apply, and LeaderOrder::on_opened.
procedure apply(e: Entry; var s: Applied; var c: Cursor);
begin
  switch e.kind
    case Sequenced, Refused:
      s.sequence := e.number;
    case Opened:
      if e.source = OfGateway ? !s.is_fenced[e.writer] & s.writer != e.writer : plant = ReplicaFences then
        if s.writer != 0 then s.is_fenced[s.writer] := true; end;
        s.epoch := s.epoch + 1;
        s.sequence := 0;
        s.writer := e.writer;
        s.is_gone := false;
      end;
      c.is_opening := false;
      if c.epoch != s.epoch then
        c.epoch := s.epoch;
        c.next := s.sequence + 1;
      end;
    case Gone:
      if e.epoch = s.epoch then
        s.writer := 0;
        s.is_gone := true;
      end;
  end;
end;

procedure apply_until(i: Index);
begin
  while applied_to < i do
    applied_to := applied_to + 1;
    apply(entry[applied_to], applied[entry[applied_to].source], cursor[entry[applied_to].source]);
  end;
end;

function end_of_batch(i: Index): Index;
var last: Index;
begin
  last := i;
  while entry[last].continues do last := last + 1; end;
  return last;
end;

-- Leader::begin_leading. The first entry of the term has committed all that the new leader's log had, and is applied.
procedure begin_leading();
begin
  commit := length;
  apply_until(length);
  if plant = OrderNotRebuilt then return; end;
  for source: Source do
    cursor[source].epoch := applied[source].is_gone ? 0 : applied[source].epoch;
    cursor[source].next := applied[source].sequence + 1;
    cursor[source].is_opening := false;
  end;
  first_mark := applied[OfGroup].sequence;
  if is_hand_over_open() then append(Cancelled, OfGroup, 0, 0, 0); end;
end;

-- Leader::on_opening waits for the source's earlier openings, and for its Gone.
function may_open(source: Source): boolean;
begin
  return !cursor[source].is_opening & (cursor[source].epoch != 0 | applied[source].is_gone | applied[source].epoch = 0);
end;

procedure open(source: Source; writer: Writer);
begin
  append(Opened, source, 0, 0, writer);
  cursor[source].is_opening := true;
end;

-- LeaderOrder::judge gives kTake.
function takes(source: Source; epoch: Epoch; first: Number; last: Number): boolean;
begin
  return epoch != 0 & epoch = cursor[source].epoch & (!cursor[source].is_opening | plant = OpeningNotAwaited)
         & first <= cursor[source].next & cursor[source].next <= last;
end;

-- Leader::append_batch and Leader::refuse_in_log.
procedure append_batch(kind: EntryKind; source: Source; writer: Writer; first: Number; last: Number; outputs: Outputs);
var start: Number;
begin
  start := plant = OverlapNotCut ? first : cursor[source].next;
  cover start > first "a batch overlaps the log";
  for number: Number do
    if number >= start & number <= last & (length < ENTRIES | plant = NoPlant) then
      append(kind, source, cursor[source].epoch, number, writer);
      entry[length].continues := number < last;
      if kind = Sequenced then entry[length].output := outputs[number]; end;
    end;
  end;
  cursor[source].next := last + 1;
  if kind = Refused & source = OfGroup then first_mark := last; end;
end;

-- GroupCopies::continues. The code compares sums of 32 bits, and the model the outputs themselves.
function continues(compared: Number; outputs: Outputs): boolean;
var i: Index;
begin
  if compared < first_mark | compared >= cursor[OfGroup].next then return false; end;
  for number: Number do
    i := place_of_output(number);
    if number = compared & number > first_mark & entry[i].continues then return false; end;
    if number > compared & number < cursor[OfGroup].next & entry[i].output != outputs[number] then return false; end;
  end;
  return true;
end;

-- The invariants read the log alone, and trust none of the tables above. -------------------------------------------------------

-- An opening by another process than the present writer begins an epoch.
function numbers_follow_each_other(): boolean;
var writer: Writer; last: Number;
begin
  writer := 0;
  last := 0;
  for i: Index do
    if entry[i].source = OfGateway & (entry[i].kind = Gone | (entry[i].kind = Opened & entry[i].writer != writer)) then
      writer := entry[i].writer;
      last := 0;
    elsif uses_number(i, OfGateway) & entry[i].writer = writer then
      if entry[i].number != last + 1 then return false; end;
      last := last + 1;
    end;
  end;
  return true;
end;

function is_fencing_kept(): boolean;
var writer: Writer;
begin
  writer := 0;
  for i: Index do
    if entry[i].source = OfGateway & (entry[i].kind = Gone | entry[i].kind = Opened) then writer := entry[i].writer; end;
    if uses_number(i, OfGateway) & entry[i].writer != writer then return false; end;
  end;
  return true;
end;

-- The first output answers the first message, the second the second, and so on. So each cause also precedes its answer.
function is_each_message_answered_once(): boolean;
var cause: Index;
begin
  cause := 0;
  for i: Index do
    if uses_number(i, OfGroup) then
      cause := cause + 1;
      while cause < i & !(entry[cause].kind = Sequenced & entry[cause].source = OfGateway) do cause := cause + 1; end;
      if cause >= i | (entry[i].kind = Sequenced & entry[i].output.cause != cause) then return false; end;
    end;
  end;
  return true;
end;

invariant "the numbers of an epoch stand in the log as 1, 2, 3" numbers_follow_each_other();
invariant "nothing of an older epoch follows an opening" is_fencing_kept();
invariant "each message is answered once, in order, and after it" is_each_message_answered_once();
invariant "an output follows the rules that were active at its cause"
  forall i: Index do entry[i].kind != Sequenced | entry[i].output.version = active_at(entry[i].output.cause) end;
