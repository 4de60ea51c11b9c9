"""A proof by induction that the consensus is safe, for any fixed set of voters, any number of terms and any length of log.

    python3 tests/proof/raft_proof.py

The model is smaller than that of the search. A log is a value: logs form a tree in which each continues its prefixes, and
messages carry whole logs. The network keeps every message for ever, so it may lose, repeat, delay and reorder them. A step's
guard reads only the member's own state and messages. Disks keep what they have synced, and the membership never changes.

Each theorem is proved for one arbitrary log E and one arbitrary quorum Q, and so for all. Quantifiers then stay in a decidable
fragment: functions lead only from quorums to members, from there to logs, and from there to terms and positions.
"""
import sys
import types

from z3 import (And, BoolSort, BoolVal, Const, Consts, DeclareSort, Exists, ForAll, Function, If, Implies, Ints, Not, Or,
                Solver, sat, unsat)

Member, Quorum, Log, Term, Position = (DeclareSort(name) for name in ('Member', 'Quorum', 'Log', 'Term', 'Position'))
Bool = BoolSort()

belongs = Function('belongs', Member, Quorum, Bool)
prefix = Function('prefix', Log, Log, Bool)
term_of = Function('term_of', Log, Term)  # of its last entry
length = Function('length', Log, Position)
at_most = Function('at_most', Term, Term, Bool)
no_further = Function('no_further', Position, Position, Bool)
EMPTY, ZERO = Const('EMPTY', Log), Const('ZERO', Term)

# Bound variables.
m, k, j = Consts('m k j', Member)
q, r = Consts('q r', Quorum)
x, y, z = Consts('x y z', Log)
t, u = Consts('t u', Term)
ACTOR = Const('n', Member)  # takes the step

VARIABLES = {
    # A member's own.
    'term': (Member, Term),
    'kept': (Member, Term),  # on the disk
    'log': (Member, Log),
    'durable': (Member, Log),
    'campaigns': (Member, Bool),  # or is elected, and has not begun to lead
    'asked_with': (Member, Log),
    'source': (Member, Term),  # of the stream that it records, or is about to
    'appends': (Member, Bool),
    'cuts': (Member, Bool),
    'cut_to': (Member, Log),
    'publishes': (Member, Bool),
    'head': (Member, Log),  # what it has published
    'commit': (Member, Log, Log, Quorum, Bool),  # The last two say which acknowledgements began it. No guard tests them.
    # Messages.
    'request': (Member, Term, Log, Bool),
    'vote': (Member, Term, Member, Bool),
    'stream': (Term, Log, Bool),  # with each log, its prefixes
    'ack': (Member, Term, Log, Bool),  # likewise
    'notice': (Term, Log, Log, Quorum, Bool),  # of a commit
    # History, for the proof.
    'elected': (Term, Member, Quorum, Bool),
    'begun': (Term, Bool),
    'begun_by': (Term, Member),
    'begun_with': (Term, Quorum),
    'ever_committed': (Log, Log, Quorum, Bool),
}
NOW = types.SimpleNamespace(**{name: Function(name, *sorts) for name, sorts in VARIABLES.items()})


def below(one, another):
    return Not(at_most(another, one))


def agree(one, another):
    return Or(prefix(one, another), prefix(another, one))


def total_order(order, sort):
    e, f, g = Consts('e f g', sort)
    return [ForAll([e, f], Or(order(e, f), order(f, e))),
            ForAll([e, f], Implies(And(order(e, f), order(f, e)), e == f)),
            ForAll([e, f, g], Implies(And(order(e, f), order(f, g)), order(e, g)))]


AXIOMS = total_order(at_most, Term) + total_order(no_further, Position) + [
    ForAll([t], at_most(ZERO, t)),
    term_of(EMPTY) == ZERO,
    ForAll([x], And(prefix(EMPTY, x), prefix(x, x))),
    ForAll([x, y, z], Implies(And(prefix(x, y), prefix(y, z)), prefix(x, z))),
    ForAll([x, y, z], Implies(And(prefix(x, z), prefix(y, z)), agree(x, y))),
    ForAll([x, y], Implies(prefix(x, y), at_most(term_of(x), term_of(y)))),
    ForAll([x, y], Implies(And(prefix(x, y), x != y), Not(no_further(length(y), length(x))))),
]


def quorum_axioms(shortfall):
    """Two quorums have a member in common, if counting says so for every number of voters."""
    first_only, second_only, both, neither = counts = Ints('first_only second_only both neither')
    voters = first_only + second_only + both + neither
    size = voters / 2 + 1 - shortfall  # Membership::majority
    are_apart = [*(count >= 0 for count in counts), first_only + both >= size, second_only + both >= size, both == 0]
    if is_satisfiable(are_apart, 'quorums intersect'):
        return [ForAll([q], Exists([m], belongs(m, q)))]
    return [ForAll([q, r], Exists([m], And(belongs(m, q), belongs(m, r))))]


def steps(s, bug=None, tag=''):
    """Each step by its name: its guard, and the variables that it changes. `tag` is added to its parameters' names."""
    n, other = Consts(f'n{tag} other{tag}', Member)
    quorum = Const(f'quorum{tag}', Quorum)
    a, b, c = Consts(f'a{tag} b{tag} c{tag}', Log)
    later = Const(f'later{tag}', Term)

    def own(**values):
        return {name: lambda i, name=name, value=value: If(i == n, value, getattr(s, name)(i))
                for name, value in values.items()}

    def added(name, *values, prefixes_of=None):
        def has(*arguments):
            is_new = [argument == value for argument, value in zip(arguments, values)]
            is_new += [] if prefixes_of is None else [prefix(arguments[-1], prefixes_of)]
            return Or(getattr(s, name)(*arguments), And(*is_new))
        return {name: has}

    term, log = s.term(n), s.log(n)
    is_still = And(Not(s.appends(n)), Not(s.cuts(n)))
    is_in_its_term = And(s.appends(n), s.source(n) == term)
    is_log_enough = Or(below(term_of(log), term_of(a)), And(term_of(log) == term_of(a), no_further(length(log), length(a))))
    is_common_part = And(prefix(b, log), prefix(b, a), ForAll([x], Implies(And(prefix(x, log), prefix(x, a)), prefix(x, b))))
    no, yes = BoolVal(False), BoolVal(True)
    return {
        'hear of a later term': (below(term, later), own(term=later, campaigns=no)),
        'store the term': (yes, own(kept=term)),
        # Its own vote counts even if its log grows afterwards.
        'campaign': (
            below(term, later), own(term=later, kept=later, campaigns=yes, asked_with=log) | added('request', n, later, log)
            | added('vote', n, later, n)),
        'give up': (yes, own(campaigns=no)),
        'vote': (
            And(s.request(other, term, a), ForAll([k], Implies(s.vote(n, term, k), k == other)),
                Or(is_log_enough, bug == 'a vote for any log')),
            own(kept=term) | added('vote', n, term, other)),
        'win': (
            And(s.campaigns(n), ForAll([k], Implies(belongs(k, quorum), s.vote(k, term, n)))),
            added('elected', term, n, quorum)),
        'lead': (
            And(s.campaigns(n), s.elected(term, n, quorum), is_still),
            own(campaigns=no, source=term, appends=yes, publishes=yes, head=log) | added('stream', term, prefixes_of=log)
            | added('begun', term) | {'begun_by': lambda i: If(i == term, n, s.begun_by(i)),
                                      'begun_with': lambda i: If(i == term, quorum, s.begun_with(i))}),
        'publish': (
            And(s.publishes(n), prefix(s.head(n), a),
                ForAll([x], Implies(And(prefix(x, a), Not(prefix(x, s.head(n)))), term_of(x) == s.source(n)))),
            own(head=a) | added('stream', s.source(n), prefixes_of=a)),
        # The questions and replies of matching find the common part, `b`.
        'match': (
            And(is_still, Not(s.campaigns(n)), s.stream(term, a), term_of(a) == term, is_common_part),
            own(source=term, cuts=yes, cut_to=If(And(term_of(log) == term, bug != 'a cut in the own term'), log, b))),
        'cut and follow': (s.cuts(n), own(log=s.cut_to(n), durable=s.cut_to(n), cuts=no, appends=yes)),
        # The log may grow after the member has left the stream's term, until it has stopped.
        'record': (And(s.appends(n), s.stream(s.source(n), a), no_further(length(log), length(a))), own(log=a)),
        'sync': (And(prefix(s.durable(n), a), prefix(a, log)), own(durable=a)),
        'stop': (yes, own(appends=no, publishes=no)),
        # A leader acknowledges too: to itself, and in its heartbeats to followers that may commit by themselves.
        'acknowledge': (And(is_in_its_term, s.kept(n) == term), added('ack', n, term, prefixes_of=s.durable(n))),
        # Any member may count acknowledgements. In the code a follower does so only with its leader, among three voters.
        'commit by acknowledgements': (
            And(prefix(a, log), Or(term_of(a) == term, bug == 'a commit of an earlier term'),
                ForAll([k], Implies(belongs(k, quorum), s.ack(k, term, a)))),
            added('commit', n, a, a, quorum) | added('ever_committed', a, a, quorum)),
        'announce a commit': (
            And(s.publishes(n), is_in_its_term, s.commit(n, a, b, quorum)), added('notice', term, a, b, quorum)),
        'commit by a notice': (
            And(is_in_its_term, s.notice(term, a, b, quorum), prefix(c, log), no_further(length(c), length(a))),
            added('commit', n, c, b, quorum) | added('ever_committed', c, b, quorum)),
        'crash and restart': (
            And(prefix(s.durable(n), a), prefix(a, log)),
            own(log=a, durable=a, term=If(at_most(term_of(a), s.kept(n)), s.kept(n), term_of(a)),
                campaigns=no, appends=no, cuts=no, publishes=no)
            | {'commit': lambda i, *rest: And(i != n, s.commit(i, *rest))}),
    }


def changed(s, changes):
    return types.SimpleNamespace(**vars(s) | changes)


def start(s):
    empty = {'campaigns': [m], 'appends': [m], 'cuts': [m], 'publishes': [m], 'commit': [m, x, y, q], 'request': [m, t, x],
             'vote': [m, t, k], 'ack': [m, t, x], 'notice': [t, x, y, q], 'elected': [t, m, q], 'ever_committed': [x, y, q]}
    return [ForAll([m], And(s.term(m) == ZERO, s.kept(m) == ZERO, s.log(m) == EMPTY, s.durable(m) == EMPTY)),
            ForAll([t, x], s.stream(t, x) == And(t == ZERO, x == EMPTY)),
            ForAll([t], s.begun(t) == (t == ZERO)),
            *(ForAll(arguments, Not(getattr(s, name)(*arguments))) for name, arguments in empty.items())]


E, E2 = Consts('E E2', Log)
Q, Q2 = Consts('Q Q2', Quorum)
ANY_TERM = Const('ANY_TERM', Term)


def has_one_beginner(s, term):
    """The only invariant with functions from terms back to members. It is assumed just for the terms at hand."""
    by = s.begun_by(term)
    return Implies(And(s.begun(term), term != ZERO),
                   And(s.elected(term, by, s.begun_with(term)), Not(And(s.campaigns(by), s.term(by) == term))))


def invariants(s, entry=E, by=Q):
    its_term = term_of(entry)
    # Each member of the quorum has acknowledged the entry in its term, or may yet do so.
    is_possible = ForAll([j], Implies(belongs(j, by), Or(s.ack(j, its_term, entry), at_most(s.kept(j), its_term))))
    is_decided = And(s.stream(its_term, entry), ForAll([j], Implies(belongs(j, by), s.ack(j, its_term, entry))))

    def was_published(log):
        return s.stream(term_of(log), log)

    def if_possible(variables, condition, conclusion):
        return Implies(is_possible, ForAll(variables, Implies(condition, conclusion)))

    def is_justified(variables, condition, term):
        return ForAll(variables, Implies(condition, And(prefix(x, entry), is_decided, at_most(its_term, term))))

    return {
        'a member is in order': ForAll([m], And(
            at_most(s.kept(m), s.term(m)), at_most(term_of(s.log(m)), s.term(m)), prefix(s.durable(m), s.log(m)),
            was_published(s.log(m)))),
        'a candidate has asked': ForAll([m], Implies(s.campaigns(m), And(
            s.kept(m) == s.term(m), s.term(m) != ZERO, s.request(m, s.term(m), s.asked_with(m))))),
        'a request is stored': ForAll([m, t, x], Implies(s.request(m, t, x), And(at_most(t, s.kept(m)), was_published(x)))),
        'a vote is stored': ForAll([m, t, k], Implies(s.vote(m, t, k), And(at_most(t, s.kept(m)), at_most(t, s.kept(k))))),
        'a candidate asks once': ForAll([m, t, x, y], Implies(And(s.request(m, t, x), s.request(m, t, y)), x == y)),
        'a member votes once': ForAll([m, t, k, j], Implies(And(s.vote(m, t, k), s.vote(m, t, j)), k == j)),
        'a leader has the votes of a quorum': ForAll([t, m, q, k], Implies(
            And(s.elected(t, m, q), belongs(k, q)), s.vote(k, t, m))),
        'a stream begins once': has_one_beginner(s, ANY_TERM),
        'term 0 has begun': s.begun(ZERO),
        'a stream has begun': ForAll([t, x], Implies(s.stream(t, x), And(s.begun(t), at_most(term_of(x), t), was_published(x)))),
        'a stream has its prefixes': ForAll([t, x, y], Implies(And(s.stream(t, y), prefix(x, y)), s.stream(t, x))),
        'a stream does not branch': ForAll([t, x, y], Implies(And(s.stream(t, x), s.stream(t, y)), agree(x, y))),
        'a publisher has the head of its stream': ForAll([m, x], Implies(s.publishes(m), And(
            s.appends(m), s.stream(s.source(m), x) == prefix(x, s.head(m))))),
        'a stream has one publisher': ForAll([m, k], Implies(
            And(s.publishes(m), s.publishes(k), s.source(m) == s.source(k)), m == k)),
        'a log that grows is of its stream': ForAll([m], Implies(s.appends(m), And(
            s.stream(s.source(m), s.log(m)), at_most(s.source(m), s.term(m)), Not(s.cuts(m))))),
        'a log is cut back to its stream': ForAll([m], Implies(s.cuts(m), And(
            s.stream(s.source(m), s.cut_to(m)), at_most(s.source(m), s.term(m)), prefix(s.cut_to(m), s.log(m))))),
        'an acknowledgement is of its stream': ForAll([m, t, x], Implies(s.ack(m, t, x), s.stream(t, x))),
        'later streams have the entry': if_possible([t], And(s.begun(t), below(its_term, t)), s.stream(t, entry)),
        'later leaders have the entry': if_possible(
            [m], And(s.publishes(m), below(its_term, s.source(m))), prefix(entry, s.log(m))),
        'who acknowledged the entry keeps it': if_possible([m], s.ack(m, its_term, entry), prefix(entry, s.durable(m))),
        'no cut drops the entry': if_possible([m], And(s.cuts(m), prefix(entry, s.log(m))), prefix(entry, s.cut_to(m))),
        'later votes are for logs with the entry': if_possible(
            [m, t, k, x], And(belongs(m, by), s.vote(m, t, k), below(its_term, t), s.request(k, t, x)), prefix(entry, x)),
        'a candidate keeps the entry': if_possible(
            [m], And(s.campaigns(m), prefix(entry, s.asked_with(m))), prefix(entry, s.log(m))),
        'a commit is justified': is_justified([m, x], s.commit(m, x, entry, by), s.term(m)),
        'a notice is justified': is_justified([t, x], s.notice(t, x, entry, by), t),
        'every commit was justified': is_justified([x], s.ever_committed(x, entry, by), its_term),
    }


def theorems(s):
    return {
        'a term has at most one leader':
            ForAll([t, m, k, q, r], Implies(And(s.elected(t, m, q), s.elected(t, k, r)), m == k)),
        'of any two logs that were ever committed, one is a prefix of the other':
            ForAll([x, y], Implies(And(s.ever_committed(x, E, Q), s.ever_committed(y, E2, Q2)), agree(x, y))),
        'what was committed stays durable on a quorum':
            ForAll([x, m], Implies(And(s.ever_committed(x, E, Q), belongs(m, Q)), prefix(x, s.durable(m)))),
        'what was committed is in the log of each later leader': ForAll([x, m], Implies(
            And(s.ever_committed(x, E, Q), s.publishes(m), below(term_of(E), s.source(m))), prefix(x, s.log(m)))),
    }


# The most that z3 may spend on one question. It counts its steps, so a busy machine gives the same answers.
EFFORT = 100_000_000


class Unknown(Exception):
    pass


def is_satisfiable(formulas, what):
    solver = Solver()
    solver.set(rlimit=EFFORT)
    solver.add(*formulas)
    result = solver.check()
    if result not in (sat, unsat):
        raise Unknown(f'z3 cannot decide "{what}": {solver.reason_unknown()}')
    return result == sat


def obligations(bug=None):
    """Yields what is to be shown, what may be assumed for it, and the formula."""
    axioms = AXIOMS + quorum_axioms(1 if bug == 'a quorum that is one too small' else 0)
    before = invariants(NOW)
    known = axioms + list(before.values())
    for step, (guard, changes) in steps(NOW, bug).items():
        for name, formula in invariants(changed(NOW, changes)).items():
            if not formula.eq(before[name]):
                yield f'"{step}" keeps "{name}"', known + [has_one_beginner(NOW, NOW.term(ACTOR)), guard], formula
    yield 'the invariants hold at the start', axioms + start(NOW), And(*before.values())
    for name, formula in theorems(NOW).items():
        yield name, known + list(invariants(NOW, E2, Q2).values()), formula


def has_small_example(formulas, what):
    """z3 finds an example far sooner when it is told how few elements it needs."""
    def at_most_so_many(sort, count):
        any_one = Const('any_one', sort)
        return ForAll([any_one], Or(*(any_one == Const(f'{sort}{i}', sort) for i in range(count))))
    sizes = {Member: 2, Quorum: 2, Log: 3, Term: 4, Position: 3}
    return is_satisfiable([*formulas, *(at_most_so_many(sort, count) for sort, count in sizes.items())], what)


# A model that can do nothing keeps every invariant. So this run, which has every step, must be possible and commit an entry.
RUN = ['campaign', 'hear of a later term', 'store the term', 'vote', 'win', 'lead', 'publish', 'record', 'sync', 'acknowledge',
       'match', 'cut and follow', 'record', 'sync', 'acknowledge', 'commit by acknowledgements', 'announce a commit',
       'commit by a notice', 'stop', 'give up', 'crash and restart']


def is_run_possible():
    assert set(RUN) == set(steps(NOW))
    s, guards = NOW, []
    for number, step in enumerate(RUN):
        guard, changes = steps(s, tag=number)[step]
        s = changed(s, changes)
        guards.append(guard)
    has_two_voters = Exists([m, k], And(m != k, belongs(m, Q), belongs(k, Q)))
    return has_small_example([*AXIOMS, *quorum_axioms(0), *start(NOW), *guards, has_two_voters,
                              s.ever_committed(E, E, Q), E != EMPTY], 'a run of every step')


# With each bug, the obligation beside it must have a counterexample.
BUGS = {
    'a quorum that is one too small': 'a term has at most one leader',
    'a vote for any log': '"vote" keeps "later votes are for logs with the entry"',
    'a cut in the own term': '"match" keeps "no cut drops the entry"',
    'a commit of an earlier term': '"commit by acknowledgements" keeps "a commit is justified"',
}


def main():
    wanted = list(obligations())
    for what, known, formula in wanted:
        if is_satisfiable([*known, Not(formula)], what):
            return f'not proved: {what}'
    print(f'proved, by {len(wanted)} obligations of {len(steps(NOW))} steps and {len(invariants(NOW))} invariants:')
    for name in theorems(NOW):
        print(f'  {name}')
    if not is_run_possible():
        return 'no run takes every step and commits an entry'
    print('a run takes every step and commits an entry')
    for bug, failing in BUGS.items():
        known, formula = next((known, formula) for what, known, formula in obligations(bug) if what == failing)
        if not has_small_example([*known, Not(formula)], failing):
            return f'the proof holds even with {bug}'
        print(f'with {bug}, it fails at: {failing}')
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Unknown as unknown:
        sys.exit(str(unknown))
