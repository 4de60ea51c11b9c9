"""The programs of the last release, which members and directories of this build have to get on with."""
import fcntl
import os
import shutil
import subprocess
import sys
import tempfile

COMMIT = 'e29665a5'
TARGETS = {'fulmar-node': 'apps/fulmar-node/fulmar-node', 'fulmar': 'apps/fulmar/fulmar', 'fulmard': 'apps/fulmard/fulmard',
           **{name: f'apps/examples/exchange/{name}' for name in ('exchange_engine', 'exchange_load')}}


def _run(*command, cwd):
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True)
    assert done.returncode == 0, f'{" ".join(command)}: {(done.stderr or done.stdout).strip()[-2000:]}'


def _unpack(tree):
    """The release's sources, whole or not at all; the repository that they come from does not notice."""
    top = os.path.abspath(os.path.join(os.path.dirname(__file__), '..', '..'))
    known = subprocess.run(['git', 'cat-file', '-e', f'{COMMIT}^{{commit}}'], cwd=top, capture_output=True, check=False)
    assert known.returncode == 0, (f'this repository does not hold the release, commit {COMMIT}: get it by "git fetch '
                                   '--unshallow", or say where its programs are by --release DIR')
    with tempfile.TemporaryDirectory(dir=os.path.dirname(tree)) as scratch:
        archive, unpacked = os.path.join(scratch, 'release.tar'), os.path.join(scratch, 'release')
        _run('git', 'archive', '--output', archive, COMMIT, cwd=top)
        shutil.unpack_archive(archive, unpacked)
        os.rename(unpacked, tree)


def build(targets):
    """Once, in the user's cache: the next call finds it."""
    cache = os.environ.get('XDG_CACHE_HOME') or os.path.expanduser('~/.cache')
    tree = os.path.join(cache, 'fulmar', f'release-{COMMIT}')
    os.makedirs(os.path.dirname(tree), exist_ok=True)
    # Not by Run.say, which is silent with --json: the first time takes minutes.
    print(f'building the release in {tree}, unless that was done before', file=sys.stderr, flush=True)
    with open(f'{tree}.lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # while another run builds it
        if not os.path.exists(tree):
            _unpack(tree)
        _run('scripts/build', '--', *targets.values(), cwd=tree)
    return {name: os.path.join(tree, 'build', target) for name, target in targets.items()}


def programs(directory):
    """By name: those in `directory`, which may be a build folder, or, without one, built from the release's commit."""
    if not directory:
        return build(TARGETS)
    is_build = os.path.isdir(os.path.join(directory, 'apps'))
    found = {name: os.path.join(os.path.abspath(directory), target if is_build else name)
             for name, target in TARGETS.items()}
    missing = [path for path in found.values() if not os.access(path, os.X_OK)]
    assert not missing, f'--release: there is no {missing[0]}'
    return found
