# Nothing is compiled. `make check` runs the test.
.PHONY: check
check:
	python3 -m unittest
