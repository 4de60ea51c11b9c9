# Daemons that are stopped while clients are connected.
