// What a cluster file sets beside accounts and buckets.
#pragma once

#include "admin/core.h"

namespace covey {

class Events;
class LinkTable;
class ObjectStore;
class Quotas;
class StorageClasses;

struct ApplySources {
  Pool& cpu;
  ObjectStore& store;
  Quotas& quotas;
  StorageClasses& classes;
  Events& events;
  LinkTable& links;
  std::string root_key;  // that the environment gives; empty: none
};

}  // namespace covey
