"""What a member with a secure-dir checks before it starts."""
from harness import IS_ROOT, netns_pair, run
from harness.cluster import NODE
from roles_rig import RolesTest, main


class Starting(RolesTest):
    def setUp(self):
        super().setUp()
        self.new_cluster(1)
        self.member = self.cluster.members[0]

    def assert_refuses(self, settings, *words):
        config = self.cluster.configure(self.member, **settings)
        for more in ([], ['--print-config']):
            node = run([NODE, '--config', config, *more], netns=self.member.host.netns)
            self.assertNotEqual(node.returncode, 0, node.output())
            self.assert_one_line(node, *words)

    def test_its_name_must_be_a_members(self):
        self.assert_refuses({'secure-dir': self.folder('a.gateway')}, 'a.gateway.test has the role gateway')

    def test_a_setting_in_two_places_must_agree(self):
        links = self.links_of(self.member)
        self.assert_refuses({'secure': 'accept', **links}, 'secure=require', 'remove that from driver-settings')
        self.assert_refuses({'secure-dir': self.folder('m1.member'), **links}, 'secure-dir=', 'remove that from driver-settings')
        config = self.cluster.configure(self.member, **{'secure-dir': self.folder('m0.member'), 'secure': 'require', **links})
        self.assertEqual(run([NODE, '--config', config, '--print-config']).returncode, 0)

    def test_it_needs_no_key_once_links_are_required(self):
        for mode, line in (('send', 'members: no key'), ('require', 'members: authenticated by their certificates')):
            self.cluster.start(self.member, **{'secure-dir': self.folder('m0.member'), 'secure': mode})
            self.member.process.stop()
            self.assertIn(line, self.member.process.stdout)
        self.assertNotIn('impersonate', self.member.process.output())

    def test_a_sealed_frame_must_fit_the_port(self):
        sealed = self.links_of(self.member)['driver-settings']
        self.assert_refuses({'driver-settings': [*sealed, 'port=udp,mtu=1459']},
                            'needs an MTU of 1460', 'has 1459', 'set log-mtu = 1376')
        self.cluster.start(self.member, **{'driver-settings': [*sealed, 'port=udp,mtu=1460']})

    def test_a_sealed_frame_must_fit_the_interface(self):
        if not IS_ROOT:
            self.skipTest('an interface needs root')
        with netns_pair('10.9.0.1/24') as ((netns, interface), _):
            self.member.host.address, self.member.host.netns = '10.9.0.1', netns
            self.cluster.start(self.member, **{'log-mtu': 1472})
            self.member.process.stop()
            self.assert_refuses({'log-mtu': 1472, **self.links_of(self.member, 'accept')},
                                'needs an MTU of 1524', f'the interface {interface} has 1500', 'a log keeps its log-mtu',
                                'port=udp,mtu=1524')
            sealed = self.links_of(self.member, 'accept')['driver-settings']
            self.cluster.start(self.member, **{'log-mtu': 1472, 'driver-settings': [*sealed, 'port=udp,mtu=1524']})


if __name__ == '__main__':
    main()
