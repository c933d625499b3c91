cluster_world_lib = static_library('cluster_world', unit_source['cluster_world'], cpp_args: no_exceptions,
  link_with: register_world_lib, dependencies: up_to['node'], override_options: unit_options['cluster_world'])
in_world = {'link_with': cluster_world_lib, 'dependencies': up_to['node']}
# The optimised libraries come first, as in node/meson.build.
cluster_sim = executable('cluster_sim', 'main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
# A box is replaced by an empty one: each block comes once.
replaced_box = executable('replaced_box', 'replaced_box_main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
test('replaced_box', replaced_box, args: ['--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 300)
large_partitions = executable('large_partitions', 'large_partitions_main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
test('large_partitions', large_partitions, suite: ['sim', 'extended'], timeout: 600)
small_objects = executable('small_objects', 'small_objects_main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
test('small_objects', small_objects, args: ['--seeds', get_option('b_sanitize') == 'none' ? '3' : '1'], suite: ['sim', 'extended'], timeout: 600)
lost_stripe = executable('lost_stripe', 'lost_stripe_main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
test('lost_stripe', lost_stripe, suite: ['sim', 'extended'], timeout: 600)
rollbacks = executable('rollbacks', 'rollbacks_main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
test('rollbacks_short', rollbacks, args: ['--seeds', get_option('b_sanitize') == 'none' ? '30' : '4'], suite: ['sim', 'extended'], timeout: 600)
# A restarted node raised its stored count before its peer had judged it.
test('rollbacks_701080', rollbacks, args: ['--seed', '701080'], suite: ['sim', 'extended'], timeout: 300)
test('rollbacks', rollbacks, args: ['--seed', '1001', '--seeds', get_option('b_sanitize') == 'none' ? '300' : '20'], suite: ['sim', 'long'], timeout: 2400)
round_trips = executable('round_trips', 'round_trips_main.cpp', cpp_args: no_exceptions, link_whole: optimised['3'], kwargs: in_world)
test('round_trips', round_trips, suite: ['sim', 'extended'], timeout: 600)
if get_option('b_sanitize') == 'none'
  test('cluster_sim_twice_short', cluster_sim, args: ['--twice', '--seeds', '10', '--seed', '5001'], suite: ['sim', 'extended'], timeout: 300)
  test('cluster_sim_twice', cluster_sim, args: ['--twice', '--seeds', '50', '--seed', '5011'], suite: ['sim', 'long'], timeout: 1200)
endif
test('cluster_sim_stalls', cluster_sim, args: ['--fault', 'stall', '--with-cold', '--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_dead_disk', cluster_sim, args: ['--fault', 'dead-disk', '--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_older_disk', cluster_sim, args: ['--fault', 'older-disk', '--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_self_healing', cluster_sim, args: ['--fault', 'self-healing', '--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_tolerance', cluster_sim, args: ['--with-tolerance', '--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_restore', cluster_sim, args: ['--with-restore', '--seeds', get_option('b_sanitize') == 'none' ? '10' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_accounts_short', cluster_sim, args: ['--with-accounts', '--seeds', get_option('b_sanitize') == 'none' ? '20' : '2'], suite: ['sim', 'extended'], timeout: 600)
test('cluster_sim_accounts', cluster_sim, args: ['--with-accounts', '--seed', '21', '--seeds', get_option('b_sanitize') == 'none' ? '300' : '20'], suite: ['sim', 'long'], timeout: 2400)
test('cluster_sim_cold', cluster_sim, args: ['--with-cold', '--seeds', get_option('b_sanitize') == 'none' ? '20' : '2'], suite: ['sim', 'extended'], timeout: 600)
# Histories that once found a fault: answers of nodes that were cut off, by a definition that was wrong (41140) and too late (50277);
# repairs that nobody needs (50987, 61473), a replacement that never ended (71121), a block kept for good where it does not belong (84304),
# a write through a holder that had been overtaken (98889), a node cut off behind a lost answer (110937), a block for a node that stops (112108),
# a repair that a claim kept (90424), a block that compaction dropped while it was judged (151207), a copy that waited for its claims (155356),
# a failed write that was heard of after the end of the faults (162364), a row written again without its body (162688),
# a bad copy of a partition that was given up, back after a kill (176083),
# a 412 for the write's own row, by a holder that had started again (193376), a block whose record compaction could not see (312110), a past
# version without its small body on a replica that had missed it as the head (312325), a small body kept for others that came after a newer one (500482),
# change rows that a small disk had no room to forget at once (263), a change row kept for a head whose marks a power cut took (2787),
# a change that waited for a dead member's share of coded objects (822, 3724), a check that called a refused version different (7512),
# a copy that got its turn while its writer gave it up (2873: a use after free), tags that a version lost in its grave (4308), lost copies
# that kept their turn (4439), a copy that asked a dead replica for a whole step (6177), a verdict that overlooked a block which only a copy needs (238),
# holders that moved while the nodes measured their distances (457), a late copy in pieces that hid a cut (308), a row that followed its block too late (726),
# copies under way while a join lowered their limit (5058), a removal that took effect late and without its event (117, 501),
# a waiting row of an event that the backlog had dropped (534), keys that a restore skipped because of one damaged node (951159191572, 951159192105),
# a version that returned without the ACL that a backup had kept (262890902687), a purge whose batch was too large (416832420226),
# a drained node that reported its hand-over before it had delivered its hints (701338900050), a stale read despite a quorum (653944849975),
# an event in flight while its partition changed holders (1039948507714), a deadline that slow disks extended twice (1039948507801),
# a change that a new holder settled and reported with a later state (730305), an unused version that held up a conversion (900561),
# a sample that missed the blocks which were appended meanwhile (903385), work that was counted for the parity of a reclaimed version (903466),
# an intact block that compaction set aside unread (906071), a node that stopped after the faults and was not restarted (907697),
# a check of changed rows that timed out on the same missing blocks forever (961164591703),
# a refusal that counted as a response to the probe (337958074723), a failed write that a stall reported after the faults (337958075342),
# a killed process that stopped its gossip before that had started (817370224468), a request that a delayed start of the import replaced (817370224830),
# a refused event that was lost when its first holder returned (845399715121), a removal without a grave after an interrupted change of the rules (845399715152).
foreach seed : ['117', '238', '263', '308', '457', '501', '534', '726', '822', '2787', '2873', '3724', '4308', '4439', '5058', '6177', '7512', '41140', '50277', '50987', '61473', '71121', '84304', '90424', '98889', '110937', '112108', '151207', '155356', '162364', '162688',
  '176083', '193376', '312110', '312325', '500482', '730305', '900561', '903385', '903466', '906071', '907697', '262890902687', '337958074723', '337958075342', '416832420226', '653944849975', '701338900050', '817370224468', '817370224830', '845399715121', '845399715152', '951159191572', '951159192105', '961164591703', '1039948507714', '1039948507801']
  test('cluster_sim_' + seed, cluster_sim, args: ['--seed', seed], suite: ['sim', 'extended'], timeout: 300)
endforeach
# Sanitizers take ten times as long.
test('cluster_sim_short', cluster_sim, args: ['--seeds', get_option('b_sanitize') == 'none' ? '30' : '10'], suite: 'sim', timeout: 600)
test('cluster_sim', cluster_sim, args: ['--seeds', get_option('b_sanitize') == 'none' ? '1000' : '100'],
  suite: ['sim', 'long'], timeout: 2400)
