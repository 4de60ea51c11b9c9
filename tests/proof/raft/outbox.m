-- What the lockstep has in place of a network: it compares all that a step has sent and answered, and clears it.

var
  sent: array [1..8] of Message;
  sent_count: 0..8;
  answers: array [1..READS] of Position;
  answer_count: 0..READS;
  questions: Question;

procedure send(m: Message);
begin
  sent_count := sent_count + 1;
  sent[sent_count] := m;
end;

procedure answer(position: Position);
begin
  answer_count := answer_count + 1;
  answers[answer_count] := position;
end;

procedure next_round(var n: Node; is_for_read: boolean); begin n.round := n.round + 1; end;

procedure draw_question(var n: Node);
begin
  questions := questions + 1;
  n.question := questions;
end;
