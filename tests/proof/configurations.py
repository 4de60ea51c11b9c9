"""What is searched: the models, and the bounds of each search."""
import collections.abc
import dataclasses

import translate

CHOICES = {'DURABILITY': ('AtQuorum', 'AtAll', 'InMemory'),
           'WAY': ('NoSwitch', 'InPlace', 'ByHandOver', 'FromParked', 'AndBack')}
# The search keeps each number in one byte, and adds some of them up.
BOUND_MAX = 12


@dataclasses.dataclass(frozen=True)
class Model:
    files: tuple
    defaults: dict
    derived: collections.abc.Callable  # returns the constants that follow from the bounds

    def parse(self, word):
        """Returns the name and the value of BOUND=VALUE."""
        name, _, value = word.partition('=')
        if name not in self.defaults:
            raise ValueError(f'this search has no bound {name}; choose one of {", ".join(self.defaults)}')
        if isinstance(self.defaults[name], bool):
            values = {'': True, 'true': True, 'false': False}
        else:
            least = 1 if self.defaults[name] and name != 'REPLICAS' else 0
            values = {str(each): each for each in CHOICES.get(name, range(least, (2 if name == 'REPLICAS' else BOUND_MAX) + 1))}
        if value not in values:
            raise ValueError(f'{name} cannot be "{value}"; choose one of {", ".join(filter(None, values))}')
        return name, values[value]


@dataclasses.dataclass(frozen=True)
class Search:
    name: str
    size: str  # the check of size `full` also runs the quick ones
    model: Model
    bounds: dict
    reaches: tuple = ()  # `cover` statements that must come true
    finds: tuple = ()  # planted bugs that must break an invariant
    by_rumur_too: bool = False

    def text(self):
        bounds = self.model.defaults | self.bounds
        return translate.model_text(self.model.files, bounds | self.model.derived(bounds))

    def describe(self):
        bounds = self.model.defaults | self.bounds
        return ' '.join(name if value is True else f'{name}={value}' for name, value in bounds.items() if value is not False)


def derived_for_raft(b):
    return {'MEMBERS': b['VOTERS'] + b['SPARES'], 'ENTRIES': b['TERMS'] + b['COMMANDS'] + b['CHANGES'], 'DISKS': b['CRASHES'] + 1,
            'ROUNDS': b['READS'] + 1, 'QUESTIONS': 2}


RAFT = Model(('raft/state.m', 'raft/network.m', 'raft/node.m', 'raft/owner.m', 'raft/search.m'), {
    'VOTERS': 3,  # at the start
    'SPARES': 0,  # further members, which a change may take in
    'TERMS': 2,
    'COMMANDS': 0,  # entries beside each term's first one and the memberships
    'CHANGES': 0,  # of membership
    'READS': 0,
    'CRASHES': 0,  # lost disks included
    'UNDER_WAY': 1,  # messages in the network at once
    'LATE_COPIES': False,  # a request for votes is copied beyond that bound; else one message cannot fetch two votes
    'DURABILITY': 'AtQuorum',
    'FOLLOWERS_COMMIT': False,
    'UNNAMED_DISKS': False,  # the first membership does not name the disks
    'WARM': False,  # the search begins where all voters have committed the first entry of term 1
    'PRE_VOTE': False,  # without it, a member may campaign at any time, and nobody stays with a live leader
    'HAND_OVER': False,  # a leader may step down or transfer its leadership
    'LOSE_DISKS': False,
    'LEARNERS': False,  # a change may make a learner; otherwise members are added as voters and removed
    # Each of these makes a step of its own of what otherwise happens at once.
    'SLOW_STATE': False,  # storing term and vote
    'SLOW_RECORD': False,  # a leader's recording of what it has published
    'SLOW_SYNC': False,
    'SLOW_STOP': False,
    'SLOW_CUT': False,
    'LATE_READY': False,  # Node::ready after an input
}, derived_for_raft)


def derived_for_sequencer(b):
    return {'ENTRIES': 2 * b['GATEWAYS'] + (2 if b['REPLICAS'] else 1) * b['GATEWAYS'] * b['MESSAGES'] + b['RESTARTS'] + 3}


SEQUENCER = Model(('sequencer/order.m', 'sequencer/writers.m', 'sequencer/ways_back.m', 'sequencer/eager.m'), {
    'GATEWAYS': 1,  # processes that open one name; a single one is open from the start
    'MESSAGES': 2,  # of each
    'LEADERS': 2,  # in turn
    'REPLICAS': 2,
    'MISTAKES': 0,  # outputs that replica 2 computes wrongly
    'RESTARTS': 0,  # of a replica, from a snapshot of either
    'REFUSALS': False,  # the leader may refuse one batch in the log
    'EAGER': False,  # replica 1 reads messages before they are committed
    'WAY': 'NoSwitch',  # in which the active version changes
}, derived_for_sequencer)


def on(*switches, **bounds):
    return dict.fromkeys(switches, True) | bounds


# Texts of the models' `cover` statements.
LAST_TERM = 'the last term commits'
CUT = 'a log is cut'
READ = 'a read is answered'
CHANGE = 'a later membership commits'
FOLLOWER_FIRST = 'a follower commits before its leader'
TAIL = 'a vote waits for the tail'
DROPPED = 'a tail is dropped'
OVERLAP = 'a batch overlaps the log'
NEW_VERSION = 'the new version writes'
INHERITED = 'the new version sends an output of the old one'
EAGERLY = (DROPPED, 'an output is taken before its cause is committed', 'a replica restarts after a cut',
           'a later leader has kept what was read ahead')
IN_MEMORY = ('WARM', 'FOLLOWERS_COMMIT', 'SLOW_RECORD', 'SLOW_STOP')

SEARCHES = [
    Search('elections-quick', 'quick', RAFT, on('SLOW_STATE', CRASHES=1), (LAST_TERM, CUT),
           ('VoteNotPersisted', 'QuorumTooSmall', 'LostTruncation')),
    Search('reads-quick', 'quick', RAFT, on('WARM', 'PRE_VOTE', 'HAND_OVER', READS=1), (LAST_TERM, READ), ('StaleRead',)),
    Search('memory-quick', 'quick', RAFT, on(*IN_MEMORY, COMMANDS=1, DURABILITY='InMemory'),
           (LAST_TERM, CUT, FOLLOWER_FIRST, TAIL), ('VoteBeforeTail', 'TailNotRecorded', 'ApplyBeyondLog')),
    Search('gateways-quick', 'quick', SEQUENCER, on('REFUSALS', GATEWAYS=2, REPLICAS=0),
           (DROPPED, OVERLAP, 'a second epoch writes'),
           ('OrderNotRebuilt', 'ProgressToldEarly', 'OverlapNotCut', 'OpeningNotAwaited')),
    Search('replicas-quick', 'quick', SEQUENCER, on(MISTAKES=1, RESTARTS=1),
           (DROPPED, OVERLAP, 'a replica diverges', 'a snapshot has outputs that the log may lack'),
           ('FeedBeyondCommit', 'QueueNotInSnapshot', 'ReplicaFences', 'CopiesMixed')),
    Search('eager-quick', 'quick', SEQUENCER, on('EAGER', 'REFUSALS', REPLICAS=1, RESTARTS=1), EAGERLY,
           ('TakenInLaterTerm', 'UncommittedSnapshot', 'OutlivesCut')),
    Search('hand-over-quick', 'quick', SEQUENCER, on(WAY='ByHandOver'), (DROPPED, NEW_VERSION, INHERITED),
           ('PendingDropped', 'WritesBeforeDone')),
    Search('parked-quick', 'quick', SEQUENCER, on(WAY='FromParked'),
           (DROPPED, INHERITED, 'the other version answers what the parked one has left'), ('OutputsUnchecked', 'TailUnchecked')),
    Search('way-back-quick', 'quick', SEQUENCER, on(WAY='AndBack'),
           (DROPPED, 'a version is left that has sent an inherited output',
            'the former version answers what the abandoned one has left'), ('OutputsUnchecked', 'TailUnchecked')),

    Search('elections', 'full', RAFT, on('SLOW_STATE', TERMS=3, CRASHES=1), (LAST_TERM, CUT)),
    Search('four-terms', 'full', RAFT, on(TERMS=4, CRASHES=1), (LAST_TERM, CUT), ('CommitOfEarlierTerm',)),
    Search('reordering', 'full', RAFT, on(COMMANDS=1, UNDER_WAY=2), (LAST_TERM, CUT)),
    Search('restart', 'full', RAFT, on('WARM', 'SLOW_RECORD', CRASHES=1, UNDER_WAY=2), (LAST_TERM,), ('CutInOwnTerm',)),
    Search('lost-disk', 'full', RAFT, on('UNNAMED_DISKS', 'LOSE_DISKS', 'LATE_COPIES', COMMANDS=1, CRASHES=1, CHANGES=1),
           (LAST_TERM, CHANGE), ('EarlyQuorum', 'VoteGrantedAgain')),
    Search('membership', 'full', RAFT, on('WARM', 'LATE_COPIES', 'LEARNERS', SPARES=1, CHANGES=1),
           (LAST_TERM, CUT, CHANGE, 'more than three voters elect a leader')),
    Search('reads', 'full', RAFT, on('WARM', 'HAND_OVER', READS=1, CHANGES=1), (LAST_TERM, CUT, CHANGE, READ)),
    Search('reads-of-commands', 'full', RAFT,
           on('WARM', 'PRE_VOTE', 'HAND_OVER', 'FOLLOWERS_COMMIT', COMMANDS=1, READS=1, CRASHES=1),
           (LAST_TERM, READ, FOLLOWER_FIRST)),
    Search('quorum', 'full', RAFT, on('WARM', 'FOLLOWERS_COMMIT', 'SLOW_RECORD', 'SLOW_SYNC', COMMANDS=2, CRASHES=1),
           (LAST_TERM, CUT, FOLLOWER_FIRST), ('PledgedBeforeSync',)),
    Search('all', 'full', RAFT, on('WARM', 'FOLLOWERS_COMMIT', 'SLOW_SYNC', COMMANDS=1, CRASHES=1, DURABILITY='AtAll'),
           (LAST_TERM, CUT), ('TwoOfAllCommit',)),
    Search('memory', 'full', RAFT, on(*IN_MEMORY, COMMANDS=2, CRASHES=1, DURABILITY='InMemory'),
           (LAST_TERM, CUT, FOLLOWER_FIRST, TAIL)),
    Search('slow-owner', 'full', RAFT, on('WARM', 'SLOW_STOP', 'SLOW_CUT', 'LATE_READY', COMMANDS=1, CRASHES=1),
           (LAST_TERM, CUT)),
    Search('gateways', 'full', SEQUENCER, on('REFUSALS', GATEWAYS=2, MESSAGES=3, LEADERS=3, REPLICAS=0), (DROPPED, OVERLAP)),
    Search('replicas', 'full', SEQUENCER, on(MESSAGES=3, MISTAKES=1, RESTARTS=1), (DROPPED, OVERLAP, 'a replica diverges')),
    Search('eager', 'full', SEQUENCER, on('EAGER', 'REFUSALS', LEADERS=3, MISTAKES=1, RESTARTS=1), EAGERLY),
    Search('eager-in-place', 'full', SEQUENCER, on('EAGER', WAY='InPlace'), (*EAGERLY, NEW_VERSION)),
    Search('in-place', 'full', SEQUENCER, on(MESSAGES=3, RESTARTS=1, WAY='InPlace'), (DROPPED, NEW_VERSION),
           ('AnyVersionWrites', 'SwitchedLate', 'AnySnapshotLoads')),
    Search('hand-over', 'full', SEQUENCER, on(MESSAGES=3, RESTARTS=1, WAY='ByHandOver'), (DROPPED, NEW_VERSION, INHERITED)),
    Search('consensus-by-rumur', 'full', RAFT, on('WARM', 'FOLLOWERS_COMMIT'), (LAST_TERM,), by_rumur_too=True),
    Search('sequencer-by-rumur', 'full', SEQUENCER, on('REFUSALS', MESSAGES=1, RESTARTS=1, WAY='ByHandOver'), (INHERITED,),
           by_rumur_too=True),
]

SEQUENCES = ('raft/state.m', 'raft/post.m', 'raft/node.m', 'raft/owner.m', 'raft/sequences.m')
SEQUENCE_CONSTANTS = {'MEMBERS': 6, 'TERMS': 4, 'ENTRIES': 4, 'CHANGES': 1, 'DISKS': 2, 'READS': 1, 'ROUNDS': 30, 'QUESTIONS': 4}
SEQUENCE_SOURCES = ['lib/raft/*.cc', 'lib/base/assert.cc', 'tests/sim/plants.cc', 'tests/proof/lockstep/sequences.cc']

LOCKSTEP = ('raft/state.m', 'raft/outbox.m', 'raft/node.m', 'raft/owner.m')
LOCKSTEP_CONSTANTS = {'MEMBERS': 6, 'TERMS': 1000, 'ENTRIES': 10**6, 'CHANGES': 1000, 'DISKS': 10**6, 'READS': 10**4,
                      'ROUNDS': 10**6, 'QUESTIONS': 10**6}
LOCKSTEP_SOURCES = ['lib/raft/*.cc', 'lib/base/assert.cc', 'lib/cluster/consensus_messages.cc', 'tests/sim/raft_*.cc',
                    'tests/sim/plants.cc', 'tests/proof/lockstep/main.cc']
LOCKSTEP_SEEDS = {'quick': 50, 'full': 2000}
