/** The settings that the runners of effect/cluster share. */
import type { ShardingConfig } from "effect/cluster"

/** As lean as it gets: no copy of each message through the codec, nothing stored, and room for all entities. */
export const leanConfig: Parameters<typeof ShardingConfig.layer>[0] = {
  simulateRemoteSerialization: false,
  maxResidentEntities: 1_000_000,
  entityMaxIdleTime: "1 hour"
}
