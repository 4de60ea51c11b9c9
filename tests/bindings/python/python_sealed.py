"""The driver inside the C library takes part in sealed links."""
import json
import resource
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

    def test_its_keys_stay_out_of_core_files_and_its_proc_stays_open(self):
        def state(hard_limit='resource.getrlimit(resource.RLIMIT_CORE)[1]', **more):
            return json.loads(self.output_of(python(f'''
                import ctypes, fulmar, json, resource
                resource.setrlimit(resource.RLIMIT_CORE, (0, {hard_limit}))
                fulmar.Gateway("0={self.address}", "till", application="*", connect_timeout=30).close()
                PR_GET_DUMPABLE = 3
                print(json.dumps([ctypes.CDLL(None).prctl(PR_GET_DUMPABLE), resource.getrlimit(resource.RLIMIT_CORE)[0],
                                  int(open("/proc/self/coredump_filter").read(), 16)]))
                '''), env={**self.variables('teller'), **more}))
        self.assertEqual(state(FULMAR_CORE_WITH_KEYS='1')[:2], [1, 0])
        self.assertEqual(state(hard_limit=0), [1, 0, 0])
        if resource.getrlimit(resource.RLIMIT_CORE)[1] != 0:
            self.assertEqual(state()[:2], [1, 1])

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
