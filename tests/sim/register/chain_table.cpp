#include "tests/sim/register/chain_table.h"

#include <cstdlib>

namespace covey {

namespace {

constexpr int kOrdersEnd = 10'000;

RegisterTable::Write::Companion aside(std::string_view key, const ChainLink& link) {
  RegisterTable::Write::Companion row;
  row.table = ChainTable::kLinks;
  row.key = ChainTable::link_key(key, link.order);
  row.row = link.text();
  return row;
}

}  // namespace

ChainLink ChainLink::of(std::string_view text) {
  std::string copy(text);
  char* colon = nullptr;
  ChainLink link;
  link.order = std::strtol(copy.c_str(), &colon, 10);
  link.value = std::atoi(colon + 1);
  return link;
}

Mutation ChainTable::put(int value) {
  Mutation m;
  m.body = "P" + std::to_string(value);
  return m;
}

bool ChainTable::can_repeat(const Mutation& m) const { return repeats && m.body[0] == 'P'; }

Mutation ChainTable::remove(ChainLink link) {
  Mutation m;
  m.body = "R" + link.text();
  return m;
}

std::string ChainTable::link_key(std::string_view head, int64_t order) {
  return std::string(head) + "#" + std::to_string(2 * kOrdersEnd - order);
}

std::vector<CompanionRange> ChainTable::looks_at(std::string_view key,
                                                 const std::optional<std::string>& current,
                                                 const Mutation& m) const {
  if (m.body[0] != 'R' || !current) return {};
  const ChainLink newest = ChainLink::of(*current), wanted = ChainLink::of(m.body.substr(1));
  if (wanted.order >= newest.order && wanted != newest) return {};
  // The link itself, or the one that is next when the newest goes.
  const int64_t from = wanted == newest ? newest.order - 1 : wanted.order;
  const int64_t to = wanted == newest ? 0 : wanted.order;
  return {{kLinks, link_key(key, from), link_key(key, to) + '\0', 1}};
}

Result<RegisterTable::Write> ChainTable::apply_with(
    std::string_view key, const std::optional<std::string>& current, std::string_view remains,
    const std::vector<std::vector<CompanionRow>>& links, const Mutation& m) const {
  ChainLink newest;
  if (current) newest = ChainLink::of(*current);
  Write write;
  if (m.body[0] == 'P') {
    if (current) write.companions.push_back(aside(key, newest));
    write.row =
        ChainLink{(current ? newest.order : ChainLink::of(std::string(remains) + ":0").order) + 1,
                  std::atoi(m.body.c_str() + 1)}
            .text();
    write.reply = write.row;
    return write;
  }
  const ChainLink wanted = ChainLink::of(m.body.substr(1));
  const bool found = !links.empty() && !links[0].empty();
  if (current && wanted == newest) {
    write.tombstone = !found;
    write.row = found ? links[0][0].row : std::to_string(newest.order);
  } else if (found && ChainLink::of(links[0][0].row) == wanted) {
    write.row = *current;
  } else {
    return fail(ErrorCode::kNotFound, "no such link");
  }
  write.companions.push_back(aside(key, wanted));
  write.companions.back().tombstone = true;
  return write;
}

// The newest is read first: what it displaced later is found behind it.
Task<Result<std::vector<ChainLink>>> list_chain(Registers& registers, RegisterKey head,
                                                TimePoint deadline) {
  std::vector<ChainLink> links;
  CO_TRY(ReadResult newest, co_await registers.read(head, false, Fence{}, deadline));
  if (!newest.row) co_return links;
  links.push_back(ChainLink::of(*newest.row));
  RangeQuery query;
  query.table = ChainTable::kLinks;
  query.partition = head.partition;
  query.begin = ChainTable::link_key(head.key, links[0].order - 1);
  query.end = ChainTable::link_key(head.key, 0);
  query.limit = kOrdersEnd;
  while (true) {
    CO_TRY(RangePage page, co_await registers.range(query, deadline));
    for (const RangeItem& item : page.items) links.push_back(ChainLink::of(item.row));
    if (!page.truncated) co_return links;
    query.begin = std::move(page.next);
  }
}

Task<Result<bool>> has_link(Registers& registers, RegisterKey head, ChainLink link,
                            TimePoint deadline) {
  CO_TRY(ReadResult newest,
         co_await registers.read_as(ReadMode::kLocal, head, false, Fence{}, deadline));
  if (!newest.row) co_return false;
  const ChainLink now = ChainLink::of(*newest.row);
  if (now == link || now.order <= link.order) co_return now == link;
  RegisterKey behind{ChainTable::kLinks, head.partition,
                     ChainTable::link_key(head.key, link.order)};
  CO_TRY(ReadResult row,
         co_await registers.read_as(ReadMode::kLocal, std::move(behind), false, Fence{}, deadline));
  co_return row.row&& ChainLink::of(*row.row) == link;
}

}  // namespace covey
