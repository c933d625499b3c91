// The actions of S3, by the names that policies use, and which simple rights include each.
// Source: AWS, "Actions, resources, and condition keys for Amazon S3", service authorization
// reference; "Mapping of ACL permissions and access policy permissions", S3 user guide.
#pragma once

#include <cstdint>
#include <string_view>

#include "store/objects/model/acl.h"

namespace covey {

// The right of `covey bucket allow` that includes an action.
enum class GrantKind : uint8_t { kRead, kWrite, kOwner };
// Whose ACL may allow an action.
enum class AclOf : uint8_t { kNobody, kBucket, kObject };
// Whom the bucket's policy, its ACL and `covey bucket allow` can give an action.
enum class OpenTo : uint8_t {
  kEverybody,
  kSigned,  // not who does not sign: it decides who may do what
  kNobody,  // it belongs to the bucket's owner, and to whom an operator gave it
};

struct Action {
  std::string_view name;
  // What the action is called when the request names a version; empty: the same.
  std::string_view version_name;
  GrantKind grant = GrantKind::kOwner;
  AclOf acl_of = AclOf::kNobody;
  AclRight acl_right = kAclFull;
  OpenTo open_to = OpenTo::kEverybody;
};

inline constexpr Action kActions[] = {
    {"s3:ListAllMyBuckets", ""},
    {"s3:CreateBucket", ""},
    {"s3:DeleteBucket", ""},
    {"s3:TagResource", ""},
    {"s3:ListenNotification", ""},  // MinIO's, as s3:ListenBucketNotification

    // What a bucket holds.
    {"s3:ListBucket", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:ListBucketVersions", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:ListBucketMultipartUploads", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:ListMultipartUploadParts", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:GetBucketLocation", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:ListenBucketNotification", "", GrantKind::kRead, AclOf::kNobody, kAclFull,
     OpenTo::kSigned},

    // Objects.
    {"s3:GetObject", "s3:GetObjectVersion", GrantKind::kRead, AclOf::kObject, kAclRead},
    {"s3:GetObjectAttributes", "s3:GetObjectVersionAttributes", GrantKind::kRead, AclOf::kObject,
     kAclRead},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging", GrantKind::kRead, AclOf::kObject,
     kAclRead},
    {"s3:GetObjectTorrent", "s3:GetObjectVersionTorrent", GrantKind::kRead, AclOf::kObject,
     kAclRead},
    {"s3:GetObjectAcl", "s3:GetObjectVersionAcl", GrantKind::kRead, AclOf::kObject, kAclReadAcp},
    {"s3:PutObjectAcl", "s3:PutObjectVersionAcl", GrantKind::kOwner, AclOf::kObject, kAclWriteAcp},
    {"s3:GetObjectRetention", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:GetObjectLegalHold", "", GrantKind::kRead, AclOf::kBucket, kAclRead},
    {"s3:PutObject", "", GrantKind::kWrite, AclOf::kBucket, kAclWrite},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging", GrantKind::kWrite, AclOf::kBucket,
     kAclWrite},
    {"s3:PutObjectRetention", "", GrantKind::kWrite},
    {"s3:PutObjectLegalHold", "", GrantKind::kWrite},
    {"s3:BypassGovernanceRetention", ""},
    {"s3:RestoreObject", "", GrantKind::kWrite, AclOf::kBucket, kAclWrite},
    {"s3:DeleteObject", "s3:DeleteObjectVersion", GrantKind::kWrite, AclOf::kBucket, kAclWrite},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging", GrantKind::kWrite, AclOf::kBucket,
     kAclWrite},
    {"s3:GetObjectAnnotation", "s3:GetObjectVersionAnnotation", GrantKind::kRead, AclOf::kObject,
     kAclRead},
    {"s3:PutObjectAnnotation", "s3:PutObjectVersionAnnotation", GrantKind::kWrite, AclOf::kBucket,
     kAclWrite},
    {"s3:DeleteObjectAnnotation", "s3:DeleteObjectVersionAnnotation", GrantKind::kWrite,
     AclOf::kBucket, kAclWrite},
    {"s3:UpdateObjectEncryption", "", GrantKind::kWrite, AclOf::kBucket, kAclWrite},
    {"s3:AbortMultipartUpload", "", GrantKind::kWrite, AclOf::kBucket, kAclWrite},

    // What a link brings. The sender chooses ids, dates and locks, so writing does not include
    // them.
    {"s3:ReplicateObject", "", GrantKind::kOwner, AclOf::kNobody, kAclFull, OpenTo::kSigned},
    {"s3:ReplicateDelete", "", GrantKind::kOwner, AclOf::kNobody, kAclFull, OpenTo::kSigned},

    // Settings of a bucket.
    {"s3:GetBucketAcl", "", GrantKind::kOwner, AclOf::kBucket, kAclReadAcp},
    {"s3:PutBucketAcl", "", GrantKind::kOwner, AclOf::kBucket, kAclWriteAcp, OpenTo::kSigned},
    {"s3:GetBucketAbac", ""},
    {"s3:PutBucketAbac", ""},
    {"s3:GetAccelerateConfiguration", ""},
    {"s3:PutAccelerateConfiguration", ""},
    {"s3:GetAnalyticsConfiguration", ""},
    {"s3:PutAnalyticsConfiguration", ""},
    {"s3:GetBucketDefaultStorageClass", ""},
    {"s3:PutBucketDefaultStorageClass", ""},
    {"s3:GetBucketCORS", ""},
    {"s3:PutBucketCORS", ""},
    {"s3:GetEncryptionConfiguration", ""},
    {"s3:PutEncryptionConfiguration", ""},
    {"s3:GetIntelligentTieringConfiguration", ""},
    {"s3:PutIntelligentTieringConfiguration", ""},
    {"s3:GetInventoryConfiguration", ""},
    {"s3:PutInventoryConfiguration", ""},
    {"s3:GetLifecycleConfiguration", ""},
    {"s3:PutLifecycleConfiguration", ""},
    {"s3:GetBucketLogging", ""},
    {"s3:PutBucketLogging", ""},
    {"s3:GetBucketMetadataTableConfiguration", ""},
    {"s3:CreateBucketMetadataTableConfiguration", ""},
    {"s3:DeleteBucketMetadataTableConfiguration", ""},
    {"s3:UpdateBucketMetadataAnnotationTableConfiguration", ""},
    {"s3:UpdateBucketMetadataInventoryTableConfiguration", ""},
    {"s3:UpdateBucketMetadataJournalTableConfiguration", ""},
    {"s3:GetMetricsConfiguration", ""},
    {"s3:PutMetricsConfiguration", ""},
    {"s3:GetBucketNotification", ""},
    {"s3:PutBucketNotification", ""},
    {"s3:GetBucketObjectLockConfiguration", ""},
    {"s3:PutBucketObjectLockConfiguration", ""},
    {"s3:GetBucketOwnershipControls", ""},
    {"s3:PutBucketOwnershipControls", "", GrantKind::kOwner, AclOf::kNobody, kAclFull,
     OpenTo::kSigned},
    {"s3:GetBucketPolicy", "", GrantKind::kOwner, AclOf::kNobody, kAclFull, OpenTo::kNobody},
    {"s3:PutBucketPolicy", "", GrantKind::kOwner, AclOf::kNobody, kAclFull, OpenTo::kNobody},
    {"s3:DeleteBucketPolicy", "", GrantKind::kOwner, AclOf::kNobody, kAclFull, OpenTo::kNobody},
    {"s3:GetBucketPolicyStatus", ""},
    {"s3:GetBucketPublicAccessBlock", ""},
    {"s3:PutBucketPublicAccessBlock", "", GrantKind::kOwner, AclOf::kNobody, kAclFull,
     OpenTo::kSigned},
    {"s3:GetReplicationConfiguration", ""},
    {"s3:PutReplicationConfiguration", ""},
    {"s3:GetBucketRequestPayment", ""},
    {"s3:PutBucketRequestPayment", ""},
    {"s3:GetBucketTagging", ""},
    {"s3:PutBucketTagging", ""},
    {"s3:GetBucketVersioning", ""},
    {"s3:PutBucketVersioning", ""},
    {"s3:GetBucketWebsite", ""},
    {"s3:PutBucketWebsite", ""},
    {"s3:DeleteBucketWebsite", ""},
};

// Not constexpr: to call it while compiling is an error.
void no_such_action();
// The action of that name; a name that is not in the table does not compile.
consteval const Action* s3_action(std::string_view name) {
  for (const Action& action : kActions)
    if (action.name == name) return &action;
  no_such_action();
  return nullptr;
}

}  // namespace covey
