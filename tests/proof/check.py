"""Checks the formal models of the consensus and of the sequencer. README.md says what each part shows.

exit status: 0 all holds, 1 something does not or a tool is missing, 2 wrong arguments
"""
import argparse
import concurrent.futures
import dataclasses
import hashlib
import json
import pathlib
import re
import resource
import shutil
import subprocess
import sys

import configurations
import translate

ROOT = translate.HERE.parents[1]
# Debian's z3 is a module of Debian's Python.
PYTHON_WITH_Z3 = '/usr/bin/python3'
# The translation to C++ checks no ranges, so the compiler checks the indexes.
COMPILE = ['g++', '-std=c++23', '-fsanitize=bounds-strict', '-fsanitize-undefined-trap-on-error']


class Failed(Exception):
    pass


def run(*command, statuses=(0,)):
    """Returns the lines of its output. Errors and progress go straight to the user."""
    words = [str(word) for word in command]
    done = subprocess.run(words, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode not in statuses:
        raise Failed(f'{" ".join(words)} ended with status {done.returncode}\n{done.stdout}')
    return done.stdout.splitlines()


def after(word, lines):
    return [line.removeprefix(word + ' ') for line in lines if line.startswith(word + ' ')]


def processor_seconds():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class Part:
    """One part of the check, in a process of its own."""

    def __init__(self, name, options):
        self.name = name
        self.options = options
        self.report = []
        self.fired = set()
        self.holds = True
        self.states = None

    def check(self, search):
        begin = processor_seconds()
        try:
            self.search(search) if search else getattr(self, self.name)()
        except (Failed, translate.Refused) as failure:
            self.report += str(failure).splitlines()
            self.holds = False
        verdict = f'{self.name}: {"holds" if self.holds else "FAILS"} ({processor_seconds() - begin:.0f} s)'
        print('\n  '.join([verdict, *self.report]), flush=True, file=sys.stderr if self.options.json else sys.stdout)
        return self

    def built(self, name, inputs, build):
        """Calls build(path) unless an earlier run has made that file from the same inputs."""
        tools = [(translate.HERE / tool).read_text(encoding='utf-8') for tool in ('translate.py', 'search.cc')]
        key = hashlib.sha256('\0'.join([*inputs, *tools]).encode()).hexdigest()[:16]
        path = self.options.work / f'{self.name}-{key}' / name
        if not path.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            build(path.with_name('unfinished'))
            path.with_name('unfinished').rename(path)
        return path

    def searcher(self, text, optimization):
        def build(program):
            program.with_name('model.h').write_text(translate.struct(text, 'int8_t'), encoding='utf-8')
            run(*COMPILE, '-fshort-enums', optimization, '-I', program.parent, '-o', program, translate.HERE / 'search.cc')
        return self.built('search', [text, optimization], build)

    def sequences(self):
        text = translate.model_text(configurations.SEQUENCES, configurations.SEQUENCE_CONSTANTS)
        program = self.searcher(text, '-O0')
        lines = run(program, 'NoPlant')
        if 'a commit follows a cut' not in after('covered', lines):
            raise Failed('no commit follows a cut')
        plants = translate.enum_values(text, 'Plant')[1:]
        in_code = {name for file in ROOT.glob('lib/raft/*.cc')
                   for name in re.findall(r'FULMAR_PLANTED\(k(\w+)\)', file.read_text(encoding='utf-8'))}
        if missing := in_code - set(plants):
            raise Failed(f'raft/state.m lacks planted bugs of lib/raft: {", ".join(sorted(missing))}')
        self.report.append(f'{len(after("fired", lines))} sequences break nothing without a planted bug')
        for plant in plants:
            broken = after('broken', run(program, plant, statuses=(1,)))[0]
            if broken == 'the sequence is written rightly':
                raise Failed(f'the sequence for {plant} does not reach its goal')
            self.report.append(f'the planted bug {plant} breaks "{broken}"')
        self.report += run(self.beside_code(text, configurations.SEQUENCE_SOURCES, '-O0'))

    def search(self, search):
        self.report.append(search.describe())
        program = self.searcher(search.text(), '-O1')
        begin = processor_seconds()
        lines = run(program, 'NoPlant', search.name, statuses=(0, 1))
        if after('broken', lines):
            trace = run(program, 'NoPlant', statuses=(1,))
            raise Failed('\n'.join(line for line in trace if line.startswith(('rule', 'broken'))))
        self.states = states = int(after('states', lines)[0])
        self.report.append(f'{states:,} states in {processor_seconds() - begin:.0f} s')
        if missing := set(search.reaches) - set(after('covered', lines)):
            self.report.append(f'it never happens that {", or that ".join(sorted(missing))}')
            self.holds = bool(self.options.set)  # Other bounds may leave a goal out on purpose.
        self.fired = set(after('fired', lines))
        for plant in search.finds:
            lines = run(program, plant, statuses=(1,))
            broken, steps = after('broken', lines)[0], len(after('rule', lines))
            self.report.append(f'the planted bug {plant} breaks "{broken}" in {steps} steps')
        if search.by_rumur_too and self.options.size == 'full':
            self.search_by_rumur(search.text(), states)

    def search_by_rumur(self, text, states):
        """Rumur also checks ranges and undefined values."""
        def build(program):
            program.with_name('verifier.c').write_text(translate.verifier(text), encoding='utf-8')
            run('gcc', '-std=gnu11', '-O0', '-w', '-o', program, program.with_name('verifier.c'), '-lpthread')
        # It ends with status 1 if a `cover` is never true, and no configuration reaches them all.
        output = '\n'.join(run(self.built('verifier', [text], build), statuses=(0, 1)))
        counted = re.search(r'(\d+) states, \d+ rules fired', output)
        if 'error trace' in output or not counted or int(counted[1]) != states:
            raise Failed(f"Rumur's verifier does not agree with {states} states:\n{output[-3000:]}")
        self.report.append("Rumur's verifier counts the same")

    def beside_code(self, text, patterns, optimization):
        """Returns a program of the model and these sources. They may override the model's procedure `mirror`."""
        def build(header):
            header.write_text(translate.struct(text, 'int').replace('\nvoid mirror(', '\nvirtual void mirror('), 'utf-8')
        folder = self.built('model.h', [text], build).parent
        sources = [source for pattern in patterns for source in sorted(ROOT.glob(pattern))]
        (folder / 'unit.cc').write_text(''.join(f'#include "{source}"\n' for source in sources), encoding='utf-8')
        cache = ['ccache'] if shutil.which('ccache') else []
        run(*cache, *COMPILE, optimization, '-DFULMAR_PLANT', '-fno-access-control', '-I', ROOT / 'lib', '-I', ROOT, '-I', folder,
            '-c', '-o', folder / 'unit.o', folder / 'unit.cc')
        run('g++', '-o', folder / 'lockstep', folder / 'unit.o')
        return folder / 'lockstep'

    def lockstep(self):
        text = translate.model_text(configurations.LOCKSTEP, configurations.LOCKSTEP_CONSTANTS)
        program = self.beside_code(text, configurations.LOCKSTEP_SOURCES, '-O1')
        self.report += run(program, 'plants')
        seeds = self.options.seeds or configurations.LOCKSTEP_SEEDS[self.options.size]
        self.report += run(program, self.options.seed, seeds)

    def induction(self):
        self.report += run(PYTHON_WITH_Z3, '-B', translate.HERE / 'raft_proof.py')


def is_nothing_idle(searches, parts, out):
    """Each rule fires in some search, and a search finds each planted bug of the sequencer. `sequences` has the consensus's."""
    holds = True
    for model in (configurations.RAFT, configurations.SEQUENCER):
        text = translate.model_text(model.files, {})
        own = [part for part in parts if part.name in searches and searches[part.name].model == model]
        rules = set(translate.rule_names(text))
        idle = rules.difference(*(part.fired for part in own))
        if model == configurations.SEQUENCER:
            idle |= set(translate.enum_values(text, 'Plant')[1:]).difference(*(searches[part.name].finds for part in own))
        print(f'{model.files[-1]}: ' + (f'FAILS, no search reaches {sorted(idle)}' if idle else f'all {len(rules)} rules fire'),
              file=out)
        holds = holds and not idle
    return holds


def has_tools():
    return (all(shutil.which(tool) for tool in ('rumur', 'murphi2c', 'g++', PYTHON_WITH_Z3))
            and subprocess.run([PYTHON_WITH_Z3, '-c', 'import z3'], capture_output=True, check=False).returncode == 0)


def main():
    searches = {search.name: search for search in configurations.SEARCHES}
    others = ['lockstep', 'induction', 'sequences']
    arguments = argparse.ArgumentParser('scripts/check proof', description=__doc__)
    arguments.add_argument('parts', nargs='*', metavar='PART', help=f'check only these: {", ".join([*others, *searches])}')
    arguments.add_argument('--size', choices=('quick', 'full'), default='full',
                           help='scripts/test --all runs quick (default: full)')
    arguments.add_argument('--set', action='append', default=[], metavar='BOUND=VALUE',
                           help='change a bound of the named searches; tests/proof/configurations.py lists the bounds')
    arguments.add_argument('--json', action='store_true', help='print the result as JSON, and the rest on standard error')
    arguments.add_argument('--jobs', type=int, default=2, help='parts that run at once (default: 2)')
    arguments.add_argument('--seed', type=int, default=1, help='the first seed of the lockstep')
    arguments.add_argument('--seeds', type=int, help='how many seeds the lockstep runs')
    arguments.add_argument('--work', type=pathlib.Path, default=ROOT / 'build-proof', help='where programs are built')
    options = arguments.parse_intermixed_args()
    options.work = options.work.resolve()
    if unknown := set(options.parts) - {*others, *searches}:
        arguments.error(f'there is no part named {", ".join(sorted(unknown))}; --help lists them')
    if options.jobs < 1 or options.seed < 1 or (options.seeds is not None and options.seeds < 1):
        arguments.error('--jobs, --seed and --seeds must be at least 1')
    if options.set and (not options.parts or set(options.parts) & set(others)):
        arguments.error('--set changes searches: name those that it is for, and no other part')
    for name in options.parts if options.set else []:
        try:
            bounds = searches[name].bounds | dict(searches[name].model.parse(word) for word in options.set)
        except ValueError as error:
            arguments.error(str(error))
        searches[name] = dataclasses.replace(searches[name], bounds=bounds, size='full', finds=(), by_rumur_too=False)
    if not has_tools():
        print('rumur or python3-z3 is missing; run scripts/setup --proof')
        return 1

    names = options.parts or [*others, *(name for name, search in searches.items() if search.size in ('quick', options.size))]
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        running = [pool.submit(Part(name, options).check, searches.get(name)) for name in dict.fromkeys(names)]
        parts = [part.result() for part in running]
    is_whole = not options.parts and options.size == 'full'
    out = sys.stderr if options.json else sys.stdout
    holds = (not is_whole or is_nothing_idle(searches, parts, out)) and all(part.holds for part in parts)
    results = {part.name: {'holds': part.holds, 'states': part.states, 'report': part.report} for part in parts}
    print(json.dumps({'pass': holds, 'parts': results}) if options.json else f'proof: {"passed" if holds else "failed"}')
    return 0 if holds else 1


if __name__ == '__main__':
    sys.exit(main())
