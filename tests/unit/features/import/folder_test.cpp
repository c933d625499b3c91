#include "features/bulk/tar/content_types.h"
#include "features/import/cli/folder_sender.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a file's date is written as rclone writes it") {
  EXPECT(mtime_text({1500000000, 0}) == "1500000000");
  EXPECT(mtime_text({1500000000, 120'000'000}) == "1500000000.12");
  EXPECT(mtime_text({10, 1}) == "10.000000001");
  EXPECT(mtime_text({0, 0}) == "0");
  EXPECT(mtime_text({-1, 750'000'000}) == "-0.25");
  EXPECT(mtime_text({-20, 0}) == "-20");
}

TEST_CASE("the content type follows from the last ending, in any case") {
  EXPECT(content_type_of("2019/IMG.0412.JPG") == "image/jpeg");
  EXPECT(content_type_of("a.tar.gz") == "application/gzip");
  for (const char* name : {"jpg", "a.jpg/b", "a.", "a.unknown", ""})
    EXPECT(content_type_of(name) == "application/octet-stream");
}
