"""The setting `cpu` of members, replicas and archives, and what the status and the doctor say of it."""
import unittest

from harness import FULMAR, await_that, main, run
from harness.bypass_rig import ARCHIVE, BANK, CPUS, BankTest, affinities, assert_one_thread_on

CPU = CPUS[-1]


@unittest.skipIf(len(CPUS) < 2, 'it needs two processors')
class Cores(BankTest):
    def test_a_member_and_a_replica_own_a_core(self):
        member, replica = self.member('--cpu', CPU), self.replica('--cpu', CPUS[0], '--idle', 'wake')
        assert_one_thread_on(member, CPU)
        assert_one_thread_on(replica, CPUS[0])
        parties = await_that(lambda: (found := self.parties()) and 'replica' in found and found, 'the replica has told')
        self.assertEqual([(parties[kind]['cpu'], parties[kind]['spins'], parties[kind]['bypasses_kernel'])
                          for kind in ('member', 'replica')], [(CPU, True, False), (CPUS[0], False, False)])
        for verb in ('status', 'doctor'):
            said = ' '.join(run([FULMAR, verb, '--dir', self.dir]).stdout.split())
            self.assertRegex(said, rf'member 0: kernel sockets, pinned to (shared )?cpu {CPU}, spinning; faster with a pci')
            self.assertRegex(said, r'replica bank/a: .* not spinning; faster with')

    def test_nothing_is_pinned_or_spins_unasked(self):
        member = self.member()
        self.assertTrue(all(mask == set(CPUS) for mask in affinities(member).values()))
        self.assertEqual([self.parties()['member'][key] for key in ('cpu', 'spins')], [None, False])

    def test_cpus_of_the_driver_pins_and_leaves_idle_alone(self):
        assert_one_thread_on(self.member('--driver-settings', f'cpus={CPU}'), CPU)
        self.assertEqual([self.parties()['member'][key] for key in ('cpu', 'spins')], [CPU, False])

    def test_a_shared_core_is_a_warning(self):
        self.member('--cpu', CPU, '--idle', 'wake')
        self.assertIn(f'polls on processor {CPU} or its core too', self.replica('--cpu', CPU, '--idle', 'wake').stderr)
        await_that(lambda: self.parties().get('replica', {}).get('shares_core'), 'the status says so')

    def test_two_spinners_on_one_core_are_a_trouble_until_one_ends(self):
        def is_told():
            return 'core_shared' in run([FULMAR, 'status', '--dir', self.dir, '--json']).stdout
        self.member()
        first = self.replica('--cpu', CPU)
        self.start([BANK, *self.members, '--dir', self.dir, '--replica', 'b', '--cpu', CPU, '--await-switch'])
        await_that(is_told, 'the trouble begins')
        first.stop()
        await_that(lambda: not is_told() and not self.parties()['replica']['shares_core'], 'the trouble ends')

    def test_a_named_core_may_lie_outside_the_affinity(self):
        member = self.start(['taskset', '-c', CPUS[0], *self.member_command(), '--cpu', CPU])
        member.await_line('ready: ')
        assert_one_thread_on(member, CPU)

    def test_a_wrong_core_is_one_line(self):
        archive = [ARCHIVE, '--archive-dir', f'{self.scratch}/archive', '--dir', self.dir]
        for command in (self.member_command(), [BANK, *self.members], archive):
            for cpu, words in ((4095, 'processor 4095 does not exist'), ('0-1', 'is not one processor')):
                refused = run([*command, '--cpu', cpu])
                self.assertNotEqual(refused.returncode, 0)
                self.assert_one_line(refused, words)
        self.assert_refused(run([*archive, '--cpu', CPU, '--threading', 'dedicated']), 2, 'pins one thread')

    def test_an_archive_owns_a_core_with_its_driver_or_beside_one(self):
        beside = self.driver()
        for number, (flag, directory) in enumerate((('--dir', f'{self.dir}-inside'), ('--attach', beside.dir))):
            archive = self.start([ARCHIVE, '--archive-dir', f'{self.scratch}/{number}', flag, directory, '--cpu', CPU])
            archive.await_line('ready in', 60)
            assert_one_thread_on(archive, CPU)
            self.assertRegex(run([FULMAR, 'doctor', '--dir', directory]).stdout, rf'archive {archive.pid}: .*cpu {CPU}, spinning')
            self.assertEqual(run([FULMAR, 'archive', 'list', '--dir', directory]).returncode, 0)
            self.assertEqual(archive.stop(), 0)

    def test_a_driver_setting_without_effect_is_reported(self):
        unused = ['shared-idle-strategy=spin', 'sender-cpu-affinity=0', 'secure-peer=member', 'dpdk-mtu=1500', 'name-table=a,b,c',
                  'termination-validator=allow', f'dir={self.scratch}/other', 'print-config=true', 'resolver-name=a', 'cpus=4095']
        flags = [f'--driver-settings={each}' for each in (*unused, 'mtu-length=1k')]
        member = self.member('--cpu', CPU, '--idle', 'wake', *flags)
        reported = [line.split('unused setting: ')[1] for line in member.stdout.splitlines() if 'unused setting: ' in line]
        self.assertCountEqual([line.replace('=', ' ').split()[0] for line in reported], [each.split('=')[0] for each in unused])


if __name__ == '__main__':
    main()
