# Gateways and replicas that are slow, early, or far from the members.
