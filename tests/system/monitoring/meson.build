# The status server, the metrics and the alert rules.
