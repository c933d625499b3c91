#include "features/bulk/tar/tar_writer.h"

#include <fmt/format.h>

#include <numeric>

#include "features/bulk/tar/tar_reader.h"

namespace covey {
namespace {

// Its length includes the digits of the length.
std::string pax_record(std::string_view name, std::string_view value) {
  const std::string rest = fmt::format(" {}={}\n", name, value);
  size_t length = rest.size();
  while (length != rest.size() + std::to_string(length).size()) ++length;
  return std::to_string(length) + rest;
}

// The offsets are those of POSIX's ustar header.
void append_ustar(std::string& tar, char type, std::string_view data) {
  std::string header(kTarBlockBytes, '\0');
  auto set = [&header](size_t at, std::string_view text) { header.replace(at, text.size(), text); };
  set(0, "entry"), set(100, "0000644"), set(124, fmt::format("{:011o}", data.size()));
  set(148, "        "), set(156, {&type, 1}), set(257, "ustar"), set(263, "00");
  set(148, fmt::format("{:07o}", std::accumulate(header.begin(), header.end(), 0)));
  tar.append(header).append(data).append(-data.size() % kTarBlockBytes, '\0');
}

}  // namespace

void append_tar_entry(std::string& tar, std::string_view name,
                      const std::vector<std::pair<std::string, std::string>>& headers,
                      std::string_view data) {
  std::string records = pax_record("path", name);
  for (const auto& [header, value] : headers)
    records += pax_record(std::string(kPaxHeaderPrefix) + header, value);
  append_ustar(tar, 'x', records);
  append_ustar(tar, '0', data);
}

void append_tar_end(std::string& tar) { tar.append(2 * kTarBlockBytes, '\0'); }

}  // namespace covey
