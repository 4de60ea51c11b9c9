"""Pauses of 15 s in which no thread of Python runs."""
import signal
import time

import fulmar
from harness import main
from puppet import hold_the_interpreter
from python_rig import MemberTest, python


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

    def test_a_subscription_survives_a_stop_of_its_process(self):
        reader = self.start(python('''
            import fulmar, os, signal
            subscription, publication = fulmar.Subscription('aeron:ipc', 7), fulmar.Publication('aeron:ipc', 7)
            publication.offer(b'before')
            print('stopping', flush=True)
            os.kill(os.getpid(), signal.SIGSTOP)
            subscription.receive(30)
            try:
                subscription.receive(2)
            except TimeoutError:
                publication.offer(b'after')
            print(subscription.receive(30).data.decode())
            '''))
        reader.await_line('stopping')
        time.sleep(12)  # It is longer than the usual timeouts of a client and its driver.
        reader.child.send_signal(signal.SIGCONT)
        self.assertEqual((reader.wait(60), reader.stdout), (0, 'stopping\nafter\n'), reader.stderr)


if __name__ == '__main__':
    main()
