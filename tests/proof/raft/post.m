-- The network of the written sequences. It keeps the last message of each kind from each member to each other.

var post: array [Id] of array [Somebody] of array [Kind] of Message;

procedure send(m: Message); begin post[m.sender][m.receiver][m.kind] := m; end;
procedure answer(position: Position); begin end;
procedure next_round(var n: Node; is_for_read: boolean); begin n.round := n.round + 1; end;
procedure draw_question(var n: Node); begin n.question := n.question + 1; end;
