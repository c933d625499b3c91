#include "store/meta/kv.h"

namespace covey {

Task<void> Kv::load_rows(std::string begin, std::string end, size_t limit) {
  constexpr size_t kRowsPerLoad = 256;  // each round of a load begins at the first of them
  while (limit > 0 && begin < end) {
    const size_t count = std::min(limit, kRowsPerLoad);
    begin = co_await read([&] {
      const std::unique_ptr<KvIterator> rows = scan(begin, end);
      for (size_t i = 0; i < count && rows->valid(); ++i) rows->next();
      return rows->valid() ? std::string(rows->key()) : end;
    });
    limit -= count;
  }
}

Task<Status> Kv::write_bulk(WriteBatch batch) {
  Status written = write_unlogged(batch);
  if (!written.is(ErrorCode::kOverloaded)) co_return written;
  CO_TRY_STATUS(co_await fold());
  co_return write_unlogged(std::move(batch));
}

}  // namespace covey
