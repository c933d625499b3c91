// AWS's error codes: name, HTTP status, the message when the place of the fault gives none.
// Source: AWS, "Error responses", S3 API reference. Included by errors.h and errors.cpp, which
// define S3_CODE(name, status, message) first, and S3_CODE_AS for names that C++ cannot have.

S3_CODE(AccessControlListNotSupported, 400, "The bucket does not allow ACLs")
S3_CODE(AccessDenied, 403, "Access Denied")
S3_CODE(AccessForbidden, 403, "CORSResponse: CORS is not enabled for this bucket.")
S3_CODE(AuthorizationHeaderMalformed, 400,
        "The authorization header that you provided is not valid.")
S3_CODE(AuthorizationQueryParametersError, 400, "Error parsing the query authorization parameters.")
S3_CODE(BadDigest, 400,
        "The Content-MD5 or checksum value that you specified did not match what the server "
        "received.")
S3_CODE(BadRequest, 400, "Bad Request")
S3_CODE(BucketAlreadyExists, 409,
        "The requested bucket name is not available. The bucket namespace is shared by all users "
        "of the system. Select a different name and try again.")
S3_CODE(BucketAlreadyOwnedByYou, 409,
        "Your previous request to create the named bucket succeeded and you already own it.")
S3_CODE(BucketNotEmpty, 409, "The bucket that you tried to delete is not empty.")
S3_CODE(ConditionalRequestConflict, 409,
        "The conditional request cannot succeed due to a conflicting operation against this "
        "resource.")
S3_CODE(EntityTooLarge, 400, "Your proposed upload exceeds the maximum allowed size")
S3_CODE(EntityTooSmall, 400,
        "Your proposed upload is smaller than the minimum allowed size")
S3_CODE(ExpiredToken, 400, "The provided token has expired.")
S3_CODE(IllegalVersioningConfigurationException, 400,
        "The Versioning element must be specified")
S3_CODE(IllegalLocationConstraintException, 400,
        "The location constraint is incompatible for the region specific endpoint this request "
        "was sent to.")
S3_CODE(IncompleteBody, 400,
        "You did not provide the number of bytes specified by the Content-Length HTTP header.")
S3_CODE(IncorrectNumberOfFilesInPostRequest, 400,
        "POST requires exactly one file upload per request.")
S3_CODE(InsufficientStorage, 507,
        "The cluster does not have enough free space for this request. Delete objects or add "
        "capacity.")
S3_CODE(InternalError, 500, "We encountered an internal error. Please try again.")
S3_CODE(InvalidAccessKeyId, 403,
        "The AWS access key ID that you provided does not exist in our records.")
S3_CODE(InvalidArgument, 400, "Invalid Argument")
S3_CODE(InvalidBucketAclWithBlockPublicAccessError, 400,
        "Bucket cannot have public ACLs set with BlockPublicAccess enabled")
S3_CODE(InvalidBucketAclWithObjectOwnership, 400,
        "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting")
S3_CODE(InvalidBucketName, 400, "The specified bucket is not valid.")
S3_CODE(InvalidBucketState, 409, "The request is not valid with the current state of the bucket.")
S3_CODE(InvalidDigest, 400, "The Content-MD5 or checksum value that you specified is not valid.")
S3_CODE(InvalidEncryptionAlgorithmError, 400,
        "The encryption request that you specified is not valid. The valid value is AES256.")
S3_CODE(InvalidLocationConstraint, 400, "The specified location-constraint is not valid.")
S3_CODE(InvalidPart, 400,
        "One or more of the specified parts could not be found.  The part may not have been "
        "uploaded, or the specified entity tag may not match the part's entity tag.")
S3_CODE(InvalidPartNumber, 416, "The requested partnumber is not satisfiable")
S3_CODE(InvalidPartOrder, 400,
        "The list of parts was not in ascending order. "
        "Parts must be ordered by part number.")
S3_CODE(InvalidPolicyDocument, 400,
        "The content of the form does not meet the conditions specified in the policy document.")
S3_CODE(InvalidRange, 416, "The requested range is not satisfiable")
S3_CODE(InvalidRequest, 400, "Invalid Request")
S3_CODE(InvalidRetentionPeriod, 400, "The default retention period is too long.")
S3_CODE(InvalidStorageClass, 400, "The storage class you specified is not valid")
S3_CODE(InvalidTag, 400,
        "The tag provided was not a valid tag. This error can occur if the tag did not pass input "
        "validation.")
S3_CODE(InvalidTargetBucketForLogging, 400,
        "The target bucket for logging does not exist or is not owned by you.")
S3_CODE(InvalidToken, 400, "The provided token is malformed or otherwise not valid.")
S3_CODE(InvalidURI, 400, "Couldn't parse the specified URI.")
S3_CODE_AS(KmsDisabled, "KMS.DisabledException", 400, "The encryption key is disabled.")
S3_CODE_AS(KmsNotFound, "KMS.NotFoundException", 400,
           "The specified encryption key does not exist.")
S3_CODE(KeyTooLongError, 400, "Your key is too long")
S3_CODE(MalformedACLError, 400,
        "The XML you provided was not well-formed or did not validate against our published schema")
S3_CODE(MalformedPOSTRequest, 400,
        "The body of your POST request is not well-formed multipart/form-data.")
S3_CODE(MalformedPolicy, 400, "The policy is not valid.")
S3_CODE(MalformedTrailerError, 400,
        "The request contained trailing data that was not well-formed or did not conform to our "
        "published schema.")
S3_CODE(MalformedXML, 400,
        "The XML you provided was not well-formed or did not validate against our published schema")
S3_CODE(MaxMessageLengthExceeded, 400, "Your request was too big.")
S3_CODE(MaxPostPreDataLengthExceededError, 400,
        "Your POST request fields preceding the upload file were too large.")
S3_CODE(MetadataTooLarge, 400, "Your metadata headers exceed the maximum allowed metadata size")
S3_CODE(MethodNotAllowed, 405, "The specified method is not allowed against this resource.")
S3_CODE(MissingContentLength, 411, "You must provide the Content-Length HTTP header.")
S3_CODE(MissingRequestBodyError, 400, "Request Body is empty")
S3_CODE(MissingSecurityHeader, 400, "Your request is missing a required header.")
S3_CODE(NoSuchBucket, 404, "The specified bucket does not exist")
S3_CODE(NoSuchBucketPolicy, 404, "The bucket policy does not exist")
S3_CODE(NoSuchCORSConfiguration, 404, "The CORS configuration does not exist")
S3_CODE(NoSuchConfiguration, 404, "The specified configuration does not exist.")
S3_CODE(NoSuchKey, 404, "The specified key does not exist.")
S3_CODE(NoSuchLifecycleConfiguration, 404, "The lifecycle configuration does not exist")
S3_CODE(NoSuchObjectLockConfiguration, 404,
        "The specified object does not have a ObjectLock configuration")
S3_CODE(NoSuchPublicAccessBlockConfiguration, 404,
        "The public access block configuration was not found")
S3_CODE(NoSuchTagSet, 404, "The TagSet does not exist")
S3_CODE(NoSuchUpload, 404,
        "The specified upload does not exist. The upload ID may be invalid, or the upload may "
        "have been aborted or completed.")
S3_CODE(NoSuchVersion, 404, "The specified version does not exist.")
S3_CODE(NoSuchWebsiteConfiguration, 404,
        "The specified bucket does not have a website configuration")
S3_CODE(NotImplemented, 501,
        "A header or operation you provided implies functionality that is not implemented")
S3_CODE(NotModified, 304, "Not Modified")
S3_CODE(ObjectLockConfigurationNotFoundError, 404,
        "Object Lock configuration does not exist for this bucket")
S3_CODE(OperationAborted, 409,
        "A conflicting conditional operation is currently in progress against this resource. "
        "Please try again.")
S3_CODE(OwnershipControlsNotFoundError, 404, "The bucket ownership controls were not found")
S3_CODE(PreconditionFailed, 412, "At least one of the pre-conditions you specified did not hold")
S3_CODE(QuotaExceeded, 403, "The request would exceed the quota.")
S3_CODE(ReplicationConfigurationNotFoundError, 404, "The replication configuration was not found")
S3_CODE(RequestExpired, 400, "Request has expired")
S3_CODE(RequestHeaderSectionTooLarge, 400,
        "Your request header section exceeds the maximum allowed size.")
S3_CODE(RequestTimeTooSkewed, 403,
        "The difference between the request time and the server's time is too large.")
S3_CODE(RequestTimeout, 400,
        "Your socket connection to the server was not read from or written to within the timeout "
        "period.")
S3_CODE(ServerSideEncryptionConfigurationNotFoundError, 404,
        "The server side encryption configuration was not found")
S3_CODE(ServiceUnavailable, 503, "Service is unable to handle request. Please try again.")
S3_CODE(SignatureDoesNotMatch, 403,
        "The request signature that the server calculated does not match the signature that you "
        "provided. Check your secret access key and signing method.")
S3_CODE(SlowDown, 503, "Please reduce your request rate.")
S3_CODE(TooManyBuckets, 400, "You have attempted to create more buckets than are allowed.")
S3_CODE(UnexpectedContent, 400, "This request contains unsupported content.")
S3_CODE(UnresolvableGrantByEmailAddress, 400,
        "The email address you provided does not match any account on record.")
S3_CODE(UnsupportedArgument, 400, "The request contained an unsupported argument.")
S3_CODE(UserKeyMustBeSpecified, 400,
        "The bucket POST request must contain the specified field name. If it is specified, check "
        "the order of the fields.")
S3_CODE(XAmzContentChecksumMismatch, 400,
        "The provided 'x-amz-checksum' header does not match what was computed.")
S3_CODE(XAmzContentSHA256Mismatch, 400,
        "The provided 'x-amz-content-sha256' header does not match what was computed.")

// Of STS and IAM. Source: AWS, "Common errors" and the errors of each action, STS and IAM API
// references.
S3_CODE(DeleteConflict, 409,
        "The resource cannot be deleted while other resources are attached to it.")
S3_CODE(EntityAlreadyExists, 409, "The specified resource already exists.")
S3_CODE(ExpiredTokenException, 400, "The web identity token has expired.")
S3_CODE(IDPCommunicationError, 400,
        "The identity provider is not responding. Please try again, or see the node's log for "
        "details.")
S3_CODE(IDPRejectedClaim, 403, "The claims in the web identity token were rejected.")
S3_CODE(InvalidAction, 400, "The requested action is not valid.")
S3_CODE(InvalidClientTokenId, 403, "The security token included in the request is invalid.")
S3_CODE(InvalidIdentityToken, 400, "The web identity token could not be verified.")
S3_CODE(InvalidInput, 400, "A parameter is not valid.")
S3_CODE(LimitExceeded, 409, "The limit for this type of resource has been reached.")
S3_CODE(MalformedPolicyDocument, 400, "The policy document is malformed.")
S3_CODE(MissingAuthenticationToken, 403, "The request is not signed.")
S3_CODE(NoSuchEntity, 404, "The specified resource does not exist.")
S3_CODE(PackedPolicyTooLarge, 400, "The session policies exceed the maximum allowed size.")
S3_CODE(ValidationError, 400, "The input fails to satisfy the specified constraints.")

// Of SQS. Source: AWS, "Common errors" and the errors of each action, SQS API reference.
S3_CODE(BatchEntryIdsNotDistinct, 400, "Two or more batch entries have the same Id.")
S3_CODE(EmptyBatchRequest, 400, "The batch request does not contain any entries.")
S3_CODE(InvalidAttributeName, 400, "The specified attribute does not exist.")
S3_CODE(InvalidBatchEntryId, 400,
        "A batch entry Id must consist of 1 to 80 letters, digits, hyphens or underscores.")
S3_CODE(InvalidParameterValue, 400, "The value of a parameter is not valid.")
S3_CODE(MessageNotInflight, 400,
        "The message is no longer in flight with this receipt handle. Receive it again.")
S3_CODE(MissingParameter, 400, "A required parameter is missing.")
S3_CODE(QueueDoesNotExist, 400, "The specified queue does not exist.")
S3_CODE(ReceiptHandleIsInvalid, 400,
        "The receipt handle is not valid. Use the handle returned by ReceiveMessage.")
S3_CODE(TooManyEntriesInBatchRequest, 400, "A batch must not contain more than 10 entries.")
S3_CODE(UnsupportedOperation, 400, "The queue does not support this action.")
