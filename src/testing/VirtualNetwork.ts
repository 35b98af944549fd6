/**
 * An in-memory network for tests. Nodes exchange frames through the real codec, as they would over sockets, and the
 * test controls delays, loss and partitions. Randomness is seeded, so a run is reproducible.
 *
 * @module
 */
export {
  type Delivery,
  layer,
  make,
  type NetworkOptions,
  type Pace,
  VirtualNetwork,
  type Weather
} from "../VirtualNetwork.ts"
