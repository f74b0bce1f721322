# Every random run that once broke a promise, with the cause that was mended. Each is stored in Simulator/regressions, as
# `gridsim run --record` writes it, because the scenario that a seed chooses changes with the generator.
runs:
  - scenario: Simulator/regressions/random-425.json
    seed: 425
    cause: the checker took an entry for present that had expired by the reader's clock
  - scenario: Simulator/regressions/random-28.json
    seed: 28
    cause: a member that left did not hand over what it alone owned
  - scenario: Simulator/regressions/random-107.json
    seed: 107
    cause: a former owner that read a key did not look at what it still held
  - scenario: Simulator/regressions/random-87.json
    seed: 87
    cause: the checker wanted a former owner to save what its only successor lost
  - scenario: Simulator/regressions/random-8.json
    seed: 8
    cause: who was taken for an owner kept what the real one had carried to it
  - scenario: Simulator/regressions/random-42.json
    seed: 42
    cause: the checker wanted owners that never compare to have what a third one had evicted
  - scenario: Simulator/regressions/random-335.json
    seed: 335
    cause: what a member was given before it had joined was forgotten, and no owner had it
  - scenario: Simulator/regressions/random-174.json
    seed: 174
    cause: an outbox whose flusher was never told waited for ever
  - scenario: Simulator/regressions/random-125.json
    seed: 125
    cause: a full outbox dropped what another one had carried for an owner that was gone
  - scenario: Simulator/regressions/random-192.json
    seed: 192
    cause: an owner proved the age of an answer although a member had just been given up
  - scenario: Simulator/regressions/random-288.json
    seed: 288
    cause: an owner proved the age of an answer before its cluster had met the other one
  - scenario: Simulator/regressions/random-20040.json
    seed: 20040
    cause: the checker wanted outboxes to be empty at one moment, while owners went on comparing what one had evicted
  - scenario: Simulator/regressions/random-20295.json
    seed: 20295
    cause: what a member was given before it had joined was handed over too late, and called missing meanwhile
  - scenario: Simulator/regressions/random-20406.json
    seed: 20406
    cause: the checker wanted a deletion to outlive everybody who knew of it
  - scenario: Simulator/regressions/random-20490.json
    seed: 20490
    cause: the checker took a write for carried that had arrived, and was given up after a long absence
  - scenario: Simulator/regressions/random-23155.json
    seed: 23155
    cause: a batch waited five seconds on a connection that was dead, and its member left meanwhile
  - scenario: Simulator/regressions/random-23159.json
    seed: 23159
    cause: the checker did not see that an owner had settled before it was given an old copy
  - scenario: Simulator/regressions/random-81107.json
    seed: 81107
    cause: the checker wanted a read with a bound on its age to find what was written after the bound
  - scenario: Simulator/regressions/random-81165.json
    seed: 81165
    cause: the checker did not see that owners were given a carried write and evicted it between two looks
  - scenario: Simulator/regressions/random-81191.json
    seed: 81191
    cause: the same, and an owner that had restarted was asked for the write
  - scenario: Simulator/regressions/random-82055.json
    seed: 82055
    cause: the checker wanted a read with a bound to find what had ended with the only process that held it
  - scenario: Simulator/regressions/random-82094.json
    seed: 82094
    cause: the checker did not see that a later change kept the time at which an earlier value was to end
  - scenario: Simulator/regressions/random-83158.json
    seed: 83158
    cause: the checker wanted members to know what somebody accepted who had left, and began anew behind a partition
  - scenario: Simulator/regressions/random-82101.json
    seed: 82101
    cause: a former owner kept a copy that it could not hand over until its deletion was forgotten, and then did
  - scenario: Simulator/regressions/random-120403.json
    seed: 120403
    cause: the checker did not see that a member carried out an old deletion after a pause of half a minute
  - scenario: Simulator/regressions/random-500010.json
    seed: 500010
    cause: the checker did not see that an owner had dropped the older version of a key whose newer one was on its way
  - scenario: Simulator/regressions/random-319.json
    seed: 319
    cause: a member that was held down kept copies until their deletion was forgotten
  - scenario: Simulator/regressions/random-564.json
    seed: 564
    cause: a former owner that was cut off for a moment took its old copies for current again
  - scenario: Simulator/regressions/random-2706.json
    seed: 2706
    cause: a member that was held down counted members to its side that were long gone
  - scenario: Simulator/regressions/random-701103.json
    seed: 701103
    cause: a deletion was forgotten just before a former owner offered the older value
  - scenario: Simulator/regressions/random-701271.json
    seed: 701271
    cause: a write came after more than a minute on its way, when its deletion was forgotten
  - scenario: Simulator/regressions/random-702886.json
    seed: 702886
    cause: the checker asked that a deletion be kept for a member that had started behind a partition, and that nobody knew of
  - scenario: Simulator/regressions/random-706584.json
    seed: 706584
    cause: in a rolling deploy a slot that was regained and lost again was given up before it was handed over
  - scenario: Simulator/regressions/random-706968.json
    seed: 706968
    cause: the checker did not see that an entry expired and was written anew while its reader was paused
  - scenario: Simulator/regressions/random-710425.json
    seed: 710425
    cause: the checker compared evictions with a later stamp of the same value, not with the acknowledged one
  - scenario: Simulator/regressions/random-800168.json
    seed: 800168
    cause: a former owner put an old value in place of one that was evicted, and its slot had to wait for its turn
  - scenario: Simulator/regressions/random-800565.json
    seed: 800565
    cause: the answer to a write was held back beyond its deadline
  - scenario: Simulator/regressions/random-801273.json
    seed: 801273
    cause: the smaller side prevailed because it had been slower to miss the other one
  - scenario: Simulator/regressions/random-803723.json
    seed: 803723
    cause: a read repaired all owners with what its member had given up meanwhile
  - scenario: Simulator/regressions/random-808456.json
    seed: 808456
    cause: the checker missed a new placement between two looks, and judged in the middle of the hand-over
  - scenario: Simulator/regressions/ordering-10186.json
    seed: 10186
    cause: a poll failed because a witness had just left in good order
  - scenario: Simulator/regressions/ordering-10384.json
    seed: 10384
    cause: a node that became an owner while its write was under way did not read that write
  - scenario: Simulator/regressions/ordering-10523.json
    seed: 10523
    cause: a read failed because the owner had just left in good order
  - scenario: Simulator/regressions/ordering-20285.json
    seed: 20285
    cause: the checker did not know that the tombstone of an evicted version is collected
  - scenario: Simulator/regressions/ordering-20612.json
    seed: 20612
    cause: a listing took keys of replicas before the deletions on their way had arrived
  - scenario: Simulator/regressions/ordering-30048.json
    seed: 30048
    cause: a write waited twice for a primary that had crashed
  - scenario: Simulator/regressions/random-41164.json
    seed: 41164
    cause: tombstones were collected by age while a live owner could not be repaired
  - scenario: Simulator/regressions/one-way-then-dead-8.json
    seed: 8
    cause: a member that could not be repaired was then declared dead, and returned before its history counted as diverged
  - scenario: Simulator/regressions/random-50686.json
    seed: 50686
    cause: the checker expected a deletion to outlive all processes that knew of it, while the only other member was paused
  - scenario: Simulator/regressions/random-51740.json
    seed: 51740
    cause: a bounded read was proven while a member that is no owner still held the entry
  - scenario: Simulator/regressions/random-70063.json
    seed: 70063
    cause: a member kept a value whose replacement it had missed and the other owners had evicted
  - scenario: Simulator/regressions/random-71078.json
    seed: 71078
    cause: a write timed out because the connection to a member that had just left was closed before its answer
  - scenario: Simulator/regressions/random-71516.json
    seed: 71516
    cause: an edit was applied twice after a leaving member had passed it on
  - scenario: Simulator/regressions/random-72149.json
    seed: 72149
    cause: a node's time fell far behind its stamps when the clock that it followed was outvoted
  - scenario: Simulator/regressions/random-72191.json
    seed: 72191
    cause: entries that a leaver had handed over ahead of time did not reach a member that joined meanwhile
  - scenario: Simulator/regressions/random-72200.json
    seed: 72200
    cause: two clocks on either side of the median were too far apart, and neither was corrected
  - scenario: Simulator/regressions/random-73244.json
    seed: 73244
    cause: a poll took a deleted value back from a returned member after the tombstone had been evicted
  - scenario: Simulator/regressions/random-75125.json
    seed: 75125
    cause: the model took a value for deleted that had expired only by the clock of one owner
  - scenario: Simulator/regressions/random-80114.json
    seed: 80114
    cause: a tombstone that arrived late was collected before a former owner had offered the value
  - scenario: Simulator/regressions/random-90412.json
    seed: 90412
    cause: a node left while an order of its user was overdue at a primary that left too
  - scenario: Simulator/regressions/random-121426.json
    seed: 121426
    cause: a member that had been away handed an outdated value to a new owner before it was told to discard it
  - scenario: Simulator/regressions/random-150686.json
    seed: 150686
    cause: a process that had not joined yet kept old entries of the yielding side of a partition
  - scenario: Simulator/regressions/random-160605.json
    seed: 160605
    cause: a node that regained a slot forgot what it had evicted, and took an older value from a former owner
  - scenario: Simulator/regressions/random-161005.json
    seed: 161005
    cause: a node that regained a slot forgot what it had evicted, and let a returning owner keep an older value
  - scenario: Simulator/regressions/random-173324.json
    seed: 173324
    cause: a change of expiry evicted its own entry to make room for the copy
  - scenario: Simulator/regressions/random-173625.json
    seed: 173625
    cause: a node that had announced its departure handed an outdated value to a joiner
  - scenario: Simulator/regressions/random-183015.json
    seed: 183015
    cause: a step of a transaction evicted the entry that a later step read
  - scenario: Simulator/regressions/random-183187.json
    seed: 183187
    cause: a node that had said good-bye failed an order because its witnesses had closed their connections
  - scenario: Simulator/regressions/loading-1307.json
    seed: 1307
    cause: an outbox took a lease that it carried for an expired value, and delivered a tombstone
  - scenario: Simulator/regressions/loading-1713.json
    seed: 1713
    cause: a silent owner logged a change before the position of a gap that a watcher had been told already
  - scenario: Simulator/regressions/random-190483.json
    seed: 190483
    cause: a new owner kept the entry that it carried for a read repair, without observing its stamp
  - scenario: Simulator/regressions/random-195584.json
    seed: 195584
    cause: an owner forgot an expired write of a node that had started apart, before a former owner had offered its older copy
  - scenario: Simulator/regressions/collections-12.json
    seed: 12
    cause: a node that owned a slot only during a partition dropped its older copy of a collection unmerged
  - scenario: Simulator/regressions/collections-127.json
    seed: 127
    cause: both owners of one side of a partition dropped their older copies of a collection unmerged
  - scenario: Simulator/regressions/collections-14.json
    seed: 14
    cause: a former owner forgot its removals while its copy had diverged, and members of the other copy were lost
  - scenario: Simulator/regressions/collections-19.json
    seed: 19
    cause: a primary that left took its locks with it, and an audit saw half of a transfer
  - scenario: Simulator/regressions/collections-27.json
    seed: 27
    cause: a stand-in repeated a push, because another change had covered the version of the first attempt
  - scenario: Simulator/regressions/collections-322.json
    seed: 322
    cause: a push ran twice, because the member in doubt had passed its first attempt on to another
  - scenario: Simulator/regressions/random-300676.json
    seed: 300676
    cause: a member that had been cut off gave a new owner an old value, whose successor the other owners had evicted
  - scenario: Simulator/regressions/random-303133.json
    seed: 303133
    cause: two members took each other for the owner of a slot, and both dropped it
  - scenario: Simulator/regressions/random-304673.json
    seed: 304673
    cause: the checker took a node to carry a local write that it had left to the only owner, which then crashed
  - scenario: Simulator/regressions/random-312523.json
    seed: 312523
    cause: the checker counted on an owner that the reader had declared dead, because it was back when the read ended
  - scenario: Simulator/regressions/collections-221.json
    seed: 221
    cause: a node that started after a partition forgot the removals of a diverged copy that it did not own, and members were lost
  - scenario: Simulator/regressions/collections-300.json
    seed: 300
    cause: a transaction's read waited at a new primary for its own lock at the former one, until all its locks had ended
  - scenario: Simulator/regressions/collections-355.json
    seed: 355
    cause: a new primary granted a lock that the former one had granted too, and the first holder's commit waited until its lock had ended
  - scenario: Simulator/regressions/random-400550.json
    seed: 400550
    cause: while four members left, a read asked the former holders one by one, each behind large batches, and timed out
  - scenario: Simulator/regressions/random-400550.json
    seed: 27
    cause: members that left together handed large collections to each other before their notices arrived, and a read timed out
  - scenario: Simulator/regressions/random-121426.json
    seed: 11
    cause: a former owner regained a slot with a value whose successor all owners had evicted
  - scenario: Simulator/regressions/random-121426.json
    seed: 19
    cause: a primary that had evicted a key took its older value from a former owner
  - scenario: Simulator/regressions/collections-469.json
    seed: 469
    cause: the checker's ledger lacked a commit that a silent primary had applied before its stand-in did
  - scenario: Simulator/regressions/collections-7222.json
    seed: 7222
    cause: two merges of the same versions of a sorted set, one with a hidden removal, gave different elements one version
  - scenario: Simulator/regressions/collections-7012.json
    seed: 7012
    cause: an EXPIRE whose TTL ran out in transit found no key, and its tombstone removed a member that the other side of a partition had added
  - scenario: Simulator/regressions/random-640394.json
    seed: 640394
    cause: a new owner took its slots for synced although a flapping link had let only probes through, and reported a miss
  - scenario: Simulator/regressions/random-6.json
    seed: 6
    cause: a full connection to a joining member counted as failed, and whole collections saturated the member that passed the batches on
  - scenario: Simulator/regressions/random-540209.json
    seed: 540209
    cause: the checker held on to a delete whose last witness had dropped the tombstone and then crashed, out of everyone's reach
  - scenario: Simulator/regressions/random-540299.json
    seed: 540299
    cause: a read missed while the holders of its key changed; the run passes since 0.3.0, and the cause is not established
  - scenario: Simulator/regressions/random-852456.json
    seed: 852456
    cause: a node took its own write of concern local for evicted when the only owner had died with it, and reported a miss
  - scenario: Simulator/regressions/random-853187.json
    seed: 853187
    cause: with read_from_primary, a read of level quorum was answered by a majority that did not include the primary
  - scenario: Simulator/regressions/random-853261.json
    seed: 853261
    cause: after a suspend, waiting messages led a node through the periods that it had missed, and its lineage prevailed
  - scenario: Simulator/regressions/random-853576.json
    seed: 853576
    cause: a near owner stamped a write of concern local after its deadline, when another owner had long acknowledged it
  - scenario: Simulator/regressions/random-853737.json
    seed: 853737
    cause: a read from the primary waited for local writes to its key that were made after it had begun
  - scenario: Simulator/regressions/random-854427.json
    seed: 854427
    cause: a read repair named a tombstone that its sender had forgotten, so an older tombstone was sent in its place
  - scenario: Simulator/regressions/random-854708.json
    seed: 854708
    cause: strays in a few slots kept all dropped slots in doubt, and a leaver's handoff of them was given up as overdue
  - scenario: Simulator/regressions/random-855129.json
    seed: 855129
    cause: the lineage of a member that had slept prevailed over that of a cluster which was founded during its sleep
  - scenario: Simulator/regressions/random-857607.json
    seed: 857607
    cause: a node took its own stamps for proof that a jump of its wall clock was right
  - scenario: Simulator/regressions/random-858556.json
    seed: 858556
    cause: a quorum read at a node that does not own the key left out the primary, which alone had that node's write
  - scenario: Simulator/regressions/random-859199.json
    seed: 859199
    cause: a write that was lost with its stand-in counted as evicted, because that member had restarted
  - scenario: Simulator/regressions/random-859257.json
    seed: 859257
    cause: the simulator did not sweep a store that held only flushed entries
  - scenario: Simulator/regressions/random-861880.json
    seed: 861880
    cause: the checker forgot an eviction once it saw the tombstone that stood for the evicted version
  - scenario: Simulator/regressions/loading-48.json
    seed: 48
    cause: a node that had no placement yet delivered a message without waiting for the writes before it
  - scenario: Simulator/regressions/overload-45.json
    seed: 45
    cause: the simulator put a timer that had fired behind the backlog of its thread whenever the deadline changed
  - scenario: Simulator/regressions/overload-65.json
    seed: 65
    cause: a member sent a write to a primary that it was about to find silent, and then waited a second failover timeout
  - scenario: Simulator/regressions/zones-2.json
    seed: 2
    cause: a primary took a key for absent while a former owner, which had not adopted the placement yet, still served it
  - scenario: Simulator/regressions/random-9100176.json
    seed: 9100176
    cause: the checker took a key for held throughout a read, although its holders were declared dead before it was written anew
  - scenario: Simulator/regressions/random-9100180.json
    seed: 9100180
    cause: the simulator let bulk writes overload a slow thread without the back-pressure of a real node
  - scenario: Simulator/regressions/random-810130.json
    seed: 810130
    cause: a bounded read went to a near owner that had yet to receive this node's own write
  - scenario: Simulator/regressions/random-810184.json
    seed: 810184
    cause: a primary regained an evicted entry after it had handed the slot off, and did not send it to the new owner
  - scenario: Simulator/regressions/random-850346.json
    seed: 850346
    cause: with zones, a read waited for a write of its node that a flush had removed
  - scenario: Simulator/regressions/overload-79.json
    seed: 79
    cause: a primary kept an expired attempt of a write while it waited for a silent member, which left no time for the retry
  - scenario: Simulator/regressions/random-190.json
    seed: 190
    cause: a leaving primary counted a member that denied being an owner, although its own placement had not changed yet
