-- With EAGER, replica 1 may read messages before they are committed (client/replica/tail_reader.cc, leader/eager_replicas.cc).
--
-- It may do so under any leader, and sends its outputs to any leader at any time. So the leader's check of the term in
-- takes_outputs() is all that keeps an answer to a lost message out of the log.

function term_at(i: Index): 0..LEADERS; begin return term_of[i] = 0 ? leaders : term_of[i]; end;

-- Its feed must have reached the leader's term, so it has read all entries of earlier terms.
rule "read the tail" EAGER & replica[1].phase = Running & replica[1].read < length & (ahead.term = 0 | ahead.term = leaders)
  & entry[replica[1].read + 1].kind = Sequenced & term_at(replica[1].read + 1) = leaders ==>
begin
  if ahead.term = 0 then
    ahead.term := leaders;
    ahead.confirmed := replica[1].read;
  end;
  read_entry(1, replica[1], false);
  while entry[replica[1].read].continues do read_entry(1, replica[1], false); end;
  if replica[1].phase = Ended then clear ahead; end;
end;

-- TailReader::confirm. A new term begins with a committed entry of its own, which the model leaves out.
rule "confirm" ahead.term != 0 & (ahead.confirmed < commit | ahead.term < leaders) ==>
begin
  if ahead.confirmed < length & term_at(ahead.confirmed + 1) = ahead.term then
    cover ahead.term < leaders "a later leader has kept what was read ahead";
    ahead.confirmed := end_of_batch(ahead.confirmed + 1);
    if ahead.confirmed = replica[1].read then clear ahead; end;
  else
    cover true "a replica restarts after a cut";
    if plant != OutlivesCut then replica[1] := snapshot; end;
    clear ahead;
  end;
end;

invariant "only outputs tell of what is not committed" !EAGER | (snapshot.read <= commit & (is_ahead(1) | replica[1].read <= commit));
