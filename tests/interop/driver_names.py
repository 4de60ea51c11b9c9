"""A stock driver and one of ours tell each other their names, and a channel of each names the other."""
from bench import await_that, need, udp_port
from harness import FULMAR, Process, json_lines, run


def naming(name, port, neighbour):
    return {'AERON_NAME_RESOLVER_SUPPLIER': 'driver', 'AERON_DRIVER_RESOLVER_NAME': name,
            'AERON_DRIVER_RESOLVER_INTERFACE': f'127.0.0.1:{port}',
            **({'AERON_DRIVER_RESOLVER_BOOTSTRAP_NEIGHBOR': f'127.0.0.1:{neighbour}'} if neighbour else {})}


def names_known_to(driver):
    counters = json_lines(run([FULMAR, 'stat', '--json', '--dir', driver.dir]).stdout)
    return sum(each['value'] for each in counters if each.get('label', '').startswith('Resolver cache entries'))


def check_names(bench, figures):
    """Each driver is told only of the one before it, so names must also be passed on."""
    ports = [udp_port() for _ in range(4)]
    drivers = {}
    for number, port in enumerate(ports):
        name, settings = f'driver{number}', naming(f'driver{number}', port, number and ports[number - 1])
        drivers[name] = bench.fulmard('--port', 'udp', name=name, env=settings) if number % 2 else \
            bench.aeronmd(None, *(f'{key}={value}' for key, value in settings.items()), name=name)
    for name, driver in drivers.items():
        await_that(lambda: names_known_to(driver) >= len(drivers) - 1, f'{name} knows the others', 30, driver)
    for source, target in (('driver0', 'driver3'), ('driver3', 'driver0')):
        port = udp_port()
        subscriber = bench.started(Process([FULMAR, 'sub', '--dir', drivers[target].dir, '--count', '1',
                                            '--channel', f'aeron:udp?endpoint=127.0.0.1:{port}']))
        sent = run([FULMAR, 'pub', '--dir', drivers[source].dir, '--channel', f'aeron:udp?endpoint={target}:{port}',
                    '--message', 'hello'])
        need(sent.returncode == 0 and subscriber.wait() == 0 and subscriber.stdout == 'hello\n', sent.output())
    figures['drivers'] = len(drivers)


CHECKS = {'names: stock drivers and ours resolve each other': check_names}
