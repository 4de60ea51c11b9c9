"""The driver inside the C library takes part in sealed links."""
import sys

import fulmar
from harness import FULMAR, await_that, main, run
from harness.sealed_rig import SealedTest
from python_rig import ROOT, python


class Sealed(SealedTest):
    def test_each_name_has_its_own_driver(self):
        self.start([sys.executable, ROOT / 'apps/examples/bank-python/bank.py', '--cluster', self.file])
        with fulmar.Gateway(name='teller', cluster=self.file, connect_timeout=30) as teller:
            self.assertEqual(teller.call(b'a 1', timeout=30).data, b'a has 1')
            with self.assertRaisesRegex(fulmar.Error, 'audit.reader.orders'):
                fulmar.Gateway(name='audit', cluster=self.cluster_file('audit'), connect_timeout=10)
        self.output_of(python(f'import fulmar; fulmar.Gateway("0={self.address}", "till").close()'), env=self.variables('teller'))

    def test_a_timeout_names_the_refusal(self):
        self.start([sys.executable, ROOT / 'apps/examples/bank-python/bank.py', '--cluster', self.file])
        with fulmar.Gateway(name='teller', cluster=self.file, connect_timeout=30) as teller:
            teller.call(b'a 1', timeout=30)
            self.output_of([FULMAR, 'secure', 'deny', self.top, 'teller'])

            def says_why():
                try:
                    return not teller.call(b'a 1', timeout=1)
                except fulmar.Error as error:
                    return 'it is denied' in str(error)
            await_that(says_why, 'the reason')
        channel = f'aeron:udp?endpoint={self.address}|peer=nobody.orders'
        offer = python(f'import fulmar; fulmar.Publication("{channel}", 1).offer(b"x", timeout=1)')
        await_that(lambda: 'not for this peer' in run(offer, env=self.variables('audit')).stderr, 'the reason')

    def test_a_plain_driver_is_refused(self):
        self.driver()
        with self.assertRaisesRegex(fulmar.Error, 'has no secure-dir'):
            fulmar.Gateway(name='teller', cluster=self.file, dir=self.dir)


if __name__ == '__main__':
    main()
