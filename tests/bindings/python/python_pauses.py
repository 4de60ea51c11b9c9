"""Pauses of 15 s in which no thread of Python runs."""
import fulmar
from harness import main
from puppet import hold_the_interpreter
from python_rig import MemberTest


class Pauses(MemberTest):
    def test_each_request_is_answered_once(self):
        self.start_puppet()
        with fulmar.Gateway(self.members, 'teller') as teller:
            under_way = [teller.request(b'add one', 120) for _ in range(5000)]
            hold_the_interpreter(15)
            under_way += [teller.request(b'add one', 120) for _ in range(5000)]
            paused = teller.request(b'pause 15', 120)
            under_way += [teller.request(b'add one', 120) for _ in range(5000)]
            self.assertEqual([int(pending.result().data) for pending in under_way], list(range(1, 15001)))
            self.assertEqual(paused.result().data, b'paused')


if __name__ == '__main__':
    main()
