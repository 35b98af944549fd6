/** Detects nodes that are unreachable because another node answers at their address. */
import type { MemberRecord } from "../../protocol/rules/members.ts"

/**
 * How long two members must share an address before a warning is logged. A restarted node may join with a new id before
 * its earlier boot is known to be dead.
 */
const GRACE_MS = 30_000

/** Detects members that can't be reached because another member advertises the same address. */
export class SharedAddresses {
  /**
   * For each member at whose address another node answers, the time when that was first seen, or `undefined` once it
   * has been reported.
   */
  readonly #shadowedSince = new Map<string, number | undefined>()

  /** Returns a warning for each newly detected member. `reachable` contains this node and its connected peers. */
  detect(members: ReadonlyArray<MemberRecord>, reachable: ReadonlySet<string>, nowMs: number): ReadonlyArray<string> {
    const reachableByAddress = new Map(
      members.filter(({ id }) => reachable.has(id)).map(({ address, id }) => [address, id])
    )
    const shadowed = members.filter(({ address, id, status }) =>
      !reachable.has(id) && status === "alive" && address !== "" && reachableByAddress.has(address)
    )
    const ids = new Set(shadowed.map(({ id }) => id))
    for (const id of this.#shadowedSince.keys()) if (!ids.has(id)) this.#shadowedSince.delete(id)
    return shadowed.flatMap(({ address, id }) => {
      if (!this.#shadowedSince.has(id)) this.#shadowedSince.set(id, nowMs)
      const since = this.#shadowedSince.get(id)
      if (since === undefined || nowMs - since < GRACE_MS) return []
      this.#shadowedSince.set(id, undefined)
      return [
        `Cannot dial "${id}": "${reachableByAddress.get(address)}" answers at "${address}", which both advertise. ` +
        "Set the option advertise of each node to an address that leads to it alone"
      ]
    })
  }
}
