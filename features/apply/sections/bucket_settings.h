// Between the fields of a bucket in a cluster file and the settings that the bucket keeps. S3's own
// parsers check them. Pure.
#pragma once

#include "features/apply/sections/section.h"

namespace covey {

// All fields that stand for settings.
Doc fields_of_settings(const BucketState& bucket, const UserLabels& users);

// By the setting's name; nullopt: it is removed.
using SettingChanges = std::map<std::string, std::optional<std::string>>;
// The settings whose fields differ, but for the rules for events. `bucket` has the owner that it
// will have, and gets the changes. Errors: as wrong_field().
Result<SettingChanges> change_settings_by(const EntryChange& change, const UserLabels& users,
                                          BucketState& bucket);

}  // namespace covey
