-- raft::Node, function by function and under the code's names. It has no clock: where the code asks one, the answer is a
-- parameter. The file before this one supplies send, answer, next_round and draw_question.
--
-- A field that has no meaning in the present role is set to its first value, so that the search sees equal states as equal.

-- node.cc -------------------------------------------------------------------------------------------------------------------

procedure compose(var n: Node; var m: Message; kind: Kind; receiver: Somebody);
begin
  clear m;
  m.kind := kind;
  m.sender := n.id;
  m.receiver := receiver;
  m.disk := n.disk;
  m.term := n.state.term;
  m.waits := n.state != n.kept;
  m.position := 0;
  m.pledged := 0;
end;

-- A request for votes goes to the other voters, and a heartbeat to the learners too.
function is_sent_to(var n: Node; m: Message; j: Id): boolean;
begin
  if m.receiver != EVERYBODY then return j = m.receiver; end;
  return j != n.id & (change[n.members].seat[j].kind = Voter | (change[n.members].seat[j].kind = Learner & m.kind = Heartbeat));
end;

function counts(var n: Node): boolean; begin return is_voter(n.members, n.id, n.disk); end;
function base(var n: Node): Position; begin return stream[n.state.term].base.length; end;
function own_position(var n: Node): Position; begin return durability = InMemory ? n.log.length : n.durable; end;
function is_membership_committed(var n: Node): boolean; begin return change[n.members].entry.length <= n.commit; end;

function may_campaign(var n: Node): boolean;
var k: ChangeId;
begin
  k := n.members;
  while !is_voter(k, n.id, n.disk) & change[k].entry.length > n.commit do k := change[k].previous; end;
  return is_voter(k, n.id, n.disk);
end;

function resting_role(var n: Node): Role; begin return may_campaign(n) ? IsFollower : IsLearner; end;

procedure rest(var n: Node);
begin
  n.role := resting_role(n);
  clear n.votes;
end;

-- The votes of a candidate were counted by the membership that it had when it asked.
procedure take_membership(var n: Node; k: ChangeId);
var is_other: boolean;
begin
  is_other := k != n.members;
  n.members := k;
  if is_other then n.is_notice_spare := false; end;
  if n.role = IsFollower | n.role = IsLearner | (n.role != IsLeader & !may_campaign(n))
     | (n.role = IsCandidate & is_other & plant != VotesOutliveMembership) then
    rest(n);
  end;
end;

procedure change_state(var n: Node; term: Term; vote: Somebody);
begin
  assert term > n.state.term | (term = n.state.term & (n.state.vote = NOBODY | n.state.vote = vote)) "a vote is cast once";
  n.state.term := term;
  n.state.vote := vote;
end;

procedure stop_log(var n: Node);
begin
  n.leads := false;
  if n.order != NoOrder & n.order != Stop then
    n.order := NoOrder;
    n.log_state := Still;
  elsif n.log_state = Appending then
    n.log_state := Stopping;
    n.order := Stop;
  end;
end;

procedure forget_leader(var n: Node);
begin
  n.is_matched := false;
  if n.log_state != Truncating then n.match_end := 0; end;
  n.question := 0;
  n.asked_term := 0;
  n.told := UNKNOWN;
  n.heard_round := 0;
  n.leader_commit := 0;
  n.leader_pledged := 0;
  n.leader_disk := UNNAMED;
end;

procedure forget_progress(var p: Progress; disk: Disk);
begin
  clear p;
  p.position := UNKNOWN;
  p.early := UNKNOWN;
  p.disk := disk;
end;

procedure drop_reads(var n: Node; count: 0..READS);
begin
  if count = 0 then return; end;
  for r := 1 to n.read_count do
    if r + count <= n.read_count then n.reads[r] := n.reads[r + count]; else clear n.reads[r]; end;
  end;
  n.read_count := n.read_count - count;
end;

procedure resign(var n: Node);
begin
  drop_reads(n, n.read_count);
  n.transfer_to := NOBODY;
  n.is_transfer_told := false;
  n.commit_told := 0;
  n.pledged := 0;
  n.is_notice_spare := false;
  for j: Id do forget_progress(n.progress[j], UNNAMED); end;
end;

procedure become_follower(var n: Node; term: Term; leader: Somebody);
var is_other: boolean;
begin
  is_other := term != n.state.term | leader != n.leader | n.role = IsLeader;
  if n.role = IsLeader then resign(n); end;
  if term > n.state.term then change_state(n, term, NOBODY); end;
  rest(n);
  n.leader := leader;
  if is_other then
    stop_log(n);
    forget_leader(n);
  end;
end;

-- Every commit of every member passes through here.
procedure commit_to(var n: Node; position: Reported);
begin
  if position <= n.commit then return; end;
  assert position <= n.log.length "a member commits only what its log has";
  n.commit := position;
  if position <= committed.length then
    assert has_entry(committed, term_at(n.log.term, position), position) "all members commit the same entries";
  else
    assert has(n.log, committed) "all members commit the same entries";
    committed := n.log;
    shorten(committed, position);
    stream[n.state.term].committed := position;
    cover n.state.term = TERMS "the last term commits";
    cover n.members > 0 "a later membership commits";
  end;
end;

-- follower_commit.cc ----------------------------------------------------------------------------------------------------------

function is_one_of_three(var n: Node): boolean;
begin
  return (voters(n.members) = 3 | (plant = TwoOfFiveCommit & voters(n.members) > 3))
         & (durability != AtAll | plant = TwoOfAllCommit) & is_membership_committed(n)
         & names_disks(n.members) & (counts(n) | plant = LearnerCommits);
end;

function pledgeable(var n: Node): Reported;
begin
  if !(followers_commit & n.leads & n.commit > base(n) & is_one_of_three(n)) then return 0; end;
  if durability = InMemory then return ALL_SENT; end;
  return plant = PledgedBeforeSync ? n.log.length : n.durable;
end;

procedure pledge(var n: Node; position: Reported);
begin
  n.pledged := most(n.pledged, position);
  if position = ALL_SENT & plant != TailNotRecorded then n.owes_tail := true; end;
  n.is_notice_spare := position > 0 & voters(n.members) = 3 & forall j: Id do change[n.members].seat[j].kind != Learner end;
end;

function is_notice_due(var n: Node): boolean;
begin
  return (n.commit > n.commit_told & (n.commit > n.pledged | !n.is_notice_spare))
         | (n.durable > most(n.pledged, n.commit_told) & pledgeable(n) > n.pledged);
end;

function committed_at_most(var n: Node): Reported;
begin
  if plant = ReadBehindFollower then return n.commit; end;
  return most(n.commit, least(n.pledged, stream[n.state.term].length));
end;

procedure commit_with_leader(var n: Node);
var position: Reported;
begin
  position := least(own_position(n), n.leader_pledged);
  if position > n.commit & n.kept = n.state & n.log.term = n.state.term & is_one_of_three(n)
     & is_voter(n.members, n.leader, n.leader_disk) then
    cover position > committed.length "a follower commits before its leader";
    commit_to(n, position);
  end;
end;

-- leader.cc -------------------------------------------------------------------------------------------------------------------

procedure tell_commit(var n: Node);
var m: Message;
begin
  n.commit_told := n.commit;
  compose(n, m, Heartbeat, EVERYBODY);
  m.position := n.commit;
  m.round := n.round;
  m.pledged := pledgeable(n);
  pledge(n, m.pledged);
  send(m);
end;

function does_read_wait(var n: Node): boolean;
begin
  return n.read_count > 0 & n.reads[n.read_count].round > n.round;
end;

procedure send_heartbeats(var n: Node);
begin
  next_round(n, does_read_wait(n));
  tell_commit(n);
end;

procedure become_leader(var n: Node);
begin
  assert !stream[n.state.term].is_elected "a term has one leader";
  cover voters(n.members) > 3 "more than three voters elect a leader";
  stream[n.state.term].is_elected := true;
  n.role := IsLeader;
  n.leader := n.id;
  clear n.votes;
  send_heartbeats(n);
end;

function acknowledged_by(var n: Node; j: Id): Reported;
begin
  return admits(n.members, j, n.progress[j].disk) ? n.progress[j].position : UNKNOWN;
end;

-- What a voter holds, as far as the leader knows.
function position_of(var n: Node; j: Id): Reported;
begin
  if j = n.id then return counts(n) ? own_position(n) : UNKNOWN; end;
  return acknowledged_by(n, j);
end;

function holders(var n: Node; position: Reported): 0..MEMBERS;
var count: 0..MEMBERS;
begin
  count := 0;
  for j: Id do
    if change[n.members].seat[j].kind = Voter & position_of(n, j) >= position then count := count + 1; end;
  end;
  return count;
end;

procedure advance_commit(var n: Node);
var position: Reported;
begin
  if !n.leads then return; end;
  for j: Id do
    position := least(position_of(n, j), n.log.length);
    if position > n.commit & (position > base(n) | plant = CommitOfEarlierTerm)
       & holders(n, position) >= (durability = AtAll ? voters(n.members) : quorum(n.members)) then
      commit_to(n, position);
    end;
  end;
end;

procedure advance_transfer(var n: Node; is_overdue: boolean);
var m: Message;
begin
  if n.transfer_to = NOBODY then return; end;
  if is_overdue | change[n.members].seat[n.transfer_to].kind = Absent then
    n.transfer_to := NOBODY;
    n.is_transfer_told := false;
  elsif !n.is_transfer_told & acknowledged_by(n, n.transfer_to) >= n.log.length then
    compose(n, m, TimeoutNow, n.transfer_to);
    send(m);
    n.is_transfer_told := true;
  end;
end;

function is_round_confirmed(var n: Node; round: Round): boolean;
var count: 0..MEMBERS;
begin
  count := 0;
  for j: Id do
    if change[n.members].seat[j].kind = Voter
       & (j = n.id | (n.progress[j].round >= round & admits(n.members, j, n.progress[j].disk))) then
      count := count + 1;
    end;
  end;
  return count >= quorum(n.members) | plant = StaleRead;
end;

procedure answer_reads(var n: Node);
var count: 0..READS; position: Reported;
begin
  count := 0;
  while count < n.read_count & n.leads & n.commit > base(n) & is_round_confirmed(n, n.reads[count + 1].round)
        & n.reads[count + 1].position <= n.commit do
    count := count + 1;
    position := n.reads[count].position = UNKNOWN ? n.commit : n.reads[count].position;
    assert position >= n.reads[count].floor "a read sees all that was committed before it was asked";
    cover true "a read is answered";
    answer(position);
  end;
  drop_reads(n, count);
end;

procedure drive_leader(var n: Node; is_transfer_overdue: boolean);
begin
  if !n.leads & n.log_state = Still & n.order = NoOrder then
    n.leads := true;
    stream[n.state.term].base := n.log;
    n.log_state := Appending;
    n.order := Lead;
  end;
  advance_commit(n);
  advance_transfer(n, is_transfer_overdue);
  if does_read_wait(n) then
    send_heartbeats(n);
  elsif is_notice_due(n) then
    tell_commit(n);
  end;
  answer_reads(n);
  if !counts(n) & is_membership_committed(n) then become_follower(n, n.state.term, NOBODY); end;
end;

function may_propose(var n: Node; next: Membership): boolean;
begin
  return n.role = IsLeader & n.leads & n.commit > base(n) & is_membership_committed(n) & may_become(n.members, next);
end;

function may_transfer(var n: Node; target: Id): boolean;
begin
  return n.role = IsLeader & target != n.id & change[n.members].seat[target].kind = Voter;
end;

procedure transfer(var n: Node; target: Id);
begin
  n.transfer_to := target;
  n.is_transfer_told := false;
end;

-- Node::step_down, and check_quorum when it fails. Only the latter names a successor.
procedure step_down(var n: Node; successor: Somebody);
var m: Message;
begin
  if successor != NOBODY then
    compose(n, m, TimeoutNow, successor);
    send(m);
  end;
  become_follower(n, n.state.term, NOBODY);
end;

procedure ask_read(var n: Node);
var r: Read;
begin
  r.round := n.round + 1;
  r.position := n.leads & n.commit > base(n) ? committed_at_most(n) : UNKNOWN;
  r.floor := committed.length;
  n.read_count := n.read_count + 1;
  n.reads[n.read_count] := r;
end;

-- Returns false if the sender's disk is not admitted.
function hear(var n: Node; m: Message): boolean;
begin
  if !admits(n.members, m.sender, m.disk) then return false; end;
  if n.progress[m.sender].disk != m.disk then forget_progress(n.progress[m.sender], m.disk); end;
  return true;
end;

procedure on_ack(var n: Node; m: Message);
begin
  if m.term > n.state.term then
    become_follower(n, m.term, NOBODY);
  elsif n.role != IsLeader | m.term < n.state.term | m.round > n.round then
    return;
  elsif m.position > n.log.length then
    if n.progress[m.sender].disk = m.disk then n.progress[m.sender].early := m.position; end;
  elsif hear(n, m) then
    n.progress[m.sender].position := most(n.progress[m.sender].position, m.position);
    if m.round > n.progress[m.sender].round then n.progress[m.sender].round := m.round; end;
  end;
end;

procedure on_match_request(var n: Node; m: Message);
var reply: Message;
begin
  if n.role != IsLeader | !n.leads | m.term != n.state.term then return; end;
  compose(n, reply, MatchReply, m.sender);
  if hear(n, m) then
    reply.position := most(n.progress[m.sender].kept, least(n.progress[m.sender].position, n.commit));
    n.progress[m.sender].kept := reply.position;
    n.progress[m.sender].position := UNKNOWN;
    n.progress[m.sender].early := UNKNOWN;
  end;
  reply.question := m.question;
  reply.log := n.log;
  reach(reply.log, m.log.term);
  send(reply);
end;

-- election.cc -----------------------------------------------------------------------------------------------------------------

-- Returns true if the vote completes a quorum.
function add_vote(var n: Node; j: Id): boolean;
var count: 0..MEMBERS;
begin
  if n.votes[j] | (j = n.id & !counts(n)) then return false; end;
  n.votes[j] := true;
  count := 0;
  for k: Id do
    if n.votes[k] then count := count + 1; end;
  end;
  return count >= quorum(n.members);
end;

procedure send_request(var n: Node; is_transfer: boolean);
var m: Message;
begin
  compose(n, m, VoteRequest, EVERYBODY);
  m.is_transfer := is_transfer;
  m.log := n.log;
  send(m);
end;

procedure ask_for_votes(var n: Node; is_transfer: boolean);
begin
  clear n.votes;
  stop_log(n);
  forget_leader(n);
  change_state(n, n.state.term + 1, n.id);
  n.role := IsCandidate;
  n.leader := NOBODY;
  send_request(n, is_transfer);
  if plant = OwnVoteNotStored then
    if add_vote(n, n.id) then become_leader(n); end;
  end;
end;

procedure count_vote(var n: Node; j: Id);
begin
  if add_vote(n, j) then
    if n.role = IsPreCandidate then ask_for_votes(n, false); else become_leader(n); end;
  end;
end;

procedure ask_for_pre_votes(var n: Node);
var m: Message;
begin
  clear n.votes;
  n.role := IsPreCandidate;
  compose(n, m, VoteRequest, EVERYBODY);
  m.term := n.state.term + 1;
  m.is_pre := true;
  m.log := n.log;
  send(m);
  count_vote(n, n.id);
end;

function is_log_enough(var n: Node; other: Log): boolean;
begin
  return other.term > n.log.term | (other.term = n.log.term & other.length >= n.log.length);
end;

procedure judge(var n: Node; candidate: Id; other: Log);
var reply: Message; is_granted: boolean;
begin
  is_granted := (n.state.vote = NOBODY | (n.state.vote = candidate & plant = VoteGrantedAgain))
                & n.leader = NOBODY & is_log_enough(n, other);
  if is_granted then change_state(n, n.state.term, candidate); end;
  compose(n, reply, VoteReply, candidate);
  reply.is_granted := is_granted;
  if plant = VoteNotPersisted then reply.waits := false; end;
  send(reply);
end;

-- `is_recent`: the leader's last heartbeat came within the election timeout. `wins_tie`: the sender has the lower id.
procedure on_vote_request(var n: Node; m: Message; is_recent: boolean; wins_tie: boolean);
var reply: Message; hears_leader: boolean;
begin
  hears_leader := n.role = IsLeader | (n.leader != NOBODY & is_recent);
  compose(n, reply, VoteReply, m.sender);
  if m.is_pre then
    reply.is_pre := true;
    if m.term > n.state.term & is_log_enough(n, m.log) & !hears_leader then
      reply.is_granted := true;
      reply.term := m.term;
      if n.role = IsPreCandidate & (m.log != n.log | wins_tie) then rest(n); end;
    end;
    send(reply);
  elsif m.term < n.state.term then
    send(reply);
  elsif m.is_transfer | !hears_leader | m.term = n.state.term then
    if m.term > n.state.term then become_follower(n, m.term, NOBODY); end;
    if n.owes_tail & plant != VoteBeforeTail then
      n.unjudged.candidate := m.sender;
      n.unjudged.term := m.term;
      n.unjudged.log := m.log;
    else
      judge(n, m.sender, m.log);
    end;
  end;
end;

procedure on_vote_reply(var n: Node; m: Message);
begin
  if m.term > n.state.term & !(m.is_pre & m.is_granted) then
    become_follower(n, m.term, NOBODY);
  elsif m.is_granted & is_voter(n.members, m.sender, m.disk)
        & (m.is_pre ? n.role = IsPreCandidate & m.term = n.state.term + 1 : n.role = IsCandidate & m.term = n.state.term) then
    count_vote(n, m.sender);
  end;
end;

procedure on_timeout_now(var n: Node; m: Message);
begin
  if m.term = n.state.term & m.sender = n.leader & may_campaign(n) then ask_for_votes(n, true); end;
end;

-- follower.cc -----------------------------------------------------------------------------------------------------------------

procedure acknowledge(var n: Node);
var m: Message;
begin
  n.told := n.log_state = Appending ? own_position(n) : UNKNOWN;
  compose(n, m, Ack, n.leader);
  m.position := n.told;
  m.round := n.heard_round;
  send(m);
end;

procedure ask_for_match(var n: Node);
var m: Message;
begin
  compose(n, m, MatchRequest, n.leader);
  m.question := n.question;
  m.log.term := n.asked_term;
  send(m);
end;

procedure drive_follower(var n: Node);
begin
  if n.log_state = Appending then
    commit_to(n, plant = ApplyBeyondLog ? n.leader_commit : least(n.leader_commit, n.log.length));
    commit_with_leader(n);
    if n.leader != NOBODY & own_position(n) > n.told then acknowledge(n); end;
  elsif n.log_state = Still & n.order = NoOrder & n.leader != NOBODY & n.is_matched then
    if n.log.length > n.match_end & plant != LostTruncation then
      n.log_state := Truncating;
      n.order := Truncate;
    else
      n.log_state := Appending;
      n.order := Follow;
      n.match_end := 0;
    end;
  end;
end;

procedure on_heartbeat(var n: Node; m: Message);
var reply: Message; only_moves_commit: boolean;
begin
  if m.term < n.state.term then
    compose(n, reply, Ack, m.sender);
    reply.position := UNKNOWN;
    if plant = StaleLeaderTrusted then
      reply.term := m.term;
      reply.position := own_position(n);
      reply.round := m.round;
    end;
    send(reply);
    return;
  end;
  if m.term = n.state.term & n.leader != NOBODY & n.leader != m.sender then return; end;
  if m.term > n.state.term | n.role != resting_role(n) | n.leader = NOBODY then become_follower(n, m.term, m.sender); end;
  only_moves_commit := m.round = n.heard_round & (m.position > n.leader_commit | m.pledged > n.leader_pledged);
  if m.round > n.heard_round then n.heard_round := m.round; end;
  n.leader_commit := most(n.leader_commit, m.position);
  n.leader_pledged := most(n.leader_pledged, m.pledged);
  if n.leader_pledged > 0 then n.leader_disk := m.disk; end;
  if n.log_state = Still & !n.is_matched then
    if n.question = 0 then
      draw_question(n);
      n.asked_term := n.log.term;
    end;
    ask_for_match(n);
  end;
  if !only_moves_commit then acknowledge(n); end;
end;

procedure on_match_reply(var n: Node; m: Message);
var own: Log; is_of_own_term: boolean;
begin
  if m.term != n.state.term | m.sender != n.leader | n.role = IsLeader | n.log_state != Still | n.is_matched
     | n.order != NoOrder | m.question != n.question then
    return;
  end;
  assert m.position <= n.log.length "a disk has the committed entries that it has acknowledged";
  -- A follower may have received more of this term than its leader has recorded yet.
  is_of_own_term := n.log.term = n.state.term & plant != CutInOwnTerm;
  own := n.log;
  reach(own, m.log.term);
  if own.term = m.log.term | is_of_own_term then
    n.match_end := is_of_own_term ? n.log.length : least(own.length, m.log.length);
    n.is_matched := true;
    n.question := 0;
    n.asked_term := 0;
  else
    draw_question(n);
    n.asked_term := own.term;
    ask_for_match(n);
  end;
end;

-- The inputs ------------------------------------------------------------------------------------------------------------------

-- Node::Node, over the state and the log that the disk has.
procedure construct(var n: Node);
begin
  n.state := n.kept;
  if n.log.term > n.state.term then change_state(n, n.log.term, NOBODY); end;
  n.durable := n.log.length;
  n.commit := 0;
  n.members := members_of(n.log, 0);
  n.log_state := Still;
  n.order := NoOrder;
  n.leader := NOBODY;
  n.leads := false;
  n.round := 0;
  n.owes_tail := false;
  clear n.unjudged;
  rest(n);
  resign(n);
  forget_leader(n);
end;

procedure step(var n: Node; m: Message; is_recent: boolean; wins_tie: boolean);
begin
  switch m.kind
    case VoteRequest: on_vote_request(n, m, is_recent, wins_tie);
    case VoteReply: on_vote_reply(n, m);
    case Heartbeat: on_heartbeat(n, m);
    case Ack: on_ack(n, m);
    case MatchRequest: on_match_request(n, m);
    case MatchReply: on_match_reply(n, m);
    case TimeoutNow: on_timeout_now(n, m);
  end;
end;

procedure on_state_durable(var n: Node; s: State);
begin
  n.kept := s;
  if n.role = IsCandidate & n.kept = n.state then count_vote(n, n.id); end;
end;

procedure on_log(var n: Node; l: Log; durable: Position);
var k: ChangeId;
begin
  n.log := l;
  n.durable := durable;
  if n.role = IsLeader then
    for j: Id do
      if n.progress[j].early <= n.log.length then
        n.progress[j].position := most(n.progress[j].position, n.progress[j].early);
        n.progress[j].early := UNKNOWN;
      end;
    end;
  end;
  k := members_of(n.log, n.members);
  if k != n.members then take_membership(n, k); end;
end;

procedure on_stopped(var n: Node);
var refusal: Message;
begin
  n.log_state := Still;
  n.durable := n.log.length;
  n.owes_tail := false;
  if n.unjudged.candidate = NOBODY then return; end;
  cover true "a vote waits for the tail";
  if n.unjudged.term = n.state.term then
    judge(n, n.unjudged.candidate, n.unjudged.log);
  else
    compose(n, refusal, VoteReply, n.unjudged.candidate);
    send(refusal);
  end;
  clear n.unjudged;
end;

procedure on_truncated(var n: Node);
begin
  cover true "a log is cut";
  n.log_state := Still;
  shorten(n.log, n.match_end);
  n.durable := n.match_end;
  if !n.is_matched then n.match_end := 0; end;
  take_membership(n, members_of(n.log, 0));
end;

-- Node::ready. Its order stays in n.order for the owner.
procedure collect(var n: Node; is_transfer_overdue: boolean);
begin
  if n.role = IsLeader then drive_leader(n, is_transfer_overdue); else drive_follower(n); end;
end;
