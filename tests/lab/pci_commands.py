"""Commands inside the virtual machine of tests/lab/pci.py."""
import json
import os
import subprocess

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), '..', '..'))


def command(*words):
    done = subprocess.run(words, cwd=TOP, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f'{" ".join(words)}: {done.stdout}{done.stderr}'
    return done.stdout


def script(name, *words):
    return command(f'{TOP}/scripts/{name}', *words)


def nics():
    return json.loads(script('nic', '--json'))['nics']
