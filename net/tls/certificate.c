/* SPDX-License-Identifier: Apache-2.0 */
/* See certificate.h. The extensions are those that strict verifiers ask for, such as Python's since
 * 3.13. */

#include "net/tls/certificate.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum {
    AUTHORITY_DAYS = 3650,
    ISSUED_DAYS = 800,  /* macOS refuses servers with more than 825 */
    BACKDATED_DAYS = 1, /* for a client whose clock is behind */
    SERIAL_BITS = 127
};

/* ---- Making ---- */

static void extend(X509 *x509, X509 *issuer, int kind, const char *value)
{
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, issuer, x509, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    check(extension != NULL);
    check(X509_add_ext(x509, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

static struct certificate begin(const char *name, int days)
{
    struct certificate made = {X509_new(), EVP_EC_gen("P-256")};
    BIGNUM *serial = BN_new();
    check(made.x509 != NULL && made.key != NULL && serial != NULL);
    check(BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
    check(BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(made.x509)) != NULL);
    BN_free(serial);
    check(X509_set_version(made.x509, X509_VERSION_3) == 1);
    check(X509_time_adj_ex(X509_getm_notBefore(made.x509), -BACKDATED_DAYS, 0, NULL) != NULL);
    check(X509_time_adj_ex(X509_getm_notAfter(made.x509), days, 0, NULL) != NULL);
    check(X509_NAME_add_entry_by_txt(X509_get_subject_name(made.x509), "CN", MBSTRING_UTF8,
                                     (const unsigned char *)name, -1, -1, 0) == 1);
    check(X509_set_pubkey(made.x509, made.key) == 1);
    extend(made.x509, NULL, NID_subject_key_identifier, "hash");
    return made;
}

static void sign(X509 *x509, const struct certificate *issuer)
{
    check(X509_set_issuer_name(x509, X509_get_subject_name(issuer->x509)) == 1);
    extend(x509, issuer->x509, NID_authority_key_identifier, "keyid:always");
    check(X509_sign(x509, issuer->key, EVP_sha256()) > 0);
}

struct certificate certificate_new_authority(const char *name)
{
    struct certificate made = begin(name, AUTHORITY_DAYS);
    extend(made.x509, NULL, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    extend(made.x509, NULL, NID_key_usage, "critical,keyCertSign,cRLSign");
    sign(made.x509, &made);
    return made;
}

static void add_hosts(X509 *x509, struct bytes hosts)
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    check(names != NULL);
    for (size_t at = 0; at < hosts.len; at += strlen((const char *)hosts.at + at) + 1) {
        const char *host = (const char *)hosts.at + at;
        ASN1_OCTET_STRING *address = a2i_IPADDRESS(host);
        int kind = address != NULL ? GEN_IPADD : GEN_DNS;
        ASN1_OCTET_STRING_free(address);
        GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, kind, host, 0);
        check(name != NULL);
        check(sk_GENERAL_NAME_push(names, name) > 0);
    }
    check(X509_add1_ext_i2d(x509, NID_subject_alt_name, names, 0, X509V3_ADD_DEFAULT) == 1);
    GENERAL_NAMES_free(names);
}

struct certificate certificate_issue(const struct certificate *authority, const char *name,
                                     struct bytes hosts)
{
    struct certificate made = begin(name, ISSUED_DAYS);
    extend(made.x509, NULL, NID_basic_constraints, "critical,CA:FALSE");
    extend(made.x509, NULL, NID_key_usage, "critical,digitalSignature");
    extend(made.x509, NULL, NID_ext_key_usage, "serverAuth,clientAuth");
    add_hosts(made.x509, hosts);
    sign(made.x509, authority);
    return made;
}

void certificate_deinit(struct certificate *certificate)
{
    X509_free(steal(&certificate->x509));
    EVP_PKEY_free(steal(&certificate->key));
}

/* ---- Files ---- */

/* The file is made anew, so that it never has an older file's mode. It is not synced: a start
 * replaces what it finds damaged. */
static bool write_pem(const char *path, const struct certificate *certificate, bool key)
{
    if (unlink(path) != 0 && errno != ENOENT)
        return false;
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, key ? 0600 : 0644);
    if (file < 0)
        return false;
    BIO *to = BIO_new_fd(file, BIO_CLOSE);
    check(to != NULL);
    int written = key ? PEM_write_bio_PrivateKey(to, certificate->key, NULL, NULL, 0, NULL, NULL)
                      : PEM_write_bio_X509(to, certificate->x509);
    int reason = errno;
    BIO_free(to);
    errno = reason;
    return written == 1;
}

static bool join_path(const char *directory, const char *name, char ret[PATH_MAX])
{
    errno = ENAMETOOLONG;
    return snprintf(ret, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

static bool save_file(const struct certificate *certificate, const char *directory,
                      const char *name, bool key, struct buf *error)
{
    char path[PATH_MAX];
    if (join_path(directory, name, path) && write_pem(path, certificate, key))
        return true;
    buf_printf(error, "%s can't be written: %s", path, strerror(errno));
    return false;
}

bool certificate_save(const struct certificate *certificate, const char *directory,
                      const char *name, const char *key_name, struct buf *error)
{
    return (key_name == NULL || save_file(certificate, directory, key_name, true, error)) &&
           save_file(certificate, directory, name, false, error);
}

/* Java ignores a certificate that lacks this attribute, whose value says what it is trusted for. */
#define JAVA_TRUSTED_USAGE "2.16.840.1.113894.746875.1.1"

void certificate_encode_trust_store(const struct certificate *authority, struct buf *to)
{
    STACK_OF(PKCS12_SAFEBAG) *bags = NULL;
    STACK_OF(PKCS7) *safes = NULL;
    unsigned char *encoded = NULL;
    const void *usage = OBJ_nid2obj(NID_anyExtendedKeyUsage);
    PKCS12_SAFEBAG *bag = PKCS12_add_cert(&bags, authority->x509);
    check(bag != NULL);
    check(PKCS12_add1_attr_by_txt(bag, JAVA_TRUSTED_USAGE, V_ASN1_OBJECT, usage, -1) == 1);
    check(PKCS12_add_safe(&safes, bags, -1, 0, NULL) == 1);
    PKCS12 *store = PKCS12_add_safes(safes, 0);
    int len = i2d_PKCS12(store, &encoded);
    check(len > 0);
    buf_append(to, encoded, (size_t)len);
    OPENSSL_free(encoded);
    PKCS12_free(store);
    sk_PKCS7_pop_free(safes, PKCS7_free);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

static BIO *open_file(const char *directory, const char *name)
{
    char path[PATH_MAX];
    return join_path(directory, name, path) ? BIO_new_file(path, "re") : NULL;
}

bool certificate_load_authority(const char *directory, const char *name, const char *key_name,
                                struct certificate *ret)
{
    BIO *file = open_file(directory, name), *key_file = open_file(directory, key_name);
    char no_passphrase[] = ""; /* or OpenSSL would ask the terminal for one */
    struct certificate found = {
        file != NULL ? PEM_read_bio_X509(file, NULL, NULL, no_passphrase) : NULL,
        key_file != NULL ? PEM_read_bio_PrivateKey(key_file, NULL, NULL, no_passphrase) : NULL};
    int days_left = 0, seconds = 0;
    BIO_free(file);
    BIO_free(key_file);
    bool good = found.x509 != NULL && found.key != NULL &&
                X509_check_private_key(found.x509, found.key) == 1 &&
                EVP_PKEY_is_a(found.key, "EC") && X509_get0_subject_key_id(found.x509) != NULL &&
                X509_cmp_current_time(X509_get0_notBefore(found.x509)) < 0 &&
                ASN1_TIME_diff(&days_left, &seconds, NULL, X509_get0_notAfter(found.x509)) == 1 &&
                days_left > ISSUED_DAYS;
    ERR_clear_error();
    if (good)
        *ret = found;
    else
        certificate_deinit(&found);
    return good;
}
