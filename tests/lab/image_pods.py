"""Runs a page's StatefulSet with runc, as a kubelet would. The caller must have its own network and mounts."""
import http.client
import json
import os
import pathlib
import re
import subprocess
import threading
import uuid

import yaml

from harness import await_that

ROOT = pathlib.Path(__file__).resolve().parents[2]
NAMESPACE = 'trading'
SUBNET = '10.94.0'
# Each pod gets these if its namespace has an ordinary Service called fulmar or fulmar-node.
LINKS = {f'{service}_{name}': value for service in ('FULMAR', 'FULMAR_NODE') for name, value in {
    'SERVICE_HOST': '10.96.0.7', 'SERVICE_PORT': '9464', 'PORT': 'tcp://10.96.0.7:9464',
    'PORT_9464_TCP': 'tcp://10.96.0.7:9464', 'PORT_9464_TCP_PROTO': 'tcp'}.items()}
# A manifest with any other key would say something that the lab does not try.
POD_KEYS = {'terminationGracePeriodSeconds', 'securityContext', 'affinity', 'containers', 'volumes'}
CONTAINER_KEYS = {'name', 'image', 'command', 'env', 'livenessProbe', 'readinessProbe', 'resources', 'securityContext',
                  'volumeMounts'}


def command(*words):
    done = subprocess.run([*map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=120)
    assert done.returncode == 0, f'{" ".join(map(str, words))}: {done.stdout[-600:]}{done.stderr[-600:]}'
    return done.stdout


def bytes_of(quantity):
    return int(quantity[:-2]) << {'Mi': 20, 'Gi': 30}[quantity[-2:]]


def bound(source, destination, mode='rw'):
    return {'destination': destination, 'type': 'bind', 'source': str(source), 'options': ['bind', mode]}


class Pod:
    def __init__(self, owner, index, host):
        self.owner, self.index, self.address = owner, index, f'{SUBNET}.{host}'
        self.name = f'{owner.name}-{index}'
        self.short_name = f'{self.name}.{owner.spec["serviceName"]}'
        self.whole_name = f'{self.short_name}.{NAMESPACE}.svc.cluster.local'
        self.id = f'fulmar-lab-{uuid.uuid4().hex[:12]}'
        self.memory_limit = bytes_of(owner.container['resources']['limits']['memory'])
        self.process, self.failure, self.is_deleted = None, None, threading.Event()

    def variables(self):
        fields = {'metadata.namespace': NAMESPACE, "metadata.labels['apps.kubernetes.io/pod-index']": str(self.index)}
        found = dict(LINKS)
        for entry in self.owner.container['env']:
            value = entry['value'] if 'value' in entry else fields[entry['valueFrom']['fieldRef']['fieldPath']]
            found[entry['name']] = self.expanded(value, found)
        return found

    @staticmethod
    def expanded(text, variables):
        return re.sub(r'\$\((\w+)\)', lambda found: variables.get(found[1], found[0]), text)

    def volume(self, mount):
        claims = [claim['metadata']['name'] for claim in self.owner.spec['volumeClaimTemplates']]
        if mount['name'] in claims:
            folder = self.owner.folder / f'{mount["name"]}-{self.name}'
            folder.mkdir(exist_ok=True)
            os.chown(folder, 0, self.owner.pod['securityContext']['fsGroup'])
            folder.chmod(0o2775)
            return bound(folder, mount['mountPath'])
        volume = next(volume for volume in self.owner.pod['volumes'] if volume['name'] == mount['name'])
        if 'secret' in volume:
            folder = self.owner.folder / f'secret-{volume["secret"]["secretName"]}'
            for file in folder.iterdir():
                os.chown(file, 0, self.owner.pod['securityContext']['fsGroup'])
                file.chmod(volume['secret']['defaultMode'])
            return bound(folder, mount['mountPath'], 'ro')
        memory = volume['emptyDir']
        assert memory['medium'] == 'Memory', memory
        return {'destination': mount['mountPath'], 'type': 'tmpfs', 'source': 'tmpfs',
                'options': [f'size={bytes_of(memory["sizeLimit"])}', 'mode=1777']}

    def runtime_config(self):
        """Adds the manifest to what umoci has made of the image's own configuration."""
        container, user, variables = self.owner.container, self.owner.pod['securityContext'], self.variables()
        rights = container['securityContext']
        assert rights['capabilities'] == {'drop': ['ALL']} and set(container['resources']['limits']) == {'memory'}, container
        config = json.loads((self.owner.root.parent / 'config.json').read_text())
        config['root'] = {'path': str(self.owner.root), 'readonly': rights['readOnlyRootFilesystem']}
        config['hostname'] = self.name
        config['process'].update(
            terminal=False, args=[self.expanded(word, variables) for word in container['command']], capabilities={},
            env=config['process']['env'] + [f'{name}={value}' for name, value in variables.items()], rlimits=[],
            user={'uid': user['runAsUser'], 'gid': user['runAsGroup'], 'additionalGids': [user['fsGroup']]},
            noNewPrivileges=not rights['allowPrivilegeEscalation'])
        volumes = [*map(self.volume, container['volumeMounts']), bound(self.owner.hosts, '/etc/hosts', 'ro')]
        config['mounts'] = [mount for mount in config['mounts']
                            if mount['destination'] not in [volume['destination'] for volume in volumes]] + volumes
        config['linux']['namespaces'] = [*({'type': kind} for kind in ('pid', 'ipc', 'uts', 'mount')),
                                         {'type': 'network', 'path': f'/run/netns/{self.name}'}]
        config['linux']['cgroupsPath'] = self.id  # A relative path stays within the limits of the lab's own cgroup.
        config['linux']['resources']['memory'] = {'limit': self.memory_limit}
        # Container runtimes commonly refuse io_uring.
        config['linux']['seccomp'] = {'defaultAction': 'SCMP_ACT_ALLOW',
                                      'syscalls': [{'names': ['io_uring_setup'], 'action': 'SCMP_ACT_ERRNO'}]}
        return config

    def start(self):
        command('sh', '-ec', """ip netns add $0; ip link add pod$1 master hub up type veth peer name eth0 netns $0
            ip -n $0 addr add $2/24 dev eth0; ip -n $0 link set eth0 up; ip -n $0 link set lo up; ip neigh flush dev hub""",
                self.name, self.index, self.address)
        bundle = self.owner.folder / self.id
        bundle.mkdir()
        (bundle / 'config.json').write_text(json.dumps(self.runtime_config()))
        with open(self.owner.folder / f'{self.name}.log', 'a') as log:
            self.process = subprocess.Popen(['runc', 'run', '--bundle', bundle, self.id], stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)
        threading.Thread(target=self.watch_liveness, daemon=True).start()

    def probe(self, kind):
        """Returns the status of the probe's request, or None without an answer."""
        probe = self.owner.container[kind]
        connection = http.client.HTTPConnection(self.address, probe['httpGet']['port'], timeout=probe['timeoutSeconds'])
        try:
            connection.request('GET', probe['httpGet']['path'])
            return connection.getresponse().status
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def watch_liveness(self):
        probe, failures = self.owner.container['livenessProbe'], 0
        while not self.is_deleted.wait(probe['periodSeconds']):
            failures = 0 if self.probe('livenessProbe') == 200 else failures + 1
            if failures == probe['failureThreshold']:
                self.failure = f'{self.name} has failed its liveness probe'

    def execute(self, *words):
        return command('runc', 'exec', self.id, *words)

    def stop(self, signal):
        self.is_deleted.set()
        command('runc', 'kill', self.id, signal)
        grace = self.owner.pod['terminationGracePeriodSeconds']
        await_that(lambda: self.process.poll() is not None, f'the end of {self.name} within its grace period', grace)
        assert signal == 'KILL' or self.process.returncode == 0, f'{self.name} has ended with {self.process.returncode}'
        command('sh', '-ec', 'ip link del pod$1; ip netns del $0', self.name, self.index)


class StatefulSet:
    def __init__(self, page, image, folder):
        manifest = re.search(r'^```yaml\n(.*?)^```', page.read_text(), re.M | re.S)[1]
        objects = {each['kind']: each for each in yaml.safe_load_all(manifest)}
        self.name, self.spec = objects['StatefulSet']['metadata']['name'], objects['StatefulSet']['spec']
        self.pod = self.spec['template']['spec']
        (self.container,) = self.pod['containers']
        assert (set(self.pod), set(self.container)) == (POD_KEYS, CONTAINER_KEYS), 'the manifest has keys that are not tried'
        # Pods are created and named here without regard to their readiness.
        service = objects['Service']
        assert (self.spec['replicas'], self.spec['podManagementPolicy']) == (3, 'Parallel'), self.spec
        assert (service['metadata']['name'], service['spec']['clusterIP']) == (self.spec['serviceName'], 'None'), service
        assert service['spec']['publishNotReadyAddresses'], service
        self.folder, self.root, self.hosts = folder, folder / 'bundle/rootfs', folder / 'hosts'
        self.pods, self.created = {}, 0
        (folder / 'layout').mkdir()
        command('tar', '--extract', '--file', image, '--directory', folder / 'layout')
        command('umoci', 'unpack', f'--image={folder}/layout:{command("umoci", "ls", f"--layout={folder}/layout").strip()}',
                folder / 'bundle')
        self.hosts.touch(0o644)
        (folder / 'nsswitch.conf').write_text('hosts: files\n')
        command('sh', '-ec', f"""mount -t tmpfs run /run; mount -t tmpfs shm /dev/shm
            mount --bind "$0/hosts" /etc/hosts; mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf
            ip link set lo up; ip link add name hub address 02:00:00:00:00:01 up type bridge
            ip addr add {SUBNET}.1/24 dev hub""",
                folder)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for pod in self.pods.values():
            pod.is_deleted.set()
            subprocess.run(['runc', 'delete', '--force', pod.id], capture_output=True, check=False)

    def publish_names(self):
        """Writes in place and at a fixed length, since the file is mounted into the pods and read meanwhile."""
        lines = ['127.0.0.1 localhost', *(f'{pod.address} {pod.whole_name} {pod.short_name}' for pod in self.pods.values())]
        with open(self.hosts, 'r+') as file:
            file.write('\n'.join(lines).ljust(1000, '\n'))

    def create(self, index, host):
        self.pods[index] = Pod(self, index, host)
        self.publish_names()
        self.pods[index].start()
        self.created += 1

    def delete(self, index, signal):
        self.check_alive()
        self.pods[index].stop(signal)
        del self.pods[index]
        self.publish_names()

    def check_alive(self):
        for pod in self.pods.values():
            assert pod.process.poll() is None, f'{pod.name} has ended with {pod.process.returncode}'
            assert not pod.failure, pod.failure

    def await_ready(self):
        def are_ready():
            self.check_alive()
            return all(pod.probe('readinessProbe') == 200 for pod in self.pods.values())
        await_that(are_ready, 'three ready members', 90)
