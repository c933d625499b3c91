// Our MD5, in every kernel that this processor runs, against OpenSSL's.
#include "s3gw/auth/md5.h"

#include <deque>
#include <random>

#include "s3gw/auth/md5_queue.h"
#include "store/objects/model/digest.h"
#include "tests/unit/s3gw/auth/requests.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace covey::testing;
using namespace std::chrono_literals;

namespace {

std::string md5_noise(std::mt19937& rng, size_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(rng());
  return bytes;
}

// Runs its jobs when the test says so.
class HeldPool : public Pool {
 public:
  void submit(std::function<void()> work, std::function<void()> done) override {
    jobs.emplace_back(std::move(work), std::move(done));
  }
  void run_one() {
    const auto [work, done] = std::move(jobs.front());
    jobs.pop_front();
    work(), done();
  }
  std::deque<std::pair<std::function<void()>, std::function<void()>>> jobs;
};

}  // namespace

TEST_CASE("MD5 is OpenSSL's, whatever the length and wherever the body is cut") {
  std::mt19937 rng(1);
  Md5 md5;
  for (size_t size = 0; size < 300; ++size) {
    const std::string body = md5_noise(rng, size);
    const size_t cut = rng() % (size + 1);
    md5.update(body.substr(0, cut)), md5.update(body.substr(cut));
    CAPTURE(size);
    EXPECT(md5.finish() == digest(DigestKind::kMd5, body));
  }
}

TEST_CASE("every kernel gives OpenSSL's MD5 in each of its lanes") {
  std::mt19937 rng(2);
  constexpr size_t kBlocks = 5;
  constexpr uint64_t kSize = kBlocks * kMd5BlockBytes - 9, kBits = 8 * kSize;
  for (const Md5Kernel& kernel : md5_kernels()) {
    std::vector<std::string> padded(kernel.lanes);
    std::vector<std::array<uint32_t, 4>> words(kernel.lanes,
                                               {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476});
    std::vector<Md5Lane> lanes;
    for (size_t i = 0; i < kernel.lanes; ++i) {
      padded[i] = md5_noise(rng, i + kSize) + '\x80';  // no two are aligned alike
      padded[i].append(reinterpret_cast<const char*>(&kBits), sizeof kBits);
      lanes.push_back({words[i].data(), padded[i].data() + i});
    }
    kernel.run(lanes.data(), kBlocks);
    for (size_t i = 0; i < kernel.lanes; ++i) {
      INFO(std::string(kernel.name), " with ", kernel.lanes, " lanes, lane ", i);
      EXPECT(std::string(reinterpret_cast<const char*>(words[i].data()), sizeof words[i]) ==
             digest(DigestKind::kMd5, padded[i].substr(i, kSize)));
    }
  }
}

TEST_CASE("uploads that come and go in pieces of any size get their own MD5") {
  std::mt19937 rng(3);
  for (const size_t count : {1, 2, 3, 9, 16, 40}) {
    struct Hashed {
      std::optional<Md5Queue::Upload> upload;
      Md5 md5;
      std::string body;
      int pieces = 0;
      bool busy = false;
    };
    HeldPool pool;
    HeldClock clock;
    Md5Queue queue(pool, clock);
    std::vector<Hashed> uploads(count);
    for (Hashed& one : uploads) one.upload.emplace(queue);
    do {
      for (Hashed& one : uploads) {
        if (one.busy || one.pieces == 4 || (!pool.jobs.empty() && rng() % 2 == 0)) continue;
        const std::string piece = md5_noise(rng, rng() % (rng() % 4 == 0 ? 100 : 100'000));
        one.body += piece, ++one.pieces, one.busy = true;
        one.upload->submit(one.md5, Blob::copy(piece), [&one] { one.busy = false; });
      }
      EXPECT(pool.jobs.size() <= (count + kMd5LanesMax - 1) / kMd5LanesMax);
      if (pool.jobs.empty()) clock.pass(5ms);
      pool.run_one();
    } while (std::any_of(uploads.begin(), uploads.end(),
                         [](const Hashed& one) { return one.busy || one.pieces < 4; }));
    for (Hashed& one : uploads) EXPECT(one.md5.finish() == digest(DigestKind::kMd5, one.body));
  }
}

TEST_CASE("a short piece does not wait for a long one beside it") {
  HeldPool pool;
  HeldClock clock;
  Md5Queue queue(pool, clock);
  Md5 large, small;
  Md5Queue::Upload one(queue), other(queue);
  std::vector<std::string> through;
  one.submit(large, Blob::own(std::string(1 << 20, 'l')), [&] { through.push_back("large"); });
  other.submit(small, Blob::own(std::string(1 << 16, 's')), [&] { through.push_back("small"); });
  pool.run_one();
  EXPECT(through == std::vector<std::string>{"small"});
  pool.run_one();
  EXPECT(through.size() == 2);
  EXPECT(pool.jobs.empty());
}

TEST_CASE("a piece waits for company only while another upload is busy, and not for long") {
  HeldPool pool;
  HeldClock clock;
  Md5Queue queue(pool, clock);
  Md5 md5;
  Md5Queue::Upload upload(queue);
  auto begins_at_once = [&] {
    upload.submit(md5, Blob::own(std::string(1000, 'x')), [] {});
    const bool begun = !pool.jobs.empty();
    clock.pass(5ms);
    REQUIRE(pool.jobs.size() == 1);
    pool.run_one();
    return begun;
  };
  EXPECT(begins_at_once());
  const Md5Queue::Upload other(queue);
  EXPECT(!begins_at_once());
  clock.pass(100ms);  // the other one brings nothing
  EXPECT(begins_at_once());
}
