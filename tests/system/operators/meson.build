# Operators' commands, and what the status tells them.
