// sso: single sign-on for the console.
#include "base/core/text.h"
#include "cli/commands.h"
#include "cli/print.h"
#include "cli/secret_input.h"

namespace covey {
namespace {

struct SsoOptions {
  std::string issuer, client_id, secret_file, claim, label;
  std::vector<std::string> groups, scopes;
  bool secret_stdin = false, no_secret = false;
};

void print_sso(const api::Sso& sso) {
  if (!sso.on)
    return fmt::print("single sign-on is off; see `covey sso set --help` to set it up\n");
  fmt::print("issuer    {}\nclient    {}, {}\nscopes    {}\nclaim     {}\n", sso.issuer,
             sso.client_id, sso.has_secret ? "with a secret" : "public", sso.scopes, sso.claim);
  for (const api::SsoGroup& group : sso.groups)
    fmt::print("group     {}: {}\n", names_in({group.name}), names_in(group.policies));
  fmt::print("the provider must allow the redirect URI https://CONSOLE/-/sso\n");
}

Result<api::SsoChange> sso_change(const SsoOptions& options) {
  auto given = [](const std::string& text) {
    return text.empty() ? std::nullopt : std::optional(text);
  };
  api::SsoChange change{given(options.issuer), given(options.client_id)};
  change.claim = given(options.claim), change.label = given(options.label);
  if (!options.scopes.empty()) change.scopes = joined(options.scopes, " ");
  for (const std::string& pair : options.groups) {
    const size_t sign = pair.rfind('=');  // the names of LDAP's groups have some, too
    if (sign == std::string::npos)
      return usage_error(
          "invalid value for --group: expected GROUP=POLICY, such as admins=covey-admin");
    api::SsoGroup& group = change.groups.emplace_back(api::SsoGroup{pair.substr(0, sign)});
    for (std::string_view rest = std::string_view(pair).substr(sign + 1); !rest.empty();)
      group.policies.emplace_back(take_item(rest, ','));
  }
  if (options.no_secret) {
    change.client_secret = "";
  } else if (options.secret_stdin) {
    TRY(change.client_secret, secret_from_stdin("client secret"));
  } else if (!options.secret_file.empty()) {
    TRY(change.client_secret, secret_file("--secret-file", options.secret_file));
  }
  return change;
}

// It stays set if the provider does not answer: that may be for a moment only.
Exit run_sso_set(const Cli& cli, const SsoOptions& options) {
  TRY(const api::SsoChange change, sso_change(options));
  TRY_STATUS(cli.ask_and_print(api::kSetSso, change, print_sso));
  if (const auto start = cli.ask(api::kBeginSso); !start)
    fmt::print(stderr, "! {}\n", names_in({start.error().message}));
  return kExitOk;
}

}  // namespace

void add_sso_commands(Command root) {
  Command sso = root.group("sso", "configure OpenID Connect single sign-on for the console");
  auto& options = root.arguments<SsoOptions>();
  sso.add("set", "configure the cluster's identity provider; omitted settings are unchanged",
          run_sso_set, options)
      .example(
          "covey sso set --issuer https://id.example.net --client-id covey --secret-file secret "
          "--group admins=covey-admin")
      .revokes()
      .json()
      .option("--issuer", options.issuer, "the provider's URL, exactly as it appears in tokens")
      .option("--client-id", options.client_id,
              "the client ID registered with the provider for this cluster")
      .option("--secret-file", options.secret_file, "read the client secret from this file")
      .option("--secret-stdin", options.secret_stdin, "read the client secret from standard input")
      .excludes("--secret-file")
      .option("--no-secret", options.no_secret, "use a public client, which has no secret")
      .excludes("--secret-file")
      .excludes("--secret-stdin")
      .repeatable("--group", options.groups,
                  "GROUP=POLICY[,POLICY]: let members of this group sign in with these policies "
                  "(repeatable; replaces all groups)")
      .option("--claim", options.claim, "the claim that lists the groups (default: groups)")
      .repeatable("--scope", options.scopes,
                  "a scope to request in addition to openid, profile and email, such as groups "
                  "(repeatable)")
      .option("--label", options.label, "the provider name shown on the console's sign-in button");
  sso.add("show", "show the provider and its groups", showing(api::kGetSso, print_sso)).json();
  sso.add("off", "remove the provider and end its sessions", showing(api::kRemoveSso, print_sso))
      .revokes()
      .json();
}

}  // namespace covey
