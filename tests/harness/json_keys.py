"""The keys of JSON outputs, as the releases' samples list them."""
import json
import re


def key_paths(value, prefix=''):
    """`recordings[].position` for each key that holds no further ones."""
    if isinstance(value, dict) and value:
        return set().union(*(key_paths(inner, f'{prefix}.{key}' if prefix else key) for key, inner in value.items()))
    if isinstance(value, list) and value:
        return set().union(*(key_paths(inner, f'{prefix}[]') for inner in value))
    return {prefix}


def json_keys(name, text):
    """Of an output's lines, as `fulmar stat: label`."""
    objects = [json.loads(line) for line in text.splitlines() if line.startswith('{')]
    return {f'{name}: {key}' for value in objects for key in key_paths(value)}


def missing_from(found, listed):
    """Returns the lines of the file `listed` that `found` lacks. A list or an object that was empty then may have entries now."""
    found = found | {line[:cut.start()] for line in found for cut in re.finditer(r'\[\]|\.', line)}
    with open(listed, encoding='ascii') as file:
        return sorted(set(file.read().splitlines()) - found)


def write_list(found, listed):
    with open(listed, 'w', encoding='ascii') as file:
        file.writelines(f'{line}\n' for line in sorted(found))
