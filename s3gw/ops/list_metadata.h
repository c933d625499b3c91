// MinIO's extension of listings, `metadata=true`: <UserMetadata> and <UserTags> for each object.
#pragma once

#include "s3gw/ops/call.h"
#include "s3gw/xml/xml.h"
#include "store/objects/listing/listed_details.h"

namespace covey {

class ListMetadataWriter {
 public:
  // `call` outlives it.
  explicit ListMetadataWriter(const Call& call);

  // Writes only what HeadObject and GetObjectTagging would return to this sender.
  // `version`: null in a listing of current objects. Errors: kCorrupt.
  Status write(XmlWriter& xml, const ListedObject& object, const ListedVersion* version);

 private:
  bool allows(const Action* action, const ListedObject& object);

  const Call& call_;
  const AskerRef asker_;
  Question question_;
  ListedDetails details_;
};

}  // namespace covey
