#!/bin/sh
# Writes the stores of this directory with OpenSSL 3 and keytool. The keys protect nothing.
set -eu
cd "$(dirname "$0")"
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
legacy="-provider default -provider legacy"

openssl req -x509 $new -keyout "$tmp/ca.key" -out ca.pem -subj /CN=ca -days 36500
for name in node other; do
	openssl req $new -keyout "$tmp/$name.key" -subj "/CN=$name" |
		openssl x509 -req -CA ca.pem -CAkey "$tmp/ca.key" -days 36500 -out "$tmp/$name.pem"
done

export12() { # FILE KEY OPTION...
	file=$1 key=$2
	shift 2
	openssl pkcs12 $legacy -export -in "$tmp/$key.pem" -inkey "$tmp/$key.key" -certfile ca.pem \
		-name "$key" -passout pass:secret -out "$file" "$@"
}
export12 aes.p12 node
export12 rc2-3des.p12 node -legacy
export12 rc2-128-2des.p12 node -certpbe PBE-SHA1-RC2-128 -keypbe PBE-SHA1-2DES -macalg sha512
export12 rc4.p12 node -certpbe PBE-SHA1-RC4-40 -keypbe PBE-SHA1-RC4-128 -nomaciter
export12 plain-no-mac.p12 node -certpbe NONE -keypbe NONE -nomac
export12 empty-password.p12 node -legacy -passout pass:
export12 unicode.p12 node -certpbe PBE-SHA1-3DES -passout pass:pä€s
export12 "$tmp/other.p12" other
openssl pkcs12 -export -nokeys -in ca.pem -passout pass:secret -out trust-openssl.p12

pkcs8() { # FILE OPTION...
	file=$1
	shift
	openssl pkcs8 $legacy -topk8 -in "$tmp/node.key" -passout pass:secret "$@" |
		cat - "$tmp/node.pem" ca.pem >"$file"
}
pkcs8 3des.pem -v1 PBE-SHA1-3DES
pkcs8 md5-des.pem -v1 PBE-MD5-DES
pkcs8 aes-sha512.pem -v2 aes-128-cbc -v2prf hmacWithSHA512
pkcs8 des3-sha1.pem -v2 des3 -v2prf hmacWithSHA1
pkcs8 scrypt.pem -scrypt -scrypt_N 16
openssl ec -in "$tmp/node.key" -aes128 -passout pass:secret | cat - "$tmp/node.pem" >dek-info.pem

convert() { # FROM TO TYPE OPTION...
	from=$1 to=$2 type=$3
	shift 3
	keytool -noprompt -importkeystore -srckeystore "$from" -srcstorepass secret \
		-destkeystore "$to" -deststoretype "$type" "$@"
}
trust() { keytool -noprompt -importcert -alias ca -file ca.pem -storepass secret -keystore "$@"; }
rm -f ./*.jks ./*.jceks trust.p12
convert aes.p12 key-password.jks JKS -srcalias node -deststorepass secret -destkeypass another
convert aes.p12 key-password.jceks JCEKS -srcalias node -deststorepass secret -destkeypass another
LC_ALL=C.UTF-8 convert aes.p12 unicode.jks JKS -srcalias node -deststorepass pä€swort -destkeypass pä€swort
cp aes.p12 two-keys.p12
convert "$tmp/other.p12" two-keys.p12 PKCS12 -deststorepass secret
cp aes.p12 key-and-trust.p12
trust key-and-trust.p12
trust trust.p12 -storetype PKCS12
trust trust.jks -storetype JKS

# keytool cannot give a key of a PKCS12 file its own password, but the API can.
cat >"$tmp/KeyPassword.java" <<'JAVA'
import java.io.*;
import java.security.KeyStore;
class KeyPassword {
    public static void main(String[] args) throws Exception {
        char[] secret = "secret".toCharArray();
        KeyStore s = KeyStore.getInstance(new File("aes.p12"), secret);
        s.setKeyEntry("node", s.getKey("node", secret), "another".toCharArray(), s.getCertificateChain("node"));
        s.store(new FileOutputStream("key-password.p12"), secret);
    }
}
JAVA
java "$tmp/KeyPassword.java"
