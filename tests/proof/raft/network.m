-- The network of the search. It holds UNDER_WAY messages, and loses one that finds it full. A message to everybody counts once.
-- search.m delivers them in any order, any number of times, or never.

type Slot: 1..UNDER_WAY;
var network: array [Slot] of Message;  -- sorted, with the empty slots last

-- Any order would do. It only makes networks with the same messages look alike.
function comes_after(var a: Message; var b: Message): boolean;
begin
  if a.kind = NoMessage then return true; end;
  if a.term != b.term then return a.term > b.term; end;
  if a.sender != b.sender then return a.sender > b.sender; end;
  if a.receiver != b.receiver then return a.receiver > b.receiver; end;
  if a.position != b.position then return a.position > b.position; end;
  return a.kind = Heartbeat | a.kind = Ack;
end;

procedure lose(s: Slot);
begin
  for k: Slot do
    if k > s then network[k - 1] := network[k]; end;
  end;
  clear network[UNDER_WAY];
end;

procedure send(m: Message);
var sent: Message; s: Slot;
begin
  sent := m;
  sent.waits := m.waits & SLOW_STATE;
  if network[UNDER_WAY].kind != NoMessage then return; end;
  for k: Slot do
    if network[k] = sent then return; end;
  end;
  s := UNDER_WAY;
  while s > 1 & comes_after(network[s - 1], sent) do
    network[s] := network[s - 1];
    s := s - 1;
  end;
  network[s] := sent;
end;

procedure answer(position: Position);
begin
end;

-- Rounds only tell acknowledgements before a read from those after it. So the search begins one only for a read.
procedure next_round(var n: Node; is_for_read: boolean);
begin
  if is_for_read then n.round := n.round + 1; end;
end;

-- A question differs from all earlier ones. So the present one is 1, and all earlier ones are 2.
procedure draw_question(var n: Node);
begin
  for s: Slot do
    if (network[s].kind = MatchRequest & network[s].sender = n.id)
       | (network[s].kind = MatchReply & network[s].receiver = n.id) then
      network[s].question := 2;
    end;
  end;
  n.question := 1;
end;
