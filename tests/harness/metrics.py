"""Reads a program's HTTP routes, and parses the metrics as strictly as a monitoring system would."""
import re
import urllib.error
import urllib.request

SAMPLE = re.compile(r'([a-z_]+)(\{(?:[a-z]+="(?:[^"\\\n]|\\["\\n])*",?)*\})? (-?[0-9.e+-]+)')


def samples(text):
    """By name and labels. A line that is no sample, a second one of a name, or one without a type is an error."""
    found, types = {}, {}
    for line in text.splitlines():
        if line.startswith('# TYPE '):
            _, _, name, kind = line.split(' ')
            assert name not in types, line
            types[name] = kind
        elif not line.startswith('# HELP '):
            sample = SAMPLE.fullmatch(line)
            assert sample and sample.group(1, 2) not in found, line
            assert sample[1] in types or types.get(sample[1].rpartition('_')[0]) in ('histogram', 'summary'), line
            found[sample.group(1, 2)] = float(sample[3])
    return found


def read(url, token=None):
    request = urllib.request.Request(url, headers={'Authorization': f'Bearer {token}'} if token else {})
    try:
        with urllib.request.urlopen(request, timeout=10) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.code, refused.read().decode()
