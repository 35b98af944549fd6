/**
 * A lease that is renewed in time continues, and one that nobody renews ends. A caller that is cut off may be on a side
 * where the lease has lapsed, and finds no registration.
 */
import { Effect, Option } from "effect"
import { leaseMs } from "../extras.ts"
import { sworm } from "../nodes.ts"
import type { Asked, Oracle } from "../oracle.ts"
import type { World } from "../simulate.ts"
import type { Checker } from "./checker.ts"

/** Maximum speed of a clock, relative to the simulated time. */
const FASTEST = 1.1

const isDone = ({ outcome }: Asked): boolean => outcome?._tag === "Done"

/** The last registration or renewal of the name that this node had completed before the given request. */
const keptAt = (oracle: Oracle, renewal: Asked): Asked | undefined =>
  oracle.asked.findLast((asked) =>
    (asked.operation._tag === "Lease" || asked.operation._tag === "Renew") && isDone(asked) &&
    asked.operation.sworm === renewal.operation.sworm && asked.operation.name === renewal.operation.name &&
    asked.node === renewal.node && asked.endedMs! <= renewal.sinceMs
  )

const isSeen = (world: World, { operation: { name, sworm: id } }: Asked): boolean =>
  world.ready.some((node) => {
    const ref = world.look(node, Effect.flatMap(sworm(id), (client) => client.running().whereis(name)))
    return ref !== undefined && Option.isSome(ref)
  })

export const leases: Checker = {
  name: "leases",
  quiet: (world, oracle, judge) =>
    oracle.asked.filter(({ operation }) => operation._tag === "Lease").flatMap((lease) => {
      const id = `${lease.operation.sworm}/${lease.operation.name}`
      const violations = isSeen(world, lease) ? [`lease: nobody renews ${id}, and it runs on`] : []
      return judge({ unit: "names", id, violations })
    }),
  end: (_, oracle, judge) =>
    oracle.asked.flatMap((renewal) => {
      const { endedMs, node, operation: { _tag: tag, name, sworm }, outcome, wasBeyond } = renewal
      const before = tag === "Renew" ? keptAt(oracle, renewal) : undefined
      if (before === undefined || endedMs === undefined) return []
      const agoMs = endedMs - before.sinceMs
      if (agoMs >= leaseMs[name]! / FASTEST) return []
      const isLost = outcome?._tag === "Failed" && outcome.error._tag === "NotRegistered"
      return judge({
        unit: "renewals in time",
        id: renewal,
        violations: isLost
          ? [`lease: ${node.id} lost ${sworm}/${name}, ${agoMs.toFixed(0)} ms after it had renewed it`]
          : [],
        excuse: wasBeyond ? "the caller is cut off from the name" : undefined
      })
    })
}
