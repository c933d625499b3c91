// The `covey` of the release archive. It is linked statically, and starts lib/covey.bin with the
// bundled dynamic loader: an ELF file can name its loader only by a fixed path.
#include <err.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { kCannotRun = 127 };

static int is_readable(const char* path) { return access(path, R_OK) == 0; }

static char* bundled(const char* directory, const char* name) {
  char* path = NULL;
  if (asprintf(&path, "%s/lib/%s", directory, name) < 0) err(kCannotRun, "cannot start");
  if (!is_readable(path))
    err(kCannotRun, "keep this program beside the archive's lib directory, and link to it: %s",
        path);
  return path;
}

// The bundled OpenSSL searches /usr/lib/ssl, which only Debian and its derivatives have.
static void select_system_certificates(void) {
  static const char* const kFiles[] = {"/etc/ssl/certs/ca-certificates.crt",
                                       "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                                       "/etc/pki/tls/certs/ca-bundle.crt",
                                       "/etc/ssl/ca-bundle.pem",
                                       "/etc/ssl/cert.pem",
                                       NULL};
  if (is_readable("/usr/lib/ssl/cert.pem")) return;
  for (const char* const* file = kFiles; *file; ++file)
    if (is_readable(*file)) setenv("SSL_CERT_FILE", *file, 0);
}

// `covey find` matches characters with this locale. LOCPATH is set only where it is needed, because
// it hides the system's locales from the commands that Covey runs.
static void select_utf8_locale(const char* directory) {
  if (is_readable("/usr/lib/locale/C.utf8") || is_readable("/usr/lib/locale/C.UTF-8")) return;
  char path[32];  // LOCPATH cannot express a name that contains a colon
  snprintf(path, sizeof path, "/proc/self/fd/%d", open(bundled(directory, "locale"), O_PATH));
  setenv("LOCPATH", path, 0);
}

int main(int argc, char** argv) {
  char* self = realpath("/proc/self/exe", NULL);
  if (!self) err(kCannotRun, "/proc must be mounted: /proc/self/exe");
  const char* directory = dirname(self);
  select_system_certificates();
  select_utf8_locale(directory);

  // The loader's file name becomes the name of the process. It expands $ORIGIN after splitting the
  // path, so the directory's name may contain colons.
  char* const loader[] = {
      bundled(directory, "covey"),    "--library-path", "$ORIGIN", "--argv0", argv[0],
      bundled(directory, "covey.bin")};
  const size_t count = sizeof loader / sizeof *loader;
  char* arguments[count + argc];
  memcpy(arguments, loader, sizeof loader);
  memcpy(arguments + count, argv + 1, argc * sizeof *argv);
  execv(arguments[0], arguments);
  err(kCannotRun, "cannot run %s", arguments[0]);
}
