#include "s3gw/ops/encryption.h"

#include "base/core/limits.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/model/digest.h"

namespace covey {

static constexpr std::string_view kHeader = "x-amz-server-side-encryption";
static constexpr std::string_view kKeyId = "x-amz-server-side-encryption-aws-kms-key-id";
static constexpr std::string_view kContext = "x-amz-server-side-encryption-context";
static constexpr std::string_view kBucketKey = "x-amz-server-side-encryption-bucket-key-enabled";
static constexpr std::string_view kClient = "server-side-encryption-customer-";  // behind a prefix
static constexpr size_t kClientKeyBytes = 32, kMd5Bytes = 16;

static std::unexpected<Error> refuse_headers(std::string message) {
  return s3_error(S3Code::kInvalidArgument, std::move(message));
}

// Only what makes an object takes these; parts and Complete ignore them, as on AWS.
static bool reads(const Call& call) { return call.head() || call.http.method == "GET"; }

// Most requests do not: they are asked once, not for each header.
static bool says_anything(const Call& call) {
  for (const auto& [name, value] : call.http.headers)
    if (name.find("-server-side-encryption") != std::string::npos) return true;
  return false;
}

Status check_encryption_headers(const Call& call) {
  if (!says_anything(call)) return {};
  auto server = call.header(kHeader);
  const bool client = call.header("x-amz-" + std::string(kClient) + "algorithm").has_value();
  if (reads(call) && (server || call.header(kKeyId)))
    return refuse_headers(std::string(kHeader) + " header is not supported for this operation.");
  if (server == "aws:kms:dsse")
    return s3_error(
        S3Code::kNotImplemented,
        "Dual-layer encryption (aws:kms:dsse) is not implemented. Use aws:kms instead.");
  if (server && *server != "AES256" && *server != "aws:kms")
    return refuse_headers("The encryption method specified is not supported");
  if (call.header(kKeyId) && server != "aws:kms")
    return refuse_headers(
        "Server Side Encryption with AWS KMS managed key requires HTTP header "
        "x-amz-server-side-encryption : aws:kms");
  if (call.header_or_empty(kContext).size() > kUserMetadataBytesMax)
    return refuse_headers("The header " + std::string(kContext) + " is longer than 2 KB.");
  if (server && client)
    return refuse_headers(
        "Server Side Encryption with Customer provided key is incompatible with the "
        "encryption method specified");
  return {};
}

Encryption read_encryption(const Call& call) {
  Encryption encryption;
  if (!says_anything(call)) return encryption;
  if (call.header("x-amz-" + std::string(kClient) + "algorithm")) {
    encryption.kind = Encryption::Kind::kClient;
  } else if (auto server = call.header(kHeader)) {
    encryption.kind = *server == "aws:kms" ? Encryption::Kind::kKms : Encryption::Kind::kServer;
  }
  if (encryption.kind != Encryption::Kind::kKms) return encryption;
  encryption.key_name = call.header_or_empty(kKeyId);
  encryption.context = call.header_or_empty(kContext);
  encryption.bucket_key = lower(call.header_or_empty(kBucketKey)) == "true";
  // Without a key of its own a request gets the bucket's.
  const Encryption& usual = call.bucket->encryption;
  if (encryption.key_name.empty() && usual.kind == Encryption::Kind::kKms)
    encryption.key_name = usual.key_name;
  return encryption;
}

Result<std::string> read_client_key(const Call& call, std::string_view of) {
  if (!says_anything(call)) return std::string();
  const std::string prefix = std::string(of) + std::string(kClient);
  auto algorithm = call.header(prefix + "algorithm"), key = call.header(prefix + "key"),
       sum = call.header(prefix + "key-md5");
  if (!algorithm && !key && !sum) return std::string();
  if (!algorithm || !key || !sum)
    return refuse_headers(
        "Requests specifying Server Side Encryption with Customer provided keys must "
        "provide an algorithm, a key and the MD5 of the key.");
  if (*algorithm != "AES256") return s3_error(S3Code::kInvalidEncryptionAlgorithmError);
  auto raw = base64_decode(*key, kClientKeyBytes);
  if (!raw) return refuse_headers("The secret key was invalid for the specified algorithm.");
  if (base64_decode(*sum, kMd5Bytes) != digest(DigestKind::kMd5, *raw))
    return refuse_headers(
        "The calculated MD5 hash of the key did not match the hash that was provided.");
  return std::move(*raw);
}

void set_encryption_headers(const Call& call, const Encryption& encryption, HttpResponse& reply) {
  switch (encryption.kind) {
    case Encryption::Kind::kNone: return;
    case Encryption::Kind::kServer: reply.set(std::string(kHeader), "AES256"); return;
    case Encryption::Kind::kClient:
      for (const char* one : {"algorithm", "key-MD5"}) {
        std::string name = "x-amz-" + std::string(kClient) + one;
        reply.set(name, call.header_or_empty(lower(name)));
      }
      return;
    case Encryption::Kind::kKms: break;
  }
  reply.set(std::string(kHeader), "aws:kms");
  const std::string_view key =
      encryption.key_name.empty() ? "alias/aws/s3" : std::string_view(encryption.key_name);
  reply.set(std::string(kKeyId), std::string(key));
  if (encryption.bucket_key) reply.set(std::string(kBucketKey), "true");
  if (!encryption.context.empty() && !reads(call))
    reply.set(std::string(kContext), encryption.context);
}

// ---- ?encryption

bool encrypts_always(const Call& call) {
  return const_cast<Call&>(call).gateway.settings().encrypts_always;
}

Result<std::optional<std::string>> parse_encryption_rule(SettingPut&, const XmlNode& root) {
  const XmlNode* rule = root.child("Rule");
  if (!rule || root.children.size() != 1)
    return malformed_xml("ServerSideEncryptionConfiguration must contain exactly one Rule.");
  Encryption encryption;
  encryption.kind = Encryption::Kind::kServer;
  std::string bucket_key = lower(rule->value("BucketKeyEnabled"));
  if (!bucket_key.empty() && bucket_key != "true" && bucket_key != "false")
    return malformed_xml("BucketKeyEnabled must be true or false.");
  encryption.bucket_key = bucket_key == "true";
  if (const XmlNode* blocked = rule->child("BlockedEncryptionTypes")) {
    for (const XmlNode& type : blocked->children)
      if (trim_space(type.text) != "NONE")
        return s3_error(
            S3Code::kNotImplemented,
            "Blocking encryption types is not implemented. Use a bucket policy to deny them.");
  }
  const XmlNode* usual = rule->child("ApplyServerSideEncryptionByDefault");
  if (!usual) return std::optional(to_string(encryption));
  const std::string_view algorithm = usual->value("SSEAlgorithm");
  const std::string_view key = usual->value("KMSMasterKeyID");
  if (algorithm == "aws:kms:dsse")
    return s3_error(
        S3Code::kNotImplemented,
        "Dual-layer encryption (aws:kms:dsse) is not implemented. Use aws:kms instead.");
  if (algorithm != "AES256" && algorithm != "aws:kms")
    return malformed_xml("SSEAlgorithm must be AES256 or aws:kms.");
  if (algorithm == "AES256" && !key.empty())
    return refuse_headers(
        "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms");
  if (key.find(' ') != std::string_view::npos)
    return refuse_headers("KMSMasterKeyID must not contain spaces.");
  if (algorithm == "aws:kms") encryption.kind = Encryption::Kind::kKms;
  encryption.key_name = key;
  return std::optional(to_string(encryption));
}

std::string show_encryption_rule(std::string_view kept) {
  const Encryption encryption = parse_encryption(kept);
  XmlWriter xml("ServerSideEncryptionConfiguration");
  xml.open("Rule");
  xml.open("ApplyServerSideEncryptionByDefault");
  xml.element("SSEAlgorithm", encryption.kind == Encryption::Kind::kKms ? "aws:kms" : "AES256");
  if (!encryption.key_name.empty()) xml.element("KMSMasterKeyID", encryption.key_name);
  xml.close("ApplyServerSideEncryptionByDefault");
  xml.flag("BucketKeyEnabled", encryption.bucket_key);
  xml.close("Rule");
  return xml.take();
}

}  // namespace covey
