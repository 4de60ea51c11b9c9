#!/bin/sh
# `sh build.sh` makes bank.jar, which has Fulmar inside and needs only Java. FULMAR_JAR may name Fulmar's jar.
#   java -jar bank.jar                      a replica
#   java -cp bank.jar Teller "alice 100"    the gateway
#   java -cp bank.jar BankTest              the test
set -eu
fulmar=${FULMAR_JAR:-$(dirname "$(readlink -f "$(command -v fulmar)")")/../share/java/fulmar.jar}
[ -n "${FULMAR_JAR:-}" ] || [ -f "$fulmar" ] || fulmar=/usr/share/java/fulmar.jar
if [ ! -f "$fulmar" ]; then
    echo "$fulmar is missing: install the package libfulmar-java, or set FULMAR_JAR to the path of fulmar.jar" >&2
    exit 1
fi
fulmar=$(realpath "$fulmar")

cd "$(dirname "$0")"
rm -rf classes
javac --release 17 -Xlint:all -encoding UTF-8 -cp "$fulmar" -d classes ./*.java
(cd classes && jar --extract --file "$fulmar" fulmar META-INF/fulmar)
printf 'Main-Class: Bank\nEnable-Native-Access: ALL-UNNAMED\n' > classes/META-INF/MANIFEST.MF
# A running replica keeps reading the old file.
jar --create --file bank.jar.new --manifest classes/META-INF/MANIFEST.MF -C classes .
mv bank.jar.new bank.jar
