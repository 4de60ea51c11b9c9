#!/bin/sh
# `sh build.sh` makes quotes.jar, which has Fulmar inside and needs only Java. FULMAR_JAR may name Fulmar's jar.
#   java -cp quotes.jar Subscriber    prints quotes
#   java -cp quotes.jar Publisher     sends some
#   java -cp quotes.jar StreamTest    the test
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
printf 'Main-Class: Subscriber\nEnable-Native-Access: ALL-UNNAMED\n' > classes/META-INF/MANIFEST.MF
# A running program keeps reading the old file.
jar --create --file quotes.jar.new --manifest classes/META-INF/MANIFEST.MF -C classes .
mv quotes.jar.new quotes.jar
