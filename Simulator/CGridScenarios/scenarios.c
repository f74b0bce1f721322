#include "CGridScenarios.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

// One line for each file of the folder; GridsimTests fails when one is missing.
static const unsigned char scenarios[] = {
#embed "../../configs/simulator/back-to-back.yaml" suffix(, '\f', )
#embed "../../configs/simulator/bounded-reads.yaml" suffix(, '\f', )
#embed "../../configs/simulator/broken-link.yaml" suffix(, '\f', )
#embed "../../configs/simulator/changing-sides.yaml" suffix(, '\f', )
#embed "../../configs/simulator/chaos.yaml" suffix(, '\f', )
#embed "../../configs/simulator/clock-ahead.yaml" suffix(, '\f', )
#embed "../../configs/simulator/clock-behind.yaml" suffix(, '\f', )
#embed "../../configs/simulator/clock-jump.yaml" suffix(, '\f', )
#embed "../../configs/simulator/clock-set-back.yaml" suffix(, '\f', )
#embed "../../configs/simulator/cold-join.yaml" suffix(, '\f', )
#embed "../../configs/simulator/crash-loop.yaml" suffix(, '\f', )
#embed "../../configs/simulator/crash-restart.yaml" suffix(, '\f', )
#embed "../../configs/simulator/deploy-while-absent.yaml" suffix(, '\f', )
#embed "../../configs/simulator/flapping-switch.yaml" suffix(, '\f', )
#embed "../../configs/simulator/full-rollout.yaml" suffix(, '\f', )
#embed "../../configs/simulator/healthy.yaml" suffix(, '\f', )
#embed "../../configs/simulator/hot-key.yaml" suffix(, '\f', )
#embed "../../configs/simulator/large-collections.yaml" suffix(, '\f', )
#embed "../../configs/simulator/lonely-survivor.yaml" suffix(, '\f', )
#embed "../../configs/simulator/long-absence.yaml" suffix(, '\f', )
#embed "../../configs/simulator/long-pause.yaml" suffix(, '\f', )
#embed "../../configs/simulator/long-suspend.yaml" suffix(, '\f', )
#embed "../../configs/simulator/loose-plug.yaml" suffix(, '\f', )
#embed "../../configs/simulator/lossy-network.yaml" suffix(, '\f', )
#embed "../../configs/simulator/mass-expiry.yaml" suffix(, '\f', )
#embed "../../configs/simulator/member-churn.yaml" suffix(, '\f', )
#embed "../../configs/simulator/memory-pressure.yaml" suffix(, '\f', )
#embed "../../configs/simulator/near-cache.yaml" suffix(, '\f', )
#embed "../../configs/simulator/one-way-partition.yaml" suffix(, '\f', )
#embed "../../configs/simulator/recurring-split.yaml" suffix(, '\f', )
#embed "../../configs/simulator/request-burst.yaml" suffix(, '\f', )
#embed "../../configs/simulator/restart-while-split.yaml" suffix(, '\f', )
#embed "../../configs/simulator/reused-address.yaml" suffix(, '\f', )
#embed "../../configs/simulator/rolling-deploy.yaml" suffix(, '\f', )
#embed "../../configs/simulator/scale-down.yaml" suffix(, '\f', )
#embed "../../configs/simulator/simultaneous-start.yaml" suffix(, '\f', )
#embed "../../configs/simulator/slow-join.yaml" suffix(, '\f', )
#embed "../../configs/simulator/slow-node.yaml" suffix(, '\f', )
#embed "../../configs/simulator/small-outbox.yaml" suffix(, '\f', )
#embed "../../configs/simulator/split-brain.yaml" suffix(, '\f', )
#embed "../../configs/simulator/three-regions.yaml" suffix(, '\f', )
#embed "../../configs/simulator/unheard-predecessor.yaml" suffix(, '\f', )
#embed "../../configs/simulator/zone-loss.yaml" suffix(, '\f', )
    0,
};

const unsigned char *grid_shipped_scenarios(void) { return scenarios; }
