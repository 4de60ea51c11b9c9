-- What the owner of a raft::Node may do (lib/cluster_member, or the simulator), and the invariants.
-- Each step has a guard, may_NAME, which the search, the written sequences and the lockstep all obey.

-- Members 1 to `count` are the voters of a new cluster.
procedure found_cluster(count: Id; is_named: boolean);
begin
  clear node;
  clear stream;
  clear change;
  clear committed;
  changes := 0;
  for j: Id do
    if j <= count then
      change[0].seat[j].kind := Voter;
      change[0].seat[j].disk := is_named ? 1 : UNNAMED;
    end;
  end;
  for j: Id do
    node[j].id := j;
    node[j].disk := 1;
    construct(node[j]);
  end;
end;

-- Timers ----------------------------------------------------------------------------------------------------------------------

function may_time_out(var n: Node): boolean; begin return n.role != IsLeader & may_campaign(n); end;

-- The state's file --------------------------------------------------------------------------------------------------------------

function is_at_most(a: State; b: State): boolean;
begin
  return a.term < b.term | (a.term = b.term & (a.vote = NOBODY | a.vote = b.vote));
end;

function may_keep(var n: Node; s: State): boolean; begin return is_at_most(n.kept, s) & is_at_most(s, n.state); end;

-- Called when a message leaves. As a disk's state only grows, this assertion implies one vote for each term and disk.
procedure check_leaving(m: Message);
var s: State;
begin
  s.term := m.term;
  s.vote := m.receiver;
  assert !(m.kind = VoteReply & m.is_granted & !m.is_pre) | is_at_most(s, node[m.sender].kept)
    "a vote is on the disk before anybody hears of it";
end;

-- Orders ----------------------------------------------------------------------------------------------------------------------

procedure obey(var n: Node);
begin
  switch n.order
    case Lead:
      -- The term's first entry.
      stream[n.state.term].length := n.log.length + 1;
      n.source := n.state.term;
      n.publishes := true;
    case Follow:
      n.source := n.state.term;
    case Stop:
      n.publishes := false;
    case Truncate:
      assert n.match_end >= committed.length | n.match_end >= n.log.length
        | !has_entry(committed, term_at(n.log.term, n.match_end + 1), n.match_end + 1) "nothing committed is cut";
  end;
  n.order := NoOrder;
end;

function may_finish_stop(var n: Node): boolean;
begin
  return n.log_state = Stopping & n.order = NoOrder & (!n.owes_tail | n.log.length = stream[n.source].length);
end;

procedure finish_stop(var n: Node);
begin
  n.source := 0;
  on_stopped(n);
end;

function may_finish_cut(var n: Node): boolean; begin return n.log_state = Truncating & n.order = NoOrder; end;

-- The log ---------------------------------------------------------------------------------------------------------------------

-- A leader publishes an entry first, and records it later, as its followers do.
function may_publish(var n: Node): boolean; begin return n.publishes; end;

procedure publish(var n: Node);
begin
  stream[n.source].length := stream[n.source].length + 1;
end;

-- MembershipSteps::propose: the consensus does not know of a change that is published and not yet recorded.
function may_publish_membership(var n: Node; next: Membership): boolean;
begin
  return n.publishes & may_propose(n, next)
         & !exists k: ChangeId do k > n.members & k <= changes & change[k].entry.term = n.source end;
end;

procedure publish_membership(var n: Node; next: Membership);
begin
  publish(n);
  changes := changes + 1;
  change[changes].entry.term := n.source;
  change[changes].entry.length := stream[n.source].length;
  change[changes].previous := n.members;
  change[changes].seat := next;
end;

-- The log may grow until its stop is finished.
function may_record(var n: Node; length: Position; durable: Position): boolean;
begin
  return n.source != 0 & length >= n.log.length & (length = n.log.length | length <= stream[n.source].length)
         & durable >= n.durable & durable <= length;
end;

procedure record_log(var n: Node; length: Position; durable: Position);
var l: Log;
begin
  l := n.log;
  if length > n.log.length then
    l.term := term_at(n.source, length);
    l.length := length;
    assert has(l, n.log) "logs with a common term agree up to it";
  end;
  on_log(n, l, durable);
end;

-- Crashes ---------------------------------------------------------------------------------------------------------------------

-- A crash keeps what was durable, and any part of the rest. A cut that had begun may have happened.
function may_restart(var n: Node; s: State; length: Position): boolean;
begin
  return may_keep(n, s) & length <= n.log.length
         & (length >= n.durable | durability = InMemory | (may_finish_cut(n) & length >= n.match_end));
end;

-- In memory each start has another disk, whatever the files still hold.
procedure restart(var n: Node; s: State; length: Position);
begin
  if durability = InMemory then n.disk := n.disk + 1; end;
  n.kept := s;
  shorten(n.log, length);
  n.source := 0;
  n.publishes := false;
  construct(n);
end;

procedure lose_disk(var n: Node);
var empty: State;
begin
  clear empty;
  if durability != InMemory then n.disk := n.disk + 1; end;
  restart(n, empty, 0);
end;

-- Invariants of the whole state. The assertions above and in node.m are the others. -------------------------------------------

function leaders_have_what_is_committed(): boolean;
var before: Log;  -- what earlier terms have committed
begin
  clear before;
  for t: Term do
    if stream[t].length > 0 & !has(stream[t].base, before) then return false; end;
    if stream[t].committed > before.length then
      before.term := term_at(t, stream[t].committed);
      before.length := stream[t].committed;
    end;
  end;
  return true;
end;

function holds_committed(var n: Node): boolean;
begin
  -- A leader that owes its tail holds what it has published.
  if n.owes_tail & committed.term = n.source then return true; end;
  return has(n.log, committed) & own_position(n) >= committed.length;
end;

-- A disk that is lost may have been among those that held it.
function is_on_quorum_of(k: ChangeId): boolean;
var count: 0..MEMBERS;
begin
  count := 0;
  for j: Id do
    if change[k].seat[j].kind = Voter
       & (holds_committed(node[j]) | node[j].disk > (change[k].seat[j].disk = UNNAMED ? 1 : change[k].seat[j].disk)) then
      count := count + 1;
    end;
  end;
  return count >= (durability = AtAll | !names_disks(k) ? voters(k) : voters(k) / 2 + 1);
end;

-- Of the last committed membership, or of one that is to follow it.
function commit_is_on_a_quorum(): boolean;
var k: ChangeId;
begin
  if committed.length = 0 then return true; end;
  k := members_of(committed, 0);
  if is_on_quorum_of(k) then return true; end;
  for next: ChangeId do
    if next > k & next <= changes & change[next].previous = k & is_on_quorum_of(next) then return true; end;
  end;
  return false;
end;

invariant "each later leader has what is committed" leaders_have_what_is_committed();
invariant "what is committed is durable on a quorum" commit_is_on_a_quorum();
