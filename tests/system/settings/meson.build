# Files and settings as people write them.
