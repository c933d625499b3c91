// The kinds of event targets: the number that TargetRow stores, and the name in options and ARNs.
// A number is never used again. The rest of a kind is its row, which NAME_kind() returns in
// features/events/targets/NAME.cpp. It is a macro because the core needs the names and must not
// depend on the protocols.
#pragma once

#define COVEY_TARGET_KINDS(KIND) \
  KIND(0, webhook)               \
  KIND(1, kafka)                 \
  KIND(2, mqtt)                  \
  KIND(3, nats)                  \
  KIND(4, amqp)                  \
  KIND(5, redis)                 \
  KIND(6, queue)
