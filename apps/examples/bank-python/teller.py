"""A gateway brings requests in from outside. This one sends its arguments: python3 teller.py "alice 100" "alice -30" """
import argparse

import fulmar


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("requests", nargs="*")
    parser.add_argument("--cluster", help="the cluster file (default: FULMAR_CLUSTER, or that of `fulmar dev` in this folder)")
    arguments = parser.parse_args()
    try:
        with fulmar.Gateway("teller", application="bank", cluster=arguments.cluster) as teller:
            for request in arguments.requests:
                print(teller.call(request.encode(), timeout=15).data.decode())
    except (fulmar.Error, ValueError) as error:  # It says why there is no answer.
        raise SystemExit(error)


if __name__ == "__main__":
    main()
