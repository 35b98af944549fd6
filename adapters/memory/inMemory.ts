/** What sets a node of the memory backend apart from a node on gossip. A test cluster uses it too. */
import { Layer } from "effect"
import { IsInMemoryCluster } from "../../src/node/coreParts.ts"
import { IsAnnounced } from "../../src/services/lifecycleLog.ts"

/** Makes a node log neither its start and end, nor the loss of states that is expected in memory. */
export const layerInMemory = (): Layer.Layer<never> =>
  Layer.merge(Layer.succeed(IsAnnounced)(false), Layer.succeed(IsInMemoryCluster)(true))
