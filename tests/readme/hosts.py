"""A script and a jar reach three hosts, run there as services, and get new builds."""
import guide
from harness import IS_ROOT, main
from pages import BUILD, TRAP, PageTest

JOURNALS = "trap 'tail -n 20 $HOME/*.log >&2' EXIT\n"
SCRIPT = f'''PATH={BUILD}/apps/fulmar:$PATH
export PYTHONPATH={BUILD}/drivers/bindings/python FULMAR_JAR={BUILD}/drivers/bindings/java/fulmar.jar
fulmar new bank --language python
fulmar new till --language java
sh till/build.sh
fulmar init prod 10.0.0.10 10.0.0.11 10.0.0.12 --application bank/bank.py --application till/till.jar

# The hosts lack the module at first.
if prod/deploy 2> refusal; then exit 1; fi
grep 'bank.v1 does not run on this machine' refusal
ssh 10.0.0.10 test ! -e /etc/fulmar/prod
for host in 10.0.0.10 10.0.0.11 10.0.0.12; do
    modules=$(ssh $host 'python3 -c "import site; print(site.getsitepackages()[0])"')
    tar -C $PYTHONPATH -ch fulmar | ssh $host "mkdir -p $modules && tar -C $modules -x"
done
prod/deploy
export FULMAR_CLUSTER=$PWD/prod
timeout 120 fulmar status --wait --whole --live bank=3 --live till=3
fulmar send --to bank "alice 100"
fulmar send --to till "bob 5"

echo '# The same answers.' >> bank/bank.py
sed -i 's|version= \\*/ 1|version= */ 2|; s|" has "|" now has "|' till/Till.java
sh till/build.sh
fulmar site application prod bank/bank.py
fulmar site application prod till/till.jar
prod/deploy
fulmar sequencer switch till --to 2 --timeout 100
fulmar sequencer snapshot bank
fulmar send --to bank "alice 1"
fulmar send --to till "bob 1"
timeout 120 fulmar status --wait --whole --live bank=3 --live till=3
fulmar sequencer status
'''


class Hosts(PageTest):
    machines = guide.Guide.machines

    def test_python_and_java_are_deployed(self):
        if not IS_ROOT:
            self.skipTest('the services run as the user fulmar, which needs root')
        shell = self.run_script(TRAP + JOURNALS + self.machines() + SCRIPT, timeout=900)
        for text in ('10.0.0.12: restart fulmar-replica@prod.bank.v1\n', 'alice has 101\n', 'bob now has 6\n'):
            self.assertIn(text, shell.stdout)
        self.assertNotIn('not checked', shell.stdout)


if __name__ == '__main__':
    main()
