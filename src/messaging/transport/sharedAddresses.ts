/** Detects nodes that are unreachable because another node answers at their address. */
import type { MemberRecord } from "../../protocol/rules/members.ts"

/** Grace period: a restarted node may have a new id before its earlier run is known to be dead. */
const SURE_MS = 30_000

export class Sharing {
  /** Since when a member has been unreachable for this reason; `undefined` once that was reported. */
  readonly #since = new Map<string, number | undefined>()

  /** Returns new findings. `answering`: this node, and those it is connected to. */
  look(members: ReadonlyArray<MemberRecord>, answering: ReadonlySet<string>, nowMs: number): ReadonlyArray<string> {
    const answers = new Map(members.filter(({ id }) => answering.has(id)).map(({ address, id }) => [address, id]))
    const shadowed = members.filter(({ address, id, status }) =>
      !answering.has(id) && status === "alive" && address !== "" && answers.has(address)
    )
    const ids = new Set(shadowed.map(({ id }) => id))
    for (const id of this.#since.keys()) if (!ids.has(id)) this.#since.delete(id)
    return shadowed.flatMap(({ address, id }) => {
      if (!this.#since.has(id)) this.#since.set(id, nowMs)
      const since = this.#since.get(id)
      if (since === undefined || nowMs - since < SURE_MS) return []
      this.#since.set(id, undefined)
      return [
        `Cannot dial "${id}": "${answers.get(address)}" answers at "${address}", which both advertise. ` +
        "Set the option advertise of each node to an address that leads to it alone"
      ]
    })
  }
}
