#include "store/policy/names.h"

#include <algorithm>
#include <string>

#include "store/policy/pattern.h"

namespace covey {

const ActionNames kPolicyActions[3] = {
    {ActionTarget::kBucket,
     "CreateBucketMetadataTableConfiguration DeleteBucket DeleteBucketMetadataTableConfiguration "
     "DeleteBucketPolicy DeleteBucketWebsite GetAccelerateConfiguration GetAnalyticsConfiguration "
     "GetBucketAbac GetBucketAcl GetBucketCORS GetBucketDefaultStorageClass GetBucketLocation "
     "GetBucketLogging GetBucketMetadataTableConfiguration GetBucketNotification "
     "GetBucketObjectLockConfiguration GetBucketOwnershipControls GetBucketPolicy "
     "GetBucketPolicyStatus GetBucketPublicAccessBlock GetBucketRequestPayment GetBucketTagging "
     "GetBucketVersioning GetBucketWebsite GetEncryptionConfiguration "
     "GetIntelligentTieringConfiguration GetInventoryConfiguration GetLifecycleConfiguration "
     "GetMetricsConfiguration GetReplicationConfiguration ListBucket ListBucketMultipartUploads "
     "ListBucketVersions ListenBucketNotification "
     "PauseReplication PutAccelerateConfiguration PutAnalyticsConfiguration "
     "PutBucketAbac PutBucketAcl PutBucketCORS PutBucketDefaultStorageClass PutBucketLogging "
     "PutBucketNotification PutBucketObjectLockConfiguration PutBucketOwnershipControls "
     "PutBucketPolicy PutBucketPublicAccessBlock PutBucketRequestPayment PutBucketTagging "
     "PutBucketVersioning PutBucketWebsite PutEncryptionConfiguration "
     "PutIntelligentTieringConfiguration PutInventoryConfiguration PutLifecycleConfiguration "
     "PutMetricsConfiguration PutReplicationConfiguration "
     "UpdateBucketMetadataAnnotationTableConfiguration "
     "UpdateBucketMetadataInventoryTableConfiguration "
     "UpdateBucketMetadataJournalTableConfiguration"},
    {ActionTarget::kObject,
     "AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectAnnotation "
     "DeleteObjectTagging DeleteObjectVersion DeleteObjectVersionAnnotation "
     "DeleteObjectVersionTagging GetObject GetObjectAcl GetObjectAnnotation GetObjectAttributes "
     "GetObjectLegalHold GetObjectRetention GetObjectTagging GetObjectTorrent GetObjectVersion "
     "GetObjectVersionAcl GetObjectVersionAnnotation GetObjectVersionAttributes "
     "GetObjectVersionForReplication GetObjectVersionTagging GetObjectVersionTorrent "
     "InitiateReplication ListMultipartUploadParts ListObjectAnnotations "
     "ListObjectVersionAnnotations ObjectOwnerOverrideToBucketOwner PutObject PutObjectAcl "
     "PutObjectAnnotation PutObjectLegalHold PutObjectRetention PutObjectTagging "
     "PutObjectVersionAcl PutObjectVersionAnnotation PutObjectVersionTagging ReplicateDelete "
     "ReplicateObject ReplicateTags RestoreObject "
     "UpdateObjectEncryption"},
    {ActionTarget::kNoBucket,
     "AssociateAccessGrantsIdentityCenter CreateAccessGrant CreateAccessGrantsInstance "
     "CreateAccessGrantsLocation CreateAccessPoint CreateAccessPointForObjectLambda CreateBucket "
     "CreateJob CreateMultiRegionAccessPoint CreateStorageLensGroup DeleteAccessGrant "
     "DeleteAccessGrantsInstance DeleteAccessGrantsInstanceResourcePolicy "
     "DeleteAccessGrantsLocation DeleteAccessPoint DeleteAccessPointForObjectLambda "
     "DeleteAccessPointPolicy DeleteAccessPointPolicyForObjectLambda DeleteJobTagging "
     "DeleteMultiRegionAccessPoint DeleteStorageLensConfiguration "
     "DeleteStorageLensConfigurationTagging DeleteStorageLensGroup DescribeJob "
     "DescribeMultiRegionAccessPointOperation DissociateAccessGrantsIdentityCenter GetAccessGrant "
     "GetAccessGrantsInstance GetAccessGrantsInstanceForPrefix "
     "GetAccessGrantsInstanceResourcePolicy GetAccessGrantsLocation GetAccessPoint "
     "GetAccessPointConfigurationForObjectLambda GetAccessPointForObjectLambda "
     "GetAccessPointPolicy GetAccessPointPolicyForObjectLambda GetAccessPointPolicyStatus "
     "GetAccessPointPolicyStatusForObjectLambda GetAccountPublicAccessBlock GetDataAccess "
     "GetJobTagging GetMultiRegionAccessPoint GetMultiRegionAccessPointPolicy "
     "GetMultiRegionAccessPointPolicyStatus GetMultiRegionAccessPointRoutes "
     "GetStorageLensConfiguration GetStorageLensConfigurationTagging GetStorageLensDashboard "
     "GetStorageLensGroup ListAccessGrants ListAccessGrantsInstances ListAccessGrantsLocations "
     "ListAccessPoints ListAccessPointsForObjectLambda ListAllMyBuckets ListCallerAccessGrants "
     "ListJobs ListMultiRegionAccessPoints ListStorageLensConfigurations ListStorageLensGroups "
     "ListTagsForResource ListenNotification PutAccessGrantsInstanceResourcePolicy "
     "PutAccessPointConfigurationForObjectLambda PutAccessPointPolicy "
     "PutAccessPointPolicyForObjectLambda PutAccessPointPublicAccessBlock "
     "PutAccountPublicAccessBlock PutJobTagging PutMultiRegionAccessPointPolicy "
     "PutStorageLensConfiguration PutStorageLensConfigurationTagging "
     "SubmitMultiRegionAccessPointRoutes TagResource UntagResource UpdateAccessGrantsLocation "
     "UpdateJobPriority UpdateJobStatus UpdateStorageLensGroup"}};

namespace {

constexpr std::string_view kListings = "ListBucket ListBucketVersions";
constexpr std::string_view kOfTagged =
    "DeleteObjectTagging DeleteObjectVersionTagging GetObject GetObjectAcl GetObjectAttributes "
    "GetObjectTagging GetObjectVersion GetObjectVersionAcl GetObjectVersionAttributes "
    "GetObjectVersionTagging PutObjectAcl PutObjectTagging PutObjectVersionAcl "
    "PutObjectVersionTagging";
constexpr std::string_view kOfVersion =
    "DeleteObjectVersion DeleteObjectVersionTagging GetObjectVersion GetObjectVersionAcl "
    "GetObjectVersionAttributes GetObjectVersionTagging GetObjectVersionTorrent "
    "PutObjectVersionAcl PutObjectVersionTagging";
constexpr std::string_view kTagging =
    "BypassGovernanceRetention PutObject PutObjectTagging PutObjectVersionTagging";
constexpr std::string_view kWithAcl =
    "BypassGovernanceRetention CreateBucket PutBucketAcl PutObject PutObjectAcl "
    "PutObjectVersionAcl";
constexpr std::string_view kWriting = "BypassGovernanceRetention PutObject";
constexpr std::string_view kEncrypting = "BypassGovernanceRetention PutObject ReplicateObject";
constexpr std::string_view kStoring =
    "BypassGovernanceRetention PutObject PutObjectAcl PutObjectVersionAcl";
constexpr std::string_view kRetaining = "BypassGovernanceRetention PutObject PutObjectRetention";
constexpr std::string_view kHolding = "BypassGovernanceRetention PutObject PutObjectLegalHold";
constexpr std::string_view kJobs =
    "CreateJob DeleteJobTagging PutJobTagging UpdateJobPriority "
    "UpdateJobStatus";

constexpr std::string_view kTakingRoles =
    "AssumeRole AssumeRoleWithWebIdentity SetSourceIdentity TagSession";

constexpr PolicyKey kKeys[] = {
    // Who asks.
    {"aws:username"},
    {"aws:userid", {}, false, true},
    {"aws:principaltype"},
    {"aws:principalarn", {}, false, true},
    {"aws:principalaccount", {}, false, true},
    {"aws:principalorgid", {}, false, true},
    {"aws:principalorgpaths", {}, true, true},
    {"aws:principaltag/"},
    {"aws:principalisawsservice"},
    {"aws:principalservicename"},
    {"aws:principalservicenameslist", {}, true},
    {"aws:assumedroot"},
    {"aws:federatedprovider"},
    {"aws:multifactorauthage"},
    {"aws:multifactorauthpresent"},
    {"aws:sourceidentity"},
    {"aws:tokenissuetime"},
    {"aws:chatbotsourcearn"},
    {"aws:ec2instancesourceprivateipv4"},
    {"aws:ec2instancesourcevpc"},
    // Who asks for a role.
    {"sts:externalid", kTakingRoles},
    {"sts:rolesessionname", kTakingRoles},
    {"sts:sourceidentity", kTakingRoles},
    {"sts:transitivetagkeys", kTakingRoles, true},
    {kClaimKey, "AssumeRoleWithWebIdentity"},
    // From where.
    {"aws:sourceip", {}, false, true},
    {"aws:sourcevpc", {}, false, true},
    {"aws:sourcevpcarn", {}, false, true},
    {"aws:sourcevpce", {}, false, true},
    {"aws:vpceaccount", {}, false, true},
    {"aws:vpceorgid", {}, false, true},
    {"aws:vpceorgpaths", {}, true, true},
    {"aws:vpcsourceip"},
    {"aws:securetransport"},
    {"aws:referer"},
    {"aws:useragent"},
    // On whose behalf: no request to Covey has these.
    {"aws:calledvia", {}, true},
    {"aws:calledviafirst"},
    {"aws:calledvialast"},
    {"aws:viaawsservice"},
    {"aws:sourceaccount", {}, false, true},
    {"aws:sourcearn", {}, false, true},
    {"aws:sourceorgid", {}, false, true},
    {"aws:sourceorgpaths", {}, true, true},
    {"aws:sourceowner", {}, false, true},
    // When, and what for.
    {"aws:currenttime"},
    {"aws:epochtime"},
    {"aws:requestedregion"},
    {"aws:requesttag/"},
    {"aws:tagkeys", {}, true},
    {"aws:resourceaccount"},
    {"aws:resourceorgid"},
    {"aws:resourceorgpaths", {}, true},
    {"aws:resourcetag/"},

    // Any request to S3.
    {"s3:authtype"},
    {"s3:resourceaccount"},
    {"s3:signatureage"},
    {"s3:signatureversion"},
    {"s3:tlsversion"},
    {"s3:x-amz-content-sha256"},
    {"s3:accessgrantsinstancearn"},
    {"s3:accesspointnetworkorigin"},
    {"s3:dataaccesspointaccount", {}, false, true},
    {"s3:dataaccesspointarn", {}, false, true},
    // Some.
    {"s3:delimiter", kListings},
    {"s3:max-keys", kListings},
    {"s3:prefix", "ListBucket ListBucketVersions ListenBucketNotification"},
    {"s3:versionid", kOfVersion},
    {"s3:existingobjecttag/", kOfTagged},
    {"s3:requestobjecttag/", kTagging, false, false, true},
    {"s3:requestobjecttagkeys", kTagging, true, false, true},
    {"s3:x-amz-acl", kWithAcl, false, false, true},
    {"s3:x-amz-grant-full-control", kWithAcl, false, false, true},
    {"s3:x-amz-grant-read", kWithAcl, false, false, true},
    {"s3:x-amz-grant-read-acp", kWithAcl, false, false, true},
    {"s3:x-amz-grant-write", kWithAcl, false, false, true},
    {"s3:x-amz-grant-write-acp", kWithAcl, false, false, true},
    {"s3:x-amz-copy-source", kWriting},
    {"s3:x-amz-metadata-directive", kWriting},
    {"s3:x-amz-website-redirect-location", kWriting, false, false, true},
    {"s3:x-amz-storage-class", kStoring, false, false, true},
    {"s3:x-amz-server-side-encryption", kEncrypting, false, false, true},
    {"s3:x-amz-server-side-encryption-aws-kms-key-id", kEncrypting, false, true, true},
    {"s3:x-amz-server-side-encryption-customer-algorithm", kEncrypting, false, false, true},
    {"s3:object-lock-mode", kRetaining, false, false, true},
    {"s3:object-lock-retain-until-date", kRetaining, false, false, true},
    {"s3:object-lock-remaining-retention-days", kRetaining, false, false, true},
    {"s3:object-lock-legal-hold", kHolding, false, false, true},
    {"s3:if-match", "DeleteObject GetObject PutObject"},
    {"s3:if-none-match", "GetObject PutObject"},
    {"s3:objectcreationoperation", "PutObject"},
    {"s3:locationconstraint", "CreateAccessPoint CreateBucket"},
    {"s3:x-amz-object-ownership", "CreateBucket"},
    {"s3:inventoryaccessibleoptionalfields", "PutInventoryConfiguration", true},
    {"s3:isreplicationpauserequest", "PutReplicationConfiguration"},
    {"s3:destinationregion", "PauseReplication"},
    {"s3:existingjoboperation", kJobs},
    {"s3:existingjobpriority", kJobs},
    {"s3:jobsuspendedcause", kJobs},
    {"s3:requestjoboperation", kJobs},
    {"s3:requestjobpriority", kJobs},
};

// A provider's host, maybe with a path, and the name of a claim.
bool is_claim(std::string_view key) {
  const size_t colon = key.rfind(':');
  return colon != std::string_view::npos && colon + 1 < key.size() &&
         key.substr(0, colon).find('.') != std::string_view::npos;
}

}  // namespace

const PolicyKey* find_policy_key(std::string_view key, std::string_view& tag) {
  const size_t slash = key.find('/');
  tag = slash == std::string_view::npos ? std::string_view() : key.substr(slash + 1);
  if (slash != std::string_view::npos && tag.empty()) return nullptr;
  const std::string name = lower(slash == std::string_view::npos ? key : key.substr(0, slash + 1));
  for (const PolicyKey& known : kKeys)
    if (known.name == name && name != kClaimKey) return &known;
  if (!is_claim(key)) return nullptr;
  tag = key;
  return std::find_if(std::begin(kKeys), std::end(kKeys),
                      [](const PolicyKey& known) { return known.name == kClaimKey; });
}

bool has_key(std::string_view action, const PolicyKey& key) {
  if (key.actions.empty()) return true;
  if (action.starts_with("s3:")) action.remove_prefix(3);
  return has_word(key.actions, action);
}

}  // namespace covey
