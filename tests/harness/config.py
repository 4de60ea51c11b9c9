"""Writes a member's configuration, a client's cluster file, or a file with a secret.

The settings are a dictionary. A value that is a dictionary becomes a table, such as `'members': {0: '127.0.0.1:20000'}`.
"""
import json
import os
import pathlib


def config_text(settings):
    # In TOML, a key that follows a table belongs to it, so the tables come last.
    keys = [f'{name} = {json.dumps(value)}\n' for name, value in settings.items() if not isinstance(value, dict)]
    tables = [f'[{name}]\n{config_text(value)}' for name, value in settings.items() if isinstance(value, dict)]
    return ''.join(keys + tables)


def write_config(path, settings):
    """Returns the path."""
    pathlib.Path(path).write_text(config_text(settings), encoding='ascii')
    return path


def write_secret(path, text):
    """Returns the path. The file is replaced in one step, because a program that was started with it may be reading it."""
    with open(os.open(f'{path}.new', os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), 'w', encoding='ascii') as file:
        file.write(text)
    os.replace(f'{path}.new', path)
    return path
