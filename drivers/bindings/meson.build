# The C library, and the languages on it.
subdir('c')
subdir('java')
subdir('python')
subdir('rust')
