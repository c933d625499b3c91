// The `covey` of the release archive. It is linked statically, and starts lib/covey.bin with the
// bundled dynamic loader, or with the host's if that belongs to a newer glibc.
#include <err.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { kCannotRun = 127 };

#ifdef __aarch64__
static char kHostLoader[] = "/lib/ld-linux-aarch64.so.1";
#else
static char kHostLoader[] = "/lib64/ld-linux-x86-64.so.2";
#endif

static int is_readable(const char* path) { return access(path, R_OK) == 0; }

static char* bundled(const char* directory, const char* name) {
  char* path = NULL;
  if (asprintf(&path, "%s/lib/%s", directory, name) < 0) err(kCannotRun, "cannot start");
  if (!is_readable(path))
    err(kCannotRun, "keep this program next to the archive's lib directory and use a symlink; cannot read %s",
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

// Runs a command, and stores the start of its output. Returns whether it succeeded.
static int capture(char* const* command, char* output, size_t size) {
  int ends[2];
  if (pipe(ends) != 0) return 0;
  const pid_t child = fork();
  if (child == 0) {
    dup2(ends[1], STDOUT_FILENO);
    dup2(ends[1], STDERR_FILENO);
    execv(command[0], command);
    _exit(kCannotRun);
  }
  close(ends[1]);
  size_t used = 0;
  for (char byte; read(ends[0], &byte, 1) == 1;)
    if (used + 1 < size) output[used++] = byte;
  output[used] = '\0';
  close(ends[0]);
  int status = 1;
  return waitpid(child, &status, 0) == child && status == 0;
}

// The host's NSS modules and preloaded libraries may need symbols that only its own glibc has.
static int host_has_newer_glibc(void) {
  char* const command[] = {kHostLoader, "--version", NULL};
  char text[256] = "";
  if (is_readable(kHostLoader)) capture(command, text, sizeof text);
  const char* version = strstr(text, " release version ");
  int major = 0, minor = 0;
  return version && sscanf(version, " release version %d.%d", &major, &minor) == 2 &&
         major == __GLIBC__ && minor > __GLIBC_MINOR__;
}

// A preloaded library may also need musl, or a newer version of a bundled library.
static void drop_unusable_preload(char* const* trial) {
  const char* preload = getenv("LD_PRELOAD");
  char text[256];
  if (!preload || !*preload || capture(trial, text, sizeof text)) return;
  text[strcspn(text, "\n")] = '\0';
  warnx("ignoring LD_PRELOAD, which does not work with the archive's libraries: %s", text);
  unsetenv("LD_PRELOAD");
}

int main(int argc, char** argv) {
  char* self = realpath("/proc/self/exe", NULL);
  if (!self) err(kCannotRun, "cannot resolve /proc/self/exe (is /proc mounted?)");
  const char* directory = dirname(self);
  select_system_certificates();
  select_utf8_locale(directory);

  // The loader expands $ORIGIN after splitting the path, so the directory's name may contain colons.
  const int uses_host = host_has_newer_glibc();
  char* const loader[] = {uses_host ? kHostLoader : bundled(directory, "covey"),
                          "--library-path",
                          uses_host ? "$ORIGIN" : "$ORIGIN/glibc:$ORIGIN",
                          "--argv0",
                          argv[0],
                          bundled(directory, "covey.bin")};
  const size_t count = sizeof loader / sizeof *loader;
  char* arguments[count + argc + 1];
  memcpy(arguments, loader, sizeof loader);
  arguments[count] = "--help", arguments[count + 1] = NULL;
  drop_unusable_preload(arguments);
  memcpy(arguments + count, argv + 1, argc * sizeof *argv);
  execv(arguments[0], arguments);
  err(kCannotRun, "cannot run %s", arguments[0]);
}
