// Transfers: a large version of another cluster arrives in pieces. A transfer is a multipart upload
// whose parts are the pieces. So the pieces outlast a broken line and the death of any node, and an
// abandoned transfer expires as any upload does.
//
// A far body comes in the same way.
//
// `theirs` comes from admit_version(), or is a far version. Errors, beside those named: those of
// ObjectStore.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/objects/uploads/upload_rows.h"

namespace covey {

class Admission;
class Heads;

inline constexpr uint32_t kPiecesMax = 20'000;

// Each part of a version is cut into pieces of `piece_bytes`, and a shorter last one. A version
// that is no multipart object counts as one part.
struct Piece {
  size_t part = 0;  // its index
  uint64_t first = 0, bytes = 0;
};
// Errors: kInvalid (there would be more than kPiecesMax).
Result<std::vector<Piece>> cut_pieces(const std::vector<uint64_t>& part_bytes,
                                      uint64_t piece_bytes);

class Transfers {
 public:
  // Everything outlives it.
  Transfers(Runtime runtime, BucketRows& rows, Heads& heads, UploadRows& uploads,
            ObjectEncryption& encryption, Admission& admission, BodyWriter& bodies)
      : runtime_(runtime),
        rows_(rows),
        heads_(heads),
        uploads_(uploads),
        encryption_(encryption),
        admission_(admission),
        bodies_(bodies) {}

  struct Begun {
    UploadId id;
    std::map<uint32_t, std::string> pieces;  // that are here, counted from 1, with their ETags
  };
  // Finds the open transfer of this version in such pieces, or makes one.
  Task<Result<Begun>> begin(OpenBucket at, std::string key, rows::HeadRow theirs,
                            uint64_t piece_bytes, TimePoint deadline);
  // Returns the ETag of the piece. Errors: kNoSuchUpload.
  Task<Result<std::string>> put_piece(OpenBucket at, std::string key, UploadId id, uint32_t number,
                                      BodySource& body, TimePoint deadline);

  struct Ending {
    std::string key;
    UploadId id;
    rows::HeadRow theirs;
    std::vector<rows::ManifestPart> parts;  // from admit_part(); none unless it is multipart
    uint64_t piece_bytes = 0;
  };
  // As LinkedVersions::arrive, but without merging. Errors: kNoSuchUpload, kInvalidPart (a piece is
  // missing), and those for which changed_nothing() holds.
  Task<Status> finish(OpenBucket at, Ending ending, TimePoint deadline);

 private:
  Task<Result<UploadAt>> find_open(OpenBucket at, std::string key, UploadId id, TimePoint deadline);
  Task<Result<std::optional<UploadId>>> look_for(OpenBucket& at, std::string key, std::string name,
                                                 TimePoint deadline);
  Task<Status> move(UploadAt& upload, rows::UploadRow::State to, TimePoint deadline);

  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  UploadRows& uploads_;
  ObjectEncryption& encryption_;
  Admission& admission_;
  BodyWriter& bodies_;
};

}  // namespace covey
