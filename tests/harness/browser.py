"""Drives a headless Chromium by its DevTools protocol, over a pair of pipes."""
import base64
import json
import os
import select
import shutil
import signal
import subprocess
import tempfile

from harness import IS_ROOT, limit

CHROMIUM = shutil.which('chromium')
FLAGS = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
         '--disable-component-update', '--disable-sync', '--no-proxy-server', '--remote-debugging-pipe',
         '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1', *(['--no-sandbox'] if IS_ROOT else [])]

KEY_CODES = {'Tab': 9, 'Enter': 13, 'End': 35, 'Home': 36, 'ArrowLeft': 37, 'ArrowRight': 39}


class Browser:
    def __init__(self):
        self._profile = tempfile.mkdtemp(prefix='fulmar-browser-')
        # Chromium reads commands from descriptor 3, and answers on 4.
        self._child = subprocess.Popen(
            ['sh', '-c', 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', 'sh', CHROMIUM, *FLAGS,
             f'--user-data-dir={self._profile}', 'about:blank'],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, start_new_session=True)
        self._unread = b''
        self._calls = 0
        self._session = {}
        self._events = []

    def close(self):
        with self._child:
            os.killpg(self._child.pid, signal.SIGKILL)
        shutil.rmtree(self._profile, ignore_errors=True)

    def _receive(self):
        while b'\0' not in self._unread:
            assert select.select([self._child.stdout], [], [], limit(60))[0], 'Chromium does not answer'
            data = self._child.stdout.read(1 << 20)
            assert data, 'Chromium has ended'
            self._unread += data
        message, _, self._unread = self._unread.partition(b'\0')
        return json.loads(message)

    def call(self, method, **params):
        self._calls += 1
        command = {'id': self._calls, 'method': method, 'params': params, **self._session}
        self._child.stdin.write(json.dumps(command).encode() + b'\0')
        while (message := self._receive()).get('id') != self._calls:
            self._events.append(message)
        assert 'error' not in message, f'{method}: {message}'
        return message['result']

    def events(self, method):
        """Returns the parameters of the events of this kind since the page was opened."""
        return [event['params'] for event in self._events if event.get('method') == method]

    def open(self, url, width=1440, height=900):
        if not self._session:
            target = self.call('Target.createTarget', url='about:blank')
            self._session = self.call('Target.attachToTarget', flatten=True, **target)
            for domain in ('Page', 'Runtime', 'Network'):
                self.call(f'{domain}.enable')
        self.call('Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=False)
        self._events.clear()
        # Nothing is loaded if only the fragment is new.
        if 'loaderId' not in self.call('Page.navigate', url=url):
            self.call('Page.reload')
        while not self.events('Page.loadEventFired'):
            self._events.append(self._receive())

    def evaluate(self, expression):
        answer = self.call('Runtime.evaluate', expression=expression, returnByValue=True, awaitPromise=True)
        assert 'exceptionDetails' not in answer, f'{expression}: {answer}'
        return answer['result'].get('value')

    def texts(self, selector):
        """Returns the text of each visible element that matches. Tabs stand between the cells of a row."""
        return self.evaluate(f'[...document.querySelectorAll({json.dumps(selector)})]'
                             '.filter(each => each.checkVisibility()).map(each => each.innerText ?? "")')

    def click(self, selector):
        self.evaluate(f'document.querySelector({json.dumps(selector)}).click()')

    def type(self, selector, text):
        """Replaces what an input has."""
        self.evaluate(f'{{ const input = document.querySelector({json.dumps(selector)}); input.focus(); input.select(); }}')
        self.call('Input.insertText', text=text)

    def press(self, *keys):
        for key in keys:
            event = {'key': key, 'windowsVirtualKeyCode': KEY_CODES[key]}
            self.call('Input.dispatchKeyEvent', type='keyDown', text='\r' if key == 'Enter' else '', **event)
            self.call('Input.dispatchKeyEvent', type='keyUp', **event)

    def screenshot(self, name):
        """Saves a picture in the folder that FULMAR_SCREENSHOTS names, if it names one."""
        if folder := os.environ.get('FULMAR_SCREENSHOTS'):
            with open(os.path.join(folder, f'{name}.png'), 'wb') as file:
                file.write(base64.b64decode(self.call('Page.captureScreenshot')['data']))
