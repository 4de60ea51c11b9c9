"""What members of a sequencer and its applications stored once (tests/golden/sequencer), opened by today's programs."""
import json
import os
import shutil
import tarfile

from harness import await_that, json_lines, main
from harness.sequencer_rig import SequencerTest
from harness.stored_files import SETTINGS, Files

GOLDEN = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'golden', 'sequencer')


class StoredSequencer(SequencerTest):
    golden = GOLDEN

    def setUp(self):
        super().setUp()
        self.stored = os.path.join(self.scratch, 'stored')
        with tarfile.open(os.path.join(self.golden, 'stored.tar.xz')) as archive:
            archive.extractall(self.stored)
        with open(os.path.join(self.golden, 'stored.json'), encoding='ascii') as file:
            self.files = json.load(file)
        self.order, self.sources = (self.files.pop(name) for name in ('order', 'sources'))

    def test_each_message_is_in_its_place(self):
        found = Files(self.scratch).messages(self.stored)
        # All members have the same, but for a tick at the end.
        known = {name.replace('node0', node): messages for name, messages in self.files.items()
                 for node in ('node0', 'node1', 'node2')}
        self.assertEqual(set(found), set(known))
        for name, messages in known.items():
            with self.subTest(file=name):
                self.assertEqual(found[name][:len(messages)], messages)

    def test_members_and_applications_go_on_from_there(self):
        def fill(directory):
            for number in range(3):
                shutil.copytree(f'{self.stored}/node{number}', f'{directory}/node{number}')
        self.members(3, fill, **{**SETTINGS, 'session-timeout': '10s'})
        order = self.control('log', '--json', '--end')
        self.assertEqual(order.returncode, 0, order.output())
        # A line may have new keys.
        lines = [{key: line.get(key) for key in known} for line, known in zip(json_lines(order.stdout), self.order)]
        self.assertEqual(lines, self.order)
        for known in self.sources:
            source = self.source(known['name'])
            with self.subTest(source=known['name']):
                for key in ('kind', 'epoch', 'sequence'):
                    self.assertEqual(source[key], known[key], key)
        # The one replica has answers that nobody sent; the other one begins before those questions.
        answered = self.source('counter')['sequence']
        for name in ('c', 'a'):
            replica = self.peer('count', '--replica', name, '--no-await-switch', '--snapshots', f'{self.stored}/{name}')
            replica.await_line('live at index', 30)
            await_that(lambda: self.source('counter')['sequence'] == answered + 3, 'the answers that were kept', 30)
        gateway = self.peer('ask', '--count', 5)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        result = json.loads(gateway.stdout.splitlines()[-1])
        self.assertEqual((result['wrong'], result['count']), (0, answered + 3 + 5))
        self.assertNotIn('diverged', [line['event'] for line in self.new_events()])

    def new_events(self):
        return json_lines(self.control('log', '--json', '--end', '--from', self.order[-1]['index'] + 1).stdout)


if __name__ == '__main__':
    main()
