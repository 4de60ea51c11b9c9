"""The driver inside the C library takes part in sealed links."""
import sys

import fulmar
from harness import main
from python_rig import ROOT, python
from sealed_rig import SealedTest


class Sealed(SealedTest):
    def test_each_name_has_its_own_driver(self):
        self.start([sys.executable, ROOT / 'apps/examples/bank-python/bank.py', '--cluster', self.file])
        with fulmar.Gateway(name='teller', cluster=self.file, connect_timeout=30) as teller:
            self.assertEqual(teller.call(b'a 1', timeout=30).data, b'a has 1')
            with self.assertRaisesRegex(fulmar.Error, 'audit.reader.orders'):
                fulmar.Gateway(name='audit', cluster=self.cluster_file('audit'), connect_timeout=10)
        self.output_of(python(f'import fulmar; fulmar.Gateway("0={self.address}", "till").close()'), env=self.variables('teller'))

    def test_a_plain_driver_is_refused(self):
        self.driver()
        with self.assertRaisesRegex(fulmar.Error, 'has no secure-dir'):
            fulmar.Gateway(name='teller', cluster=self.file, dir=self.dir)


if __name__ == '__main__':
    main()
