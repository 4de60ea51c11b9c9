#!/usr/bin/env python3
"""Checks that nothing more of the inner modules enters the public headers in lib/fulmar/.

The public headers already use the inner names and headers that are listed here, so programs may depend on them. The lists
are closed: entries may leave, and none is added. Give a new thing a public type, or hide it in a nested `Core` class.
"""
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterator

# For each public header: the inner headers that it includes, and the inner names that it declares or uses.
KNOWN: dict[str, str] = {
    'archive/persistent_subscription.h': 'client/requested.h client::ImageSet::PollScope client::MessageBuilders::Builder '
                                         'client::Requested',
    'archive/replay_merge.h': 'client::ImageSet::PollScope',
    'archive_client.h': 'archive_client::Connector archive_client::Handshake archive_client::Session '
                        'client::PublicationBase connecting::Connector connecting::Handshake',
    'buffer_claim.h': 'base/bytes.h term/append.h wire/frame.h base::store_le term::ClaimedFrame term::abort term::commit '
                      'wire::field::kReservedValue',
    'client.h': 'layout/arrivals.h client::Conductor client::Runner layout::Arrivals port::Clock port::MemoryMap',
    'cluster_client.h': 'cluster_client::Connector cluster_client::Handshake cluster_client::Session '
                        'connecting::Connector connecting::Handshake',
    'counter.h': 'observe/counters.h client::Conductor observe::Counter',
    'counters_reader.h': 'base/bytes.h layout/counters.h observe/counters.h base::load_acquire '
                         'layout::counter_value_field::kValue layout::kCounterMetadataLength layout::kCounterValueLength '
                         'layout::kNullCounterId observe::for_each_counter',
    'exclusive_publication.h': 'client/publication_base.h client::PublicationBase client::PublicationInit '
                               'client::gathered_length term::Buffers term::ClaimedFrame term::ExclusiveAppender',
    'fragment_assembler.h': 'client::Builder client::MessageBuilders wire::kDataHeaderLength',
    'header.h': 'base/bytes.h wire/frame.h base::load_le wire::field::kFlags wire::field::kReservedValue '
                'wire::field::kTermId wire::field::kTermOffset wire::flag::kBegin wire::flag::kEnd '
                'wire::flag::kUnfragmented',
    'image.h': 'base/position.h client/image_impl.h layout/log_buffer.h observe/counters.h port/memory_map.h term/read.h '
               'base::compute_term_offset base::partition_of_position client::Conductor client::ImageInit '
               'layout::LogBuffer observe::Counter port::Mapping wire::kFrameAlignment',
    'publication.h': 'client/publication_base.h client::PublicationBase client::PublicationInit client::gathered_length '
                     'term::Buffers term::ClaimedFrame term::append_concurrent term::claim_concurrent',
    'subscription.h': 'client/image_set.h client::Conductor client::ImageSet client::ImageSet::PollScope '
                      'client::SubscriptionInit layout::kNullCounterId',
}
# A poll is a template, and asks the inline driver's lane without a call (lib/decisions/0058).
KNOWN['client.h'] += ' port::Lane'
KNOWN['image.h'] += ' port/lane.h port::Lane port::Lane::Loan'
# The rings are inline, and only their private parts have these types (lib/decisions/0174).
KNOWN['ring.h'] = ('ring/mpsc_byte_ring.h ring/placement.h ring/slot_ring.h ring/spsc_byte_ring.h ring::MpscByteRing '
                   'ring::Placed ring::SlotRing ring::SpscByteRing ring::make_for_bytes ring::make_for_values')
COMMENT_OR_LITERAL = re.compile(r'''//[^\n]*|/\*.*?\*/|"(?:[^"\\\n]|\\.)*"|(?<!\w)'(?:[^'\\\n]|\\.)+\'''', re.S)
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]((\w+)/[^>"]+)[>"]', re.M)
NAMESPACE = re.compile(r'\bnamespace\s+(?:fulmar::)?(\w+)[\w:]*\s*\{')
TYPE = re.compile(r'\b(?:class|struct|union|enum(?:\s+class)?|using)\s+(\w+)')
# These folders of lib/ are no inner modules. `fulmar::sbe` is public, and lib/sbe implements it.
PUBLIC = {'fulmar', 'sbe', 'decisions'}


def body_of(code: str, begin: int) -> str:
    """The code from `begin` to the brace that closes the block."""
    depth = 1
    for brace in re.finditer(r'[{}]', code[begin:]):
        depth += 1 if brace[0] == '{' else -1
        if depth == 0:
            return code[begin:begin + brace.start()]
    return code[begin:]


def inner_uses(text: str, modules: set[str]) -> set[str]:
    uses = {header for header, folder in INCLUDE.findall(text) if folder in modules | {'sbe'}}
    code = COMMENT_OR_LITERAL.sub(' ', text)
    inner = '|'.join(sorted(modules))
    uses.update(re.findall(rf'\b(?:{inner})(?:::\w+)+', code))
    # These two would let a header use inner names without naming their module.
    uses.update(f'{name}::*' for name in re.findall(rf'\bnamespace\s+(?:\w+\s*=\s*)?(?:\w*::)*({inner})\s*;', code))
    for block in NAMESPACE.finditer(code):
        if block[1] in modules:
            uses.update(f'{block[1]}::{name}' for name in TYPE.findall(body_of(code, block.end())))
    return uses


def violations(root: pathlib.Path, known: dict[str, str]) -> Iterator[str]:
    modules = {folder.name for folder in (root / 'lib').iterdir() if folder.is_dir()} - PUBLIC | {'drivers', 'pmd_glue'}
    public = root / 'lib/fulmar'
    found = {path.relative_to(public).as_posix(): inner_uses(path.read_text(), modules) for path in public.rglob('*.h')}
    for header in sorted(found.keys() | known.keys()):
        uses, listed = found.get(header, set()), set(known.get(header, '').split())
        for use in sorted(uses - listed):
            yield f'lib/fulmar/{header}: {use} is internal; use a public type, or hide it in a nested Core class'
        for use in sorted(listed - uses):
            yield f'lib/fulmar/{header}: {use} is no longer used; remove it from KNOWN'


def self_test() -> bool:
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        for folder in ('fulmar', 'layout', 'term'):
            (root / 'lib' / folder).mkdir(parents=True)
        (root / 'lib/fulmar/a.h').write_text(
            '#include "fulmar/b.h"\n#include "layout/new.h"\n// layout::InComment\nauto text = "term::InString";\n'
            'namespace term { class Declared; }\nclass Public;\nusing namespace fulmar::term;\n'
            'layout::Old old();\nfulmar::layout::New fresh();\n')
        found = [line.split()[1] for line in violations(root, {'a.h': 'layout::Old layout::Gone'})]
        return found == ['layout/new.h', 'layout::New', 'term::*', 'term::Declared', 'layout::Gone']


def main() -> int:
    if not self_test():
        print('public interface: the check does not find its own planted violations')
        return 1
    found = list(violations(pathlib.Path(__file__).resolve().parents[2], KNOWN))
    print('\n'.join(found) if found else 'public interface: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
