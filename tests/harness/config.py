"""Writes a member's configuration, or a client's cluster file.

The settings are a dictionary. A value that is a dictionary becomes a table, such as `'members': {0: '127.0.0.1:20000'}`.
"""
import json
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
