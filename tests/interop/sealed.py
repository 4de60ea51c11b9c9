"""Unmodified stock clients on two drivers of ours whose links are sealed."""
import os

from bench import await_that, need, udp_port
from harness.sealing import Links, Sealing
from samples import rates_of


def sealed_drivers(bench, *ports):
    sealing = Sealing()
    sealing.begin()
    return sealing, [bench.started(sealing.driver('gateway', os.path.join(bench.scratch, f'sealed{number}'), '--port', port))
                     for number, port in enumerate(ports)]


def check_samples(bench, figures, ports, hosts):
    sealing, (near, far) = sealed_drivers(bench, *ports)

    def channel(side, key='endpoint'):
        return f'aeron:udp?{key}={hosts[side]}:{udp_port()}'

    to_far = channel(1)
    subscriber = bench.sample('basic_subscriber', far.dir, '-c', to_far)
    publisher = bench.sample('basic_publisher', near.dir, '-c', to_far, '-m', '60')
    await_that(lambda: subscriber.stdout.count('Hello World!') >= 2, 'two messages', 40, subscriber)
    publisher.kill()
    subscriber.kill()
    figures['basic_publisher to basic_subscriber'] = 'at least 2 messages'

    requests, answers = channel(1), channel(1, 'control')
    answering = bench.sample('response_server', far.dir, '-c', requests, '-d', answers)
    asking = bench.sample('response_client', near.dir, '-c', requests, '-d', answers, '-m', '60')
    await_that(lambda: asking.stdout.count('responding to message') >= 2, 'two answers', 40, asking)
    asking.kill()
    answering.kill()
    figures['response_client and response_server'] = 'at least 2 answers'

    to_near = channel(0)
    subscriber = bench.sample('rate_subscriber', near.dir, '-c', to_near)
    bench.sample('streaming_publisher', far.dir, '-c', to_near, '-L', '3000', '-m', '2000000000')
    await_that(lambda: len(rates_of(subscriber.stdout)) >= 2, 'rates', 30, subscriber)
    figures['streaming_publisher, 3000 B in three packets'] = f'{rates_of(subscriber.stdout)[-1] / 1e3:.1f} k/s'
    figures['sealed'] = sealing.proof()


def check_sockets(bench, figures):
    check_samples(bench, figures, ['udp'] * 2, ['127.0.0.1'] * 2)


def check_memif(bench, figures):
    check_samples(bench, figures, [f'memif:{end}:{bench.scratch}/memif.sock' for end in ('server', 'client')],
                  ['10.77.0.2', '10.77.0.1'])


def check_stock_driver(bench, figures):
    """A stock driver has no sealed links, so no message passes in either direction."""
    _, (ours,) = sealed_drivers(bench, 'udp')
    theirs = bench.aeronmd(None)
    subscribers = []
    for source, sink in ((ours, theirs), (theirs, ours)):
        channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        subscribers.append(bench.sample('basic_subscriber', sink.dir, '-c', channel))
        bench.sample('basic_publisher', source.dir, '-c', channel, '-m', '60')
    links = Links(ours.dir)
    await_that(lambda: links.refusals().get('plain', 0) >= 20, "the refusal of the stock driver's setups", 30, ours)
    need(not any('Hello World!' in subscriber.stdout for subscriber in subscribers), 'a message has passed in the clear')
    need(theirs.poll() is None, f'the stock driver has ended: {theirs.output()}')
    figures['refused'] = links.refusals()


CHECKS = {
    'sealed links under stock clients, on sockets': check_sockets,
    'sealed links under stock clients, on memif': check_memif,
    'sealed links refuse a stock driver': check_stock_driver,
}
