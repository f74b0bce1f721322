# The runs that `gridsim repeat` makes after every change: each scenario in configs/simulator, and every run of one that once
# broke a promise, with the cause that was mended. With `--seeds 20` it also runs each scenario with the seeds 1 to 20.
runs:
  - { scenario: back-to-back, seed: 42 }
  - { scenario: bounded-reads, seed: 42 }
  - { scenario: near-cache, seed: 42 }
  - { scenario: broken-link, seed: 42 }
  - scenario: changing-sides
    seed: 1
    cause: members took deleted keys back from a side that had not yet given them up
  - { scenario: chaos, seed: 42 }
  - scenario: clock-ahead
    seed: 42
    cause: a clock that was far ahead for a moment left stamps that others refused for as long as it had been ahead
  - scenario: clock-behind
    seed: 42
    cause: a node whose clock was behind refused the stamps of all others
  - scenario: long-pause
    seed: 42
    cause: a node that had been given up kept values whose changes the others had evicted
  - scenario: long-suspend
    seed: 1
    cause: a machine that had slept adopted the cluster's lineage before its time, and so took none of its entries for old
  - scenario: scale-down
    seed: 42
    cause: nodes that left together handed their slots to each other
  - { scenario: clock-jump, seed: 42 }
  - { scenario: clock-set-back, seed: 42 }
  - { scenario: cold-join, seed: 42 }
  - { scenario: crash-loop, seed: 42 }
  - { scenario: crash-restart, seed: 42 }
  - scenario: deploy-while-absent
    seed: 1
    cause: after a rolling deploy nobody remembered who had been away, and deleted keys came back
  - { scenario: flapping-switch, seed: 42 }
  - { scenario: full-rollout, seed: 42 }
  - { scenario: healthy, seed: 42 }
  - { scenario: hot-key, seed: 42 }
  - scenario: large-collections
    seed: 1
    cause: during a join every change of a large collection fetched whole copies of it, and requests timed out
  - scenario: lonely-survivor
    seed: 42
    cause: two sides that met again after a long time both gave up what they had, because each counted a crashed member to the other one
  - { scenario: long-absence, seed: 42 }
  - { scenario: loose-plug, seed: 42 }
  - { scenario: lossy-network, seed: 42 }
  - { scenario: mass-expiry, seed: 42 }
  - scenario: member-churn
    seed: 1
    cause: the records of removed members were kept for the whole grace period, and filled the key
  - { scenario: memory-pressure, seed: 42 }
  - { scenario: one-way-partition, seed: 42 }
  - { scenario: recurring-split, seed: 42 }
  - { scenario: request-burst, seed: 42 }
  - scenario: restart-while-split
    seed: 42
    cause: members that came back while others were cut off made all of them give up what they had
  - { scenario: reused-address, seed: 42 }
  - { scenario: rolling-deploy, seed: 42 }
  - { scenario: simultaneous-start, seed: 42 }
  - { scenario: slow-join, seed: 42 }
  - { scenario: slow-node, seed: 42 }
  - { scenario: small-outbox, seed: 42 }
  - { scenario: split-brain, seed: 42 }
  - { scenario: three-regions, seed: 42 }
  - scenario: unheard-predecessor
    seed: 42
    cause: a new owner that could not reach the former one took its keys for missing after ten seconds
  - { scenario: zone-loss, seed: 42 }

  - scenario: small-outbox
    seed: 10
    cause: a slot was placed again before those who were to receive it had it from its only owner
  - scenario: unheard-predecessor
    seed: 1
    cause: a new owner took its slots for synced as soon as it heard the former one, which had yet to hand them over
  - scenario: flapping-switch
    seed: 6
    cause: two suspicions after one outage counted twice, so a node that answered stopped refuting
  - scenario: loose-plug
    seed: 12
    cause: a node refuted a suspicion and never learned that it had been declared dead, so it was held down too late
  - scenario: crash-loop
    seed: 102
    cause: the reset of a connection to a former process counted against the present one
