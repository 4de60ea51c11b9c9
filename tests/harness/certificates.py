"""Makes authorities and drivers' folders with the `openssl` command, as a firm with its own authority would."""
import os
import pathlib
import subprocess
import tempfile
import time

ROLES = ''.join(f'{role} *.{role}.test\n' for role in ('member', 'gateway', 'operator', 'reader'))


def openssl(*arguments, stdin=None):
    return subprocess.run(['openssl', *map(str, arguments)], input=stdin, capture_output=True, check=True).stdout


def replace(path, content):
    """Changes a file in one step."""
    fresh = path.with_name(path.name + '.new')
    fresh.write_bytes(content)
    fresh.chmod(0o600)
    os.replace(fresh, path)


def age(folder, authority, days):
    """Signs the folder's certificate again, as one of a year that has so many days left. Both arguments are folders."""
    with tempfile.TemporaryDirectory() as scratch:
        work = pathlib.Path(scratch)
        (work / 'index').touch()
        (work / 'ca.cnf').write_text(f'[ca]\ndefault_ca=own\n[own]\ndatabase={work}/index\nnew_certs_dir={work}\n'
                                     'rand_serial=yes\n'
                                     'default_md=sha256\npolicy=any\ncopy_extensions=copy\n[any]\ncommonName=supplied\n')
        openssl('x509', '-x509toreq', '-copy_extensions', 'copy', '-in', folder / 'certificate.pem', '-key', folder / 'key.pem',
                '-out', work / 'request')
        begin, end = (time.strftime('%Y%m%d%H%M%SZ', time.gmtime(time.time() + each * 86400 - 1)) for each in (days - 365, days))
        signed = openssl('ca', '-batch', '-notext', '-config', work / 'ca.cnf', '-in', work / 'request', '-startdate', begin,
                         '-enddate', end, '-cert', authority / 'certificate.pem', '-keyfile', authority / 'key.pem')
    replace(folder / 'certificate.pem', signed)


class Authority:
    def __init__(self, folder, name='authority', parent=None):
        self.folder = pathlib.Path(folder) / name
        self.folder.mkdir(parents=True)
        self.key = self.folder / 'key.pem'
        self.certificate = self.folder / 'certificate.pem'
        self.root = parent.root if parent else self
        extensions = ['basicConstraints=critical,CA:true', 'keyUsage=keyCertSign']
        key, certificate = (parent or self).issue(name, extensions, is_root=not parent)
        self.key.write_bytes(key)
        self.certificate.write_bytes(certificate)
        self.chain = certificate + parent.chain if parent else b''

    def issue(self, subject, extensions, days=365, is_root=False, key_type='ec', curve='P-256'):
        """Returns a key and its certificate. With days below 0 it has expired."""
        key, listed = self.folder / 'issued.key', self.folder / 'extensions'
        listed.write_text('\n'.join(extensions) + '\n')
        options = ['-pkeyopt', f'ec_paramgen_curve:{curve}'] if key_type == 'ec' else []
        request = openssl('req', '-new', '-newkey', key_type, *options, '-nodes', '-keyout', key, '-subj', f'/CN={subject}')
        signer = ['-key', key] if is_root else ['-CA', self.certificate, '-CAkey', self.key]
        return key.read_bytes(), openssl('x509', '-req', *signer, '-days', days, '-extfile', listed, stdin=request)

    def write_folder(self, folder, name, days=365, roles=ROLES, addresses=(), authorities=(), key_type='ec'):
        """Writes or renews a driver's `secure-dir`, and returns it. Names are like `m0.member.test`."""
        folder = pathlib.Path(folder)
        folder.mkdir(parents=True, exist_ok=True)
        names = ','.join([f'DNS:{name}', *(f'IP:{address}' for address in addresses)])
        extensions = [f'subjectAltName={names}', 'extendedKeyUsage=serverAuth,clientAuth']
        key, certificate = self.issue(name, extensions, days, key_type=key_type)
        replace(folder / 'authority.pem', b''.join(each.root.certificate.read_bytes() for each in authorities or [self]))
        replace(folder / 'roles', roles.encode())
        replace(folder / 'key.pem', key)
        replace(folder / 'certificate.pem', certificate + self.chain)
        return folder
