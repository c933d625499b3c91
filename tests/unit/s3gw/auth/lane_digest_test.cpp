// Our MD5 and SHA-256, in every kernel that this processor runs, against OpenSSL's.
#include "s3gw/auth/lane_digest.h"

#include <deque>
#include <random>

#include "s3gw/auth/hash_queue.h"
#include "store/objects/model/digest.h"
#include "tests/unit/s3gw/auth/requests.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace covey::testing;
using namespace std::chrono_literals;

namespace {

std::string hash_noise(std::mt19937& rng, size_t size) {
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

struct KnownHash {
  const LaneHash& lanes;
  DigestKind kind;
};
std::vector<KnownHash> known_hashes() {
  return {{md5_lanes(), DigestKind::kMd5}, {sha256_lanes(), DigestKind::kSha256}};
}

void hash_uploads(const KnownHash& hash, size_t count, std::mt19937& rng) {
  struct Hashed {
    explicit Hashed(LaneDigest empty) : digest(std::move(empty)) {}
    LaneDigest digest;
    std::optional<HashQueue::Upload> upload;
    std::string body;
    int pieces = 0;
    bool busy = false;
  };
  HeldPool pool;
  HeldClock clock;
  HashQueue queue(pool, clock, hash.lanes);
  std::deque<Hashed> uploads;
  while (uploads.size() < count) uploads.emplace_back(LaneDigest(hash.lanes)).upload.emplace(queue);
  do {
    for (Hashed& one : uploads) {
      if (one.busy || one.pieces == 4 || (!pool.jobs.empty() && rng() % 2 == 0)) continue;
      const std::string piece = hash_noise(rng, rng() % (rng() % 4 == 0 ? 100 : 100'000));
      one.body += piece, ++one.pieces, one.busy = true;
      one.upload->submit(one.digest, Blob::copy(piece), [&one] { one.busy = false; });
    }
    EXPECT(pool.jobs.size() <= (count + hash.lanes.lanes - 1) / hash.lanes.lanes);
    if (pool.jobs.empty()) clock.pass(5ms);
    pool.run_one();
  } while (std::any_of(uploads.begin(), uploads.end(),
                       [](const Hashed& one) { return one.busy || one.pieces < 4; }));
  for (Hashed& one : uploads) EXPECT(one.digest.finish() == digest(hash.kind, one.body));
}

}  // namespace

TEST_CASE("a digest is OpenSSL's, whatever the length and wherever the body is cut") {
  std::mt19937 rng(1);
  for (const KnownHash& hash : known_hashes()) {
    LaneDigest ours(hash.lanes);
    for (size_t size = 0; size < 300; ++size) {
      const std::string body = hash_noise(rng, size);
      const size_t cut = rng() % (size + 1);
      ours.update(body.substr(0, cut)), ours.update(body.substr(cut));
      CAPTURE(size);
      EXPECT(ours.finish() == digest(hash.kind, body));
    }
  }
}

TEST_CASE("every kernel gives OpenSSL's digest in each of its lanes") {
  std::mt19937 rng(2);
  constexpr size_t kSize = 5 * kHashBlockBytes + 9;
  for (const KnownHash& hash : known_hashes()) {
    for (const HashKernel& kernel : hash.lanes.kernels) {
      LaneHash only_this = hash.lanes;
      only_this.kernels = {hash.lanes.kernels.front(), kernel};
      std::vector<std::string> bodies(kernel.lanes);
      std::vector<LaneDigest> digests(kernel.lanes, LaneDigest(only_this));
      std::vector<LaneDigest::Input> inputs;
      for (size_t i = 0; i < kernel.lanes; ++i) {
        bodies[i] = hash_noise(rng, i + kSize);  // no two are aligned alike
        inputs.push_back({&digests[i], std::string_view(bodies[i]).substr(i)});
      }
      LaneDigest::update_together(inputs, kSize);
      for (size_t i = 0; i < kernel.lanes; ++i) {
        INFO(std::string(kernel.name), " with ", kernel.lanes, " lanes, lane ", i);
        EXPECT(digests[i].finish() == digest(hash.kind, bodies[i].substr(i)));
      }
    }
  }
}

TEST_CASE("uploads that come and go in pieces of any size get their own digest") {
  std::mt19937 rng(3);
  for (const KnownHash& hash : known_hashes())
    for (const size_t count : {1, 2, 3, 9, 16, 40}) hash_uploads(hash, count, rng);
}

TEST_CASE("a short piece does not wait for a long one beside it") {
  HeldPool pool;
  HeldClock clock;
  HashQueue queue(pool, clock, md5_lanes());
  LaneDigest large(md5_lanes()), small(md5_lanes());
  HashQueue::Upload one(queue), other(queue);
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
  HashQueue queue(pool, clock, md5_lanes());
  LaneDigest md5(md5_lanes());
  HashQueue::Upload upload(queue);
  auto begins_at_once = [&] {
    upload.submit(md5, Blob::own(std::string(1000, 'x')), [] {});
    const bool begun = !pool.jobs.empty();
    clock.pass(5ms);
    REQUIRE(pool.jobs.size() == 1);
    pool.run_one();
    return begun;
  };
  EXPECT(begins_at_once());
  const HashQueue::Upload other(queue);
  EXPECT(!begins_at_once());
  clock.pass(100ms);  // the other one brings nothing
  EXPECT(begins_at_once());
}

TEST_CASE("deferred pieces of any number and size get their own digests") {
  std::mt19937 rng(1);
  HeldPool pool;
  HeldClock clock;
  for (const KnownHash& hash : known_hashes()) {
    HashQueue queue(pool, clock, hash.lanes);
    for (size_t count = 0; count <= 2 * kHashLanesMax + 1; ++count) {
      std::vector<LaneDigest> digests(count, LaneDigest(hash.lanes));
      std::vector<std::string> bodies(count);
      for (size_t i = 0; i < count; ++i) {
        bodies[i] = hash_noise(rng, rng() % (i % 3 == 0 ? 70 : 9000));
        const std::string_view body = bodies[i];
        const size_t cut = rng() % (body.size() + 1);
        digests[i].update(body.substr(0, cut));
        queue.defer(digests[i], body.substr(cut));
      }
      queue.hash_deferred();
      for (size_t i = 0; i < count; ++i)
        EXPECT(digests[i].finish() == digest(hash.kind, bodies[i]));
    }
  }
}
