-- The two ways out of a version that fails. Both change the rules of log that is written already (leader/control/ways_out.cc).

-- FromParked: replica 1 has the failing version. It may park anywhere, even before a message that it has answered in an earlier
-- life. The entry Begun names that place.

rule "die and begin again" WAY = FromParked & replica[1].phase = Running & replica[1].read > 0 & count_of(Begun) = 0 ==>
begin clear replica[1]; end;

rule "park" WAY = FromParked & replica[1].phase = Running & count_of(Begun) = 0 & replica[1].read < commit
  & uses_number(replica[1].read + 1, OfGateway) ==>
begin replica[1].phase := Parked; end;

rule "try again" replica[1].phase = Parked & count_of(Begun) > 0 ==> begin replica[1].phase := Running; end;

-- The leader counts the outputs that it has appended, committed or not.
rule "switch where it is parked" replica[1].phase = Parked & count_of(Begun) = 0
  & (cursor[OfGroup].next <= replica[1].made + 1 | plant = OutputsUnchecked
     | (plant = TailUnchecked & applied[OfGroup].sequence <= replica[1].made)) ==>
begin
  append(Begun, OfGroup, 0, 0, 0);
  entry[length].output.cause := replica[1].read;
end;

rule "hand over where it is parked" replica[1].phase = Parked & last_of(Begun, commit) > 0 & snapshot.phase != Paused ==>
begin
  take_snapshot(1);
  snapshot.phase := Paused;
end;

-- AndBack: replica 2 has taken over, and may stand still at any time.

-- Claims::on_batch, which sees only what is applied.
function has_new_version_written(): boolean;
begin
  return exists i: Index do i <= applied_to & uses_number(i, OfGroup) & entry[i].output.cause > last_of(Begun, length) end;
end;

rule "abandon the new version" WAY = AndBack & last_of(Done, applied_to) > 0 & count_of(Abandoned) = 0
  & (!has_new_version_written() | plant = OutputsUnchecked)
  & (cursor[OfGroup].next = applied[OfGroup].sequence + 1 | plant = TailUnchecked) ==>
begin
  cover place_of_output(1) > last_of(Done, length) "a version is left that has sent an inherited output";
  append(Abandoned, OfGroup, 0, 0, 0);
end;

rule "start the former version" replica[1].phase = Ended & last_of(Abandoned, commit) > 0 ==> begin clear replica[1]; end;
