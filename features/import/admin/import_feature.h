// What the import adds to the admin API.
#pragma once

#include "features/import/admin/folder_api.h"
#include "features/import/admin/import_api.h"

namespace covey {

inline void add_import_admin(AdminRegistry& admin, const AdminCore& core, Runtime runtime,
                             Imports& imports, Links& links) {
  admin.make<ImportApi>(ImportApi::Sources{core, runtime, imports, links});
  admin.make<FolderApi>(core);
}

}  // namespace covey
