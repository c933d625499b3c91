# Membership alone: who is taken for dead, and when (scorecard lines 15 and 16).
swim_sim = executable('swim_sim', 'main.cpp', dependencies: up_to['gossip'])
# Sanitizers take ten times as long.
hours = get_option('b_sanitize') == 'none' ? '168' : '12'
foreach profile, seconds : {'edge': '22', 'lan': '7'}
  test('swim_false_deaths_' + profile, swim_sim, args: ['--profile', profile, '--loss', '20', '--hours', hours],
    suite: ['sim', 'extended'], timeout: 300)
  test('swim_deaths_' + profile, swim_sim, args: ['--profile', profile, '--deaths', '1000', '--within', seconds],
    suite: 'sim', timeout: 300)
  test('swim_moves_' + profile, swim_sim, args: ['--profile', profile, '--moves', '300', '--within', '12'],
    suite: 'sim', timeout: 300)
endforeach
