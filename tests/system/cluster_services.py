"""Services as shared objects: of the release, of today, and of a version that the member does not know."""
import os

from harness import main
from harness.cluster_rig import ClusterTest

LATER_SERVICE = os.environ['LATER_SERVICE']


class ClusterServices(ClusterTest):
    def assert_counts(self, service):
        """Also after a start from a snapshot, which the service has written and reads."""
        options = {'services': [service], 'members': [0]}
        self.start_node(0, **options)
        self.leader()
        self.assertEqual(self.count(0, 3), [1, 2, 3])
        self.snapshot()
        self.assertEqual(self.nodes[0].stop(), 0, self.nodes[0].output())
        self.start_node(0, **options)
        self.leader()
        self.assertEqual(self.count(0, 2), [4, 5])

    def test_an_object_compiled_for_the_release_serves(self):
        self.assert_counts(os.environ['RELEASE_SERVICE'])

    def test_an_object_compiled_today_serves(self):
        self.assert_counts(os.environ['TODAY_SERVICE'])

    def test_an_object_of_a_later_version_is_refused(self):
        process = self.launch(0, services=[LATER_SERVICE], members=[0])
        self.assert_refused(process, 1, LATER_SERVICE, 'version 1000', 'update the member')

    def by_hand(self, verb, *args):
        return self.verb(0, verb, *args, '--members', f'0=127.0.0.1:{self.ports[0]}')

    def test_the_store_is_read_and_written_by_hand(self):
        self.start_node(0, members=[0])
        self.leader()
        self.assertEqual(self.by_hand('put', 'colour', 'blue').returncode, 0)
        found = self.by_hand('get', 'colour')
        self.assertEqual((found.returncode, found.stdout), (0, 'blue\n'), found.output())
        self.assertEqual(self.by_hand('delete', 'colour').returncode, 0)
        missing = self.by_hand('get', 'colour')
        self.assertEqual((missing.returncode, missing.stdout), (1, ''))
        self.assertIn('the key has no value', missing.stderr)

    def test_a_cluster_without_the_store_says_so(self):
        self.start_node(0, services=['echo'], members=[0])
        self.leader()
        refused = self.by_hand('put', 'colour', 'blue')
        self.assertEqual(refused.returncode, 1)
        self.assertIn('services = ["kv"]', refused.stderr)


if __name__ == '__main__':
    main()
